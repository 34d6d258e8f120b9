// InstallSender: the leader's half of installs.h. On the manager's loop.
//
// 1. A run that loses its stream, its leader or its patience ends, and the core asks for it again.
// 2. A peer has at most kInstallsPerPeerMax runs beside those that are awaited.
// 3. The runs of a peer share kInstallBytesInFlightMax, in the order in which their chunks were
//    read. A larger chunk goes alone, so the stream's queue takes every one.
// 4. Chunks with records wait for the peer's pace (install_pace.h), unless the replica is awaited.
// 5. Runs, bytes and pace count for all shards of the broker together (install_limits.h).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/loop.h"
#include "base/queue.h"
#include "base/scope.h"
#include "raft/snapshot/install_limits.h"
#include "raft/snapshot/install_report.h"
#include "raft/snapshot/installs.h"
#include "raft/wire/super_frame.h"

namespace kronika::raft {

inline constexpr std::size_t kInstallsPerPeerMax = 32;
inline constexpr std::size_t kInstallBytesInFlightMax = 12 << 20;
// All runs of a peer may sync their staged files at about the same time.
inline constexpr Duration kInstallPatience = std::chrono::seconds(30);

class InstallSender {
 public:
  struct Hooks {
    FindGroup find;
    // False: the peer is not connected.
    std::function<bool(BrokerId to, InstallChunk chunk)> send;
    std::function<void(Group&)> mark_dirty;
    // How long the next chunk to that replica has to wait (move_limit.h).
    std::function<Duration(const Group&, ReplicaId to)> wait;
    // Whether the group stands still until that replica has caught up.
    std::function<bool(Group&, ReplicaId to)> awaited;
    // Bytes of all records that this shard took, as a leader or as a follower.
    std::function<std::uint64_t()> written;
    // The group's topic and partition, for log lines.
    std::function<std::string(GroupId)> name;
  };

  // Installs are numbered from `first` on, which a broker draws anew in each life: an answer to an
  // earlier life is nobody's. `counters` outlives the object.
  InstallSender(Loop& loop, Log& log, std::uint64_t first, InstallCounters& counters, Hooks hooks);
  ~InstallSender();

  // Before anything else is called.
  void ShareLimits(InstallLimits limits) { limits_ = std::move(limits); }
  // Adds what `written` has grown by to the sum of all shards.
  void PublishWrites();

  void Begin(Group& group, ReplicaId to);
  void OnAnswer(BrokerId from, const InstallAnswer& answer);
  // With `concerns`, only the runs of those groups end.
  void OnPeerLost(BrokerId peer, const std::function<bool(GroupId)>& concerns = nullptr);
  void OnGroupGone(GroupId group);

  // Bytes a second to each peer; 0: a share that leaves room for producers.
  void SetRate(std::int64_t rate) { rate_ = rate; }
  // Of installs to the group's learners (install_pace.h).
  void SetLowPriority(GroupId group, bool low);
  // By broker. Looks only at the runs that are under way.
  std::vector<CatchUp> CatchUps() const;
  // The last error of the installs to that replica if they keep failing; else empty.
  std::string WhyFailing(GroupId group, ReplicaId to) const;

 private:
  struct Run;
  using RunPtr = std::shared_ptr<Run>;
  using Key = std::pair<GroupId, ReplicaId>;
  // Of the runs to one replica that failed in a row.
  struct Failures {
    int count = 0;
    Instant first, last;
    std::uint64_t sent_bytes_max = 0;
    std::string error;
  };
  struct Peer {
    Peer(Loop& loop, const InstallLimits::OfPeer& shared)
        : runs(loop, shared.runs), in_flight(loop, shared.in_flight) {}

    std::set<Key> queued;  // the metadata, group 0, stands first
    std::set<Key> running;
    SharedLimit runs;          // a job for each of `running`
    SharedLimit in_flight;     // bytes
    Queue<RunPtr> paced;       // with a chunk that was read, and waits for its time
    Queue<RunPtr> with_chunk;  // that waits for room among those in flight
    RateWaiter pace_waiter;
    Instant usual_priority_at;  // as this shard last set it in the limits
    TimerId pause;
    TimerId look;  // for awaited ones among those that are queued
    Key looked_to;
    bool starts_soon = false;
  };

  Peer& PeerOf(BrokerId peer);
  void StartSoon(BrokerId peer);
  void StartQueued(BrokerId peer);
  void StartAwaited(BrokerId peer);
  // The caller has taken its job of `peer.runs`.
  void Start(Peer& peer, Key key);
  void ReadNext(const RunPtr& run);
  void SendWaiting(BrokerId peer);
  bool IsPaced(const Run& run) const;
  bool ReleasePaced(BrokerId peer);
  Duration WaitForPace(BrokerId peer, bool low_priority);
  // False: the chunk is not in flight.
  bool Send(const RunPtr& run);
  void ExpectAnswer(const RunPtr& run);
  void End(RunPtr run, const Status& outcome);
  void NoteFailure(const Run& run, const Error& error);

  Loop& loop_;
  InstallReport report_;
  InstallCounters& counters_;
  Hooks hooks_;
  InstallLimits limits_;
  std::uint64_t published_writes_ = 0;
  std::int64_t rate_ = 0;
  std::set<GroupId> low_priority_;
  std::map<Key, RunPtr> runs_;
  std::map<Key, Failures> failures_;
  std::map<BrokerId, Peer> peers_;
  std::uint64_t next_install_;
  Scope scope_{loop_};
};

}  // namespace kronika::raft
