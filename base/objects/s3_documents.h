// The texts that an S3 client reads: listings, errors, and the three forms in which keys come.
//
// Pure; any thread. No error repeats a part of a text that holds keys.
// Source: ListObjectsV2 and the error responses of Amazon S3; AssumeRoleWithWebIdentity of STS.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "base/objects/object_store.h"
#include "base/objects/s3_options.h"

namespace kronika {

struct S3Listing {
  ObjectPage page;  // may be truncated and empty; then there is a token
  std::string continuation_token;
};

// The answer to `request` below `root`, a location's prefix. Objects that no ObjectStore can have
// written, such as a console's folders, are left out. kCorruption.
Result<S3Listing> ParseS3Listing(std::string_view xml, std::string_view root,
                                 const ListRequest& request);

// As the service wrote them; all are empty if the text is no error document.
struct S3ErrorDocument {
  std::string code;
  std::string message;
  std::string region;
};
S3ErrorDocument ParseS3Error(std::string_view xml);
// Whether the text begins like a document of S3 or STS and is not whole. An empty one does.
bool IsTruncatedDocument(std::string_view xml);

// AWS's credentials file, or lines such as `export AWS_ACCESS_KEY_ID="..."`. Without a `profile`,
// the default one or the only one is taken. kDenied.
Result<S3Keys> ParseKeyFile(std::string_view text, const std::string& profile);

struct TemporaryKeys {
  S3Keys keys;
  std::chrono::sys_seconds expiry;
};
// kCorruption.
Result<TemporaryKeys> ParseStsKeys(std::string_view xml);
Result<TemporaryKeys> ParseInstanceKeys(std::string_view json);

// Printable ASCII without blanks.
bool FitsHeader(std::string_view text);
// Whether id and secret are there, and a request can carry them.
bool AreUsable(const S3Keys& keys);
std::string_view WithoutBlanksAround(std::string_view text);

}  // namespace kronika
