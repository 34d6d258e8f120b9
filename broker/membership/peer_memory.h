// PeerMemory: what this broker remembers of its peers' data directories, also across restarts: the
// last life that it spoke to, and how far that life's journal was durable.
//
// On the broker's loop. Source: safety rules D-8 and A11; docs/decisions/0014.
// 1. A new life is written at once, the rise of a journal at most four times a second, all
//    together and synced. A power loss takes at most the last quarter of a second.
// 2. Nothing waits for a write: a peer is judged by what is in memory.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include "base/disk/kv.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/scope.h"
#include "metadata/image/directory_claim.h"

namespace kronika::broker {

struct RememberedPeer {
  metadata::DirectoryClaim claim;
  raft::JournalEnds acknowledged = {0};  // by its shards; 0: it said nothing of that journal
};

std::string EncodePeer(const RememberedPeer& peer);
Result<RememberedPeer> DecodePeer(std::string_view value);

class PeerMemory {
 public:
  // All outlive it.
  PeerMemory(Loop& loop, Kv& kv, Log& log) : loop_(loop), kv_(kv), log_(log) {}

  // What earlier lives remembered; may read the disk.
  Status Load();
  const RememberedPeer* Find(BrokerId peer) const;
  const std::map<BrokerId, RememberedPeer>& all() const { return peers_; }
  // Of the directory, as this process of the broker said; empty: it is not the one that was heard.
  raft::Lives LivesOf(BrokerId peer, std::uint64_t process_nonce) const;
  void Take(const metadata::DirectoryClaim& claim);
  // How far that shard's journal is in that life; what is said of another one came late.
  void Wrote(BrokerId peer, std::size_t shard, const raft::Life& life);
  void Forget(BrokerId peer);

 private:
  void Write();

  Loop& loop_;
  Kv& kv_;
  Log& log_;
  std::map<BrokerId, RememberedPeer> peers_;
  std::set<BrokerId> changed_;
  bool timer_runs_ = false;
  Scope scope_{loop_};
};

}  // namespace kronika::broker
