// FurtherLinks: dials and accepts the connections of further links (wire/links.h), and hands each
// to the LinkStreams of its loop. On the main loop.
//
// 1. A peer has further links only while the liveness lane of its main link is up. They rest on
//    that lane's hello: the same two processes, and with TLS the same certificate's broker.
// 2. Whoever dialled that lane dials these too, at the same address. So no two dials cross.
// 3. Only a few dials are under way at a time, since few callers may wait for their handshake.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/mailbox.h"
#include "base/rarely.h"
#include "raft/peers/link_streams.h"
#include "raft/peers/socket.h"

namespace kronika::raft {

class FurtherLinks {
 public:
  // What the hellos of the main link's liveness lane have settled.
  struct Session {
    std::size_t further_links = 0;
    std::uint64_t own_process = 0;
    std::uint64_t peer_process = 0;
    std::string address = {};  // empty: the peer dials
    bool encrypted = false;
    bool only_own_user = false;  // see socket_owner.h
  };

  // `tls` is null, or outlives it.
  FurtherLinks(SocketPlace place, Log& log, BrokerId self, PeerStreamLimits limits, PeerTls* tls);
  // The loops of the shards have stopped.
  ~FurtherLinks();

  // The links of a broker without shards.
  Transport& on_main_loop() { return *loops_.front().streams; }
  // Those of the next shard, beginning with 1. Before any session.
  Transport& AddShard(SocketPlace place);

  void Begin(BrokerId peer, Session session);
  void End(BrokerId peer);
  void Accept(const LinkHello& hello, PeerConnection connection);
  // The peers with a connection whose authority is no longer trusted.
  std::vector<BrokerId> FindDistrusted() const;

 private:
  struct OfLoop {
    Mailbox::Ends ends;  // the main loop's, and the other one's
    std::unique_ptr<LinkStreams> streams;
  };
  struct HandedOver {
    std::uint64_t number = 0;
    std::shared_ptr<const TlsContext> checked_by;
  };
  struct Peer {
    Session session;
    std::uint64_t number = 0;  // of the session
    std::map<LinkLane, HandedOver> lanes = {};
    std::deque<LinkLane> waiting = {};  // to be dialled
    std::size_t dialling = 0;
    std::size_t failures = 0;  // since a lane was last up
  };
  struct Attempt {
    LinkLane lane;
    std::uint64_t session = 0;
  };

  Transport& AddLoop(SocketPlace place, Mailbox::Ends ends);
  // Null once that session has ended.
  Peer* Find(const Attempt& attempt);
  LinkHello HelloOf(const LinkLane& lane, const Session& session) const;
  void DialWaiting(Peer& peer);
  void OnConnected(const Attempt& attempt, Result<Descriptor> connected);
  void OnDialled(const Attempt& attempt, Result<PeerConnection> made);
  void HandOver(Peer& peer, const LinkLane& lane, const LinkHello& hello, PeerConnection made);
  void OnEnd(LinkLane lane, std::uint64_t number, bool was_up);
  void NoteFailure(Peer& peer, const LinkLane& lane, std::string_view why);
  void DialAgain(const Peer& peer, const LinkLane& lane);

  Loop& loop_;
  Log& log_;
  const BrokerId self_;
  const PeerStreamLimits limits_;
  PeerTls* const tls_;
  std::vector<OfLoop> loops_;  // by shard
  std::map<BrokerId, Peer> peers_;
  std::uint64_t last_number_ = 0;
  Rarely failures_logged_;
  Dialler dialler_{loop_};
  Scope scope_{loop_};
};

}  // namespace kronika::raft
