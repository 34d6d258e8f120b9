// What the operator does after a disaster, as `kronika cluster recover` and the manual have it, and
// what happens between the steps; see recovery_world.h.
#include <fmt/format.h>

#include <algorithm>

#include "broker/controller/replacement_check.h"
#include "broker/recovery/survivor.h"
#include "broker/rpc/calls.h"
#include "cmd/kronika_sim/recovery/recovery_world.h"
#include "cmd/kronika_sim/seeds/sim_log.h"

namespace kronika::sim {

using broker::GroupFate;
using broker::RecoveryPlan;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr int kAttemptsMax = 30;
constexpr Duration kHeardOfLate = seconds(1);

SimBroker* Find(const SimBrokers& brokers, BrokerId id) {
  const auto found = std::ranges::find(brokers, id, &SimBroker::id);
  return found == brokers.end() ? nullptr : found->get();
}

bool IsHeld(SimBroker& broker) {
  return broker.running() && !broker.broker().survivor().WhyHeld().empty();
}

}  // namespace

void RecoveryWorld::Recover() {
  begun_ = false;
  int attempts = 0;
  while (!Failed() && !TryToRecover()) {
    if (++attempts == kAttemptsMax)
      Violation("the recovery never ends:" + DescribeGroups(members_));
  }
  for (std::uint64_t steps = rng_.Below(4); steps > 0; --steps) Interfere();
  if (!Failed()) BringBack();
}

// Through the bytes of the admin port.
std::optional<RecoveryPlan> RecoveryWorld::PlanNow(std::optional<Generation> generation) {
  const auto run = [this] { return std::ranges::all_of(members_, &SimBroker::running); };
  if (!run() && !Await(run, seconds(20)))
    Violation("a survivor does not start:" + DescribeGroups(members_));
  if (Failed()) return std::nullopt;
  std::vector<broker::Survey> surveys;
  for (auto& survivor : members_) {
    const std::string bytes = EncodeSurvey(survivor->broker().survivor().Describe());
    const auto survey = broker::DecodeSurvey(AsBytes(bytes));
    if (!survey) Violation(survey.error().Describe());
    if (survey) surveys.push_back(*survey);
  }
  auto plan = PlanRecovery(surveys, generation.value_or(NextGeneration(surveys)), rng_);
  if (!plan) Violation(plan.error().Describe());
  return Failed() ? std::nullopt : std::optional(std::move(*plan));
}

// The command refuses while a survivor hears a broker that is not asked.
std::optional<RecoveryPlan> RecoveryWorld::DryRun() {
  for (auto& old : old_) old->Kill();
  Pass(milliseconds(2200 + rng_.Below(2000)));
  auto plan = PlanNow(std::nullopt);
  if (plan && !plan->unasked.empty()) Violation("a broker that is off is said to be alive");
  return Failed() ? std::nullopt : plan;
}

bool RecoveryWorld::TryToRecover() {
  auto confirmed = DryRun();
  if (!confirmed) return false;
  if (!confirmed->needed && confirmed->given_up.empty()) return true;
  const Generation generation = confirmed->image->generation;
  log_->Info("OPERATOR recovers as generation {}", generation.value);
  for (auto& survivor : members_) {
    Interfere();
    if (!Step(*survivor, [&](Done<void> done) {
          survivor->broker().survivor().HoldFor(generation, std::move(done));
        }))
      return false;
  }
  Interfere();
  const auto still = [](const auto& each) {
    return each->running() && each->broker().survivor().Describe().settled;
  };
  if (!Await([&] { return std::ranges::all_of(members_, still); }, seconds(20)))
    Violation("the survivors do not come to rest:" + DescribeGroups(members_));
  if (!Failed() && !std::ranges::all_of(members_, [](const auto& each) { return IsHeld(*each); }))
    Violation("a survivor has forgotten its hold");
  const auto plan = PlanNow(generation);
  if (!plan) return false;
  if (!WhatGotWorse(*confirmed, *plan).empty()) {
    Count("plan got worse");
    confirmed = plan;
  }
  if (!std::exchange(begun_, true)) TakePromise(*confirmed);
  const auto first = broker::DecodeImage(AsBytes(broker::EncodeImage(*plan->image)));
  if (!first) Violation(first.error().Describe());
  return !Failed() && std::ranges::all_of(members_, [&](const auto& survivor) {
    Interfere();
    return Step(*survivor, [&](Done<void> done) {
      survivor->broker().survivor().Begin(*first, std::move(done));
    });
  });
}

// A later attempt has to keep it, too.
void RecoveryWorld::TakePromise(const RecoveryPlan& plan) {
  std::vector<LogId> logs;
  if (!plan.doubt.empty()) Count("survivors doubted");
  for (const GroupFate& fate : plan.groups) {
    const bool whole = fate.kind == GroupFate::Kind::kWhole;
    log_->Info("PLAN {}: {} from broker {}, offsets {} to {}", fate.Name(), whole ? "whole" : "on",
               fate.best.broker.value, fate.committed_offset, fate.end_offset);
    if (fate.group == kMetadataGroup) {
      Count(whole ? "metadata whole" : "metadata in doubt");
      continue;
    }
    Count(whole ? "partition whole" : fate.best.valid() ? "partition in doubt" : "partition lost");
    const LogId log = logs.emplace_back(fate.topic_id, fate.partition);
    if (whole) continue;
    std::vector<OracleRecord> kept;
    if (SimBroker* best = Find(members_, fate.best.broker)) kept = Read(*best, log).value_or(kept);
    std::erase_if(kept, [&](const auto& record) { return record.offset >= fate.end_offset; });
    oracle_.Promise(log, fate.committed_offset, fate.end_offset, kept);
  }
  oracle_.KeepOnly(logs);
}

// False: the command ends without an answer, as the survivor has died.
bool RecoveryWorld::Step(SimBroker& survivor, const std::function<void(Done<void>)>& start) {
  if (!Await([&] { return survivor.running(); }, seconds(20)) || Failed()) return false;
  auto answer = std::make_shared<std::optional<Status>>();
  start([answer](Status outcome) { *answer = std::move(outcome); });
  if (rng_.Chance(0.08)) {
    scheduler_.RunFor(std::chrono::microseconds(rng_.Below(40'000)));
    Count(begun_ ? "crash while beginning" : "crash while holding");
    Restart(survivor);
    return false;
  }
  Await([&] { return answer->has_value(); }, seconds(20));
  const Status outcome = answer->value_or(Fail(ErrorCode::kTimedOut, "no answer"));
  if (!outcome) {
    Violation(fmt::format("broker {} does not take a step: {}{}", survivor.id().value,
                          outcome.error().Describe(), DescribeGroups(members_)));
  }
  return !Failed();
}

void RecoveryWorld::Interfere() {
  if (rng_.Chance(0.4)) ToggleOldMember();
  if (rng_.Chance(0.1)) Restart(Any(members_));
  if (rng_.Chance(0.5)) Pass(milliseconds(1 + rng_.Below(2000)));
}

// Some return where only other old members reach them.
void RecoveryWorld::ToggleOldMember() {
  if (old_.empty()) return;
  SimBroker& old = Any(old_);
  if (old.alive()) return old.Kill();
  Count("old member returned");
  log_->Info("OLD broker {} returns", old.id().value);
  if (rng_.Chance(0.3)) {
    for (auto& member : members_) network_->Cut(old.id(), member->id());
  }
  old.Start();
}

void RecoveryWorld::CheckApart() {
  for (auto& old : old_) {
    for (auto& member : members_) {
      if (!old->running() || !member->running()) continue;
      const Generation earlier = old->broker().Image()->generation;
      if (member->broker().Image()->generation == earlier || !begun_) continue;
      if (member->broker().Image()->applied == Index{}) continue;  // it is being let in
      if (member->broker().groups().HeardWithin(old->id(), kHeardOfLate) &&
          !Find(members_, old->id()))
        Violation(
            fmt::format("broker {} hears the old broker {}", member->id().value, old->id().value));
    }
  }
}

// Once they reach the new generation they stay out, also when they are alone again.
void RecoveryWorld::CheckOldMembersYield() {
  network_->HealAll();
  for (auto& old : old_) {
    if (!old->alive() || old->ended()) continue;
    if (!Await([&] { return IsHeld(*old) || old->ended(); }, seconds(10)))
      return Violation(fmt::format("the old broker {} goes on", old->id().value));
    Count("old member yields");
    old->Kill();
  }
}

void RecoveryWorld::BringBack() {
  CheckOldMembersYield();
  for (auto& old : old_) old->Kill();
  for (auto& old : old_) {
    if (!Failed()) Replace(old->id());
  }
  // The old disk is found again, and takes the place of the new one for a while.
  if (!old_.empty() && !Failed() && rng_.Chance(0.5)) {
    SimBroker& old = Any(old_);
    SimBroker& successor = *Find(members_, old.id());
    successor.Kill();
    old.Start();
    CheckOldMembersYield();
    old.Kill();
    successor.Start();
  }
  old_.clear();
}

void RecoveryWorld::Replace(BrokerId id) {
  const Uuid directory = metadata::DrawUuid(rng_);
  const metadata::FoundingText text{
      .cluster = plan_.cluster, .voters = plan_.founders, .others = {}};
  members_.push_back(std::make_unique<SimBroker>(scheduler_, *network_, rng_, plan_,
                                                 metadata::JoinerIdentity(text, id, directory)));
  members_.back()->Start();
  log_->Info("OPERATOR replaces broker {}", id.value);
  auto refusal = std::make_shared<std::string>();
  Instant next;
  const auto taken = [&] {
    SimBroker& asked = *members_.front();
    if (!asked.running()) return false;
    if (asked.broker().Image()->FindBroker(id)->directory == directory) return true;
    if (scheduler_.Now() < next) return false;
    next = scheduler_.Now() + seconds(3);
    asked.broker().controller().Ask(
        broker::CallKind::kReplaceLostBroker,
        Slice::CopyOf(broker::EncodeReplacement({.broker = id, .directory = directory})),
        scheduler_.Now() + seconds(10), [refusal](const Result<Slice>& answer) {
          if (!answer) *refusal = answer.error().text;
        });
    return false;
  };
  if (!Await(taken, seconds(60))) {
    Violation(fmt::format("broker {} is not replaced within 60 s: {}{}", id.value, *refusal,
                          DescribeGroups(members_)));
  }
}

}  // namespace kronika::sim
