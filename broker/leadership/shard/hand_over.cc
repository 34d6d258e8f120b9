// See hand_over.h.
#include "broker/leadership/shard/hand_over.h"

#include <utility>

#include "base/steps.h"

namespace kronika::broker {
namespace {

constexpr std::string_view kTurnName = "transferring leadership before shutdown";

}  // namespace

void HandOver::Begin(Callback<std::size_t> done) {
  environment_.groups.holds().StandAside();
  auto step = [this, walk = raft::GroupWalk(), led = std::size_t{0},
               done = std::move(done)]() mutable {
    std::size_t found = 0;
    const bool is_over = walk.Step(environment_.groups, [&found](raft::Group& group) {
      if (group.status().role == raft::Role::kLeader) ++found;
    });
    led += found;
    if (is_over) done(led);
    return is_over;
  };
  RunInSteps(scope_, kTurnName, std::move(step));
}

void HandOver::RunRound(Order order, Callback<HandOverRound> done) {
  order_ = order;
  round_ = {};
  done_ = std::move(done);
  round_scope_.emplace(scope_);
  Continue();
}

void HandOver::Continue() {
  RunInSteps(*round_scope_, kTurnName, [this] { return Step(); });
}

bool HandOver::Step() {
  // What was counted before the limit may have been handed over since.
  if (!round_.found.last && scope_.Now() >= order_.until) round_ = {.found = {.last = true}};
  for (std::size_t left = raft::GroupWalk::kPerStep; left > 0; --left) {
    if (!round_.found.last && environment_.transfers.under_way() >= LeaderTransfers::kAtOnceMax) {
      round_scope_->RunAfter(kPause, [this] { Continue(); });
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
    ++round_.found.stay;
  } else if (group.id() == kMetadataGroup) {
    round_.found.metadata = true;
    round_.metadata_to = next.broker;
  } else {
    ++round_.found.partitions;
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
  if (round_.found.partitions == 0 && order_.others_are_done)
    Offer(kMetadataGroup, round_.metadata_to);
  round_.found.has_transfers = environment_.transfers.under_way(TransferReason::kStop) > 0;
  std::exchange(done_, nullptr)(round_.found);
}

}  // namespace kronika::broker
