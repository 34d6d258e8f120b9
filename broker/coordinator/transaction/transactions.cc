#include "broker/coordinator/transaction/transactions.h"

#include <utility>

#include "broker/controller/topic_creator.h"
#include "broker/coordinator/transaction/transitions.h"
#include "metadata/image/mirror_lookup.h"

namespace kronika::broker {
namespace {

// For a record that does not reach enough replicas. Clients wait 30 s for an answer.
constexpr Duration kCallTimeMax = std::chrono::seconds(15);

// InitProducerId for an unknown transactional id succeeds with any producer.
std::optional<ProducerAndEpoch> ProducerToMatch(const StoredTransaction& stored,
                                                const TransactionCall& call) {
  if (const auto* init = std::get_if<InitProducerCall>(&call))
    return init->mirrored || !stored.known() ? std::nullopt : init->was;
  if (const auto* add = std::get_if<PartitionsCall>(&call)) return add->producer;
  return std::get<EndTransactionCall>(call).producer;
}

// It cannot be told from a repeated commit, but may end a transaction that is open at the source.
bool CommitsWhatNeverBeganHere(const StoredTransaction& stored, const TransactionCall& call) {
  const auto* end = std::get_if<EndTransactionCall>(&call);
  return end && end->commit && end->producer == stored.producer &&
         (stored.state == TransactionState::kEmpty || EndedAtSource(stored));
}

bool AnyLink(const metadata::Image& image, const auto& predicate) {
  bool out = false;
  image.mirror_links.ForEach([&](const Uuid&, const auto& link) { out = out || predicate(*link); });
  return out;
}

bool IsPromotable(const metadata::MirrorLink& link) {
  return link.state != metadata::LinkState::kEnded;
}

bool IsPartlyEnded(const metadata::MirrorLink& link) {
  return IsPromotable(link) && !link.ended_topics.empty();
}

// The id was copied and not used here since, so the call may continue a transaction at the source.
bool MayContinueAtSource(const StoredTransaction& stored, const TransactionCall& call) {
  const auto* add = std::get_if<PartitionsCall>(&call);
  return IsAsCopied(stored) &&
         (add ? add->producer == stored.producer : CommitsWhatNeverBeganHere(stored, call));
}

bool IsOwnProducerId(const metadata::Image& image, std::int64_t id) {
  return std::ranges::any_of(metadata::OwnProducerIds(image),
                             [id](const auto& own) { return own.Contains(id); });
}

bool AddsToTopic(const metadata::Image& image, const PartitionsCall& call, const auto& predicate) {
  return std::ranges::any_of(call.partitions.Ids(), [&](const PartitionId& partition) {
    const metadata::TopicPtr topic = image.FindTopic(partition.topic);
    return topic && predicate(*topic);
  });
}

// Whether the producer has come before the promotion of its topics. If the call names neither a
// mirror nor a promoted topic, it is assumed, unless a part of a link has ended.
bool AddsTooEarly(const metadata::Image& image, const TransactionCall& call) {
  const auto* add = std::get_if<PartitionsCall>(&call);
  if (!add) return false;
  const auto is_promoted = [](const metadata::Topic& topic) {
    return topic.mirror && topic.mirror->state == metadata::MirrorState::kPromoted;
  };
  return AddsToTopic(image, *add, metadata::IsMirroring) ||
         (!AddsToTopic(image, *add, is_promoted) && !AnyLink(image, IsPartlyEnded));
}

}  // namespace

bool HasFailedOverLink(const metadata::Image& image) {
  return AnyLink(image, [&](const metadata::MirrorLink& link) {
    const auto ended_with_link = [&](const metadata::TopicPtr& topic) {
      return topic->mirror->state == metadata::MirrorState::kFailedOver &&
             !std::ranges::binary_search(link.ended_topics, topic->name);
    };
    return !IsPromotable(link) &&
           std::ranges::any_of(metadata::TopicsOfLink(image, link.id), ended_with_link);
  });
}

bool AddsToFailedOverTopic(const metadata::Image& image, const TransactionCall& call) {
  const auto* add = std::get_if<PartitionsCall>(&call);
  return add && AddsToTopic(image, *add, [&](const metadata::Topic& topic) {
           if (!topic.mirror || topic.mirror->state != metadata::MirrorState::kFailedOver)
             return false;
           const auto* link = image.mirror_links.Find(topic.mirror->link);
           return link && IsPromotable(**link);
         });
}

bool KeepsFenceOfPromotion(const metadata::Image& image, const StoredTransaction& stored,
                           const TransactionCall& call) {
  const auto* init = std::get_if<InitProducerCall>(&call);
  if (!init || !init->mirrored || init->mirrored == TransactionState::kOngoing ||
      !FencedByPromotion(stored) || init->was->epoch > stored.producer.epoch)
    return false;
  return AnyLink(image, IsPartlyEnded);
}

bool AwaitsPromotion(const metadata::Image& image, const StoredTransaction& stored,
                     const TransactionCall& call) {
  const auto producer = ProducerToMatch(stored, call);
  if (!producer || producer->id < 0 || !AnyLink(image, IsPromotable)) return false;
  // An earlier promotion, partial or refused, may have left an older epoch or producer id.
  if (producer->id == stored.producer.id && producer->epoch <= stored.producer.epoch &&
      !CommitsWhatNeverBeganHere(stored, call) &&
      !(MayContinueAtSource(stored, call) && AddsTooEarly(image, call)))
    return false;
  return !IsOwnProducerId(image, producer->id) && !IsOwnProducerId(image, stored.producer.id);
}

Transactions::Transactions(Environment environment, TransactionContext context)
    : CoordinatorPartitions(kTransactionTopic, std::move(environment)),
      context_(std::move(context)) {}

std::unique_ptr<PartitionState> Transactions::MakeState(const metadata::PartitionRef& place) {
  return CoordinatorPartitions::MakeState(place, context_);
}

void Transactions::Call(std::string_view id, TransactionCall call,
                        TransactionPartition::Answered done) {
  if (id.empty()) return done({0, KafkaError::kInvalidRequest});
  if (const metadata::ImagePtr image = CurrentImage(); !image->mirror_links.empty()) {
    const TransactionPartition* state = Find(id);
    if (state && state->coordinator()) {
      const StoredTransaction& stored = state->map().Find(id);
      if (AwaitsPromotion(*image, stored, call))
        return done({0, KafkaError::kCoordinatorLoadInProgress});
      const bool is_outdated = MayContinueAtSource(stored, call) &&
                               !IsOwnProducerId(*image, stored.producer.id) &&
                               (FollowsFailover(image) || AddsToFailedOverTopic(*image, call));
      if (is_outdated || KeepsFenceOfPromotion(*image, stored, call))
        return done({0, KafkaError::kProducerFenced});
    }
  }
  auto ask = [&](TransactionCoordinator& coordinator, Ticket ticket, CoordinatorTime now) {
    coordinator.Call(ticket, std::string(id), std::move(call), now);
  };
  CoordinatorPartitions::Call(id, ask, kCallTimeMax, std::move(done));
}

// The answer is kept, since each copied id asks once, and a link can have many topics.
bool Transactions::FollowsFailover(const metadata::ImagePtr& image) {
  if (failover_checked_in_.lock() != image) follows_failover_ = HasFailedOverLink(*image);
  failover_checked_in_ = image;
  return follows_failover_;
}

TransactionGauges Transactions::Gauges() const {
  TransactionGauges out;
  for (const TransactionPartition* partition : Led())
    partition->coordinator()->AddTo(out, partition->Now());
  return out;
}

}  // namespace kronika::broker
