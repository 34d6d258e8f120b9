// See catch_up_wait.h.
#include "broker/handlers/catch_up_wait.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/rpc/peer_calls.h"
#include "metadata/image/losses.h"

namespace kronika::broker {
namespace {

constexpr Duration kCatchUpPause = std::chrono::milliseconds(200);
constexpr Duration kLeaderAnswerMax = std::chrono::seconds(2);

enum class Vote : std::uint8_t { kNone, kOfLostDisk, kHere };

Vote VoteOf(BrokerId broker, const metadata::GroupMembers& members, const metadata::Image& image) {
  const auto voter = std::ranges::find(members.voters, broker, &raft::ReplicaId::broker);
  if (voter == members.voters.end()) return Vote::kNone;
  return metadata::IsLost(*image.FindBroker(broker), *voter) ? Vote::kOfLostDisk : Vote::kHere;
}

}  // namespace

CatchUpWait::CatchUpWait(Environment environment)
    : environment_(std::move(environment)), walk_(*environment_.image()) {
  AskLeaders();
}

void CatchUpWait::AskLeaders() {
  const auto image = environment_.image();
  if (batch_.empty()) {
    walked_ = walk_.Step(*image, [&](const metadata::TopicPtr& topic, SomePartitions partitions) {
      for (const auto& each : partitions) {
        if (VoteOf(environment_.self, each->members, *image) != Vote::kNone)
          batch_[{topic->id, each->number}] = {};
      }
    });
  }
  std::map<BrokerId, std::vector<PartitionId>> by_leader;
  for (auto& [id, pending] : batch_) {
    const BrokerId leader = environment_.leadership.Find(id.topic, id.number).leader;
    pending.led = leader != kNoBroker && environment_.leadership.IsLive(leader);
    if (pending.led && leader != environment_.self) by_leader[leader].push_back(id);
  }
  calls_open_ = by_leader.size();
  if (by_leader.empty()) return AskShards();
  for (const auto& [leader, partitions] : by_leader) {
    rpc::HighWatermarks::Send(environment_.calls, leader, partitions, kLeaderAnswerMax,
                              scope_.Guard([this, asked = partitions](const auto& answer) {
                                if (answer) Take(asked, *answer);
                                if (--calls_open_ == 0) AskShards();
                              }));
  }
}

void CatchUpWait::Take(const std::vector<PartitionId>& partitions,
                       const std::vector<std::int64_t>& told) {
  if (told.size() != partitions.size()) return;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    Pending& pending = batch_.at(partitions[i]);
    pending.led = told[i] >= 0;
    if (pending.led && !pending.target) pending.target = told[i];
  }
}

void CatchUpWait::AskShards() {
  std::vector<PartitionId> partitions;
  partitions.reserve(batch_.size());
  for (const auto& [id, pending] : batch_) partitions.push_back(id);
  AskForReplicaStatuses(environment_.partitions, std::move(partitions),
                        scope_.Guard([this](const ReplicaStatuses& statuses) {
                          TakeStatuses(statuses);
                          Judge();
                        }));
}

// The batch does not change while its shards are asked.
void CatchUpWait::TakeStatuses(const ReplicaStatuses& statuses) {
  auto next = statuses.begin();
  for (auto& [id, pending] : batch_) {
    const Result<PartitionStatus>& status = *next++;
    pending.here = status ? std::optional(*status) : std::nullopt;
    if (!status || environment_.leadership.Find(id.topic, id.number).leader != environment_.self)
      continue;
    pending.led = status->leads;  // the leader's state may be from before the start
    if (pending.led) pending.target = 0;
  }
}

bool CatchUpWait::IsBehind(const metadata::Image& image, const PartitionId& id,
                           const Pending& pending) const {
  const metadata::TopicPtr topic = image.FindTopic(id.topic);
  if (!topic) return false;
  const auto& members = topic->partitions[static_cast<std::size_t>(id.number)]->members;
  const Vote vote = VoteOf(environment_.self, members, image);
  if (vote == Vote::kNone) return false;
  if (!pending.here) return true;
  if (!pending.led) return unled_ < kUnledMax;
  if (vote == Vote::kOfLostDisk || !pending.target) return true;
  const auto in_sync = environment_.leadership.Find(id.topic, id.number).in_sync;
  return pending.here->high_watermark < *pending.target ||
         std::ranges::count(in_sync, environment_.self) == 0;
}

void CatchUpWait::Judge() {
  const auto image = environment_.image();
  std::erase_if(batch_,
                [&](const auto& each) { return !IsBehind(*image, each.first, each.second); });
  if (!batch_.empty()) {
    if (std::ranges::none_of(batch_, [](const auto& each) { return each.second.led; }))
      unled_ += kCatchUpPause;
    // No names: the probe needs no login.
    awaited_ = fmt::format("replicas that have not caught up since the start: {}{}", batch_.size(),
                           walked_ ? "" : " or more");
  } else if (!walked_) {
    return scope_.Post([this] { AskLeaders(); });
  } else if (metadata::AwaitsMetadataVote(*image, environment_.self)) {
    awaited_ = "waiting to rejoin the metadata quorum as a voter";
  } else {
    return awaited_.clear();
  }
  scope_.RunAfter(kCatchUpPause, [this] { AskLeaders(); });
}

}  // namespace kronika::broker
