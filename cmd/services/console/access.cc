// See access.h.
#include "cmd/services/console/access.h"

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

bool IsProxied(const broker::admin::HttpRequest& request) {
  return request.Header("Forwarded") || request.Header("X-Forwarded-For") ||
         request.Header("X-Real-IP") || request.Header("Via");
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

}  // namespace

std::optional<std::string> WhyRefused(const broker::admin::HttpRequest& request,
                                      const config::Options& options) {
  if (options.console == config::ConsoleMode::kOff)
    return "The console is disabled. Set `console: local` in the node configuration file to enable "
           "it.";
  if (options.console == config::ConsoleMode::kLocal &&
      (!request.from_this_machine || IsProxied(request))) {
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
  if (request.caller.principal != metadata::kAnonymous) return std::nullopt;
  if (dev && options.admin_listener.loopback() && IsLoopback(request.caller.address) &&
      IsLoopback(HostOf(request.Header("Host").value_or(""))) && !IsProxied(request))
    return std::nullopt;
  return "Without authentication the console is read-only, except in `kronika dev` on loopback. "
         "Set `admin_login: required` in the node configuration file, or use the command line.";
}

}  // namespace kronika::web
