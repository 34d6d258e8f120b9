// See registry_arguments.h.
#include "cmd/cli/registry_arguments.h"

#include <fmt/format.h>

#include <algorithm>

#include "cmd/cli/client_arguments.h"
#include "cmd/cli/profiles.h"
#include "services/host/client_properties.h"

namespace kronika::cmd {
namespace {

bool HasOnlyLocalBrokers(const Arguments& arguments) {
  const auto brokers = ParseBrokers(arguments.Text("--brokers"), "--brokers");
  return !brokers || std::ranges::all_of(*brokers, &HostPort::loopback);
}

}  // namespace

Result<client::RegistryClient> ReadRegistryClient(const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto timeout,
                 ReadNumber(arguments, "--timeout-ms", {.first = 1, .last = 3'600'000}));
  config::Properties properties;
  const std::string& path = arguments.Text(kCommandConfigOption.name);
  if (!path.empty()) {
    KRONIKA_ASSIGN(properties, host::ReadClientProperties(path));
  }
  auto endpoint = host::RegistryEndpointOf(properties);
  if (!endpoint) return Fail(endpoint.error().code, endpoint.error().text, path);
  if (const std::string& given = arguments.Text(kRegistryOption.name); !given.empty()) {
    KRONIKA_ASSIGN(endpoint->urls, client::ParseRegistryUrls(given));
  }
  if (endpoint->urls.empty()) {
    if (arguments.Has(kRegistryOption.name) || !HasOnlyLocalBrokers(arguments)) {
      return Fail(ErrorCode::kInvalidArgument,
                  "the schema registry of this cluster is not known: specify --registry URL, or "
                  "save it with `kronika profile set NAME --registry URL`");
    }
    endpoint->urls = {std::string(kDefaultRegistryUrl)};
    if (endpoint->requires_tls)
      endpoint->urls.front().replace(0, std::string_view("http").size(), "https");
  }
  const auto is_plain = [](const std::string& url) { return url.starts_with("http://"); };
  if (endpoint->requires_tls && std::ranges::any_of(endpoint->urls, is_plain)) {
    return Fail(ErrorCode::kInvalidArgument,
                "the registry would get the password or token of the Kafka login, which requires "
                "TLS; use an https:// URL, or give it a login of its own in basic.auth.user.info",
                path);
  }
  return client::RegistryClient(client::HttpTransport(std::move(*endpoint)),
                                client::Milliseconds(timeout));
}

int RegistryError(const Error& error) {
  OperationError(error);
  if (error.code == ErrorCode::kDenied && error.text.contains("(error 401")) {
    PrintMessage(
        "to log in, set basic.auth.user.info=USER:PASSWORD or bearer.auth.token in the file of "
        "--command-config");
  }
  return kExitError;
}

Result<std::int32_t> ParseSchemaVersion(std::string_view text, std::string_view option) {
  if (text == "latest") return client::kLatestVersion;
  if (const auto version = ParseWhole<std::int32_t>(text); version > 0) return *version;
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("'{}' is not a version: use a number from 1, or latest", text),
              std::string(option));
}

Result<schema::SchemaId> ParseSchemaId(std::string_view text, std::string_view option) {
  if (const auto id = ParseWhole<std::int32_t>(text); id >= 0) return *id;
  if (const auto guid = schema::ParseGuid(text)) return *guid;
  return Fail(ErrorCode::kInvalidArgument, fmt::format("'{}' is not a schema id or a GUID", text),
              std::string(option));
}

Result<SubjectVersion> ParseSubjectVersion(std::string_view text, std::string_view option) {
  const std::size_t colon = text.rfind(':');
  if (colon == text.npos || colon == 0) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("'{}' is not SUBJECT:VERSION, as in orders-value:3", text),
                std::string(option));
  }
  KRONIKA_ASSIGN(const auto version, ParseSchemaVersion(text.substr(colon + 1), option));
  return SubjectVersion{.subject = std::string(text.substr(0, colon)), .version = version};
}

}  // namespace kronika::cmd
