#include "raft/peers/callers.h"

#include <fmt/format.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "base/net/host_port.h"
#include "base/plural.h"
#include "raft/peers/socket_owner.h"
#include "raft/peers/socket_peer_stream.h"

namespace kronika::raft {
namespace {

constexpr char kHttpBegins = 'P';  // "PRI * HTTP/2.0"

// Reads what has come of a LinkHello, and no byte behind it. True while more of it is to come.
bool AwaitsLinkHello(int socket, std::string& read) {
  char first = 0;
  if (read.size() == LinkHello::kBytes) return false;
  if (read.empty() &&
      (recv(socket, &first, 1, MSG_PEEK | MSG_DONTWAIT) != 1 || first != LinkHello::kFirstByte))
    return false;
  std::array<char, LinkHello::kBytes> bytes{};
  const auto count = recv(socket, bytes.data(), bytes.size() - read.size(), MSG_DONTWAIT);
  if (count <= 0) return count < 0 && errno == EAGAIN;
  read.append(bytes.data(), static_cast<std::size_t>(count));
  return read.size() < LinkHello::kBytes;
}

}  // namespace

Result<std::unique_ptr<Callers>> Callers::Listen(AsioLoop& loop, Log& log, std::string address,
                                                 PeerTls* tls, Takers takers) {
  std::unique_ptr<Callers> callers(
      new Callers(loop, log, std::move(address), tls, std::move(takers)));
  const std::string& own = callers->address_;
  auto listener = PeerListener::Start(
      own, [self = callers.get(), owner = callers->scope_.watch()](Descriptor connected) {
        self->loop_.Post([self, owner, connected = std::move(connected)]() mutable {
          if (!owner.ended()) self->OnConnected(std::move(connected));
        });
      });
  if (!listener) {
    return Fail(listener.error().code, fmt::format("cannot listen for other brokers on {}: {}", own,
                                                   listener.error().text));
  }
  callers->listener_ = std::move(*listener);
  const auto parsed = HostPort::Parse(own);
  if (parsed && !parsed->loopback() && callers->listener_->only_this_machine()) {
    log.Warn(
        "peer_listener {} resolves to a loopback address, so brokers on other machines cannot "
        "connect; listen on 0.0.0.0:{} instead",
        own, parsed->port);
  }
  return callers;
}

void Callers::OnConnected(Descriptor connected) {
  if (tls_ != nullptr && callers_.size() >= kCallersMax) MakeRoom();
  const std::uint64_t number = ++last_number_;
  Caller& caller = callers_[number];
  caller.host = CallerOf(connected);
  caller.connected = std::move(connected);
  caller.watch =
      loop_.WatchReadable(caller.connected.get(), [this, number] { OnFirstByte(number); });
  scope_.RunAfter(kCallerPatience, [this, number] { callers_.erase(number); });
}

void Callers::MakeRoom() {
  std::map<std::string_view, std::size_t> counts;
  for (const auto& [number, caller] : callers_) ++counts[caller.host];
  const auto oldest = std::ranges::max_element(
      callers_, {}, [&](const auto& entry) { return counts[entry.second.host]; });
  Refuse(crowds_told_, oldest->second.host, "too many connections are waiting for their handshake");
  callers_.erase(oldest);
}

void Callers::OnFirstByte(std::uint64_t number) {
  // The loop may report a socket as readable that has nothing yet; the watch then goes on.
  char first = 0;
  const int socket = callers_.at(number).connected.get();
  if (AwaitsLinkHello(socket, callers_.at(number).link_hello)) return;
  if (recv(socket, &first, 1, MSG_PEEK | MSG_DONTWAIT) < 0 && errno == EAGAIN) return;
  // The watch lets go of the socket when this turn is over.
  callers_.at(number).watch.reset();
  scope_.Post([this, number] { HandOn(number); });
}

void Callers::HandOn(std::uint64_t number) {
  auto found = callers_.extract(number);
  if (found.empty()) return;
  Caller& caller = found.mapped();
  char first = 0;
  if (recv(caller.connected.get(), &first, 1, MSG_PEEK | MSG_DONTWAIT) != 1) return;
  if (takers_.only_own_user()) {
    const Status own = CheckOwnUser(caller.connected, OtherEnd::kCaller);
    if (!own) return Refuse(other_users_, caller.host, own.error().text);
  }
  if (first == static_cast<char>(kTlsFirstByte)) {
    if (tls_ == nullptr) {
      return Refuse(steps_told_, caller.host,
                    "it uses TLS, but peer_tls is 'off' on this broker; this is expected from "
                    "brokers set to 'accept' until this broker is set to it too");
    }
    caller.handshake = tls_->Accept(std::move(caller.connected),
                                    std::bind_front(&Callers::OnHandshake, this, number));
    callers_.insert(std::move(found));
    return;
  }
  if (first != kPeerPreface.front() && first != kHttpBegins) return TellStranger(caller.host);
  if (tls_ != nullptr && tls_->step() == PeerTlsStep::kRequire) {
    return Refuse(steps_told_, caller.host,
                  "it does not use TLS, but peer_tls is 'require' on this broker; set peer_tls to "
                  "'dial' or 'require' on the connecting broker");
  }
  if (first == kHttpBegins) return HandToGrpc(caller.host, {.socket = std::move(caller.connected)});
  HandToSocket(caller, {.socket = std::move(caller.connected)});
}

void Callers::HandToSocket(const Caller& caller, PeerConnection connected) {
  if (caller.link_hello.empty()) return takers_.socket(std::move(connected));
  const auto hello = LinkHello::Decode(caller.link_hello);
  hello ? takers_.link(*hello, std::move(connected)) : TellStranger(caller.host);
}

void Callers::HandToGrpc(const std::string& host, PeerConnection connected) {
  if (const Status taken = takers_.grpc(std::move(connected)); !taken)
    Refuse(grpc_refusals_, host, taken.error().text);
}

void Callers::OnHandshake(std::uint64_t number, Result<PeerConnection> made) {
  const auto found = callers_.extract(number);
  if (made && made->session.ChoseHttp2()) return HandToGrpc(found.mapped().host, std::move(*made));
  if (made) return HandToSocket(found.mapped(), std::move(*made));
  Refuse(handshakes_told_, found.mapped().host, "TLS: " + made.error().text);
}

void Callers::Refuse(Rarely& told, const std::string& host, std::string_view why) {
  ++refused_;
  if (const auto times = told.Next(loop_.Now())) {
    log_.Warn("rejected {} on the inter-broker port: {} ({} since last logged)", host, why,
              Plural(*times, "time"));
  }
}

void Callers::TellStranger(const std::string& host) {
  ++refused_;
  const auto times = strangers_told_.Next(loop_.Now());
  if (!times) return;
  log_.Warn(
      "rejected {}, which is not a broker: {} is the inter-broker port ({} since last logged); "
      "clients must connect to an address in `listeners`",
      host, address_, Plural(*times, "time"));
}

}  // namespace kronika::raft
