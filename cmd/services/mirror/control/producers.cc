// See producers.h.
#include "cmd/services/mirror/control/producers.h"

#include "base/text/name_list.h"
#include "broker/coordinator/transaction/records.h"
#include "proto/kafka/describe_producers.h"
#include "proto/kafka/init_producer_id.h"

namespace kronika::mirror::control {

namespace {

constexpr const char* kFencedNote =
    "these transactional ids have an open transaction, which the promotion aborts; most clients "
    "then fail with a fatal error, so pause them between two transactions, or restart them: ";

bool IsAmong(const std::vector<metadata::ProducerIdRange>& ranges, std::int64_t id) {
  return std::ranges::any_of(ranges, [&](const auto& range) { return range.Contains(id); });
}

broker::TransactionState StateNamed(std::string_view name) {
  using enum broker::TransactionState;
  for (const auto state : {kOngoing, kCompleteCommit, kCompleteAbort}) {
    if (Name(state) == name) return state;
  }
  return kEmpty;
}

// False: the id is in use here.
Result<bool> Adopt(client::Cluster& local, const client::TransactionInfo& info) {
  kafka::InitProducerIdRequest request;
  request.transactional_id = info.id;
  request.transaction_timeout_ms = static_cast<std::int32_t>(info.timeout.count());
  request.producer_id = info.producer.id;
  request.producer_epoch = info.producer.epoch;
  request.mirrored = true;
  request.mirrored_state = std::to_underlying(StateNamed(info.state));
  client::Coordinator coordinator(local, info.id, client::CoordinatorOf::kTransactionalId);
  const auto error_of = [](const auto& response) { return response.error_code; };
  constexpr kafka::VersionRange kWithProducerFenced{4, 5};
  KRONIKA_ASSIGN(const auto response,
                 coordinator.Call(request, local.RequestDeadline(), error_of, kWithProducerFenced));
  const kafka::KafkaError error = response.error_code;
  if (error == kafka::KafkaError::kNone) return true;
  if (error == kafka::KafkaError::kProducerFenced ||
      error == kafka::KafkaError::kConcurrentTransactions)
    return false;
  return std::unexpected(client::FromKafka(error, coordinator.Describe()));
}

// Whether the producer id belongs to the same transactional id here, as after a switch there and
// back. It then collides with no other producer.
Result<bool> HasSameProducerId(client::Cluster& local, const client::TransactionInfo& info) {
  client::Coordinator coordinator(local, info.id, client::CoordinatorOf::kTransactionalId);
  const auto here = client::DescribeTransaction(coordinator, local.RequestDeadline());
  if (here) return here->producer.id == info.producer.id;
  if (here.error().code == ErrorCode::kNotFound) return false;
  return std::unexpected(here.error());
}

enum class Adoption : std::uint8_t { kCopied, kInUse, kColliding };

Result<Adoption> AdoptUnlessColliding(client::Cluster& local, const client::TransactionInfo& info,
                                      const std::vector<metadata::ProducerIdRange>& own,
                                      bool dry_run) {
  if (IsAmong(own, info.producer.id)) {
    KRONIKA_ASSIGN(const bool returns, HasSameProducerId(local, info));
    if (!returns) return Adoption::kColliding;
  }
  if (dry_run) return Adoption::kCopied;
  KRONIKA_ASSIGN(const bool copied, Adopt(local, info));
  return copied ? Adoption::kCopied : Adoption::kInUse;
}

}  // namespace

Result<SourceTransactions> ReadTransactionalIds(Session& session, const Ends& ends,
                                                bool whole_link) {
  auto listed = client::ListTransactions(session.source, {});
  SourceTransactions out;
  if (!listed && listed.error().code == ErrorCode::kUnsupported) {
    session.notes.emplace_back(
        "the source cannot list transactional ids; restart transactional producers");
    return out;
  }
  if (!listed) return listed;
  for (client::TransactionInfo& each : *listed) {
    // With only its offsets left to mark, a transaction may still belong to these topics.
    const auto is_promoted = [&](const auto& where) { return ends.contains(where.topic); };
    const auto is_internal = [](const auto& where) { return where.topic.starts_with("__"); };
    const bool affected = std::ranges::any_of(each.partitions, is_promoted);
    const bool ending = each.state.starts_with("Prepare");
    if (ending && (affected || std::ranges::all_of(each.partitions, is_internal))) {
      return Fail(
          ErrorCode::kBusy,
          fmt::format("transaction {} is in state {} at the source; retry when it has completed",
                      each.id, each.state));
    }
    const bool stays = ending || (each.state == "Ongoing" && !affected && !whole_link);
    if (!stays && each.producer.id >= 0 && each.producer.epoch >= 0) out.push_back(std::move(each));
  }
  return out;
}

Status AdoptTransactionalIds(Session& session, const SourceTransactions& ids, bool dry_run,
                             broker::PromotionResponse& out) {
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  const auto own = OwnProducerIdsBelow(*image, session.shared_producer_ids_end);
  std::map<std::string, std::vector<std::string>> by_note;
  std::vector<Result<Adoption>> results(ids.size(), Adoption::kCopied);
  WriteConcurrently(session.local, ids.size(), [&](client::Cluster& local, std::size_t at) {
    results[at] = AdoptUnlessColliding(local, ids[at], own, dry_run);
    return results[at].has_value();
  });
  std::set<std::int64_t> copied;
  for (std::size_t at = 0; at < ids.size(); ++at) {
    const client::TransactionInfo& each = ids[at];
    KRONIKA_ASSIGN(const Adoption adoption, results[at]);
    if (adoption == Adoption::kColliding) {
      out.forgotten_producers.push_back(each.producer.id);
      by_note
          ["restart the producers of these transactional ids, since this cluster has given out "
           "their producer ids too: "]
              .push_back(each.id);
      continue;
    }
    if (adoption == Adoption::kInUse) {
      by_note
          ["these transactional ids are in use here, or were fenced by an earlier promotion, "
           "and are not copied; restart their producers when they move: "]
              .push_back(each.id);
      continue;
    }
    ++out.transactional_ids;
    copied.insert(each.producer.id);
    if (each.state == "Ongoing") by_note[kFencedNote].push_back(each.id);
  }
  // The partitions forget their sequences, which no producer needs between two transactions.
  std::erase_if(out.forgotten_producers, [&](std::int64_t id) { return copied.contains(id); });
  for (const auto& [note, names] : by_note) session.notes.push_back(note + FirstNames(names));
  return {};
}

std::vector<std::string> NameBusyProducers(Session& session, const Ends& ends, bool whole_link) {
  const auto open =
      client::ListTransactions(session.source, {"Ongoing", "PrepareCommit", "PrepareAbort"});
  if (!open) return {"cannot list the source's open transactions: " + open.error().Describe()};
  const auto is_promoted = [&](const auto& where) { return ends.contains(where.topic); };
  std::vector<std::string> names;
  for (const client::TransactionInfo& each : *open) {
    if (whole_link || std::ranges::any_of(each.partitions, is_promoted)) names.push_back(each.id);
  }
  if (names.empty()) return {};
  return {kFencedNote + FirstNames(names)};
}

Result<std::set<std::int64_t>> FindCollidingProducers(
    Session& session, const client::ClusterInfo& source,
    const std::vector<metadata::TopicPtr>& topics) {
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  const auto own = OwnProducerIdsBelow(*image, session.shared_producer_ids_end);
  std::set<std::int64_t> out;
  if (own.empty()) return out;
  std::map<std::int32_t, kafka::DescribeProducersRequest> by_leader;
  for (const metadata::TopicPtr& topic : topics) {
    const client::TopicInfo* original = FindOriginal(source, *topic);
    if (original == nullptr) continue;
    for (const client::PartitionInfo& each : original->partitions) {
      auto& asked = by_leader[each.leader].topics;
      if (asked.empty() || asked.back().name != topic->name)
        asked.emplace_back().name = topic->name;
      asked.back().partition_indexes.push_back(each.index);
    }
  }
  for (const auto& [leader, request] : by_leader) {
    KRONIKA_ASSIGN(const auto response, session.source.CallAt(leader, request));
    for (const auto& topic : response.topics) {
      KRONIKA_TRY(client::CheckParts(topic.partitions, "topic " + topic.name));
      for (const auto& partition : topic.partitions) {
        for (const auto& each : partition.active_producers) {
          if (IsAmong(own, each.producer_id)) out.insert(each.producer_id);
        }
      }
    }
  }
  return out;
}

}  // namespace kronika::mirror::control
