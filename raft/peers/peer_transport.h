// PeerTransport: the real Transport: three connections per pair of brokers, each one stream, on the
// broker's own loop or through gRPC (transport_choice.h).
//
// 1. A stream carries nothing before both sides accepted the other's hello (cluster, broker,
//    directory UUID, boot epoch, process nonce: D-8); a refusal says why and is logged once per
//    reason. Who answers at an address is what its hello says, never what the address was told for.
// 2. One write is in flight per stream; behind it waits a queue bounded in bytes. A stream is
//    always read (B9).
// 3. The lower id dials as soon as a lane has no stream, the higher one when it has had none for
//    `higher_id_waits`: either may be the only one that reaches the other. Every address that is
//    known has its turn.
// 4. Nobody dials a lane that has a stream, so who is dialled over one has lost it or dialled at
//    the same moment. Then the lower id's stream stays, as both sides know it by its dialler.
// 5. A stream on which nothing arrives any more ends within kSilenceMax (socket.h).
// 6. Over TLS, a hello counts only if it names the broker and cluster of the certificate. From
//    PeerTlsStep::kDial on nothing is dialled without TLS, whatever the other end answers.
// 7. A peer of a release that is too old (OlderSign) is hung up on. It is told no refusal, which
//    could end it.
// 8. All that is of the main link. further_links.h adds the others.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/log.h"
#include "base/runtime/asio_loop.h"
#include "raft/peers/peer_tls_options.h"
#include "raft/peers/transport_choice.h"
#include "raft/wire/peer_contact.h"
#include "raft/wire/peer_hello.h"
#include "raft/wire/transport.h"

namespace kronika {
class TlsReloader;
class Workers;
}  // namespace kronika

namespace kronika::raft {

struct PeerTransportOptions {
  std::string listen_address;  // host:port
  BrokerId self;
  std::size_t message_bytes_max = 65 << 20;            // largest entry + 1 MiB
  std::size_t queue_bytes_max = 16 << 20;              // per stream, beyond the write in flight
  Duration higher_id_waits = std::chrono::seconds(2);  // for a lower one to dial, before it does
  Workers* workers = nullptr;                          // for large frames; none: the loop itself
  PeerTlsOptions tls = {};
  TransportChoice choice = TransportChoice::kSockets;
  // Whether connections on loopback must be with this process's user (socket_owner.h).
  std::function<bool()> only_own_user = [] { return false; };
};

class PeerTransport : public Transport {
 public:
  // kAlreadyExists: the address is in use. kInvalidArgument: not this machine's, or bad TLS files.
  static Result<std::unique_ptr<PeerTransport>> Start(AsioLoop& loop, Log& log,
                                                      PeerTransportOptions options,
                                                      Greeting greeting);
  // Where a peer listens (host:port), in place of what `from` said before; dialled from the next
  // attempt on.
  virtual void SetPeerAddress(BrokerId peer, std::string address,
                              AddressFrom from = AddressFrom::kCluster) = 0;
  // The Transport of the next shard, beginning with 1; before SetHandlers(). It belongs to this
  // object, before whose end `loop` has to stop.
  virtual Transport& AddShard(AsioLoop& loop) = 0;
  virtual PeerTlsState TlsState() const = 0;
  // How many lanes gRPC carries.
  virtual std::size_t GrpcLanes() const = 0;
  // Null without TLS.
  virtual const TlsReloader* tls_files() const = 0;
};

}  // namespace kronika::raft
