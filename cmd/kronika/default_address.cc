// See default_address.h.
#include "cmd/kronika/default_address.h"

#include <fmt/format.h>

#include "client/net/socket.h"
#include "cmd/cli/registry_arguments.h"
#include "cmd/cli/terminal/output.h"

namespace kronika::cmd {
namespace {

// `address` is HOST:PORT, or a URL that ends so.
bool RefusesConnections(std::string_view address) {
  constexpr client::Milliseconds kConnectTimeout{200};
  const auto port = HostPort::Parse(address.substr(address.rfind('/') + 1));
  if (!port) return false;
  const auto socket = client::Socket::Connect(*port, client::Now() + kConnectTimeout);
  return !socket && socket.error().code == ErrorCode::kUnavailable;
}

}  // namespace

void ExplainDefaultAddress(const Command& command, const Arguments& arguments) {
  for (const Option& option : command.options) {
    // Other commands use a registry only with certain options.
    const bool is_registry = option.name == "--registry" && command.noun == "schema";
    if (!is_registry && option.name != "--brokers" && option.name != "--admin") continue;
    // The properties of a client can name a registry too.
    const bool is_default = is_registry
                                ? !arguments.Has(option.name) && !arguments.Has("--command-config")
                                : arguments.Text(option.name) == option.default_value;
    if (!is_default ||
        !RefusesConnections(is_registry ? kDefaultRegistryUrl : option.default_value))
      continue;
    PrintMessage(
        fmt::format("no {} is listening on the default address; specify yours with {} {}, or start "
                    "a local cluster with `kronika dev`",
                    is_registry ? "schema registry" : "broker",
                    option.short_name.empty() ? option.name : option.short_name,
                    is_registry ? "URL" : "HOST:PORT"));
    return;
  }
}

}  // namespace kronika::cmd
