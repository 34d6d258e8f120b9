// See schema_access.h.
#include "services/console/schema_access.h"

#include <algorithm>
#include <chrono>

#include "base/disk/read_file.h"
#include "client/registry/registry_client.h"

namespace kronika::web {
namespace {

Result<client::RegistryTransport> TransportOf(const SchemaAccess& access) {
  if (access.built_in) return access.built_in;
  constexpr ReadLimits kLimits{.regular_file_only = true};
  client::RegistryEndpoint endpoint{.url_setting = "console_schema_registry_url",
                                    .ca_setting = "console_schema_registry_ca_file"};
  KRONIKA_ASSIGN(endpoint.urls, client::ParseRegistryUrls(access.url));
  if (!access.login_file.empty()) {
    KRONIKA_ASSIGN(std::string login, ReadTextFile(access.login_file, kLimits));
    login.erase(login.find_last_not_of("\r\n") + 1);
    endpoint.user_and_password = Secret(std::move(login));
  }
  if (!access.ca_file.empty()) {
    KRONIKA_ASSIGN(endpoint.ca_pem, ReadTextFile(access.ca_file, kLimits));
  }
  return client::HttpTransport(std::move(endpoint));
}

}  // namespace

Result<client::RegistryClient> SchemaAccess::Connect(Purpose purpose,
                                                     client::Moment deadline) const {
  if (!has_registry()) {
    return Fail(ErrorCode::kNotFound,
                "This broker has no schema registry. In the node configuration file, set "
                "`schema_registry_listener` to start one, or `console_schema_registry_url` to use "
                "another one.");
  }
  if (purpose == Purpose::kBrowse && !may_browse)
    return Fail(ErrorCode::kDenied, "you lack the DESCRIBE permission", "the cluster");
  if (purpose == Purpose::kChange && !may_change)
    return Fail(ErrorCode::kDenied, "you lack the ALTER permission", "the cluster");
  KRONIKA_ASSIGN(auto transport, TransportOf(*this));
  auto bounded = [transport = std::move(transport), deadline](
                     std::string method, std::string target, std::string body, client::Moment own) {
    return transport(std::move(method), std::move(target), std::move(body),
                     std::min(own, deadline));
  };
  return client::RegistryClient(std::move(bounded),
                                std::chrono::ceil<client::Milliseconds>(deadline - client::Now()));
}

}  // namespace kronika::web
