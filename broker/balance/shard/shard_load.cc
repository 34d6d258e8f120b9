// See shard_load.h.
#include "broker/balance/shard/shard_load.h"

#include <algorithm>
#include <string>

#include "base/steps.h"
#include "broker/scrub/shard/scrub_parts.h"
#include "proto/controller.pb.h"
#include "wal/log/partition_log.h"

namespace kronika::broker {
namespace {

// Only confirmed members count: a replica that is being added is behind as a matter of course.
void NoteBehind(const raft::NodeStatus& leader, const metadata::GroupMembers& members,
                std::int64_t in_sync_ticks, wire::LoadReport& report) {
  for (const raft::ReplicaStatus& replica : leader.replicas) {
    const bool votes = std::ranges::contains(members.voters, replica.id);
    if (replica.id == leader.self ||
        (!votes && !std::ranges::contains(members.learners, replica.id)))
      continue;
    // A learner's acknowledgement is the proof that its history is the leader's (SAFETY A20).
    const bool proven = votes || replica.match != Index{};
    const bool in_sync = proven && replica.ticks_since_caught_up <= in_sync_ticks;
    if (!in_sync && std::ranges::count(report.behind(), replica.id.broker.value) == 0)
      report.add_behind(replica.id.broker.value);
  }
}

void NoteFindings(const ScrubParts& scrub, const metadata::Image& image, wire::LoadReport& report) {
  for (const GroupId group : scrub.repairs.DamagedGroups(ShardLoad::kFaultsMax))
    report.add_damaged(group.value);
  for (const Finding& finding : scrub.scrubber.Differences()) {
    const metadata::TopicPtr topic = image.FindTopic(finding.topic);
    const auto number = static_cast<std::size_t>(finding.partition);
    // The repair after the loss of that peer must not wait for a comparison with it.
    if (scrub.environment.IsLive(finding.peer) && topic && number < topic->partitions.size())
      report.add_differing(topic->partitions[number]->group.value);
  }
}

void NoteFailingMove(const raft::SnapshotRouter& snapshots, GroupId group,
                     const metadata::GroupMembers& members, wire::LoadReport& report) {
  if (!members.wish || report.failing_size() >= ShardLoad::kFaultsMax) return;
  for (const raft::ReplicaId voter : members.wish->voters) {
    std::string error = snapshots.WhyFailing(group, voter);
    if (error.empty() || std::ranges::contains(members.voters, voter)) continue;
    std::ranges::replace(error, '\n', ' ');
    auto& failing = *report.add_failing();
    failing.set_group(group.value);
    failing.set_to(voter.broker.value);
    failing.set_error(error);
  }
}

// What the replica drops when its disk fills (partition/replica_tiers.h).
std::uint64_t DroppableBytes(const ReplicaLog& log) {
  const wal::PartitionLog* local = log.open_log();
  if (!local || !log.catalog().serves_reads() || !log.settings().remote.uploads ||
      log.settings().compacts)
    return 0;
  return log.bytes() - std::min(log.bytes(), local->BytesFrom(log.catalog()->end_offset()));
}

}  // namespace

void ShardLoad::Report(bool can_use_bucket, Callback<wire::LoadReport> done) {
  wire::LoadReport report;
  for (const raft::CatchUp& copy : environment_.groups.snapshots().CatchUps()) {
    report.set_copy_bytes_left(report.copy_bytes_left() + copy.bytes_left);
    report.set_copy_bytes_per_second(report.copy_bytes_per_second() + copy.bytes_per_second);
  }
  if (const ScrubParts* scrub = environment_.scrub())
    NoteFindings(*scrub, *environment_.image(), report);
  auto step = [this, can_use_bucket, report = std::move(report), walk = LogWalk(),
               done = std::move(done)]() mutable {
    const metadata::ImagePtr image = environment_.image();
    const auto add = [&](GroupId id, Replica& replica) {
      if (can_use_bucket)
        report.set_uploaded_bytes(report.uploaded_bytes() + DroppableBytes(replica.log()));
      raft::Group* group = environment_.groups.Find(id);
      const auto* members = group && group->status().serving ? image->FindMembers(id) : nullptr;
      if (!members) return;
      report.add_groups(id.value);
      report.add_bytes(replica.LogBytes());
      NoteBehind(group->node().status(), *members, environment_.in_sync_ticks, report);
      NoteFailingMove(environment_.groups.snapshots(), id, *members, report);
    };
    if (!walk.Step(environment_.replicas, add)) return false;
    done(std::move(report));
    return true;
  };
  RunInSteps(scope_, "a report for the balancer", std::move(step));
}

void AddShardLoad(const wire::LoadReport& part, wire::LoadReport& report) {
  report.mutable_groups()->MergeFrom(part.groups());
  report.mutable_bytes()->MergeFrom(part.bytes());
  report.mutable_differing()->MergeFrom(part.differing());
  report.set_uploaded_bytes(report.uploaded_bytes() + part.uploaded_bytes());
  report.set_copy_bytes_left(report.copy_bytes_left() + part.copy_bytes_left());
  report.set_copy_bytes_per_second(report.copy_bytes_per_second() + part.copy_bytes_per_second());
  for (const std::int32_t broker : part.behind()) {
    if (std::ranges::count(report.behind(), broker) == 0) report.add_behind(broker);
  }
  for (const std::uint32_t group : part.damaged()) {
    if (report.damaged_size() < ShardLoad::kFaultsMax) report.add_damaged(group);
  }
  for (const auto& move : part.failing()) {
    if (report.failing_size() < ShardLoad::kFaultsMax) *report.add_failing() = move;
  }
}

}  // namespace kronika::broker
