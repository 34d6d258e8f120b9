// PeerTls: this broker's peer certificate, and the handshakes with other brokers. On the loop.
//
// 1. Both ends show a certificate of the peers' authority that names a broker of this cluster; the
//    end that was dialled names the broker that was meant.
// 2. Files that do not name this broker, or that its own authority does not take, are never used.
// 3. Handshakes have a thread of their own, so clients' logins cannot hold them up.
// 4. A caller that offers HTTP/2 gets it; whether gRPC is accepted is decided after the handshake.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "base/crypto/crypto_pool.h"
#include "base/crypto/tls_reloader.h"
#include "base/net/tls_handshake.h"
#include "base/runtime/asio_loop.h"
#include "raft/peers/peer_tls_options.h"

namespace kronika::raft {

// All but `socket` is empty without TLS.
struct PeerConnection {
  Descriptor socket;
  TlsSession session = {};
  BrokerId certified = kNoBroker;
  std::shared_ptr<const TlsContext> checked_by = {};
};

class PeerTls {
 public:
  struct Target {
    BrokerId peer;
    Duration timeout;
    bool http2 = false;  // is offered
  };

  // `replaced` is called when new files are in use. kInvalidArgument.
  static Result<std::unique_ptr<PeerTls>> Open(AsioLoop& loop, Log& log, BrokerId self,
                                               const PeerTlsOptions& options,
                                               std::function<void()> replaced);
  ~PeerTls();

  // The caller sets the time limit: destroying the result hangs up.
  std::unique_ptr<TlsHandshake> Accept(Descriptor connected, Done<PeerConnection> done);
  // `done` is not called after this object's end.
  void Dial(Descriptor connected, Target target, Done<PeerConnection> done);

  // False once an authority of `earlier` has left the files.
  bool StillTrusts(const TlsContext& earlier) const;
  const TlsReloader& files() const { return *files_; }
  PeerTlsStep step() const { return options_.step; }

 private:
  struct Dialled {
    BrokerId peer;
    Done<PeerConnection> done;
    TimerId timer;
    std::unique_ptr<TlsHandshake> handshake;
  };

  PeerTls(AsioLoop& loop, PeerTlsOptions options, std::unique_ptr<TlsReloader> files);
  std::unique_ptr<TlsHandshake> Shake(Descriptor connected, TlsRole role,
                                      Done<PeerConnection> done);
  Result<PeerConnection> Identify(TlsConnection made,
                                  std::shared_ptr<const TlsContext> context) const;
  void EndDial(std::uint64_t number, Result<PeerConnection> made);

  AsioLoop& loop_;
  const PeerTlsOptions options_;
  const std::unique_ptr<TlsReloader> files_;
  CryptoPool thread_{loop_, {.threads = 1}};
  std::map<std::uint64_t, Dialled> dialled_;
  std::uint64_t last_number_ = 0;
};

}  // namespace kronika::raft
