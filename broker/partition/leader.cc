// A leader from its beginning to its end: its answers, its in-sync replicas, and where the log
// starts. Producing is in leader_append.cc.
#include "broker/partition/leader.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/planted.h"
#include "broker/partition/control_entry.h"
#include "broker/partition/isr.h"

namespace kronika::broker {
namespace {

constexpr std::string_view kNoQuorum = "no quorum of replicas answers";

}  // namespace

AppendResult NotLeading(bool lost_quorum, Acks acks) {
  if (lost_quorum && acks == Acks::kAll)
    return {.error = KafkaError::kNotEnoughReplicas, .text = std::string(kNoQuorum)};
  return {.error = KafkaError::kNotLeaderOrFollower,
          .text = "this broker does not lead the partition"};
}

Leader::Leader(const LedReplica& replica, Term term)
    : replica_(replica), term_(term), appended_end_(replica.log->end_offset()) {}

Leader::~Leader() {
  replica_.environment.loop.Cancel(room_timer_);
}

bool Leader::Serves() const {
  return replica_.state == ReplicaState::kOpen && replica_.group.status().serving;
}

void Leader::SetConfirmed(bool confirmed) {
  if (confirmed && !confirmed_) settled_at_ = appended_end_;
  confirmed_ = confirmed;
}

bool Leader::HasSettled() const {
  return replica_.log->end_offset() >= settled_at_;
}

void Leader::FailUnanswered(std::string_view why) {
  if (!KRONIKA_PLANTED("overlay-kept-at-step-down")) replica_.producers.DropAppended();
  if (replica_.group.status().lost_quorum) {
    unanswered_.FailAll(KafkaError::kNotEnoughReplicasAfterAppend, kNoQuorum);
  } else {
    unanswered_.FailAll(KafkaError::kNotLeaderOrFollower, why);
  }
}

void Leader::Advance(const raft::NodeStatus& status) {
  if (unanswered_.empty()) return;
  // While the voters change this replica may be about to leave, with what nobody else has: acks=1
  // from the only replica of a partition would be no promise, then.
  const bool leaves = status.membership.joint() && !KRONIKA_PLANTED("leaver-acknowledges-alone");
  const auto replicas_min = static_cast<std::size_t>(replica_.settings.min_insync_replicas);
  unanswered_.Advance({status.applied,
                       leaves ? std::min(status.applied, status.durable) : status.durable,
                       ReplicatedIndex(status, replicas_min)});
}

std::vector<BrokerId> LevelWithin(Duration lag_max, const PartitionEnvironment& environment,
                                  raft::Group& group) {
  auto out = InSyncReplicas(group.node().status(), lag_max / environment.tick);
  // However level such a one is, it refuses what comes next.
  std::erase_if(out, environment.disk_is_full);
  return out;
}

std::vector<BrokerId> InSyncNow(const PartitionEnvironment& environment, raft::Group& group) {
  return LevelWithin(environment.replica_lag_max, environment, group);
}

bool Leader::RefreshInSync() {
  const auto before = std::exchange(in_sync_, InSyncNow(replica_.environment, replica_.group));
  return before != in_sync_;
}

void Leader::DeleteRecords(std::int64_t before, AppendDone done) {
  const std::int64_t start = replica_.log->log_start_offset();
  const std::int64_t end = replica_.log->end_offset();
  const std::int64_t wanted = before == Partition::kToTheEnd ? end : before;
  if (wanted < 0 || wanted > end) return done({.error = KafkaError::kOffsetOutOfRange});
  if (wanted <= start) return done({.log_start_offset = start});
  const auto index =
      replica_.group.Propose(raft::EntryType::kControl, Encode({ControlKind::kLogStart, wanted}));
  if (!index) {
    const bool deposed = index.error().code == ErrorCode::kNotLeader;
    return done(
        {.error = deposed ? KafkaError::kNotLeaderOrFollower : KafkaError::kNotEnoughReplicas,
         .text = index.error().text});
  }
  unanswered_.Add(
      {*index,
       Acks::kAll,
       {},
       [this, owner = lifetime_.watch(), done = std::move(done)](AppendResult result) mutable {
         if (!owner.ended() && replica_.log)
           result.log_start_offset = replica_.log->log_start_offset();
         done(std::move(result));
       }});
}

}  // namespace kronika::broker
