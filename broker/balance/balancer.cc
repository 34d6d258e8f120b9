// See balancer.h.
#include "broker/balance/balancer.h"

#include <algorithm>
#include <ranges>

#include "broker/balance/plan_report.h"
#include "metadata/configs/live_configs.h"

namespace kronika::broker {
namespace {

constexpr Duration kIdlePeriod = std::chrono::seconds(1);
constexpr Duration kMovingPeriod = std::chrono::milliseconds(250);
constexpr Duration kRestAfterMove = std::chrono::hours(1);

Duration TimeBetweenRounds(const metadata::BrokerSettings& settings) {
  const std::int64_t shorter_ms =
      std::min(settings.balance_settle_ms, settings.balance_repair_after_ms);
  return std::chrono::milliseconds(std::clamp<std::int64_t>(shorter_ms / 5, 1'000, 60'000));
}

// If not, the brokers are spared their reports.
bool MayMove(const metadata::BalanceFacts& facts) {
  const auto overdue = [&](const auto& away) {
    return away.second >= facts.settings.balance_repair_after_ms;
  };
  return facts.image->balance_mode != metadata::BalanceMode::kOff &&
         (facts.steady_ms >= facts.settings.balance_settle_ms ||
          std::ranges::any_of(facts.away_ms, overdue));
}

}  // namespace

struct Balancer::Round {
  metadata::BalanceFacts facts;
  std::uint64_t plans_ended = 0;
  Instant began;
  std::vector<Done<api::BalancePlan>> askers;
  LoadReports::Encoded reports;
  std::shared_ptr<metadata::BalancePlan> plan;
  api::BalancePlan report;
  std::vector<BalanceWarning> warnings;
  std::size_t moves_left = 0;

  // In the background. What is large is freed here, too.
  void Plan() {
    // Far more than can begin before the next round.
    constexpr std::size_t kMovesKeptMax = 10'000;
    const CopyProgress progress = LoadReports::Decode(reports, facts);
    plan = std::make_shared<metadata::BalancePlan>(metadata::PlanBalance(facts));
    if (!askers.empty()) report = ReportOf(facts, *plan, progress);
    warnings = WarningsOf(facts, *plan);
    facts.bytes.clear();
    moves_left = plan->under_way.size() + plan->ready;
    if (plan->ready > kMovesKeptMax)
      plan->ready = kMovesKeptMax + (plan->moves[kMovesKeptMax - 1].with_next ? 1 : 0);
    plan->moves.resize(plan->ready);
  }
};

Balancer::Balancer(LoadReports::Environment environment, ControllerService& service, Log& log)
    : service_(service),
      log_(log),
      image_(environment.image),
      scope_(environment.loop),
      reports_(std::move(environment)) {
  scope_.RunAfterPeriod(kIdlePeriod, [this] { OnTimer(); });
}

void Balancer::Describe(Callback<api::BalancePlan> done) {
  if (scope_.ended()) return done(Fail(ErrorCode::kNotLeader, "this broker is stopping"));
  askers_.push_back(std::move(done));
  Advance();
}

void Balancer::OnTimer() {
  Advance();
  scope_.RunAfterPeriod(schedule_ || in_round_ ? kMovingPeriod : kIdlePeriod,
                        [this] { OnTimer(); });
}

void Balancer::Advance() {
  if (!service_.leads()) {
    presence_ = {};
    pause_.reset();
    EndPlan();
    for (auto& done : std::exchange(askers_, {}))
      done(Fail(ErrorCode::kNotLeader, "this broker is not the controller"));
    return;
  }
  const metadata::ControllerView view = service_.View();
  Observe(view);
  if (in_round_ || proposing_) return;
  if (!askers_.empty() || !IsFresh(view)) return BeginRound(view);
  ProposeMoves();
}

bool Balancer::IsFresh(const metadata::ControllerView& view) const {
  return planned_at_ && scope_.Now() - *planned_at_ < TimeBetweenRounds(view.settings);
}

void Balancer::Observe(const metadata::ControllerView& view) {
  const bool other_mode = std::exchange(mode_, view.image.balance_mode) != view.image.balance_mode;
  const bool other_fitness = std::exchange(unfit_, view.unfit) != view.unfit;
  std::vector<BrokerId> cordoned = view.image.RegisteredBrokers();
  std::erase_if(cordoned, [&](BrokerId id) { return !metadata::IsCordoned(view.image, id); });
  const bool other_cordons = std::exchange(cordoned_, cordoned) != cordoned;
  if (!pause_) pause_.emplace(view.image.applied);
  if (presence_.Observe(view.image, view.live, scope_.Now()) || other_mode || other_fitness ||
      other_cordons)
    EndPlan();
}

void Balancer::EndPlan() {
  ++plans_ended_;
  counters_.plan = {};
  warnings_.clear();
  schedule_.reset();
  planned_at_.reset();
  service_.SetReplaced({});
}

void Balancer::BeginRound(const metadata::ControllerView& view) {
  schedule_.reset();
  const auto round = std::make_shared<Round>();
  round->facts = {.image = image_(), .settings = view.settings};
  presence_.Tell(round->facts, scope_.Now());
  if (pause_) round->facts.settled_index = pause_->SettledIndex(view.settings, scope_.Now());
  if (view.live.empty() || (askers_.empty() && !MayMove(round->facts))) {
    warnings_.clear();
    counters_.plan = {.waits = mode_ != metadata::BalanceMode::kOff};
    return;
  }
  while (!resting_.empty() && resting_.front().first <= scope_.Now()) resting_.pop_front();
  for (const auto& [until, group] : resting_) round->facts.resting.insert(group);
  std::erase_if(set_aside_, [&](const auto& each) { return each.second.retry_at <= scope_.Now(); });
  for (const auto& [group, failed] : set_aside_) round->facts.set_aside[group] = failed.why;
  round->facts.unfit.insert(view.unfit.begin(), view.unfit.end());
  round->plans_ended = plans_ended_;
  round->askers = std::exchange(askers_, {});
  round->began = scope_.Now();
  in_round_ = true;
  reports_.Collect(view.live, [this, round](LoadReports::Encoded reports) {
    round->reports = std::move(reports);
    scope_.Background([round] { round->Plan(); }, [this, round] { EndRound(*round); });
  });
}

void Balancer::EndRound(Round& round) {
  constexpr Duration kRoundMax = std::chrono::minutes(1);
  in_round_ = false;
  if (round.plans_ended == plans_ended_ && scope_.Now() - round.began < kRoundMax) {
    planned_at_ = scope_.Now();
    service_.SetReplaced(round.plan->replaced);
    LogChanges(*round.plan);
    SetAsideFailedMoves(round);
    if (pause_) pause_->Observe(round.plan->operator_moves, scope_.Now());
    warnings_ = std::move(round.warnings);
    counters_.plan = {.moves_left = round.moves_left,
                      .obstacles = round.plan->obstacles.size(),
                      .waits = mode_ != metadata::BalanceMode::kOff && !round.plan->waits.empty()};
    if (round.plan->ready > 0) schedule_.emplace(round.plan);
    ProposeMoves();
  }
  for (auto& done : std::exchange(round.askers, {})) done(round.report);
}

void Balancer::SetAsideFailedMoves(const Round& round) {
  constexpr int kSettlingTimes = 12;
  const std::chrono::milliseconds settle(
      std::clamp<std::int64_t>(round.facts.settings.balance_settle_ms, 5'000, 300'000));
  for (const metadata::PlannedMove& move :
       round.plan->moves | std::views::take(round.plan->ready)) {
    const auto why = round.facts.failing.find(move.group);
    if (!move.cancels || why == round.facts.failing.end()) continue;
    set_aside_[move.group] = {scope_.Now() + kSettlingTimes * settle, why->second};
    const metadata::PartitionRef place = round.facts.image->FindGroup(move.group);
    log_.Warn("cancelled the reassignment of {}-{}; it will be retried later: {}",
              place.topic->name, place.partition->number, why->second);
  }
}

void Balancer::LogChanges(const metadata::BalancePlan& plan) {
  for (const BrokerId id : plan.replaced) {
    if (std::ranges::contains(told_replaced_, id)) continue;
    log_.Warn(
        "broker {} has been offline for longer than balance.repair.after.ms; reassigning its "
        "replicas and its metadata vote to other brokers where possible; see `kronika cluster "
        "balance`",
        id.value);
  }
  told_replaced_ = plan.replaced;
  if (plan.ready > 0 && !std::exchange(told_moving_, true)) {
    log_.Info(
        "the balancer started reassigning partitions (reason for the first: \"{}\"); see `kronika "
        "cluster balance`",
        NameOf(plan.moves.front().reason));
  }
  if (plan.ready == 0 && plan.under_way.empty() && std::exchange(told_moving_, false))
    log_.Info("the balancer has no more reassignments in progress");
}

void Balancer::ProposeMoves() {
  if (!schedule_) return;
  proposing_ = true;
  service_.Submit(
      [this, owner = scope_.watch()](const metadata::ControllerView& view) {
        return owner.ended() ? metadata::Records() : NextMoves(view);
      },
      scope_.Guard([this](const Result<Index>& applied) {
        proposing_ = false;
        if (!applied) return EndPlan();
        if (schedule_ && schedule_->done()) planned_at_.reset();
      }));
}

metadata::Records Balancer::NextMoves(const metadata::ControllerView& view) {
  Observe(view);
  if (!schedule_ || !IsFresh(view)) return {};
  metadata::Records records = schedule_->Next(view);
  counters_.moves += records.size();
  for (const metadata::Record& record : records) {
    const auto& wish = std::get<metadata::MembershipWished>(record);
    if (wish.reason == metadata::MoveReason::kBytes)
      resting_.emplace_back(scope_.Now() + kRestAfterMove, wish.group);
  }
  return records;
}

}  // namespace kronika::broker
