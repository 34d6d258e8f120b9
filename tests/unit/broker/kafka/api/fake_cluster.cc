// The parts of FakeCluster that need no template; see fake_cluster.h.
#include "tests/unit/broker/kafka/api/fake_cluster.h"

#include "base/check.h"
#include "broker/coordinator/share/shard/shard_shares.h"
#include "broker/coordinator/share/share_parts.h"
#include "broker/coordinator/transaction/transaction_parts.h"

namespace kronika::broker {
namespace {

metadata::BrokerRegistered Registration(std::int32_t id) {
  Uuid directory;
  directory.bytes[0] = static_cast<std::uint8_t>(id);
  return {.broker = BrokerId{id},
          .directory = directory,
          .boot_epoch = 1,
          .listeners = {{.name = "PLAINTEXT",
                         .address = {.host = "host" + std::to_string(id),
                                     .port = static_cast<std::uint16_t>(9091 + id)}}},
          .peer = {.host = "host" + std::to_string(id), .port = 9192},
          .rack = id == 3 ? "" : "rack" + std::to_string(id)};
}

template <class Op>
Forwarded<Op> Received(const ControllerCall& call) {
  return {DecodePayload<typename Op::Request>(call.payload.bytes()).value(), call.deadline,
          call.caller.value()};
}

}  // namespace

FakeCluster::FakeCluster(const FakeClusterOptions& options)
    : shards(
          options.shard_loop != nullptr ? *options.shard_loop : loop,
          options.partitions != nullptr ? *options.partitions : *this, [this] { return image; },
          options.further_shards),
      creator(loop, NullLog(), *this, metadata::BrokerSettings{}),
      services{{{.broker = BrokerId{1}, .log = &NullLog(), .early_refusals = shards.early_refusals},
                &loop,
                this,
                this,
                shards.services(),
                &shards.wait_lists(),
                &audit,
                &recent_rights}} {
  Uuid cluster;
  cluster.bytes[15] = 9;
  std::vector<metadata::FoundingVoter> voters;
  for (int id = 1; id <= 3; ++id) {
    const auto broker = Registration(id);
    voters.push_back({.broker = broker.broker, .peer = broker.peer, .directory = broker.directory});
  }
  image = metadata::FoundingImage(cluster, voters);
  for (int id = 1; id <= 3; ++id) ApplyRecord(Registration(id));
  SetMetadataVersion(17);  // the lowest that serves clients
  services.admin = this;
  services.creator = &creator;
  services.data_dirs = [this] { return data_dirs; };
  services.catch_ups = [this](auto done) { done(catch_ups); };
  const Transactions::Environment here{
      loop, [this] { return image; },
      [this](const Uuid& topic, std::int32_t partition) { return Find(topic, partition); },
      [] { return Duration::zero(); }};
  groups =
      std::make_unique<GroupCoordinator>(GroupCoordinator::Environment{loop,
                                                                       NullLog(),
                                                                       rng,
                                                                       here.image,
                                                                       here.partition,
                                                                       here.stood_still,
                                                                       services.settings,
                                                                       {&deletion_gate},
                                                                       options.group_memory_bytes});
  const auto on_blocked = [out = options.blocking_topics](
                              const std::vector<metadata::TopicPtr>& topics, std::string_view) {
    if (out == nullptr) return;
    for (const auto& topic : topics) out->push_back(topic->id);
  };
  transaction_parts = std::make_unique<TransactionParts>(TransactionParts::Environment{
      here, running, NullLog(), peers, *this, *this, services.settings, services.broker,
      shards.partitions(), 0, on_blocked});
  MakeShareParts();
  services.share_calls = &share_parts->calls;
  services.share_sessions = &share_parts->sessions;
  services.transactions = &transaction_parts->transactions;
  services.confirmer = shards.confirmer = &transaction_parts->confirmer;
  services.groups = groups.get();
  dispatcher = std::make_unique<Dispatcher>(services);
}

FakeCluster::~FakeCluster() = default;

void FakeCluster::MakeShareParts() {
  const auto current_image = [this] { return image; };
  std::vector<Remote<ShardShares>> remotes;
  for (ShardId id = 0; id < shards.map().size(); ++id) {
    ShardServices& shard = shards.At(id);
    const Remote<ShareParts> parts(shard.asker, [this]() -> ShareParts& { return *share_parts; });
    shard_shares.push_back(std::make_unique<ShardShares>(ShardShares::Environment{
        shard.loop, shard.loop, NullLog(), shard.asker, parts,
        [&shard]() -> Partitions& { return shard.partitions; }, current_image, deletion_gate,
        services.settings, services.topic_defaults, services.broker}));
    remotes.push_back(services.shards[id].To<ShardShares>(
        [this, id](ShardServices&) -> ShardShares& { return *shard_shares[id]; }));
  }
  share_parts =
      std::make_unique<ShareParts>(ShareParts::Environment{loop,
                                                           NullLog(),
                                                           transaction_parts->calls,
                                                           *this,
                                                           *this,
                                                           *groups,
                                                           current_image,
                                                           shards.partitions(),
                                                           {shards.map(), std::move(remotes)},
                                                           services.settings});
}

void FakeCluster::ApplyRecord(metadata::Record record) {
  auto next = metadata::Apply(*image, Index{++last_index_}, {std::move(record)});
  KRONIKA_CHECK(next.has_value(), next.has_value() ? "" : next.error().text);
  image = *next;
}

Uuid FakeCluster::AddTopic(const std::string& name, std::int32_t partitions,
                           std::vector<metadata::ConfigValue> configs) {
  Uuid id;
  id.bytes[0] = ++last_topic_;
  metadata::TopicCreated record{
      .name = name, .topic = id, .partitions = {}, .configs = std::move(configs)};
  for (std::int32_t p = 0; p < partitions; ++p) {
    std::vector<raft::ReplicaId> places;
    for (int broker = 1; broker <= 3; ++broker) {
      places.push_back({.broker = BrokerId{broker}, .incarnation = metadata::kPlacedHere});
    }
    record.partitions.push_back({.group = GroupId{++last_group_}, .replicas = std::move(places)});
    led[{id, p}] = {.leader = BrokerId{1},
                    .leader_epoch = 5,
                    .in_sync = {BrokerId{1}, BrokerId{2}, BrokerId{3}}};
    replicas[{id, p}] = std::make_unique<FakePartition>();
  }
  ApplyRecord(std::move(record));
  return id;
}

Uuid FakeCluster::AddOffsetsTopic(std::int32_t partitions) {
  return AddCoordinated(kOffsetsTopic, partitions);
}

Uuid FakeCluster::AddTransactionTopic(std::int32_t partitions) {
  return AddCoordinated(kTransactionTopic, partitions);
}

Uuid FakeCluster::AddCoordinated(std::string_view name, std::int32_t partitions) {
  const Uuid id = AddTopic(std::string(name), partitions);
  const auto topic = image->FindTopic(id);
  for (const auto& partition : topic->partitions) {
    auto state = groups->MakeState({.topic = topic, .partition = partition});
    if (!state) state = services.transactions->MakeState({.topic = topic, .partition = partition});
    state->OnLeadership(Term{5});
    At(id, partition->number).state = std::move(state);
  }
  return id;
}

std::size_t FakeCluster::SendFrame(Slice frame) {
  const std::size_t position = outcomes.size();
  outcomes.emplace_back();
  dispatcher->Handle(peer, std::move(frame), [this, position](net::Outcome outcome) {
    outcomes[position] = std::move(outcome);
  });
  return position;
}

void FakeCluster::Forward(ControllerCall call, Done<std::pair<Index, Slice>> done) {
  loop.Post([response = Decide(call), done = std::move(done)]() mutable {
    if (!response) return done(std::unexpected(response.error()));
    done(std::pair(Index{}, Slice::CopyOf(*response)));
  });
}

Result<std::string> FakeCluster::Decide(const ControllerCall& call) {
  switch (call.spec.kind) {
    case CallKind::kCreateTopics:
      return EncodePayload(CreateTopics(created.emplace_back(Received<op::CreateTopics>(call))));
    case CallKind::kCreatePartitions:
      enlarged.push_back(Received<op::CreateTopics>(call));
      return EncodePayload(
          op::TopicResults(enlarged.back().topics.size(), {.refusal = create_refusal}));
    case CallKind::kDeleteTopics:
      return EncodePayload(DeleteTopics(Received<op::DeleteTopics>(call)));
    case CallKind::kRaiseVersion:
      raised.push_back(Received<op::RaiseVersion>(call));
      KRONIKA_TRY(raise_result);
      return EncodePayload(Nothing{});
    case CallKind::kMovePartitions: {
      op::Refusals refusals(moved.emplace_back(Received<op::MovePartitions>(call)).moves.size());
      refusals.back() = move_refusal;
      return EncodePayload(refusals);
    }
    case CallKind::kAlterConfigs:
      return EncodePayload(AlterConfigs(Received<op::AlterConfigs>(call)));
    case CallKind::kChangeAccess:
      return EncodePayload(op::ChangeAccess::Response(Received<op::ChangeAccess>(call).size()));
    case CallKind::kDescribeQuorum:
      KRONIKA_TRY(quorum);
      return EncodePayload(*quorum);
    default:
      return Fail(ErrorCode::kUnsupported, "FakeCluster does not know this operation");
  }
}

op::TopicResults FakeCluster::CreateTopics(const op::CreateTopics::Request& request) {
  op::TopicResults out;
  for (const auto& topic : request.topics) {
    out.push_back({.name = topic.name,
                   .partitions = std::max(topic.partitions, 1),
                   .replication_factor = 3,
                   .refusal = create_refusal});
    if (!create_refusal && !request.validate_only)
      out.back().id = AddTopic(topic.name, out.back().partitions);
  }
  return out;
}

op::TopicResults FakeCluster::DeleteTopics(const op::DeleteTopics::Request& request) {
  op::TopicResults out;
  for (const auto& topic : request) {
    const auto known =
        topic.name.empty() ? image->FindTopic(topic.id) : image->FindTopic(topic.name);
    if (known == nullptr) {
      using enum metadata::RefusalCode;
      out.push_back(
          {.refusal = metadata::Refusal{topic.name.empty() ? kUnknownTopicId : kUnknownTopic}});
    } else {
      out.push_back({.name = known->name, .id = known->id});
      ApplyRecord(metadata::TopicDeleted{.topic = known->id, .epoch_floor = Term{21}});
    }
    deleted.push_back(topic);
  }
  return out;
}

op::Refusals FakeCluster::AlterConfigs(const op::AlterConfigs::Request& request) {
  auto plan = op::AlterConfigs::Decide({.image = *image}, request).value();
  for (auto& record : plan.records) ApplyRecord(std::move(record));
  for (auto& refusal : plan.response) {
    if (refusal) refusal->code = metadata::RefusalCode::kInvalidConfig;
  }
  return plan.response;
}

void FakeCluster::ElectPreferred(std::vector<PartitionId> partitions, Instant deadline,
                                 std::move_only_function<void(std::vector<ElectionOutcome>)> done) {
  election_deadline = deadline;
  std::vector<ElectionOutcome> out;
  for (const auto& partition : partitions) {
    elected.push_back(partition);
    const auto found = election_errors.find(partition);
    const KafkaError error = found == election_errors.end() ? KafkaError::kNone : found->second;
    out.push_back({.error = error, .text = error == KafkaError::kNone ? "" : "why"});
  }
  loop.Post([out = std::move(out), done = std::move(done)]() mutable { done(std::move(out)); });
}

void FakeCluster::AllocateProducerId(std::move_only_function<void(ProducerIdentity)> done) {
  loop.Post([id = next_producer_id++, done = std::move(done)]() mutable {
    done({.id = id, .epoch = 0});
  });
}

}  // namespace kronika::broker
