// Asking leaders for high watermarks; see watermarks.h.
#include "broker/leadership/watermarks.h"

#include <utility>

#include "base/steps.h"
#include "broker/leadership/replica_statuses.h"
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {

void Watermarks::Start() {
  rpc::OffsetRanges::Serve(environment_.calls, [this](BrokerId, auto partitions, auto answer) {
    AskShards(std::move(partitions), std::move(answer));
  });
  rpc::HighWatermarks::Serve(environment_.calls, [this](BrokerId, auto partitions, auto answer) {
    AskShards(std::move(partitions),
              [answer = std::move(answer)](Result<std::vector<std::int64_t>> offsets) mutable {
                if (offsets) offsets->resize(offsets->size() / 2);
                answer(std::move(offsets));
              });
  });
  scope_.RunAfter(kEvery, [this] { OnTimer(); });
}

const KnownWatermark* Watermarks::Find(const PartitionId& partition) const {
  const auto found = known_.find(partition);
  return found == known_.end() ? nullptr : &found->second;
}

void Watermarks::AskShards(std::vector<PartitionId> partitions,
                           Callback<std::vector<std::int64_t>> done) const {
  AskForReplicaStatuses(environment_.partitions, std::move(partitions),
                        [done = std::move(done)](const ReplicaStatuses& statuses) mutable {
                          std::vector<std::int64_t> offsets;
                          offsets.reserve(2 * statuses.size());
                          for (const auto& each : statuses)
                            offsets.push_back(each && each->leads ? each->high_watermark : -1);
                          for (const auto& each : statuses)
                            offsets.push_back(each && each->leads ? each->log_start_offset : -1);
                          done(std::move(offsets));
                        });
}

void Watermarks::OnTimer() {
  scope_.RunAfter(kEvery, [this] { OnTimer(); });
  if (std::exchange(in_round_, true)) return;
  RunInSteps(scope_, "the high watermarks for consumer groups' lag",
             [this, round = Round{}]() mutable { return Step(round); });
}

bool Watermarks::Step(Round& round) {
  const std::vector<PartitionId> wanted = environment_.wanted(round.from, kPerStep);
  for (const PartitionId& each : wanted) {
    // Those between two that are wanted are not.
    auto known = known_.lower_bound(round.from);
    while (known != known_.end() && known->first < each) known = known_.erase(known);
    round.from = {each.topic, each.number + 1};
    const BrokerId leader = environment_.leadership.Find(each.topic, each.number).leader;
    if (leader == kNoBroker) continue;
    std::vector<PartitionId>& to_ask = round.to_ask[leader];
    to_ask.push_back(each);
    if (to_ask.size() == kPerCall) Ask(leader, std::exchange(to_ask, {}));
  }
  // The shards are asked step by step, so that their turns stay as short.
  Ask(environment_.self, std::exchange(round.to_ask[environment_.self], {}));
  if (wanted.size() == kPerStep) return false;
  known_.erase(known_.lower_bound(round.from), known_.end());
  for (auto& [leader, partitions] : round.to_ask) Ask(leader, std::move(partitions));
  in_round_ = false;
  return true;
}

void Watermarks::Ask(BrokerId leader, std::vector<PartitionId> partitions) {
  if (partitions.empty()) return;
  const auto asked = std::make_shared<std::vector<PartitionId>>(std::move(partitions));
  using Offsets = Result<std::vector<std::int64_t>>;
  const auto take = [this, asked](const Offsets& answer) {
    // Who does not answer is asked again in the next round.
    if (answer) Take(*asked, *answer);
  };
  if (leader == environment_.self) return AskShards(*asked, scope_.Guard(take));
  rpc::OffsetRanges::Send(environment_.calls, leader, *asked, kPatience, scope_.Guard(take));
}

void Watermarks::Take(const std::vector<PartitionId>& partitions,
                      const std::vector<std::int64_t>& offsets) {
  const std::size_t count = partitions.size();
  if (offsets.size() != 2 * count) return;
  for (std::size_t i = 0; i < count; ++i) {
    if (offsets[i] < 0) continue;
    known_[partitions[i]] = {.high_watermark = offsets[i],
                             .at = environment_.loop.Now(),
                             .log_start = offsets[count + i]};
  }
}

}  // namespace kronika::broker
