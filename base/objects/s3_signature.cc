// See s3_signature.h.
#include "base/objects/s3_signature.h"

#include <fmt/format.h>
#include <openssl/sha.h>

#include <array>
#include <ctime>
#include <map>
#include <string>

#include "base/crypto/scram.h"
#include "base/text/split.h"

namespace kronika {
namespace {

constexpr std::string_view kSigningAlgorithm = "AWS4-HMAC-SHA256";

std::string InHex(const auto& bytes) {
  std::string out;
  for (const auto byte : bytes) out += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return out;
}

std::string Sha256InHex(std::string_view text) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> sum{};
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), sum.data());
  return InHex(sum);
}

std::string SigningTime(std::chrono::system_clock::time_point now) {
  const std::time_t seconds = std::chrono::system_clock::to_time_t(now);
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  return fmt::format("{:04}{:02}{:02}T{:02}{:02}{:02}Z", utc.tm_year + 1900, utc.tm_mon + 1,
                     utc.tm_mday, utc.tm_hour, utc.tm_min, utc.tm_sec);
}

std::map<std::string, std::string> HeadersByName(const HttpRequest& request) {
  std::map<std::string, std::string> out;
  for (std::string_view line : request.headers) {
    std::string name(TakePart(line, ':'));
    for (char& c : name) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    out[name] = line.substr(1);
  }
  return out;
}

std::string SignatureOf(std::string_view text, const Secret& secret, std::string_view scope) {
  Secret key(fmt::format("AWS4{}", secret.Reveal()));
  while (!scope.empty()) key = ScramHmac(ScramMechanism::kSha256, key, TakePart(scope, '/'));
  return InHex(ScramHmac(ScramMechanism::kSha256, key, text).Reveal());
}

}  // namespace

void SignS3Request(HttpRequest& request, const S3Keys& keys, std::string_view region,
                   std::chrono::system_clock::time_point now) {
  std::string_view rest = std::string_view(request.url).substr(request.url.find('/') + 2);
  std::string_view host = TakePart(rest, '/');
  const std::string_view path = TakePart(rest, '?');
  const std::string_view query = rest;
  // A proxy may drop the default port from the header.
  if (host.ends_with(request.url.starts_with("https:") ? ":443" : ":80"))
    host = host.substr(0, host.rfind(':'));

  const std::string time = SigningTime(now);
  request.headers.push_back(fmt::format("Host: {}", host));
  request.headers.push_back("x-amz-date: " + time);
  if (!keys.session_token.empty())
    request.headers.push_back(fmt::format("x-amz-security-token: {}", keys.session_token.Reveal()));

  const auto headers = HeadersByName(request);
  std::string names;
  std::string lines;
  for (const auto& [name, value] : headers) {
    names.append(names.empty() ? "" : ";").append(name);
    lines += fmt::format("{}:{}\n", name, value);
  }
  const std::string canonical = fmt::format("{}\n/{}\n{}\n{}\n{}\n{}", request.method, path, query,
                                            lines, names, headers.at("x-amz-content-sha256"));
  const std::string scope = fmt::format("{}/{}/s3/aws4_request", time.substr(0, 8), region);
  const std::string text =
      fmt::format("{}\n{}\n{}\n{}", kSigningAlgorithm, time, scope, Sha256InHex(canonical));
  request.headers.push_back(fmt::format(
      "Authorization: {} Credential={}/{}, SignedHeaders={}, Signature={}", kSigningAlgorithm,
      keys.id.Reveal(), scope, names, SignatureOf(text, keys.secret, scope)));
}

}  // namespace kronika
