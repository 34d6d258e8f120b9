// See load_reports.h.
#include "broker/balance/load_reports.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/contains.h"
#include "base/steps.h"
#include "broker/rpc/peer_calls.h"
#include "broker/scrub/scrub_parts.h"
#include "proto/controller.pb.h"
#include "wal/log/partition_log.h"

namespace kronika::broker {
namespace {

constexpr Duration kLoadReportTimeout = std::chrono::seconds(3);
constexpr int kFaultsReportedMax = 1000;  // of each kind

// Only confirmed members count: a replica that is being added is behind as a matter of course.
void NoteBehind(const raft::NodeStatus& leader, const metadata::GroupMembers& members,
                std::int64_t in_sync_ticks, wire::LoadReport& report) {
  for (const raft::ReplicaStatus& replica : leader.replicas) {
    const bool votes = Contains(members.voters, replica.id);
    if (replica.id == leader.self || (!votes && !Contains(members.learners, replica.id))) continue;
    // A learner's acknowledgement is the proof that its history is the leader's (SAFETY A20).
    const bool proven = votes || replica.match != Index{};
    const bool in_sync = proven && replica.ticks_since_caught_up <= in_sync_ticks;
    if (!in_sync && std::ranges::count(report.behind(), replica.id.broker.value) == 0)
      report.add_behind(replica.id.broker.value);
  }
}

void NoteFindings(const ScrubParts& scrub, const metadata::Image& image, wire::LoadReport& report) {
  for (const GroupId group : scrub.repairs.DamagedGroups(kFaultsReportedMax))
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
  if (!members.wish || report.failing_size() >= kFaultsReportedMax) return;
  for (const raft::ReplicaId voter : members.wish->voters) {
    std::string error = snapshots.WhyFailing(group, voter);
    if (error.empty() || Contains(members.voters, voter)) continue;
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
  if (!local || !log.reads_bucket() || !log.settings().remote.uploads || log.settings().compacts)
    return 0;
  return log.bytes() - std::min(log.bytes(), local->BytesFrom(log.catalog()->end_offset()));
}

}  // namespace

LoadReports::LoadReports(Environment environment) : environment_(std::move(environment)) {
  rpc::LoadReport::Serve(
      environment_.groups.calls(),
      scope_.Guard([this](BrokerId, Nothing, Done<Slice> answer) { Make(std::move(answer)); }));
}

void LoadReports::Make(Callback<Slice> done) {
  const auto& space = environment_.disk.space();
  if (!space)
    return done(Fail(ErrorCode::kUnavailable, "the size of the broker's disk is not known yet"));
  wire::LoadReport report;
  report.set_total_bytes(space->total_bytes - std::min(space->total_bytes, space->reserved_bytes));
  report.set_used_bytes(report.total_bytes() - std::min(report.total_bytes(), space->free_bytes));
  report.set_usable_bytes(environment_.disk.usable_bytes());
  report.set_first_copy(environment_.in_first_copy());
  for (const BrokerId id : metadata::BalancedBrokers(*environment_.image())) {
    if (environment_.is_held(id)) report.add_held(id.value);
  }
  for (const raft::CatchUp& copy : environment_.groups.snapshots().CatchUps()) {
    report.set_copy_bytes_left(report.copy_bytes_left() + copy.bytes_left);
    report.set_copy_bytes_per_second(report.copy_bytes_per_second() + copy.bytes_per_second);
  }
  if (const ScrubParts* scrub = environment_.scrub())
    NoteFindings(*scrub, *environment_.image(), report);
  auto step = [this, report = std::move(report), walk = LogWalk(),
               done = std::move(done)]() mutable {
    const metadata::ImagePtr image = environment_.image();
    const bool drops = environment_.can_use_bucket();
    const auto add = [&](GroupId id, Replica& replica) {
      if (drops) report.set_uploaded_bytes(report.uploaded_bytes() + DroppableBytes(replica.log()));
      raft::Group* group = environment_.groups.Find(id);
      const auto* members = group && group->status().serving ? image->FindMembers(id) : nullptr;
      if (!members) return;
      report.add_groups(id.value);
      report.add_bytes(replica.LogBytes());
      NoteBehind(group->node().status(), *members, environment_.in_sync_ticks, report);
      NoteFailingMove(environment_.groups.snapshots(), id, *members, report);
    };
    if (!walk.Step(environment_.replicas, add)) return false;
    done(Slice::CopyOf(EncodePayload(report)));
    return true;
  };
  RunInSteps(scope_, "a report for the balancer", std::move(step));
}

void LoadReports::Collect(const std::vector<BrokerId>& brokers, std::function<void(Encoded)> done) {
  struct Collection {
    std::size_t awaited;
    std::function<void(Encoded)> done;
    Encoded reports = {};
  };
  const auto all = std::make_shared<Collection>(Collection{brokers.size(), std::move(done)});
  for (const BrokerId id : brokers) {
    auto take = scope_.Guard([all, id](Result<Slice> report) {
      if (report) all->reports[id] = std::move(*report);
      if (--all->awaited == 0) all->done(std::move(all->reports));
    });
    if (id == environment_.self) {
      Make(std::move(take));
    } else {
      rpc::LoadReport::Send(environment_.groups.calls(), id, {}, kLoadReportTimeout,
                            std::move(take));
    }
  }
}

CopyProgress LoadReports::Decode(const Encoded& reports, metadata::BalanceFacts& facts) {
  CopyProgress progress;
  for (const auto& [id, bytes] : reports) {
    const auto report = DecodePayload<wire::LoadReport>(bytes.bytes());
    if (!report || report->groups_size() != report->bytes_size()) continue;
    facts.disks[id] = {report->total_bytes(), report->used_bytes(), report->usable_bytes(),
                       report->uploaded_bytes()};
    for (int i = 0; i < report->groups_size(); ++i)
      facts.bytes[GroupId{report->groups(i)}] = report->bytes(i);
    for (const std::int32_t other : report->behind()) facts.behind.insert(BrokerId{other});
    for (const std::int32_t other : report->held()) facts.held.insert(BrokerId{other});
    for (const std::uint32_t group : report->differing()) facts.differing.insert(GroupId{group});
    for (const std::uint32_t group : report->damaged()) facts.damaged.insert(GroupId{group});
    for (const auto& move : report->failing()) {
      facts.failing[GroupId{move.group()}] =
          fmt::format("replication from broker {} to broker {} keeps failing: {}", id.value,
                      move.to(), move.error());
    }
    facts.first_copy = facts.first_copy || report->first_copy();
    progress.bytes_left += report->copy_bytes_left();
    progress.bytes_per_second += report->copy_bytes_per_second();
  }
  return progress;
}

}  // namespace kronika::broker
