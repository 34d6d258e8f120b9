// See shard_survivor.h.
#include "broker/recovery/shard/shard_survivor.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/steps.h"
#include "broker/model/display_name.h"
#include "broker/partition/machine/replica_machine.h"
#include "broker/recovery/next_image.h"
#include "broker/replicas/replicas.h"
#include "raft/group_walk.h"

namespace kronika::broker {
namespace {

constexpr Duration kSurvivorSettlePause = std::chrono::milliseconds(10);

std::unexpected<Error> QuarantinedAgain() {
  return Fail(ErrorCode::kBusy, "this broker was quarantined again in the meantime");
}

std::int64_t EndBehind(const std::vector<raft::Entry>& entries, std::int64_t end) {
  for (const raft::Entry& entry : entries) {
    if (entry.type != raft::EntryType::kData) continue;
    if (const auto header = wal::ParseBatchHeader(entry.payload.bytes()))
      end = header->next_offset();
  }
  return end;
}

// Transactions that begin in entries which are not applied are not counted.
void DescribeRecords(SurveyedReplica& out, ReplicaMachine& machine,
                     const std::vector<raft::Entry>& unapplied) {
  const Replica& replica = machine.replica();
  out.committed_offset = EndBehind(machine.committed_not_open(), replica.Status().high_watermark);
  out.end_offset = EndBehind(unapplied, out.committed_offset);
  for (const ActiveProducer& producer : replica.Producers())
    out.open_transactions += producer.transaction_first_offset >= 0 ? 1 : 0;
}

}  // namespace

SurveyedReplica DescribeLog(raft::Group& group, const std::vector<raft::Entry>& unapplied) {
  const raft::LogStart applied = group.applied().start();
  SurveyedReplica out{.group = group.id(),
                      .incarnation = group.self().incarnation,
                      .applied = {applied.term, applied.index},
                      .membership = applied.membership};
  for (const raft::Entry& entry : unapplied) {
    if (out.later.empty() || out.later.back().term != entry.term) out.later.emplace_back();
    out.later.back() = {entry.term, entry.index};
    out.changes = out.changes || entry.type == raft::EntryType::kConfig;
  }
  return out;
}

std::unexpected<Error> PlanDoesNotFit(std::string_view why) {
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("{}: run `kronika cluster recover` again", why));
}

ShardSurvivor::ShardSurvivor(Environment environment) : environment_(std::move(environment)) {
  environment_.groups.hooks().diverged = [this](const raft::Divergence& found) {
    Freeze();
    environment_.report_divergence(found);
  };
}

void ShardSurvivor::Freeze() {
  frozen_ = true;
  ++freezes_;
  environment_.groups.holds().Freeze();
}

void ShardSurvivor::Thaw() {
  frozen_ = false;
  environment_.groups.holds().Thaw();
}

void ShardSurvivor::Describe(Callback<ShardSurvey> done) {
  auto step = [this, walk = raft::GroupWalk(), survey = ShardSurvey(),
               done = std::move(done)]() mutable {
    if (!walk.Step(environment_.groups, [&](raft::Group& group) { AddToSurvey(group, survey); }))
      return false;
    for (const auto& [group, why] : environment_.replicas.fenced()) survey.fenced.push_back(group);
    for (const auto& [group, files] : environment_.replicas.fences().offline()) {
      const Placements& placements = environment_.replicas.dirs()->placements();
      survey.offline[group] = placements.dirs()[placements.Find(files.folder).dir].path;
    }
    done(std::move(survey));
    return true;
  };
  RunInSteps(scope_, "a survey for a recovery", std::move(step));
}

void ShardSurvivor::AddToSurvey(raft::Group& group, ShardSurvey& survey) const {
  survey.settled = survey.settled && group.Settled();
  survey.term_max = std::max(survey.term_max, group.status().term);
  ReplicaMachine* replica = environment_.replicas.FindMachine(group.id());
  if (replica == nullptr || environment_.replicas.fenced().contains(group.id())) return;
  const auto unapplied = group.applied().DurableUnapplied();
  DescribeRecords(survey.replicas.emplace_back(DescribeLog(group, unapplied)), *replica, unapplied);
}

void ShardSurvivor::CheckPlan(const ShardPlan& plan, Callback<void> done) {
  for (const auto& [id, replica] : plan.going_on_alone) {
    const raft::Group* group = environment_.groups.Find(id);
    if (group == nullptr || group->self() != replica || environment_.replicas.fenced().contains(id))
      return done(PlanDoesNotFit(
          fmt::format("the replica of {} is corrupt or missing", DisplayName(*plan.first, id))));
  }
  done({});
}

bool ShardSurvivor::Settled() const {
  bool settled = true;
  environment_.groups.ForEach([&](raft::Group& group) { settled = settled && group.Settled(); });
  return settled;
}

void ShardSurvivor::AwaitSettled(const ShardPlan& plan, Callback<void> done) {
  if (Settled()) return CheckPlan(plan, std::move(done));
  scope_.RunAfter(kSurvivorSettlePause,
                  [this, freezes = freezes_, plan, done = std::move(done)]() mutable {
                    if (freezes != freezes_) return done(QuarantinedAgain());
                    AwaitSettled(plan, std::move(done));
                  });
}

void ShardSurvivor::GoOnAlone(const ShardPlan& plan, Callback<void> done) {
  auto next = [this, freezes = freezes_, plan, done = std::move(done)](Status kept) mutable {
    if (!kept) return done(std::move(kept));
    if (freezes != freezes_) return done(QuarantinedAgain());
    ForceVoters(plan, std::move(done));
  };
  SalvageReplicas(environment_.replicas, environment_.storage, *plan.first,
                  scope_.Guard(std::move(next)));
}

// All replicas change in the turn of the check. A frozen shard has nothing else to do.
void ShardSurvivor::ForceVoters(const ShardPlan& plan, Callback<void> done) {
  auto change = [this, plan, done = std::move(done)](Status fits) mutable {
    if (!fits) return done(std::move(fits));
    const metadata::Image& first = *plan.first;
    for (const auto& [id, replica] : plan.going_on_alone) {
      raft::Group& group = *environment_.groups.Find(id);
      // The same plan again, after a crash.
      if (group.status().term >= first.epoch_floor)
        return done(
            PlanDoesNotFit("this broker has already started recovering to this generation"));
      group.GoOnAlone(first.epoch_floor, NumberOfGoingOnAlone(first));
    }
    AwaitSettled(plan, std::move(done));
  };
  AwaitSettled(plan, std::move(change));
}

}  // namespace kronika::broker
