// See shard_share_calls.h.
#include "broker/coordinator/share/shard/shard_share_calls.h"

#include <utility>

#include "broker/rpc/peer_calls.h"
#include "broker/share/share_leader.h"

namespace kronika::broker {
namespace {

// A shard then answers with what it has, so that one slow partition does not hold up the others.
constexpr Duration kShareLeaderLimit = std::chrono::seconds(2);
// Each reads a batch.
constexpr std::size_t kLagPartsAtOnce = 8;

}  // namespace

struct ShardShareCalls::Gathered {
  ShareQuestion question;
  std::vector<ShareProgress> results;
  std::size_t missing = 0;
  Callback<std::vector<ShareProgress>> answer;
  TimerId limit = {};

  void Send() {
    if (answer) std::exchange(answer, nullptr)(results);
  }
};

ShareOffsets* ShardShareCalls::FindOffsets(const PartitionId& id) {
  Partition* partition = partitions_().FindStored(id.topic, id.number);
  return partition != nullptr ? partition->shares() : nullptr;
}

void ShardShareCalls::Serve(CallKind kind, ShareQuestion question,
                            Callback<std::vector<ShareProgress>> done) {
  const std::size_t count = question.targets.size();
  const auto gathered = std::make_shared<Gathered>(
      std::move(question),
      std::vector<ShareProgress>(count, {.error = KafkaError::kRequestTimedOut}), count,
      std::move(done));
  gathered->limit = scope_.RunAfter(kShareLeaderLimit, [gathered] { gathered->Send(); });
  const std::string& group = gathered->question.group;
  for (std::size_t i = 0; i < count; ++i) {
    const auto fill = [this, owner = scope_.watch(), gathered, i](ShareProgress progress) {
      gathered->results[i] = progress;
      if (--gathered->missing > 0 || owner.ended()) return;
      gathered->missing = kLagPartsAtOnce;
      for (std::size_t first = 0; first < kLagPartsAtOnce; ++first) AddLagParts(gathered, first);
    };
    const auto changed = [fill](KafkaError error) { fill({.error = error}); };
    const auto& [place, epoch, start] = gathered->question.targets[i];
    ShareOffsets* offsets = FindOffsets(place);
    if (!offsets) {
      changed(KafkaError::kNotLeaderOrFollower);
    } else if (kind == rpc::DescribeShares::kKind) {
      offsets->Describe(group, start == 0, fill);
    } else if (start < 0) {
      offsets->Delete(group, epoch, changed);
    } else {
      offsets->Reset(group, epoch, start, changed);
    }
  }
}

// Goes through every kLagPartsAtOnce-th target. The last such run to end sends the answer.
void ShardShareCalls::AddLagParts(const std::shared_ptr<Gathered>& gathered, std::size_t target) {
  const ShareQuestion& question = gathered->question;
  const bool wanted = question.with_lag_parts && gathered->answer;
  for (; wanted && target < question.targets.size(); target += kLagPartsAtOnce) {
    ShareOffsets* offsets = FindOffsets(question.targets[target].partition);
    if (offsets == nullptr || gathered->results[target].lag < 0) continue;
    auto go_on = [this, gathered, target](LagParts parts) {
      gathered->results[target].parts = parts;
      scope_.Post([this, gathered, target] { AddLagParts(gathered, target + kLagPartsAtOnce); });
    };
    return offsets->DescribeLag(question.group, scope_.Guard(std::move(go_on)));
  }
  if (--gathered->missing > 0) return;
  scope_.Cancel(gathered->limit);
  gathered->Send();
}

}  // namespace kronika::broker
