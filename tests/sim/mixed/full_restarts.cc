// See full_restarts.h.
#include "tests/sim/mixed/full_restarts.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "broker/bucket/bucket_parts.h"
#include "broker/recovery/hold.h"
#include "broker/recovery/plan.h"
#include "broker/recovery/survivor.h"
#include "broker/replicas/deletion_guard.h"
#include "tests/sim/brokers/surveys.h"
#include "tests/sim/cluster/tier_faults.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr const char* kRescuedTopic = "rescued";

namespace {

// Other guards usually protect the records as well, so the audit of deletions would not notice
// that one of these two has gone.
void CheckDeletionsArePaused(SimCluster& cluster) {
  for (SimBroker* each : cluster.Responsive()) {
    broker::Broker& node = each->broker();
    const bool is_held = node.survivor().held();
    const auto& owner = node.bucket_parts().owner;
    if (!is_held && !(owner && owner->IsOlderCopy().value_or(false))) continue;
    const auto expected = is_held ? broker::Doubt::kHeld : broker::Doubt::kOlderCopy;
    if (node.deletion_guard().FindDoubt() != expected)
      cluster.Violation(fmt::format("the deletion gate of broker {} ignores that it is {}",
                                    each->id().value, is_held ? "quarantined" : "a stale copy"));
  }
}

}  // namespace

void FullRestarts::CopyDisks() {
  mixed_.WhileSound([this] {
    AuditedLoad& load = mixed_.load;
    load.CreateTopic(kRescuedTopic,
                     {{"local.retention.ms", "5000"}, {"local.retention.bytes", "-2"}});
    load.StartWriter(kRescuedTopic);
    cluster_.RunFor(seconds(2));
    load.StopWriter(kRescuedTopic);
    cluster_.log().Info("all disks are copied");
    for (const auto& each : cluster_.brokers()) copies_.push_back(each->CopyDirectory());
    copied_ledgers_ = load.ledgers();
    load.DeleteTopic(kRescuedTopic);
    return true;
  });
}

void FullRestarts::Restart(bool recovers) {
  if (cluster_.Failed() || (copies_.empty() && !recovers)) return;
  for (const auto& each : cluster_.brokers()) each->Kill();
  cluster_.RunFor(seconds(5));
  if (!copies_.empty()) {
    cluster_.log().Info("older disks are put back");
    cluster_.Count("older disks put back");
    mixed_.load.ledgers() = copied_ledgers_;
    mixed_.deletions.OnRollback();
  }
  for (std::size_t i = 0; i < cluster_.brokers().size(); ++i) {
    SimBroker& each = *cluster_.brokers()[i];
    SimBroker::Directory directory = copies_.empty() ? each.CopyDirectory() : std::move(copies_[i]);
    // As `kronika cluster hold` does.
    if (recovers)
      directory.pairs[std::string(broker::kHoldKey)] = broker::EncodeHold({.copy = true});
    each.PutDirectory(directory);
    each.Start();
  }
  cluster_.RunFor(milliseconds(2500 + cluster_.rng().Below(3000)));
  CheckDeletionsArePaused(cluster_);
  if (recovers) Recover();
  ResumeService();
}

void FullRestarts::OnEachSurvivor(const std::function<void(broker::Survivor&, Done<void>)>& step) {
  for (SimBroker* each : cluster_.Responsive()) {
    const auto outcome = std::make_shared<std::optional<Status>>();
    step(each->broker().survivor(), [outcome](Status status) { *outcome = std::move(status); });
    if (!mixed_.Expect("a step of the recovery ends", seconds(20),
                       [&] { return outcome->has_value(); }))
      return;
    if (!**outcome)
      return cluster_.Violation("a step of the recovery fails: " + (*outcome)->error().Describe());
  }
}

// As `kronika cluster recover` does. Every broker survives, so no acknowledged record may be lost.
void FullRestarts::Recover() {
  std::vector<broker::Survey> surveys;
  const auto all_settled = [&] {
    surveys = SurveyBrokers(cluster_.scheduler(), cluster_.Responsive());
    return surveys.size() == cluster_.brokers().size() &&
           std::ranges::all_of(surveys, &broker::Survey::settled);
  };
  if (!mixed_.Expect("the held brokers start", seconds(20), all_settled)) return;
  const Generation generation = broker::NextGeneration(surveys);
  OnEachSurvivor([&](broker::Survivor& survivor, Done<void> done) {
    survivor.HoldFor(generation, std::move(done));
  });
  if (!mixed_.Expect("the survivors come to rest", seconds(20), all_settled)) return;
  for (const broker::Survey& survey : surveys) {
    if (survey.image && !survey.image->delegation_tokens.empty())
      return cluster_.Violation("a survey holds delegation tokens");
  }
  const auto plan = broker::PlanRecovery(surveys, generation, cluster_.rng());
  if (!plan) return cluster_.Violation(plan.error().Describe());
  OnEachSurvivor([&](broker::Survivor& survivor, Done<void> done) {
    survivor.Begin(plan->image, std::move(done));
  });
  cluster_.Count("recoveries");
}

void FullRestarts::ResumeService() {
  const auto is_whole = [this] {
    return cluster_.NothingMoves() && EveryReplicaLevel(cluster_.brokers());
  };
  if (!mixed_.Expect("all replicas are back after a restart of all brokers", seconds(60), is_whole))
    return;
  mixed_.deletions.CheckEverything();
  const bool tiers = cluster_.scenario().tiers;
  if (tiers)
    mixed_.Expect("the bucket is claimed", seconds(60),
                  [this] { return ClaimThrough(cluster_, cluster_.AnyBroker()); });

  const auto& ledgers = mixed_.load.ledgers();
  const std::int64_t before = ledgers.at(kKeptTopic).end_offset();
  mixed_.load.StartWriter(kKeptTopic);
  mixed_.Expect("records are written again", seconds(20),
                [&] { return ledgers.at(kKeptTopic).end_offset() > before + 5; });
  mixed_.StopWriters();
  for (const char* topic : {kKeptTopic, kRescuedTopic}) {
    if (!tiers || !ledgers.contains(topic)) continue;
    mixed_.Expect(std::string(topic) + "-0 is uploaded after the claim, and leaves the disks",
                  seconds(60),
                  [&] { return mixed_.HasLeftTheDisks(topic, ledgers.at(topic).end_offset()); });
  }
  mixed_.deletions.CheckEverything();
}

// The clocks are right again before the brokers' doubt has run out.
void FullRestarts::JumpAllClocks() {
  if (cluster_.Failed()) return;
  const auto set_clocks = [this](std::chrono::hours ahead) {
    for (const auto& each : cluster_.brokers()) each->SetWallClockOffsetMs(ahead / milliseconds(1));
  };
  const bool is_noticed = cluster_.rng().Chance(0.5);
  // A stop of up to a day is believed.
  const std::chrono::hours ahead(is_noticed ? 2 : 48);
  cluster_.log().Info("all clocks jump by {} h", ahead.count());
  set_clocks(ahead);
  if (is_noticed) cluster_.RunFor(milliseconds(1500));
  for (const auto& each : cluster_.brokers()) each->Kill();
  for (const auto& each : cluster_.brokers()) each->Start();
  set_clocks(ahead);
  cluster_.RunFor(seconds(5));
  set_clocks({});
  cluster_.Count("all clocks jump across a restart");
  mixed_.deletions.CheckEverything();
}

}  // namespace kronika::sim
