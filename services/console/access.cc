// See access.h.
#include "services/console/access.h"

#include <absl/strings/ascii.h>
#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>

namespace kronika::web {
namespace {

// In lower case, without port and brackets; empty if the header names no host.
std::string HostOf(std::string_view header) {
  auto parsed = HostPort::Parse(header);
  if (!parsed) parsed = HostPort::Parse(std::string(header) + ":80");
  return parsed ? absl::AsciiStrToLower(parsed->host) : "";
}

bool IsAddress(const std::string& host) {
  in6_addr parsed{};
  return ::inet_pton(AF_INET, host.c_str(), &parsed) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), &parsed) == 1;
}

bool NamesThisBroker(const std::string& host, const config::Options& options) {
  const auto same = [&](const std::string& name) { return absl::AsciiStrToLower(name) == host; };
  if (host == "localhost" || same(options.admin_listener.host)) return true;
  if (std::ranges::any_of(options.console_hosts, same)) return true;
  // A relay on this machine passes on the outside address that its client asked for.
  if (options.console != config::ConsoleMode::kOpen)
    return IsAddress(host) && HostPort{.host = host}.loopback();
  return IsAddress(host) ||
         std::ranges::any_of(options.advertised_listeners,
                             [&](const auto& each) { return same(each.address.host); });
}

// Sec-Fetch-Site also holds behind a proxy that rewrites Host, but browsers send it only over TLS
// and to loopback. Who sends neither header is no browser.
bool IsFromAnotherSite(const broker::admin::HttpRequest& request) {
  if (const auto site = request.Header("Sec-Fetch-Site")) return *site != "same-origin";
  const auto origin = request.Header("Origin");
  return origin && !origin->ends_with(fmt::format("://{}", request.Header("Host").value_or("")));
}

bool IsLoopback(const std::string& host) {
  return (host == "localhost" || IsAddress(host)) && HostPort{.host = host}.loopback();
}

bool IsOnLoopback(const broker::admin::HttpRequest& request) {
  return IsLoopback(request.caller.address) && !request.IsProxied();
}

// A port on one address may be on another network than the visitor. A host name is taken as open:
// in a container it means the only network, and resolving it here would block.
bool CanConnectTo(const HostPort& port, const broker::admin::HttpRequest& request,
                  const config::Options& options) {
  if (IsOnLoopback(request) || port.wildcard()) return true;
  return !port.loopback() && (!IsAddress(port.host) || port.host == options.admin_listener.host);
}

bool HasLoginOrIsInDev(const broker::admin::HttpRequest& request, const config::Options& options,
                       bool dev) {
  return request.caller.principal != metadata::kAnonymous ||
         (dev && options.admin_listener.loopback() && IsOnLoopback(request) &&
          IsLoopback(HostOf(request.Header("Host").value_or(""))));
}

}  // namespace

std::optional<std::string> WhyRefused(const broker::admin::HttpRequest& request,
                                      const config::Options& options) {
  if (options.console == config::ConsoleMode::kOff)
    return "The console is disabled. Set `console: local` in the node configuration file to enable "
           "it.";
  if (options.console == config::ConsoleMode::kLocal &&
      (!request.from_this_machine || request.IsProxied())) {
    HostPort admin = options.admin_listener;
    if (admin.wildcard()) admin.host = "127.0.0.1";
    return fmt::format(
        "The console shows records, so it accepts only local connections.\nRun `ssh -L {0}:{1} "
        "HOST` and open http://localhost:{0}/console/,\nor allow remote access with `console: "
        "open` in the node configuration file.",
        admin.port, admin.Describe());
  }
  if (NamesThisBroker(HostOf(request.Header("Host").value_or("")), options)) return std::nullopt;
  return "The console does not know the host name in this address. Use localhost, or add the name "
         "to `console_hosts` in the node configuration file.";
}

std::optional<std::string> WhyNoChanges(const broker::admin::HttpRequest& request,
                                        const config::Options& options, bool dev) {
  if (IsFromAnotherSite(request))
    return "Cross-site requests may not change the cluster. Open the console directly; a proxy in "
           "front of it must forward the Host header.";
  if (HasLoginOrIsInDev(request, options, dev)) return std::nullopt;
  const std::string read_only = "Without authentication the console is read-only";
  const std::string login =
      "`admin_login: required` in the node configuration file, or use the command line.";
  if (options.HasSecurity()) return read_only + ", because this broker has security. Set " + login;
  const auto is_open = [&](const auto& each) {
    return CanConnectTo(each.address, request, options);
  };
  if (std::ranges::none_of(options.listeners, is_open))
    return read_only + ", because the Kafka port is not open to your network. Set " + login;
  if (options.console_changes == config::ConsoleChanges::kAnonymous) return std::nullopt;
  return read_only +
         ". To allow the changes that anyone can make through the Kafka port, start the broker "
         "with the variable `KRONIKA_CONSOLE_CHANGES=anonymous`.\nOtherwise set " +
         login;
}

std::optional<std::string> WhyNoSchemaChanges(const broker::admin::HttpRequest& request,
                                              const config::Options& options, bool dev) {
  if (IsFromAnotherSite(request) || HasLoginOrIsInDev(request, options, dev))
    return WhyNoChanges(request, options, dev);
  // The console would lend the visitor its own login there, or its place in the network.
  if (!options.console_schema_registry.url.empty())
    return "Without authentication the console does not change the registry at "
           "`console_schema_registry_url`. Use `kronika schema`.";
  const auto& port = options.schema_registry_listener;
  if (port && !CanConnectTo(*port, request, options))
    return "Without authentication the console does not change schemas, because the registry "
           "is not open to your network. Use `kronika schema` on the broker's machine.";
  return WhyNoChanges(request, options, dev);
}

}  // namespace kronika::web
