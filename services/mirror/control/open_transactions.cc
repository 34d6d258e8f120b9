// See open_transactions.h.
#include "services/mirror/control/open_transactions.h"

#include "base/text/name_list.h"
#include "proto/kafka/constants.h"

namespace kronika::mirror::control {

namespace {

// Without a listing, the comparison still finds those that have written records.
Result<SourceTransactions> ListOpenAtSource(Session& session) {
  auto listed =
      client::ListTransactions(session.source, {"Ongoing", "PrepareCommit", "PrepareAbort"});
  if (!listed && listed.error().code == ErrorCode::kUnsupported) return SourceTransactions();
  return listed;
}

bool HasSameTransaction(const SourceTransactions& sorted, const client::TransactionInfo& info) {
  const auto found = std::ranges::lower_bound(sorted, info.id, {}, &client::TransactionInfo::id);
  return found != sorted.end() && found->id == info.id &&
         found->open_since_ms == info.open_since_ms;
}

}  // namespace

PartialPromotionGuard::PartialPromotionGuard(const metadata::Image& image,
                                             const metadata::MirrorLink& link,
                                             std::vector<metadata::TopicPtr> promoted,
                                             bool whole_link)
    : promoted_(std::move(promoted)) {
  for (const metadata::TopicPtr& topic : promoted_) promoted_names_.insert(topic->name);
  image.mirrored_topics.ForEach([&](const Uuid& id, const Uuid& link_id) {
    const metadata::TopicPtr topic = image.FindTopic(id);
    if (!topic || !IsMirroring(*topic) || promoted_names_.contains(topic->name)) return;
    const metadata::MirrorLink* other = FindMirrorLink(image, link_id);
    if (link_id == link.id || (other != nullptr && other->source_cluster == link.source_cluster))
      other_mirrors_.insert(topic->name);
  });
  partial_ = !whole_link || !other_mirrors_.empty();
}

Result<std::vector<std::string>> PartialPromotionGuard::Check(Session& session,
                                                              const client::ClusterInfo& source) {
  std::vector<std::string> awaited;
  if (!partial_) return awaited;
  KRONIKA_ASSIGN(const auto open, ListOpenAtSource(session));
  KRONIKA_TRY(RefuseWritersOfPromoted(session, source, open));
  const SourceTransactions& first = first_seen_ ? *first_seen_ : first_seen_.emplace(open);
  for (const client::TransactionInfo& each : open) {
    if (ReachesOtherMirror(each) && HasSameTransaction(first, each)) awaited.push_back(each.id);
  }
  return awaited;
}

Status PartialPromotionGuard::RefuseWritersOfPromoted(Session& session,
                                                      const client::ClusterInfo& source,
                                                      const SourceTransactions& open) const {
  if (open.empty()) return {};
  KRONIKA_ASSIGN(const auto writers, ListProducersOf(session, source, promoted_));
  const auto is_promoted = [&](const auto& where) { return promoted_names_.contains(where.topic); };
  std::vector<std::string> ids;
  for (const client::TransactionInfo& each : open) {
    if (std::ranges::any_of(each.partitions, is_promoted) || writers.contains(each.producer.id))
      ids.push_back(each.id);
  }
  if (ids.empty()) return {};
  return Fail(
      ErrorCode::kBusy,
      fmt::format("these transactional ids write to the promoted topics and have an open "
                  "transaction, of which the remaining mirrors could copy a part: {}; pause "
                  "them between two transactions, or end them with `kronika txn abort` at "
                  "the source, then retry",
                  FirstNames(std::move(ids))));
}

// Group offsets count, since they may belong to a promoted topic.
bool PartialPromotionGuard::ReachesOtherMirror(const client::TransactionInfo& info) const {
  return std::ranges::any_of(info.partitions, [&](const auto& where) {
    return where.topic == kafka::kOffsetsTopic || other_mirrors_.contains(where.topic);
  });
}

Status CheckNoTransactionIsOpen(const SourceTransactions& open,
                                const broker::MirrorLinkReport& copy) {
  if (!open.empty())
    return Fail(ErrorCode::kBusy,
                "transaction " + open.front().id + " is still open at the source");
  const auto has_open = [](const auto& each) { return !each.ended && !each.transactions.empty(); };
  for (const broker::MirrorTopicReport& topic : copy.topics) {
    if (std::ranges::none_of(topic.partitions, has_open)) continue;
    return Fail(ErrorCode::kBusy,
                fmt::format("topic {0} has a transaction that no coordinator will end; run "
                            "`kronika txn abort {0}` at the source",
                            topic.name));
  }
  return {};
}

}  // namespace kronika::mirror::control
