#include "tests/sim/recovery/recovery_steps.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/controller/replacement_check.h"
#include "broker/recovery/survivor.h"
#include "broker/rpc/operations.h"
#include "tests/sim/brokers/surveys.h"

namespace kronika::sim {

using broker::GroupFate;
using broker::RecoveryPlan;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr int kAttemptsMax = 30;

bool IsHeld(SimBroker& broker) {
  return broker.running() && !broker.broker().survivor().WhyHeld().empty();
}

// Fewer than there are members, if one of them does not run.
std::vector<broker::Survey> SurveyMembers(RecoveryCluster& cluster) {
  std::vector<SimBroker*> members;
  for (auto& member : cluster.members()) members.push_back(member.get());
  return SurveyBrokers(cluster.scheduler(), members);
}

}  // namespace

void RecoveryProcedure::Recover() {
  cluster_.SetRecoveryBegun(false);
  int attempts = 0;
  while (!cluster_.Failed() && !TryToRecover()) {
    if (++attempts == kAttemptsMax)
      cluster_.Violation("the recovery never ends:" + DescribeGroups(cluster_.members()));
  }
  for (std::uint64_t steps = cluster_.rng().Below(4); steps > 0; --steps) Interfere();
  if (!cluster_.Failed()) BringBack();
}

// Through the bytes of the admin port.
std::optional<RecoveryPlan> RecoveryProcedure::PlanNow(std::optional<Generation> generation) {
  std::vector<broker::Survey> answers;
  const auto all_answer = [&] {
    answers = SurveyMembers(cluster_);
    return answers.size() == cluster_.members().size();
  };
  if (!all_answer() && !cluster_.Await(all_answer, seconds(20)))
    cluster_.Violation("a survivor does not start:" + DescribeGroups(cluster_.members()));
  if (cluster_.Failed()) return std::nullopt;
  std::vector<broker::Survey> surveys;
  for (const broker::Survey& answer : answers) {
    const std::string bytes = EncodeSurvey(answer);
    const auto survey = broker::DecodeSurvey(AsBytes(bytes));
    if (!survey) cluster_.Violation(survey.error().Describe());
    if (survey) surveys.push_back(*survey);
  }
  auto plan = PlanRecovery(surveys, generation.value_or(NextGeneration(surveys)), cluster_.rng());
  if (!plan) cluster_.Violation(plan.error().Describe());
  return cluster_.Failed() ? std::nullopt : std::optional(std::move(*plan));
}

// The command refuses while a survivor hears a broker that is not asked.
std::optional<RecoveryPlan> RecoveryProcedure::DryRun() {
  for (auto& old : cluster_.old_members()) old->Kill();
  cluster_.Pass(milliseconds(2200 + cluster_.rng().Below(2000)));
  auto plan = PlanNow(std::nullopt);
  if (plan && !plan->unasked.empty())
    cluster_.Violation("a broker that is off is said to be alive");
  return cluster_.Failed() ? std::nullopt : plan;
}

bool RecoveryProcedure::TryToRecover() {
  auto confirmed = DryRun();
  if (!confirmed) return false;
  if (!confirmed->needed && confirmed->given_up.empty()) return true;
  const Generation generation = confirmed->image->generation;
  cluster_.log().Info("OPERATOR recovers as generation {}", generation.value);
  for (auto& survivor : cluster_.members()) {
    Interfere();
    if (!Step(*survivor, [&](Done<void> done) {
          survivor->broker().survivor().HoldFor(generation, std::move(done));
        }))
      return false;
  }
  Interfere();
  const auto all_settled = [this] {
    return std::ranges::count(SurveyMembers(cluster_), true, &broker::Survey::settled) ==
           std::ssize(cluster_.members());
  };
  if (!cluster_.Await(all_settled, seconds(20)))
    cluster_.Violation("the survivors do not come to rest:" + DescribeGroups(cluster_.members()));
  if (!cluster_.Failed() &&
      !std::ranges::all_of(cluster_.members(), [](const auto& each) { return IsHeld(*each); }))
    cluster_.Violation("a survivor has forgotten its hold");
  const auto plan = PlanNow(generation);
  if (!plan) return false;
  if (!WhatGotWorse(*confirmed, *plan).empty()) {
    cluster_.Count("plan got worse");
    confirmed = plan;
  }
  if (!cluster_.recovery_begun()) {
    cluster_.SetRecoveryBegun(true);
    TakePromise(*confirmed);
  }
  const auto first = broker::DecodeImage(AsBytes(broker::EncodeImage(*plan->image)));
  if (!first) cluster_.Violation(first.error().Describe());
  return !cluster_.Failed() && std::ranges::all_of(cluster_.members(), [&](const auto& survivor) {
    Interfere();
    return Step(*survivor, [&](Done<void> done) {
      survivor->broker().survivor().Begin(*first, std::move(done));
    });
  });
}

// A later attempt has to keep it, too.
void RecoveryProcedure::TakePromise(const RecoveryPlan& plan) {
  std::vector<LogId> logs;
  if (!plan.doubt.empty()) cluster_.Count("survivors doubted");
  for (const GroupFate& fate : plan.groups) {
    const bool whole = fate.kind == GroupFate::Kind::kWhole;
    cluster_.log().Info("PLAN {}: {} from broker {}, offsets {} to {}", fate.Name(),
                        whole ? "whole" : "on", fate.best.broker.value, fate.committed_offset,
                        fate.end_offset);
    if (fate.group == kMetadataGroup) {
      cluster_.Count(whole ? "metadata whole" : "metadata in doubt");
      continue;
    }
    cluster_.Count(whole               ? "partition whole"
                   : fate.best.valid() ? "partition in doubt"
                                       : "partition lost");
    const LogId log = logs.emplace_back(fate.topic_id, fate.partition);
    if (whole) continue;
    std::vector<OracleRecord> kept;
    if (SimBroker* best = cluster_.FindMember(fate.best.broker))
      kept = cluster_.Read(*best, log).value_or(kept);
    std::erase_if(kept, [&](const auto& record) { return record.offset >= fate.end_offset; });
    cluster_.oracle().Promise(log, fate.committed_offset, fate.end_offset, kept);
  }
  cluster_.oracle().KeepOnly(logs);
}

// False: the command ends without an answer, as the survivor has died.
bool RecoveryProcedure::Step(SimBroker& survivor, const std::function<void(Done<void>)>& start) {
  if (!cluster_.Await([&] { return survivor.running(); }, seconds(20)) || cluster_.Failed())
    return false;
  auto answer = std::make_shared<std::optional<Status>>();
  start([answer](Status outcome) { *answer = std::move(outcome); });
  if (cluster_.rng().Chance(0.08)) {
    cluster_.scheduler().RunFor(std::chrono::microseconds(cluster_.rng().Below(40'000)));
    cluster_.Count(cluster_.recovery_begun() ? "crash while beginning" : "crash while holding");
    cluster_.Restart(survivor);
    return false;
  }
  cluster_.Await([&] { return answer->has_value(); }, seconds(20));
  const Status outcome = answer->value_or(Fail(ErrorCode::kTimedOut, "no answer"));
  if (!outcome) {
    cluster_.Violation(fmt::format("broker {} does not take a step: {}{}", survivor.id().value,
                                   outcome.error().Describe(), DescribeGroups(cluster_.members())));
  }
  return !cluster_.Failed();
}

void RecoveryProcedure::Interfere() {
  if (cluster_.rng().Chance(0.4)) ToggleOldMember();
  if (cluster_.rng().Chance(0.1)) cluster_.Restart(cluster_.Any(cluster_.members()));
  if (cluster_.rng().Chance(0.5)) cluster_.Pass(milliseconds(1 + cluster_.rng().Below(2000)));
}

// Some return where only other old members reach them.
void RecoveryProcedure::ToggleOldMember() {
  if (cluster_.old_members().empty()) return;
  SimBroker& old = cluster_.Any(cluster_.old_members());
  if (old.alive()) return old.Kill();
  cluster_.Count("old member returned");
  cluster_.log().Info("OLD broker {} returns", old.id().value);
  if (cluster_.rng().Chance(0.3)) {
    for (auto& member : cluster_.members()) cluster_.network().Cut(old.id(), member->id());
  }
  old.Start();
}

// Once they reach the new generation they stay out, also when they are alone again.
void RecoveryProcedure::CheckOldMembersYield() {
  cluster_.network().HealAll();
  for (auto& old : cluster_.old_members()) {
    if (!old->alive() || old->ended()) continue;
    if (!cluster_.Await([&] { return IsHeld(*old) || old->ended(); }, seconds(10)))
      return cluster_.Violation(fmt::format("the old broker {} goes on", old->id().value));
    cluster_.Count("old member yields");
    old->Kill();
  }
}

void RecoveryProcedure::BringBack() {
  CheckOldMembersYield();
  for (auto& old : cluster_.old_members()) old->Kill();
  for (auto& old : cluster_.old_members()) {
    if (!cluster_.Failed()) Replace(old->id());
  }
  // The old disk is found again, and takes the place of the new one for a while.
  if (!cluster_.old_members().empty() && !cluster_.Failed() && cluster_.rng().Chance(0.5)) {
    SimBroker& old = cluster_.Any(cluster_.old_members());
    SimBroker& successor = *cluster_.FindMember(old.id());
    successor.Kill();
    old.Start();
    CheckOldMembersYield();
    old.Kill();
    successor.Start();
  }
  cluster_.DropOldMembers();
}

void RecoveryProcedure::Replace(BrokerId id) {
  const Uuid directory = metadata::DrawUuid(cluster_.rng());
  cluster_.StartReplacement(id, directory);
  cluster_.log().Info("OPERATOR replaces broker {}", id.value);
  auto refusal = std::make_shared<std::string>();
  Instant next;
  const auto taken = [&] {
    SimBroker& asked = *cluster_.members().front();
    if (!asked.running()) return false;
    if (asked.broker().Image()->FindBroker(id)->directory == directory) return true;
    if (cluster_.scheduler().Now() < next) return false;
    next = cluster_.scheduler().Now() + seconds(3);
    asked.broker().controller().Ask(broker::CallKind::kReplaceLostBroker,
                                    Slice::CopyOf(broker::EncodePayload(broker::ReplacementRequest{
                                        .broker = id, .directory = directory})),
                                    cluster_.scheduler().Now() + seconds(10),
                                    [refusal](const Result<Slice>& answer) {
                                      if (!answer) *refusal = answer.error().text;
                                    });
    return false;
  };
  if (!cluster_.Await(taken, seconds(60))) {
    cluster_.Violation(fmt::format("broker {} is not replaced within 60 s: {}{}", id.value,
                                   *refusal, DescribeGroups(cluster_.members())));
  }
}

}  // namespace kronika::sim
