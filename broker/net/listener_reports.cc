// See listener_reports.h.
#include "broker/net/listener_reports.h"

#include <fmt/format.h>

#include "base/plural.h"

namespace kronika::broker::net {

void ListenerReports::NoteAcceptFailed(std::string_view why) {
  const auto times = failures_logged_.Next(place_.loop->Now());
  if (!times) return;
  place_.log->Warn("listener {}: cannot accept a connection: {} ({} since last logged)",
                   options_.name, why, Plural(*times, "time"));
}

void ListenerReports::NoteRefused(std::string_view host, std::string_view why) {
  ++stats_.refused;
  const auto times = refusals_logged_.Next(place_.loop->Now());
  if (!times) return;
  place_.log->Warn("listener {}: rejected a client connection from {} ({} since last logged): {}",
                   options_.name, host, Plural(*times, "time"), why);
}

void ListenerReports::NoteClosed(const Peer& peer, const std::string& reason) {
  ++stats_.closed_by_us;
  place_.log->Debug("connection {} from {} closed: {}", peer.id, peer.address, reason);
}

void ListenerReports::NoteTrouble(const Peer& peer, Trouble trouble, std::string_view why) {
  const auto times = troubles_logged_[trouble].Next(place_.loop->Now());
  if (!times) return;
  const std::string advice =
      trouble != Trouble::kWrongProtocol
          ? ""
          : fmt::format("; this listener needs security.protocol={}", Name(options_.protocol));
  place_.log->Warn("listener {}: closed the connection from {} ({} since last logged): {}{}",
                   options_.name, peer.address, Plural(*times, "time"), why, advice);
}

void ListenerReports::NoteMalformed(const Peer& peer, std::string_view why) {
  const auto times = malformed_logged_.Next(place_.loop->Now());
  if (!times) return;
  place_.log->Info(
      "listener {}: closed the connection from {} after a malformed request ({} since last "
      "logged): {}",
      options_.name, peer.address, Plural(*times, "time"), why);
}

void ListenerReports::NoteHandshake(const Peer& peer, const Status& outcome) {
  if (outcome) {
    ++stats_.handshakes;
    return;
  }
  const Error& error = outcome.error();
  if (error.code == ErrorCode::kIo) return;  // port checks of load balancers end so
  ++stats_.handshakes_failed;
  NoteClosed(peer, error.text);
  if (error.code == ErrorCode::kUnsupported)
    return NoteTrouble(peer, Trouble::kWrongProtocol, "the client does not use TLS");
  if (options_.client_auth != ClientAuth::kNone && place_.login_failed)
    place_.login_failed(peer, error.text);
  if (error.code == ErrorCode::kNotFound)
    return NoteTrouble(peer, Trouble::kNoPrincipal, error.text);
  NoteTrouble(peer, Trouble::kHandshake, "the TLS handshake failed: " + error.text);
}

}  // namespace kronika::broker::net
