// See dedicated_controllers.h.
#include "cmd/kronika/image/dedicated_controllers.h"

#include <fmt/format.h>

#include <array>

#include "client/net/socket.h"
#include "cmd/kronika/image/start_log.h"
#include "config/parts.h"

namespace kronika::cmd::container {
namespace {

constexpr std::string_view kNotAVoter = "kronika: not a voter\n";
constexpr client::Milliseconds kControllerPollInterval{500}, kControllerTimeout{5'000};

// kDenied: something else listens there. Voters wait for the other side to speak first.
Status AskController(const HostPort& address) {
  KRONIKA_ASSIGN(auto socket, client::Socket::Connect(address, client::Now() + kControllerTimeout));
  std::array<std::byte, kNotAVoter.size()> answer{};
  const Status read = socket.Read(answer, client::Now() + kControllerTimeout);
  if (read && AsText(answer) == kNotAVoter) return {};
  // A port forwarder closes the connection while the container behind it is starting.
  if (!read && read.error().code != ErrorCode::kTimedOut) return read;
  return Fail(ErrorCode::kDenied, "it is a real voter");
}

}  // namespace

std::optional<std::string> DedicatedControllerPort(const Settings& settings) {
  if (settings.Get("process.roles") != "controller") return std::nullopt;
  const std::string voters = settings.Get("controller.quorum.voters");
  const std::string id = settings.Get(settings.Get("node.id").empty() ? "broker.id" : "node.id");
  for (const std::string_view voter : config::PartsOf(voters)) {
    const auto address = HostPort::Parse(voter.substr(voter.find('@') + 1));
    if (address && voter.starts_with(id + "@")) return std::to_string(address->port);
  }
  return std::nullopt;
}

Status AwaitDedicatedController(const DedicatedControllers& controllers) {
  for (WaitLog log;; client::Pause(kControllerPollInterval)) {
    std::string reasons;
    for (const HostPort& address : controllers.addresses) {
      const Status answered = AskController(address);
      if (answered) return {};
      if (answered.error().code == ErrorCode::kDenied)
        return RefuseStart(fmt::format(
            "{} is not a dedicated controller that runs Kronika's image, so this broker would form "
            "a second cluster. To add it to a running Kronika cluster, set "
            "KRONIKA_PEER_LISTENER=0.0.0.0:9192. {}",
            address.Describe(), controllers.advice));
      reasons += fmt::format("{}{}: {}", reasons.empty() ? "" : "; ", address.Describe(),
                             answered.error().text);
    }
    log.Report(fmt::format("waiting for a controller's container ({})", reasons));
  }
}

}  // namespace kronika::cmd::container
