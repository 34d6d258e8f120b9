// Fuzz target: what a store answers, and key files. A listing that is taken keeps the promises of
// object_store.h, an error is one short line, and keys fit into a header.
#include "base/objects/s3_documents.h"

#include <algorithm>

#include "base/check.h"
#include "base/objects/s3_refusal.h"
#include "tests/fuzz/text_target.h"

namespace kronika::fuzz {
namespace {

void CheckListing(std::string_view input) {
  const ListRequest request{.prefix = "t", .start_after = "t/0", .keys_max = 2};
  const auto listing = ParseS3Listing(input, "r/", request);
  if (!listing) return;
  const auto& [objects, truncated] = listing->page;
  KRONIKA_CHECK(objects.size() <= request.keys_max);
  KRONIKA_CHECK(!truncated || !objects.empty() || !listing->continuation_token.empty());
  std::string before = request.start_after;
  for (const auto& object : objects) {
    KRONIKA_CHECK(object.key > before && object.key.starts_with('t') && IsS3Key(object.key));
    before = object.key;
  }
}

void CheckRefusal(std::string_view input) {
  const Error error = ExplainRefusal({.status = 400, .text = std::string(input)}, ObjectCall::kPut,
                                     {}, {.session_token = Secret("HIDDEN")})
                          .error;
  KRONIKA_CHECK(error.code != ErrorCode::kNotFound);
  KRONIKA_CHECK(error.text.size() < 1000 && !error.text.contains("HIDDEN"));
  KRONIKA_CHECK(std::ranges::all_of(error.text, [](char c) { return c >= ' ' && c <= '~'; }));
}

}  // namespace

std::vector<std::string> Seeds() {
  return {R"(<?xml version="1.0"?><ListBucketResult><IsTruncated>true</IsTruncated>
<Contents><Key>r/t/1</Key><Size>5</Size></Contents><Contents><Key>r/t/&#50;</Key><Size>0</Size>
</Contents><NextContinuationToken>a</NextContinuationToken></ListBucketResult>)",
          R"(<Error><Code>AuthorizationHeaderMalformed</Code><Message>HIDDEN</Message>
<Region>b</Region></Error>)",
          R"(<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
<AccessKeyId>i</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
<Expiration>2030-01-02T03:04:05Z</Expiration></Credentials></AssumeRoleWithWebIdentityResult>
</AssumeRoleWithWebIdentityResponse>)",
          R"({"AccessKeyId":"i","SecretAccessKey":"s","Expiration":"2030-01-02T03:04:05Z"})",
          "[default]\naws_access_key_id = i # a\nexport AWS_SECRET_ACCESS_KEY='s'\n"};
}

void Run(std::string_view input) {
  CheckListing(input);
  CheckRefusal(input);
  if (const auto keys = ParseKeyFile(input, "")) KRONIKA_CHECK(AreUsable(*keys));
  for (const auto& temporary : {ParseStsKeys(input), ParseInstanceKeys(input)})
    KRONIKA_CHECK(!temporary || AreUsable(temporary->keys));
}

}  // namespace kronika::fuzz
