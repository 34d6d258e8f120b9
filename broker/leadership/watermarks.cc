// Asking leaders for high watermarks; see watermarks.h.
#include "broker/leadership/watermarks.h"

#include <utility>

#include "base/steps.h"
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {

void Watermarks::Start() {
  rpc::HighWatermarks::Serve(environment_.calls,
                             [this](BrokerId, const auto& partitions, auto answer) {
                               std::vector<std::int64_t> watermarks;
                               watermarks.reserve(partitions.size());
                               for (const auto& each : partitions)
                                 watermarks.push_back(Local(each));
                               answer(std::move(watermarks));
                             });
  scope_.RunAfter(kEvery, [this] { OnTimer(); });
}

const KnownWatermark* Watermarks::Find(const PartitionId& partition) const {
  const auto found = known_.find(partition);
  return found == known_.end() ? nullptr : &found->second;
}

std::int64_t Watermarks::Local(const PartitionId& partition) const {
  const Partition* found = environment_.partitions.Find(partition.topic, partition.number);
  if (found == nullptr) return -1;
  const PartitionStatus status = found->Status();
  return status.leads ? status.high_watermark : -1;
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
    Refresh(each, round);
  }
  if (wanted.size() == kPerStep) return false;
  known_.erase(known_.lower_bound(round.from), known_.end());
  for (auto& [leader, partitions] : round.to_ask) {
    if (!partitions.empty()) Ask(leader, std::move(partitions));
  }
  in_round_ = false;
  return true;
}

void Watermarks::Refresh(const PartitionId& partition, Round& round) {
  const BrokerId leader = environment_.leadership.Find(partition.topic, partition.number).leader;
  if (leader == environment_.self) {
    const std::int64_t watermark = Local(partition);
    if (watermark >= 0) known_[partition] = {watermark, environment_.loop.Now()};
  } else if (leader != kNoBroker) {
    std::vector<PartitionId>& to_ask = round.to_ask[leader];
    to_ask.push_back(partition);
    if (to_ask.size() == kPerCall) Ask(leader, std::exchange(to_ask, {}));
  }
}

void Watermarks::Ask(BrokerId leader, std::vector<PartitionId> partitions) {
  const auto asked = std::make_shared<std::vector<PartitionId>>(std::move(partitions));
  rpc::HighWatermarks::Send(environment_.calls, leader, *asked, kPatience,
                            scope_.Guard([this, asked](const auto& answer) {
                              // Who does not answer is asked again in the next round.
                              if (answer) Take(*asked, *answer);
                            }));
}

void Watermarks::Take(const std::vector<PartitionId>& partitions,
                      const std::vector<std::int64_t>& watermarks) {
  if (watermarks.size() != partitions.size()) return;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    if (watermarks[i] < 0) continue;
    known_[partitions[i]] = {watermarks[i], environment_.loop.Now()};
  }
}

}  // namespace kronika::broker
