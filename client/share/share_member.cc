// ShareMember; see share_member.h.
#include "client/share/share_member.h"

#include <utility>

#include "base/rng.h"
#include "proto/kafka/share_group_heartbeat.h"

namespace kronika::client {
namespace {

constexpr std::int32_t kLeavingEpoch = -1;

std::string NewShareMemberId() {
  SeededRng rng(SystemEntropy());
  Uuid id;
  for (auto& byte : id.bytes) byte = static_cast<std::uint8_t>(rng.Next());
  return id.ToString();
}

bool HealedByJoiningAgain(kafka::KafkaError error) {
  return error == kafka::KafkaError::kUnknownMemberId ||
         error == kafka::KafkaError::kFencedMemberEpoch ||
         error == kafka::KafkaError::kGroupIdNotFound;
}

}  // namespace

ShareMember::ShareMember(Cluster& cluster, std::string group, std::string topic)
    : coordinator_(cluster, std::move(group)), topic_(std::move(topic)), id_(NewShareMemberId()) {}

Status ShareMember::Beat() {
  if (Now() < next_beat_) return {};
  Status sent = Send(epoch_);
  if (!sent && epoch_ != 0 && HealedByJoiningAgain(KafkaErrorOf(sent.error()))) {
    epoch_ = 0;
    assignment_.clear();
    sent = Send(epoch_);
  }
  // A first assignment is ready long before the interval is over.
  if (!sent || assignment_.empty())
    next_beat_ = Now() + coordinator_.cluster().options().retry_pause;
  return sent;
}

Status ShareMember::Leave() {
  if (std::exchange(epoch_, 0) == 0) return {};
  Status sent = Send(kLeavingEpoch);
  assignment_.clear();
  return sent;
}

Status ShareMember::Send(std::int32_t epoch) {
  kafka::ShareGroupHeartbeatRequest request;
  request.group_id = group();
  request.member_id = id_;
  request.member_epoch = epoch;
  if (!std::exchange(answered_, false)) request.subscribed_topic_names.emplace().push_back(topic_);
  KRONIKA_ASSIGN(const auto broker, coordinator_.Find(Now()));
  const auto answer = coordinator_.cluster().CallAt(broker, request);
  if (!answer || HealedByLookingAgain(answer->error_code)) coordinator_.Forget(false);
  if (!answer) return std::unexpected(answer.error());
  KRONIKA_TRY(CheckPart(*answer, "share group " + group()));
  if (epoch == kLeavingEpoch) return {};
  answered_ = true;
  epoch_ = answer->member_epoch;
  next_beat_ = Now() + Milliseconds(answer->heartbeat_interval_ms);
  if (!answer->assignment) return {};
  assignment_.clear();
  for (const auto& topic : answer->assignment->topic_partitions) {
    for (const std::int32_t partition : topic.partitions)
      assignment_[topic.topic_id].insert(partition);
  }
  return {};
}

std::set<std::int32_t> ShareMember::PartitionsOf(const Uuid& topic) const {
  const auto found = assignment_.find(topic);
  return found == assignment_.end() ? std::set<std::int32_t>{} : found->second;
}

}  // namespace kronika::client
