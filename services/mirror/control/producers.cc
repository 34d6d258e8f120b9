// See producers.h.
#include "services/mirror/control/producers.h"

#include "base/text/name_list.h"
#include "broker/coordinator/transaction/records.h"
#include "proto/kafka/constants.h"
#include "proto/kafka/describe_transactions.h"
#include "proto/kafka/init_producer_id.h"
#include "services/mirror/control/coordinator_batches.h"
#include "services/mirror/control/topic_relation.h"

namespace kronika::mirror::control {

namespace {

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

using ProducersOfIds = std::map<std::string, std::int64_t>;

// Asks about many ids with each request. -1: the id is unknown. Those with an error are left out.
ProducersOfIds DescribeInBatches(client::Cluster& cluster, const std::vector<std::string>& ids) {
  constexpr std::size_t kIdsPerRequest = 500;
  ProducersOfIds out;
  for (const auto& at : FindCoordinators(cluster, ids, client::CoordinatorOf::kTransactionalId)) {
    const auto describe = [&](const std::vector<std::string>& chunk) -> Status {
      kafka::DescribeTransactionsRequest request;
      request.transactional_ids.assign(chunk.begin(), chunk.end());
      KRONIKA_ASSIGN(const auto response, cluster.CallAt(at.first, request));
      for (const auto& each : response.transaction_states) {
        if (each.error_code == kafka::KafkaError::kNone) {
          out[each.transactional_id] = each.producer_id;
        } else if (each.error_code == kafka::KafkaError::kTransactionalIdNotFound) {
          out[each.transactional_id] = -1;
        }
      }
      return {};
    };
    IgnoreError(InChunks(at.second, kIdsPerRequest, describe),
                "the caller asks for each missing id");
  }
  return out;
}

// A listing would miss the ids of a partition that is between two leaders, so each is named.
Result<ProducersOfIds> ReadLocalProducers(client::Cluster& local, const SourceTransactions& ids) {
  std::vector<std::string> names;
  for (const client::TransactionInfo& each : ids) names.push_back(each.id);
  ProducersOfIds out = DescribeInBatches(local, names);
  for (const std::string& name : names) {
    if (out.contains(name)) continue;
    client::Coordinator coordinator(local, name, client::CoordinatorOf::kTransactionalId);
    const auto here = client::DescribeTransaction(coordinator, local.RequestDeadline());
    if (here) {
      out[name] = here->producer.id;
    } else if (here.error().code != ErrorCode::kNotFound) {
      return std::unexpected(here.error());
    }
  }
  std::erase_if(out, [](const auto& each) { return each.second < 0; });
  return out;
}

using TopicsWithProducers = std::vector<const client::TopicInfo*>;

Result<ProducersInPartitions> ListProducersIn(client::Cluster& cluster,
                                              const TopicsWithProducers& topics) {
  std::map<std::int32_t, std::vector<client::TopicPartition>> by_leader;
  for (const client::TopicInfo* topic : topics) {
    for (const client::PartitionInfo& each : topic->partitions)
      by_leader[each.leader].push_back({topic->name, each.index});
  }
  ProducersInPartitions out;
  const auto add = [&](const client::PartitionProducer& each) {
    out.emplace(each.where, each.producer.id);
  };
  for (auto& [leader, partitions] : by_leader)
    KRONIKA_TRY(client::DescribeProducers(cluster, leader, std::move(partitions), add));
  return out;
}

// A producer that moves goes on writing to the topics of the same names, also to those that the
// link leaves out. A partition would take it for the other producer with its id.
Status AddSharedProducers(Session& session, const metadata::Image& image, ListedProducers& out) {
  // There the same id is the same producer, which has written here before it moved to the source.
  if (IsReversedLink(image, session.link.id)) return {};
  KRONIKA_ASSIGN(const auto source, DescribeSource(session));
  KRONIKA_ASSIGN(const auto selects, CompileTopicSelection(session.link.topics));
  TopicsWithProducers theirs;
  std::vector<std::string> names;
  for (const client::TopicInfo& each : source.topics) {
    const metadata::TopicPtr here = image.FindTopic(each.name);
    if (!here || IsSameTopic(each, here) ||
        RelationOf(each, session.link, selects, image) != TopicRelation::kNotSelected)
      continue;
    theirs.push_back(&each);
    names.push_back(each.name);
  }
  if (names.empty()) return {};
  KRONIKA_ASSIGN(const auto local, session.local.Describe(names));
  TopicsWithProducers ours;
  for (const client::TopicInfo& each : local.topics) ours.push_back(&each);
  KRONIKA_ASSIGN(const auto writing_here, ListProducersIn(session.local, ours));
  if (writing_here.empty()) return {};
  KRONIKA_ASSIGN(out.shared, ListProducersIn(session.source, theirs));
  std::erase_if(out.shared, [&](const auto& each) { return !writing_here.contains(each); });
  return {};
}

// Two transactional ids with one producer id would end each other's transactions in any partition
// that both use, such as one of the offsets topic.
Status AddIdsHeldHere(Session& session, ListedProducers& out) {
  const auto is_new = [&](const client::TransactionInfo& each) {
    const auto known = out.here.find(each.id);
    return known == out.here.end() || known->second != each.producer.id;
  };
  if (std::ranges::none_of(out.transactions, is_new)) return {};
  KRONIKA_ASSIGN(const auto listed, client::ListTransactions(session.local, {}));
  for (const client::TransactionInfo& each : listed) out.held_here.insert(each.producer.id);
  return {};
}

// The creation of each link has skipped a range of ids.
bool HasHadAnotherLink(const metadata::Image& image) {
  const auto is_creation = [](const auto& range) { return range.first < range.end; };
  return std::ranges::count_if(image.skipped_producer_ids, is_creation) > 1;
}

Status AddActiveProducers(Session& session, const client::ClusterInfo& source,
                          const std::vector<metadata::TopicPtr>& topics,
                          std::set<std::int64_t>& out) {
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  const auto own = OwnProducerIdsBelow(*image, session.shared_producer_ids_end);
  if (own.empty()) return {};
  KRONIKA_ASSIGN(out, ListProducersOf(session, source, topics));
  std::erase_if(out, [&](std::int64_t id) { return !IsAmong(own, id); });
  return {};
}

}  // namespace

bool ListedProducers::Collides(const client::TransactionInfo& info) const {
  const auto known = here.find(info.id);
  return (IsAmong(own, info.producer.id) || held_here.contains(info.producer.id)) &&
         (known == here.end() || known->second != info.producer.id);
}

Result<ListedProducers> ReadTransactionalIds(Session& session) {
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  ListedProducers out{.own = OwnProducerIdsBelow(*image, session.shared_producer_ids_end)};
  if (HasHadAnotherLink(*image)) {
    session.NoteFailure("compare the producers of topics that both clusters have",
                        AddSharedProducers(session, *image, out));
  }
  auto listed = client::ListTransactions(session.source, {});
  if (!listed && listed.error().code == ErrorCode::kUnsupported) {
    session.notes.emplace_back(
        "the source cannot list transactional ids; restart transactional producers");
    return out;
  }
  KRONIKA_ASSIGN(out.transactions, std::move(listed));
  std::erase_if(out.transactions,
                [](const auto& each) { return each.producer.id < 0 || each.producer.epoch < 0; });
  // Looking for a coordinator would create this topic.
  if (image->FindTopic(kafka::kTransactionTopic)) {
    KRONIKA_ASSIGN(out.here, ReadLocalProducers(session.local, out.transactions));
    if (HasHadAnotherLink(*image)) KRONIKA_TRY(AddIdsHeldHere(session, out));
  }
  return out;
}

Result<std::set<std::int64_t>> ListProducersOf(Session& session, const client::ClusterInfo& source,
                                               const std::vector<metadata::TopicPtr>& topics) {
  KRONIKA_ASSIGN(const auto listed, ListProducersIn(session.source, FindOriginals(source, topics)));
  std::set<std::int64_t> out;
  for (const auto& [where, id] : listed) out.insert(id);
  return out;
}

std::set<std::int64_t> ReadActiveProducers(Session& session, const client::ClusterInfo& source,
                                           const std::vector<metadata::TopicPtr>& topics) {
  std::set<std::int64_t> out;
  session.NoteFailure("list the producers that are forgotten",
                      AddActiveProducers(session, source, topics, out));
  return out;
}

Result<SourceTransactions> SelectMovingIds(const ListedProducers& producers, const Ends& ends,
                                           bool whole_link) {
  SourceTransactions out;
  for (const client::TransactionInfo& each : producers.transactions) {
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
    if (!stays) out.push_back(each);
  }
  return out;
}

Status AdoptTransactionalIds(Session& session, const ListedProducers& producers,
                             SourceTransactions ids, bool dry_run, broker::PromotionResponse& out) {
  std::erase_if(ids, [&](const auto& each) { return producers.Collides(each); });
  std::vector<Result<bool>> results(ids.size(), true);
  if (!dry_run) {
    WriteConcurrently(session.local, ids.size(), [&](client::Cluster& local, std::size_t at) {
      results[at] = Adopt(local, ids[at]);
      return results[at].has_value();
    });
  }
  std::vector<std::string> refused;
  for (std::size_t at = 0; at < ids.size(); ++at) {
    KRONIKA_ASSIGN(const bool copied, results[at]);
    if (!copied) refused.push_back(ids[at].id);
  }
  out.transactional_ids += std::ssize(ids) - std::ssize(refused);
  if (refused.empty()) return {};
  session.notes.push_back(
      "these transactional ids are in use here, or were fenced by an earlier promotion, and are "
      "not copied; restart their producers when they move: " +
      FirstNames(refused));
  return {};
}

}  // namespace kronika::mirror::control
