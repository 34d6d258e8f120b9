// See mirror_guards.h.
#include "broker/coordinator/transaction/mirror_guards.h"

#include <algorithm>
#include <functional>

#include "broker/coordinator/transaction/transitions.h"
#include "metadata/image/link_events.h"
#include "metadata/image/mirror_lookup.h"
#include "proto/kafka/constants.h"

namespace kronika::broker {
namespace {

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

// Whether a promotion wrote the id's state, and it was not used here since.
bool IsUnusedCopy(const metadata::Image& image, const StoredTransaction& stored) {
  return FencedByPromotion(stored) ||
         (IsAsCopied(stored) &&
          (stored.link_events > 0 || !IsOwnProducerId(image, stored.producer.id)));
}

// A copy is current only once its link is promoted as a whole. An id that was used here can have
// moved only to the source of a later link.
bool IsInDoubt(const metadata::Image& image, const StoredTransaction& stored) {
  if (!stored.known()) return false;
  const metadata::LinkEvents since = metadata::LinkEventsAfter(image, stored.link_events);
  if (IsUnusedCopy(image, stored)) return since.abandoned || AnyLink(image, IsPromotable);
  return since.abandoned_after_creation ||
         (since.partly_ended_after_creation && AnyLink(image, IsPartlyEnded));
}

// Whether some mirror may be of a topic that this cluster had first, as after a reversal.
bool MirrorsFormerTopic(const metadata::Image& image) {
  bool out = false;
  image.mirrored_topics.ForEach([&](const Uuid& id, const Uuid&) {
    const metadata::TopicPtr topic = out ? nullptr : image.FindTopic(id);
    if (topic && metadata::IsMirroring(*topic))
      out = !topic->mirror->begins_at.empty() || topic->mirror->source_topic != id;
  });
  return out;
}

// Whether the producer of an id that was used here has come back before the promotion. Its commit
// would pass for a repetition of the last one here.
bool ReturnsTooEarly(const metadata::Image& image, const StoredTransaction& stored,
                     const TransactionCall& call) {
  if (!stored.known() || !metadata::LinkEventsAfter(image, stored.link_events).created)
    return false;
  if (const auto* add = std::get_if<PartitionsCall>(&call))
    return add->producer == stored.producer && AddsToTopic(image, *add, metadata::IsMirroring);
  const auto* end = std::get_if<EndTransactionCall>(&call);
  return end && end->commit && !stored.open() && end->producer == stored.producer &&
         MirrorsFormerTopic(image);
}

// Whether such a producer may have a transaction at the source. If it adds a topic that is no
// mirror, nothing else distinguishes it from a local one. A promotion at the source has fenced one
// that left a transaction with records open here.
bool MayHaveReturned(const metadata::Image& image, const StoredTransaction& stored) {
  const auto has_records = [](const auto& each) {
    return each.second.name != kafka::kOffsetsTopic;
  };
  return stored.known() && metadata::LinkEventsAfter(image, stored.link_events).created &&
         std::ranges::none_of(stored.partitions.topics, has_records) && MirrorsFormerTopic(image);
}

// The only error for it would fence the producer, so the call passes and the doubt stays.
bool AddsOffsets(const metadata::Image& image, const TransactionCall& call) {
  const auto* add = std::get_if<PartitionsCall>(&call);
  return add && AddsToTopic(image, *add, std::mem_fn(&metadata::Topic::internal));
}

// Whether this cluster has aborted the producer's transaction and raised its epoch, as a timeout
// does. No source can have committed that transaction.
bool WasAbortedHere(const StoredTransaction& stored, ProducerAndEpoch producer) {
  const bool aborted = stored.state == TransactionState::kPrepareAbort ||
                       stored.state == TransactionState::kCompleteAbort;
  return aborted && stored.last_epoch >= 0 && !FencedByPromotion(stored) &&
         producer == ProducerAndEpoch{stored.previous_producer_id, stored.last_epoch};
}

// Where clients know an error after which they abort and take a new epoch, they get that one.
KafkaError ErrorInDoubt(const metadata::Image& image, const StoredTransaction& stored,
                        const TransactionCall& call) {
  using enum KafkaError;
  if (const auto* end = std::get_if<EndTransactionCall>(&call); end && end->commit) {
    if (WasAbortedHere(stored, end->producer)) return kNone;  // the coordinator refuses it
    // It may repeat a commit that the source has made, so it must not look like an abort.
    return AnyLink(image, IsPromotable) ? kCoordinatorLoadInProgress : kProducerFenced;
  }
  const auto* add = std::get_if<PartitionsCall>(&call);
  if (!add || add->producer != stored.producer) return kNone;
  if (add->kind != PartitionsCall::Kind::kAddByClient) return kTransactionAbortable;
  // After an error of AddOffsetsToTxn, librdkafka would keep its epoch, and fail for ever.
  return AddsToTopic(image, *add, std::mem_fn(&metadata::Topic::internal)) ? kProducerFenced
                                                                           : kUnknownProducerId;
}

}  // namespace

bool WaitsForSwitch(const metadata::Image& image, const StoredTransaction& stored,
                    const TransactionCall& call) {
  const auto* add = std::get_if<PartitionsCall>(&call);
  return image.site_switch.in_progress() && add && add->kind != PartitionsCall::Kind::kVerify &&
         !stored.ongoing();
}

bool HasHadLinks(const metadata::Image& image) {
  return !image.mirror_links.empty() || !image.skipped_producer_ids.empty();
}

KafkaError CheckAgainstMirrors(const metadata::Image& image, const StoredTransaction& stored,
                               const TransactionCall& call) {
  if (AwaitsPromotion(image, stored, call) || ReturnsTooEarly(image, stored, call))
    return KafkaError::kCoordinatorLoadInProgress;
  if (KeepsFenceOfPromotion(image, stored, call)) return KafkaError::kProducerFenced;
  const bool in_doubt =
      IsInDoubt(image, stored) || (MayHaveReturned(image, stored) && !AddsOffsets(image, call));
  return in_doubt ? ErrorInDoubt(image, stored, call) : KafkaError::kNone;
}

LinkFacts FindLinkFacts(const metadata::Image& image, const StoredTransaction& stored,
                        const TransactionCall& call) {
  LinkFacts out{
      .events = metadata::CountLinkEvents(image),
      .unused_since_creation = metadata::LinkEventsAfter(image, stored.link_events).created,
      .in_doubt = IsInDoubt(image, stored) || MayHaveReturned(image, stored)};
  // A producer that has returned too early can add its offsets, but no topic.
  if (out.unused_since_creation && AddsOffsets(image, call)) out.events.reset();
  return out;
}

bool UsesUncountedCopy(const metadata::Image& image, const StoredTransaction& stored,
                       const TransactionCall& call) {
  return stored.link_events == 0 && MayContinueAtSource(stored, call) &&
         IsUnusedCopy(image, stored);
}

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
  // An id that this cluster gave out may have moved to the source, and be on its way back.
  if (producer->id == stored.producer.id &&
      (producer->epoch > stored.producer.epoch || IsUnusedCopy(image, stored)))
    return true;
  return !IsOwnProducerId(image, producer->id) && !IsOwnProducerId(image, stored.producer.id);
}

}  // namespace kronika::broker
