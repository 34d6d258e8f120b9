// See broker_relief.h.
#include "broker/leadership/broker_relief.h"

#include <string_view>
#include <utility>

#include "base/plural.h"

namespace kronika::broker {
namespace {

std::string_view CauseOfRelief(TransferReason reason) {
  if (reason == TransferReason::kDisk)
    return "disk space is low, a checkpoint is stalled, or a segment write hangs";
  return reason == TransferReason::kUnfit
             ? "this broker is unfit to lead (see `kronika cluster health`)"
             : "this broker is being drained or decommissioned";
}

}  // namespace

BrokerRelief::BrokerRelief(Loop& loop, Log& log, Sharded<Relief> shards)
    : log_(log),
      shards_(std::move(shards)),
      reports_(shards_.size(), Report{.round = {}, .at = loop.Now()}),
      scope_(loop) {}

void BrokerRelief::OnRound(ShardId shard, const ReliefRound& round) {
  if (scope_.ended()) return;
  reports_[shard] = {round, scope_.Now()};
  begun_ += round.begun;
  if (round.reason) reason_ = *round.reason;
  if (shard != kMainShard) return;  // its rounds set the pace
  bool has_begun = false, is_done = true, is_pending = false;
  for (const auto& [last, at] : reports_) {
    if (scope_.Now() - at > kPatience) continue;
    has_begun = has_begun || last.begun > 0;
    is_done = is_done && last.reason && last.under_way == 0;
    is_pending = is_pending || !last.reason;
  }
  // Every reason but a short disk is one of the whole broker, which each shard will come to see.
  is_pending = is_pending && round.reason && round.reason != TransferReason::kDisk;
  if (has_begun || is_pending) return;
  if (!is_done) return LogTransfers();
  shards_[kMainShard].Ask<bool>(
      [](Relief& relief, Callback<bool> answer) { answer(relief.OfferMetadataGroup()); },
      scope_.Guard([this](const Result<bool>& has_offered) {
        if (!has_offered.value_or(false)) return LogTransfers();
        ++begun_;
      }));
}

void BrokerRelief::LogTransfers() {
  if (begun_ == 0) return;
  log_.Info("{}: started {} to other brokers", CauseOfRelief(reason_),
            Plural(std::exchange(begun_, 0), "leadership transfer"));
}

}  // namespace kronika::broker
