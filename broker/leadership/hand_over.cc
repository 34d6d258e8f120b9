// See hand_over.h.
#include "broker/leadership/hand_over.h"

#include <algorithm>
#include <utility>

#include "base/plural.h"
#include "base/steps.h"

namespace kronika::broker {
namespace {

constexpr Duration kRound = std::chrono::milliseconds(20);
constexpr std::string_view kTurnName = "transferring leadership before shutdown";

}  // namespace

void HandOver::Begin(Duration limit, Thunk done) {
  began_ = environment_.loop.Now();
  until_ = began_ + limit;
  done_ = std::move(done);
  environment_.transfers.SayStopping();
  RunInSteps(scope_, kTurnName, [this, walk = raft::GroupWalk()]() mutable {
    const auto count = [this](raft::Group& group) {
      led_at_first_ += group.status().role == raft::Role::kLeader ? 1 : 0;
    };
    if (!walk.Step(environment_.groups, count)) return false;
    // The others hear of it first: of several that stop together none hands over to another.
    scope_.RunAfter(kRound, [this] { BeginRound(); });
    return true;
  });
}

void HandOver::BeginRound() {
  round_ = {.walk = {}, .last = environment_.loop.Now() >= until_};
  Continue();
}

void HandOver::Continue() {
  RunInSteps(scope_, kTurnName, [this] { return Step(); });
}

bool HandOver::Step() {
  // What was counted before the limit may have been handed over since.
  if (!round_.last && environment_.loop.Now() >= until_) round_ = {.walk = {}, .last = true};
  for (std::size_t left = raft::GroupWalk::kPerStep; left > 0; --left) {
    if (!round_.last && environment_.transfers.under_way() >= LeaderTransfers::kAtOnceMax) {
      scope_.RunAfter(kRound, [this] { Continue(); });
      return true;
    }
    raft::Group* group = round_.walk.Next(environment_.groups);
    if (!group) {
      EndRound();
      return true;
    }
    Look(*group, environment_.transfers.RulesFor(group->id()));
  }
  return false;
}

void HandOver::Look(raft::Group& group, const SuccessorRules& rules) {
  // What the turn's end tells may be older: who has just stepped down knows of no replica.
  if (group.node().role() != raft::Role::kLeader) return;
  const auto tried = tried_.find(group.id());
  const auto next = ChooseSuccessor(group.node().status(),
                                    tried == tried_.end() ? kNoBroker : tried->second, rules);
  if (next.broker == kNoBroker && !next.later) {
    ++round_.stay;
  } else if (group.id() == kMetadataGroup) {
    round_.metadata = true;
    round_.metadata_to = next.broker;
  } else {
    ++round_.partitions;
    Offer(group.id(), next.broker);
  }
}

void HandOver::Offer(GroupId group, BrokerId to) {
  if (to == kNoBroker || environment_.transfers.UnderWay(group)) return;
  const auto answer = environment_.transfers.Start(group, to, TransferReason::kStop);
  if (answer == TransferAnswer::kStarted) tried_[group] = to;
}

void HandOver::EndRound() {
  // Last: until then the controller stays who it is.
  if (round_.partitions == 0) Offer(kMetadataGroup, round_.metadata_to);
  const bool done = round_.partitions == 0 && !round_.metadata &&
                    environment_.transfers.under_way(TransferReason::kStop) == 0;
  if (done || round_.last) return End();
  scope_.RunAfter(kRound, [this] { BeginRound(); });
}

void HandOver::End() {
  const std::size_t left = round_.partitions + round_.stay + (round_.metadata ? 1 : 0);
  const auto took =
      std::chrono::duration_cast<std::chrono::milliseconds>(environment_.loop.Now() - began_);
  environment_.log.Info(
      "transferred {} of {} in {} ms before shutdown; {} not transferred, including {} with no "
      "other eligible replica",
      led_at_first_ - std::min(led_at_first_, left), Plural(led_at_first_, "leadership"),
      took.count(), left, round_.stay);
  std::exchange(done_, nullptr)();
}

}  // namespace kronika::broker
