// Callers: who connects to the port for brokers, sorted by how they speak. On the loop.
//
// 1. The first byte decides, and is left where it is; within TLS, ALPN does. Whoever has said
//    nothing, or not ended its handshake, after kCallerPatience is hung up on.
// 2. A stranger, as a client of Kafka at the wrong port, is told of in the log.
// 3. At PeerTlsStep::kRequire nobody is handed on without TLS.
// 4. With TLS at most kCallersMax wait. The oldest of the address that has the most makes room.
// 5. A caller for a further link begins with a LinkHello, and then goes on like any other.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/log.h"
#include "base/rarely.h"
#include "base/runtime/asio_loop.h"
#include "base/scope.h"
#include "raft/peers/link_hello.h"
#include "raft/peers/listener.h"
#include "raft/peers/peer_tls.h"

namespace kronika::raft {

inline constexpr std::chrono::seconds kCallerPatience{10};
inline constexpr std::size_t kCallersMax = 96;

class Callers {
 public:
  using Taker = std::function<void(PeerConnection)>;
  struct Takers {
    Taker socket;
    // The error says why the caller was not taken.
    std::function<Status(PeerConnection)> grpc;
    std::function<void(const LinkHello&, PeerConnection)> link;
    std::function<bool()> only_own_user = [] { return false; };  // see socket_owner.h
  };
  // kAlreadyExists if the address is in use, kInvalidArgument if it is not of this machine.
  // `tls` is null, or outlives the callers.
  static Result<std::unique_ptr<Callers>> Listen(AsioLoop& loop, Log& log, std::string address,
                                                 PeerTls* tls, Takers takers);

  std::uint64_t refused() const { return refused_; }

 private:
  struct Caller {
    std::string host;
    Descriptor connected;
    std::shared_ptr<void> watch;  // until its first byte is here
    std::unique_ptr<TlsHandshake> handshake;
    std::string link_hello;  // as far as it has come
  };
  Callers(AsioLoop& loop, Log& log, std::string address, PeerTls* tls, Takers takers)
      : loop_(loop),
        log_(log),
        address_(std::move(address)),
        tls_(tls),
        takers_(std::move(takers)) {}
  void OnConnected(Descriptor connected);
  void OnFirstByte(std::uint64_t number);
  void HandOn(std::uint64_t number);
  void HandToSocket(const Caller& caller, PeerConnection connected);
  void HandToGrpc(const std::string& host, PeerConnection connected);
  void MakeRoom();
  void OnHandshake(std::uint64_t number, Result<PeerConnection> made);
  void Refuse(Rarely& told, const std::string& host, std::string_view why);
  void TellStranger(const std::string& host);

  AsioLoop& loop_;
  Log& log_;
  const std::string address_;
  PeerTls* const tls_;
  const Takers takers_;
  std::map<std::uint64_t, Caller> callers_;
  std::uint64_t last_number_ = 0;
  std::uint64_t refused_ = 0;
  Rarely strangers_told_;
  Rarely steps_told_;
  Rarely other_users_;
  Rarely handshakes_told_;
  Rarely crowds_told_;
  Rarely grpc_refusals_;
  Scope scope_{loop_};
  std::unique_ptr<PeerListener> listener_;  // last, so that its thread ends first
};

}  // namespace kronika::raft
