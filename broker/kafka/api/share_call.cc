// See share_call.h.
#include "broker/kafka/api/share_call.h"

#include <ranges>
#include <utility>

#include "broker/kafka/rights/needs.h"
#include "proto/kafka/api_table.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kShareMemberBytesMax = 255;

std::unexpected<ShareError> NoSession(KafkaError code, std::string_view text) {
  return std::unexpected(ShareError{code, text});
}

ShareError ErrorOfAcks(KafkaError code) {
  if (code == KafkaError::kRequestTimedOut)
    return {code, "timed out replicating the acknowledgements to a majority of replicas"};
  if (code != KafkaError::kInvalidRecordState) return {code};
  return {
      code,
      "some of these records are not acquired by this member: a lock expired or the leader "
      "changed, or the member tried to renew a lock while share.renew.acknowledge.enable is false"};
}

// Waits for the outcomes of one request's acknowledgements. Its questions keep it alive.
class AcknowledgeCall final : public std::enable_shared_from_this<AcknowledgeCall>, private Waiter {
 public:
  AcknowledgeCall(ShareAcks acks, std::move_only_function<void(ShareAcks)> done)
      : acks_(std::move(acks)), done_(std::move(done)) {}
  // A reply that is dropped closes its connection, which must not tell this call any more.
  ~AcknowledgeCall() override { Leave(); }

  void Start(const Sharded<ShardShares>& shards, std::map<ShardId, ShardShares::Acks> by_shard,
             WaitList& connection) {
    missing_ = by_shard.size();
    if (missing_ == 0) return Finish();
    connection.Join(*this);
    for (auto& [shard, own] : by_shard) {
      const auto ids = std::views::keys(own.partitions);
      auto take = std::bind_front(&AcknowledgeCall::OnOutcomes, shared_from_this(),
                                  std::vector<PartitionId>(ids.begin(), ids.end()));
      shards[shard].Ask<Outcomes>(
          [own = std::move(own)](ShardShares& shares, Callback<Outcomes> answer) {
            shares.Acknowledge(own, std::move(answer));
          },
          std::move(take));
    }
  }

 private:
  using Outcomes = std::vector<KafkaError>;

  void OnAppended(std::uint64_t /*bytes*/) override {}
  void OnChanged() override {
    const auto keep_alive = shared_from_this();
    Leave();
    const auto dropped = std::exchange(done_, nullptr);
  }
  void OnOutcomes(const std::vector<PartitionId>& ids, const Result<Outcomes>& outcomes) {
    for (std::size_t i = 0; i < ids.size(); ++i)
      acks_[ids[i]].error =
          ErrorOfAcks(outcomes ? (*outcomes)[i] : KafkaError::kNotLeaderOrFollower);
    if (--missing_ == 0) Finish();
  }
  void Finish() {
    Leave();
    if (done_) std::exchange(done_, nullptr)(std::move(acks_));
  }

  ShareAcks acks_;
  std::move_only_function<void(ShareAcks)> done_;
  std::size_t missing_ = 0;  // shards
};

}  // namespace

std::expected<std::shared_ptr<ShareSession>, ShareError> EnterSession(
    const Services& services, const RequestContext& context, const ShareSessionName& name) {
  const ShareSessionKey key{context.caller->principal, std::string(name.group.value_or("")),
                            std::string(name.member.value_or(""))};
  if (key.group.empty() || key.group.size() > ShareOffsets::kGroupIdBytesMax)
    return NoSession(KafkaError::kInvalidRequest, "a share group id must be 1 to 1,024 bytes long");
  if (key.member.empty() || key.member.size() > kShareMemberBytesMax)
    return NoSession(KafkaError::kInvalidRequest, "a member id must be 1 to 255 bytes long");
  std::shared_ptr<ShareSession> session;
  if (name.epoch == kOpenShareSession) {
    session = services.share_sessions->Open(key, context.connection->waiting);
    if (!session) {
      return NoSession(
          KafkaError::kShareSessionLimitReached,
          "this broker has reached its limit of share sessions (group.share.max.share.sessions)");
    }
  } else {
    session = services.share_sessions->Find(key);
    if (!session)
      return NoSession(KafkaError::kShareSessionNotFound,
                       "share session not found: open a new session");
    if (name.epoch != kCloseShareSession && name.epoch != session->next_epoch)
      return NoSession(KafkaError::kInvalidShareSessionEpoch,
                       "unexpected share session epoch: open a new session");
    session->next_epoch = session->next_epoch == INT32_MAX ? 1 : session->next_epoch + 1;
  }
  if (session->end_fetch) std::exchange(session->end_fetch, nullptr)();
  return session;
}

std::int32_t LockDurationMs(const Services& services, std::string_view group) {
  const metadata::ImagePtr image = services.metadata->Image();
  return metadata::ResolveShareSettings(metadata::OwnGroupConfigs(*image, group), services.settings)
      .lock_duration_ms;
}

KafkaError ErrorIfUnknown(const metadata::Image& image, PartitionId partition) {
  const metadata::TopicPtr topic = image.FindTopic(partition.topic);
  if (!topic) return KafkaError::kUnknownTopicId;
  return HasPartition(*topic, partition.number) ? KafkaError::kNone
                                                : KafkaError::kUnknownTopicOrPartition;
}

KafkaError RefusalOfShare(const rights::Access& access, PartitionId partition) {
  const metadata::TopicPtr topic = access.image().FindTopic(partition.topic);
  if (!topic) return KafkaError::kUnknownTopicId;
  if (!access.Allows(rights::ShareFetchNeeds::kTopic, topic->name))
    return KafkaError::kTopicAuthorizationFailed;
  return HasPartition(*topic, partition.number) ? KafkaError::kNone
                                                : KafkaError::kUnknownTopicOrPartition;
}

void AddAcks(PartitionAcks& to, std::int64_t first_offset, std::int64_t last_offset,
             std::span<const std::int8_t> types, bool may_renew) {
  const auto refuse = [&to](std::string_view why) {
    to = {.error = {KafkaError::kInvalidRequest, why}};
  };
  if (to.error) return;
  const std::int64_t floor = to.acks.empty() ? 0 : to.acks.back().range.end;
  if (first_offset < floor || last_offset < first_offset || last_offset == INT64_MAX)
    return refuse("acknowledged offsets must be in ascending order and must not overlap");
  const OffsetRange all{first_offset, last_offset + 1};
  if (types.size() != 1 && std::ssize(types) != all.size())
    return refuse("an acknowledgement batch must have either one type, or one type per offset");
  std::int64_t offset = first_offset;
  for (const std::int8_t number : types) {
    const AckType type{number};
    if (type < AckType::kGap || type > (may_renew ? AckType::kRenew : AckType::kReject))
      return refuse("unknown acknowledgement type, or a renewal without is_renew_ack");
    if (to.acks.empty() || to.acks.back().type != type || to.acks.back().range.end != offset)
      to.acks.push_back({{offset, offset}, type});
    to.acks.back().range.end = types.size() == 1 ? all.end : ++offset;
  }
}

void Acknowledge(const Services& services, const RequestContext& context,
                 const ShareSession& session, ShareAcks acks,
                 std::move_only_function<void(ShareAcks)> done) {
  const rights::Access access(services, context, kafka::ApiKey::kShareAcknowledge);
  const Sharded<ShardShares>& shards = services.share_sessions->shards();
  std::map<ShardId, ShardShares::Acks> by_shard;
  for (auto& [id, partition] : acks) {
    if (partition.error || partition.acks.empty()) continue;
    partition.error = {RefusalOfShare(access, id)};
    if (partition.error) continue;
    const auto own = by_shard.try_emplace(shards.map().Of(id), session.key.group, session.holder);
    own.first->second.partitions.emplace_back(id, std::move(partition.acks));
  }
  std::make_shared<AcknowledgeCall>(std::move(acks), std::move(done))
      ->Start(shards, std::move(by_shard), context.connection->waiting);
}

void ExtendLocksByPause(const Services& services, const RequestContext& context,
                        const std::weak_ptr<ShareSession>& session) {
  const auto throttle = context.throttle.lock();
  const std::int32_t pause_ms = throttle ? throttle->ThrottleTimeMs() : 0;
  if (const auto open = session.lock(); open && pause_ms > 0)
    services.share_sessions->ExtendLocks(*open, std::chrono::milliseconds(pause_ms));
}

}  // namespace kronika::broker
