// S3Options: where a bucket is, and where its keys come from.
//
// Pure; any thread. Errors are kInvalidArgument. They never repeat a URL, which may hold a
// password. Messages name an option by its key in the node file.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/crypto/secret.h"
#include "base/result.h"

namespace kronika {

struct S3Location {
  std::string bucket;  // empty: none
  std::string prefix;  // empty, or ends with '/'
  bool operator==(const S3Location&) const = default;

  // "s3://BUCKET" or "s3://BUCKET/PREFIX".
  static Result<S3Location> Parse(std::string_view url);
  std::string Describe() const;
};

struct S3Keys {
  Secret id;
  Secret secret;
  Secret session_token;  // only of temporary keys
  bool operator==(const S3Keys&) const = default;
};

// The credentials service that ECS or EKS Pod Identity provides to a container.
struct ContainerCredentials {
  std::string endpoint;    // empty: none
  Secret path;             // on ECS, whoever knows it can get the task's keys
  std::string token_file;  // read for each request; takes precedence over `token`
  Secret token;
};

struct S3Options {
  S3Location location;
  std::string endpoint;  // this and the other endpoints as ParseEndpoint() gives them
  std::string region;
  std::optional<bool> path_style;                               // else the bucket is in the host
  std::string ca_file;                                          // empty: the system's authorities
  std::chrono::milliseconds timeout = std::chrono::minutes(1);  // of a call with its retries
  // Once the store has answered, a call tries until its timeout. For callers that do not retry.
  bool waits_out_outages = false;

  // What uploads ask for, such as "aws:kms". Empty: the bucket's default.
  std::string encryption;
  std::string kms_key;

  // At most one of these five is set.
  std::string credentials_file;
  std::string web_identity_file;
  std::string instance_metadata;  // the service's endpoint
  ContainerCredentials container;
  S3Keys keys;

  std::string profile;  // of credentials_file
  std::string role_arn;
  std::string sts_endpoint;

  bool configured() const { return !location.bucket.empty(); }
  // Without a slash at its end. Of complete options.
  std::string BucketUrl() const;
  // For people, such as "the file /etc/kronika/keys".
  std::string DescribeKeySource() const;
};

// Fills what `options` leave open from the AWS_* variables, then with Amazon's defaults.
Result<S3Options> CompleteS3Options(S3Options options,
                                    const std::map<std::string, std::string>& environment);

// "http://HOST[:PORT]" or "https://HOST[:PORT]", without a slash at its end. Empty stays empty.
Result<std::string> ParseEndpoint(std::string_view text);

// Letters, digits and "_.-" between single slashes. "." and ".." are no parts of a key: proxies and
// some stores resolve them.
bool IsS3Key(std::string_view key);

}  // namespace kronika
