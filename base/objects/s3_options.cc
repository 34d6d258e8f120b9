// See s3_options.h.
#include "base/objects/s3_options.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/net/host_port.h"
#include "base/text/split.h"

namespace kronika {
namespace {

// Of S3's 1,024 bytes for a key, the rest is left to the callers.
constexpr std::size_t kPrefixBytesMax = 512;
constexpr std::size_t kRegionBytesMax = 64;
constexpr std::string_view kEcsAgentHost = "169.254.170.2";
constexpr std::string_view kEksAgentHost = "169.254.170.23";
constexpr std::string_view kEksAgentHostIpv6 = "fd00:ec2::23";

using Environment = std::map<std::string, std::string>;

std::unexpected<Error> RefuseOption(std::string why) {
  return Fail(ErrorCode::kInvalidArgument, std::move(why));
}

bool IsAlphanumericOr(std::string_view others, std::string_view text) {
  return std::ranges::all_of(text, [others](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           others.contains(c);
  });
}

std::string Variable(const Environment& environment, const std::string& name) {
  const auto found = environment.find(name);
  if (found == environment.end()) return {};
  // A Kubernetes secret that was made from a file keeps that file's line end.
  return found->second.substr(0, found->second.find_last_not_of(" \r\n") + 1);
}

void FillIfEmpty(std::string& field, std::string value) {
  if (field.empty()) field = std::move(value);
}

// The port is 1 if `endpoint` names none.
Result<HostPort> AddressOfEndpoint(std::string_view endpoint) {
  const std::string address(endpoint.substr(endpoint.find('/') + 2));
  if (!IsAlphanumericOr("_.-:[]", address)) return RefuseOption("invalid host");
  const bool has_port = address.contains(':') && !address.ends_with(']');
  return HostPort::Parse(has_port ? address : address + ":1");
}

Status FillEndpoint(std::string& field, const Environment& environment, const char* variable) {
  for (const char* name : {variable, "AWS_ENDPOINT_URL"}) {
    if (!field.empty()) break;
    auto endpoint = ParseEndpoint(Variable(environment, name));
    if (!endpoint) return RefuseOption(fmt::format("{}: {}", name, endpoint.error().text));
    field = std::move(*endpoint);
  }
  return {};
}

std::string AmazonEndpoint(std::string_view service, const S3Options& options) {
  return fmt::format("https://{}.{}.amazonaws.com{}", service, options.region,
                     options.region.starts_with("cn-") ? ".cn" : "");
}

Status CompleteAddress(S3Options& options, const Environment& environment) {
  FillIfEmpty(options.region, Variable(environment, "AWS_REGION"));
  FillIfEmpty(options.region, Variable(environment, "AWS_DEFAULT_REGION"));
  FillIfEmpty(options.region, "us-east-1");
  if (!IsAlphanumericOr("_-", options.region) || options.region.size() > kRegionBytesMax)
    return RefuseOption("storage_region or AWS_REGION: a name such as eu-west-1 is expected");
  FillIfEmpty(options.ca_file, Variable(environment, "AWS_CA_BUNDLE"));
  KRONIKA_TRY(FillEndpoint(options.endpoint, environment, "AWS_ENDPOINT_URL_S3"));
  // Amazon's certificates cover one more label of a host name.
  const bool label = options.location.bucket.find_first_not_of(
                         "abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
  const bool path_style = options.path_style.value_or(!options.endpoint.empty() || !label);
  options.path_style = path_style;
  FillIfEmpty(options.endpoint, AmazonEndpoint("s3", options));
  const std::string host = options.endpoint.substr(options.endpoint.rfind('/') + 1);
  if (!path_style &&
      (host.starts_with('[') || host.find_first_not_of("0123456789.:") == std::string::npos))
    return RefuseOption("storage_path_style: false needs a host name in storage_endpoint");
  return {};
}

// The rule of AWS's SDKs: without TLS, tokens and keys must not leave this machine.
bool IsSafeForCredentials(const std::string& endpoint) {
  if (endpoint.starts_with("https://")) return true;
  const auto address = AddressOfEndpoint(endpoint);
  return address && (address->loopback() || address->host == kEcsAgentHost ||
                     address->host == kEksAgentHost || address->host == kEksAgentHostIpv6);
}

Result<ContainerCredentials> FindContainerCredentials(const Environment& environment) {
  std::string variable = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI";
  std::string url = Variable(environment, variable);
  if (url.empty()) {
    variable = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
    url = Variable(environment, variable);
    if (url.empty()) return ContainerCredentials();
  } else {
    if (!url.starts_with('/')) return RefuseOption(variable + ": the path must start with /");
    url = fmt::format("http://{}{}", kEcsAgentHost, url);
  }
  const auto path_start =
      std::min(url.size(), url.find_first_of("/?", std::string_view("https://").size()));
  const std::string path = url.substr(path_start);
  const auto endpoint = ParseEndpoint(url.substr(0, path_start));
  if (!endpoint || !IsAlphanumericOr("/?-._~%!$&'()*+,;=:@", path))
    return RefuseOption(variable + ": an HTTP(S) URL without spaces or a password is expected");
  if (!IsSafeForCredentials(*endpoint)) {
    return RefuseOption(variable +
                        ": http:// is allowed only for loopback addresses and the services of ECS "
                        "and EKS; use https://");
  }
  return ContainerCredentials{
      .endpoint = *endpoint,
      .path = Secret(path),
      .token_file = Variable(environment, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"),
      .token = Secret(Variable(environment, "AWS_CONTAINER_AUTHORIZATION_TOKEN"))};
}

Status TakeKeySource(S3Options& options, const Environment& environment) {
  options.keys = {.id = Secret(Variable(environment, "AWS_ACCESS_KEY_ID")),
                  .secret = Secret(Variable(environment, "AWS_SECRET_ACCESS_KEY")),
                  .session_token = Secret(Variable(environment, "AWS_SESSION_TOKEN"))};
  if (!options.keys.id.empty()) return {};
  options.web_identity_file = Variable(environment, "AWS_WEB_IDENTITY_TOKEN_FILE");
  if (!options.web_identity_file.empty()) return {};
  options.credentials_file = Variable(environment, "AWS_SHARED_CREDENTIALS_FILE");
  if (!options.credentials_file.empty()) return {};
  KRONIKA_ASSIGN(options.container, FindContainerCredentials(environment));
  return {};
}

Status CompleteKeySource(S3Options& options, const Environment& environment) {
  const int sources = !options.credentials_file.empty() + !options.web_identity_file.empty() +
                      !options.instance_metadata.empty() + !options.keys.id.empty();
  if (sources > 1) {
    return RefuseOption(
        "set only one of storage_credentials_file, storage_web_identity_file and "
        "storage_instance_metadata");
  }
  if (sources == 0) KRONIKA_TRY(TakeKeySource(options, environment));
  FillIfEmpty(options.profile, Variable(environment, "AWS_PROFILE"));
  if (options.web_identity_file.empty()) {
    if (options.role_arn.empty()) return {};
    return RefuseOption("storage_role_arn: is used only with storage_web_identity_file");
  }
  FillIfEmpty(options.role_arn, Variable(environment, "AWS_ROLE_ARN"));
  if (options.role_arn.empty())
    return RefuseOption("storage_role_arn: is required with a web identity token");
  KRONIKA_TRY(FillEndpoint(options.sts_endpoint, environment, "AWS_ENDPOINT_URL_STS"));
  // A token for another store is not to be sent to Amazon.
  if (options.sts_endpoint.empty() && !options.endpoint.contains(".amazonaws.com"))
    return RefuseOption("storage_sts_endpoint: is required with a store other than Amazon's");
  FillIfEmpty(options.sts_endpoint, AmazonEndpoint("sts", options));
  return {};
}

Status CheckEncryption(const S3Options& options) {
  const bool uses_kms = options.encryption == "aws:kms" || options.encryption == "aws:kms:dsse";
  if (!uses_kms && !options.encryption.empty() && options.encryption != "AES256")
    return RefuseOption("storage_encryption: AES256, aws:kms or aws:kms:dsse is expected");
  if (!uses_kms && !options.kms_key.empty())
    return RefuseOption("storage_encryption_kms_key: set storage_encryption to aws:kms as well");
  if (!IsAlphanumericOr(":/_.-", options.kms_key))
    return RefuseOption("storage_encryption_kms_key: the id, alias or ARN of a key is expected");
  return {};
}

}  // namespace

Result<S3Location> S3Location::Parse(std::string_view url) {
  constexpr std::string_view kScheme = "s3://";
  if (!url.starts_with(kScheme)) {
    return RefuseOption(
        "s3://BUCKET or s3://BUCKET/PREFIX is expected; the store's address belongs in "
        "storage_endpoint");
  }
  url.remove_prefix(kScheme.size());
  const std::string_view bucket = TakePart(url, '/');
  if (bucket.size() < 3 || bucket.size() > 255 || !IsS3Key(bucket))
    return RefuseOption("a bucket name must have 3 to 255 characters: letters, digits and _.-");
  if (url.ends_with('/')) url.remove_suffix(1);
  if (url.empty()) return S3Location{.bucket = std::string(bucket)};
  if (url.size() > kPrefixBytesMax || !IsS3Key(url)) {
    return RefuseOption(
        fmt::format("a prefix must have at most {} characters: letters, digits and _.- between "
                    "single slashes, and no . or ..",
                    kPrefixBytesMax));
  }
  return S3Location{.bucket = std::string(bucket), .prefix = fmt::format("{}/", url)};
}

std::string S3Location::Describe() const {
  std::string out = fmt::format("s3://{}/{}", bucket, prefix);
  out.pop_back();
  return out;
}

std::string S3Options::BucketUrl() const {
  if (path_style.value_or(true)) return fmt::format("{}/{}", endpoint, location.bucket);
  return std::string(endpoint).insert(endpoint.rfind('/') + 1, location.bucket + '.');
}

std::string S3Options::DescribeKeySource() const {
  if (!credentials_file.empty()) return "the file " + credentials_file;
  if (!web_identity_file.empty()) return "the role " + role_arn;
  if (!instance_metadata.empty()) return "the instance's role";
  if (!container.endpoint.empty()) return "the container's role";
  return "the AWS_* variables";
}

Result<S3Options> CompleteS3Options(S3Options options, const Environment& environment) {
  KRONIKA_TRY(CompleteAddress(options, environment));
  KRONIKA_TRY(CompleteKeySource(options, environment));
  KRONIKA_TRY(CheckEncryption(options));
  return options;
}

Result<std::string> ParseEndpoint(std::string_view text) {
  if (text.empty()) return std::string();
  if (text.ends_with('/')) text.remove_suffix(1);
  if (text.starts_with("http://") || text.starts_with("https://")) {
    const auto parsed = AddressOfEndpoint(text);
    if (parsed && parsed->port != 0) return std::string(text);
  }
  return RefuseOption(
      "https://HOST[:PORT] or http://HOST[:PORT] is expected, without bucket, path or password");
}

bool IsS3Key(std::string_view key) {
  return !key.empty() && !key.ends_with('/') && IsAlphanumericOr("/_.-", key) &&
         std::ranges::none_of(SplitAt(key, '/'), [](std::string_view part) {
           return part.empty() || part == "." || part == "..";
         });
}

}  // namespace kronika
