// PeerTable: the other brokers of the cluster: this manager's links to each, whether it is
// live, and what its frames say of its clock and disk. On the manager's loop.
//
// 1. Every frame carries the sender's generation, and one of another generation is refused whole.
// 2. What concerns a group goes by that group's link, so no shard of a peer vouches for another.
//    What concerns the peer as a whole goes by the first link here: the main link, if this manager
//    has it.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "base/scope.h"
#include "raft/agreed_clock.h"
#include "raft/manager_environment.h"
#include "raft/peer_link.h"

namespace kronika::raft {

class PeerTable {
 public:
  using LostFrameHandler = std::function<void(PeerLink&, const SuperFrame&)>;

  PeerTable(const ManagerEnvironment& environment, BrokerId self, const ManagerOptions& options,
            const ManagerHooks& hooks, LostFrameHandler on_lost)
      : environment_(environment),
        self_(self),
        options_(options),
        hooks_(hooks),
        on_lost_(std::move(on_lost)) {}

  bool IsLive(BrokerId peer) const;
  bool IsLiveFor(const Group& group, BrokerId peer) const;
  // A call that is started in this turn leaves: the data stream stands, too.
  bool TakesCalls(BrokerId peer) const;
  // Its liveness stream stands, and something came on it so lately.
  bool HeardWithin(BrokerId peer, Duration duration) const;
  // The worst that the peer says on any link; kUnsaid while it is not connected.
  DiskRoom RoomOf(BrokerId peer) const;
  // The largest entry that the journal of a peer, or of this broker, takes; none: it is not known.
  std::optional<std::size_t> EntryBytesMaxOf(BrokerId broker) const;
  std::vector<PeerSnapshot> All() const;
  // Live voters before this replica in assignment order, the silent leader not counted (SAFETY B8).
  int ElectionRank(const Group& group) const;
  const AgreedClock& clock() const { return clock_; }
  AgreedClock& clock() { return clock_; }

  // Of all peers, who then say hello again.
  void ResetStreams();
  // How far this broker's metadata is applied (SAFETY B13), and of which generation it is.
  void SetMetadataIndex(std::uint64_t index) { metadata_index_ = index; }
  std::uint64_t metadata_index() const { return metadata_index_; }
  void SetGeneration(Generation generation) { generation_ = generation; }

  // The rest is for the manager and its parts. False: it is this broker, or known already.
  bool Add(BrokerId peer);
  bool Remove(BrokerId peer);
  // Whether the peer's further links are another number, which SetFurtherLinks() makes so.
  bool HasOtherLinks(BrokerId peer, std::size_t count) const;
  void SetFurtherLinks(BrokerId peer, std::size_t count);
  // These three are null if the peer is not known, or the link belongs to another shard.
  PeerLink* Link(BrokerId peer) const;
  PeerLink* Link(BrokerId peer, LinkId id) const;
  PeerLink* Link(BrokerId peer, const Group& group) const;
  bool HeardWithin(const PeerLink& link, Duration duration) const;
  // By peer and id.
  const std::vector<PeerLink*>& links() const { return links_; }
  // A frame that is refused is logged, and resets its lane.
  Result<SuperFrame> Receive(PeerLink& link, Lane lane, const Frame& frame);
  void CountDamage(PeerLink& link);
  void UpdateClock();
  // Stamps the open frames with this broker's state, and sends those that may not wait.
  void Flush(DiskRoom room);
  // Frames that wait are not sent by a timer any more.
  void Halt() { scope_.End(); }
  const ManagerHooks& hooks() const { return hooks_; }

 private:
  struct Peer {
    std::vector<std::unique_ptr<PeerLink>> links;  // by id; null for those of other shards
    PeerCounters earlier = {};                     // of the links that it no longer has
  };

  void ListLinks();
  bool IsOfAnotherGeneration(const SuperFrame& frame) const;
  void FlushLinks();

  const ManagerEnvironment environment_;
  const BrokerId self_;
  const ManagerOptions& options_;
  const ManagerHooks& hooks_;
  const LostFrameHandler on_lost_;
  std::map<BrokerId, Peer> peers_;
  std::vector<PeerLink*> links_;
  AgreedClock clock_{environment_.loop};
  std::uint64_t metadata_index_ = 0;
  Generation generation_{1};
  TimerId flush_timer_;
  std::optional<Instant> flush_at_;  // when the timer fires
  Scope scope_{environment_.loop};
};

}  // namespace kronika::raft
