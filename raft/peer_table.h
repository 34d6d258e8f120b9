// PeerTable: the other brokers of the cluster: a link to each, whether it is live, and what its
// frames say of its clock and disk. On the manager's loop.
//
// Every frame carries the sender's generation, and one of another generation is refused whole.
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
  PeerTable(const ManagerEnvironment& environment, BrokerId self, const ManagerHooks& hooks)
      : environment_(environment), self_(self), hooks_(hooks) {}

  bool IsLive(BrokerId peer) const;
  // A call that is started in this turn leaves: the data stream stands, too.
  bool TakesCalls(BrokerId peer) const;
  // Its liveness stream stands, and something came on it so lately.
  bool HeardWithin(BrokerId peer, Duration duration) const;
  // As the peer says; kUnsaid while it is not connected.
  DiskRoom RoomOf(BrokerId peer) const;
  // The largest entry that the journal of a peer, or of this broker, takes; none: it is not known.
  std::optional<std::size_t> EntryBytesMaxOf(BrokerId broker) const;
  std::vector<PeerSnapshot> All() const;
  // Live voters before this replica in assignment order, the silent leader not counted (SAFETY B8).
  int ElectionRank(const Group& group) const;
  const AgreedClock& clock() const { return clock_; }

  // Of all peers, who then say hello again.
  void ResetStreams();
  // How far this broker's metadata is applied (SAFETY B13), and of which generation it is.
  void SetMetadataIndex(std::uint64_t index) { metadata_index_ = index; }
  std::uint64_t metadata_index() const { return metadata_index_; }
  void SetGeneration(Generation generation) { generation_ = generation; }

  // The rest is for the manager and its parts. Null: it is this broker, or known already.
  PeerLink* Add(BrokerId peer);
  bool Remove(BrokerId peer) { return links_.erase(peer) > 0; }
  PeerLink* Link(BrokerId peer) const;
  const std::map<BrokerId, std::unique_ptr<PeerLink>>& links() const { return links_; }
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
  bool IsOfAnotherGeneration(const SuperFrame& frame) const;
  void FlushLinks();

  const ManagerEnvironment environment_;
  const BrokerId self_;
  const ManagerHooks& hooks_;
  std::map<BrokerId, std::unique_ptr<PeerLink>> links_;
  AgreedClock clock_{environment_.loop};
  std::uint64_t metadata_index_ = 0;
  Generation generation_{1};
  TimerId flush_timer_;
  std::optional<Instant> flush_at_;  // when the timer fires
  Scope scope_{environment_.loop};
};

}  // namespace kronika::raft
