// Balancer: repairs and balances the cluster while this broker is the controller.
//
//   a round: image ─▶ the brokers' reports ─▶ PlanBalance, in the background ─▶ MoveSchedule
//
// On the broker's loop. Source: decision 0046.
// 1. All that it has begun is in the image, so the next controller goes on with a plan of its own.
// 2. No move begins during a round, or from a plan that is older than the time between two rounds.
//    A change of the brokers or of the mode ends a plan at once.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/balance/load_reports.h"
#include "broker/balance/plan_report.h"
#include "broker/balance/presence.h"
#include "broker/controller/controller_service.h"
#include "metadata/balance/evening_pause.h"
#include "metadata/balance/schedule.h"

namespace kronika::broker {

struct BalanceCounters {
  std::uint64_t moves = 0;  // proposed
  struct OfPlan {
    std::size_t moves_left = 0;
    std::size_t obstacles = 0;
    bool waits = false;
  } plan;  // the current one
};

class Balancer {
 public:
  Balancer(LoadReports::Environment environment, ControllerService& service, Log& log);

  // A plan that is made after the call. kNotLeader.
  void Describe(Callback<api::BalancePlan> done);
  const BalanceCounters& counters() const { return counters_; }
  // Of the current plan, so empty unless this broker is the controller.
  const std::vector<BalanceWarning>& warnings() const { return warnings_; }

 private:
  struct Round;
  struct FailedMove {
    Instant retry_at;
    std::string why;
  };

  void OnTimer();
  void Advance();
  bool IsFresh(const metadata::ControllerView& view) const;
  // Ends the plan if what it rests on has changed.
  void Observe(const metadata::ControllerView& view);
  void EndPlan();
  void BeginRound(const metadata::ControllerView& view);
  void EndRound(Round& round);
  void SetAsideFailedMoves(const Round& round);
  void LogChanges(const metadata::BalancePlan& plan);
  void ProposeMoves();
  metadata::Records NextMoves(const metadata::ControllerView& view);

  ControllerService& service_;
  Log& log_;
  const std::function<metadata::ImagePtr()> image_;
  Scope scope_;
  LoadReports reports_;
  Presence presence_;
  std::optional<metadata::EveningPause> pause_;  // while this broker is the controller
  metadata::BalanceMode mode_ = metadata::BalanceMode::kOff;
  std::uint64_t plans_ended_ = 0;
  bool in_round_ = false;
  bool proposing_ = false;
  std::optional<Instant> planned_at_;  // none: a round is due
  std::optional<metadata::MoveSchedule> schedule_;
  std::deque<std::pair<Instant, GroupId>> resting_;  // until when; the oldest first
  std::vector<Done<api::BalancePlan>> askers_;
  std::map<GroupId, FailedMove> set_aside_;
  std::vector<BrokerId> unfit_;
  std::vector<BrokerId> cordoned_;
  std::vector<BalanceWarning> warnings_;
  BalanceCounters counters_;
  std::vector<BrokerId> told_replaced_;
  bool told_moving_ = false;
};

}  // namespace kronika::broker
