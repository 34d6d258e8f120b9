#include "broker/rpc/calls.h"

#include "broker/rpc/payload_parts.h"

namespace kronika::broker {
namespace {

using namespace payload_parts;

void PutConfig(LeWriter& out, const std::pair<std::string, std::optional<std::string>>& config) {
  out.Blob(config.first)
      .Int(static_cast<std::uint8_t>(config.second.has_value()))
      .Blob(config.second.value_or(""));
}

std::pair<std::string, std::optional<std::string>> GetConfig(LeReader& in) {
  std::pair<std::string, std::optional<std::string>> out;
  out.first = GetText(in);
  bool set = in.Int<std::uint8_t>() != 0;
  std::string value = GetText(in);
  if (set) out.second = std::move(value);
  return out;
}

void PutRefusal(LeWriter& out, const std::optional<metadata::Refusal>& refusal) {
  out.Int(static_cast<std::uint8_t>(refusal.has_value()));
  if (refusal) out.Int(static_cast<std::uint8_t>(refusal->code)).Blob(refusal->text);
}

std::optional<metadata::Refusal> GetRefusal(LeReader& in, bool& known) {
  if (in.Int<std::uint8_t>() == 0) return std::nullopt;
  const auto code = in.Int<std::uint8_t>();
  known = known && code <= std::to_underlying(metadata::RefusalCode::kUnacceptableCredential);
  return metadata::Refusal{static_cast<metadata::RefusalCode>(code), GetText(in)};
}

}  // namespace

std::string EncodeCreateTopics(const CreateTopicsPayload& payload) {
  LeWriter out;
  out.Int(static_cast<std::uint8_t>(payload.validate_only))
      .Int(static_cast<std::uint32_t>(payload.topics.size()));
  for (const auto& topic : payload.topics) {
    out.Blob(topic.name)
        .Int(topic.partitions)
        .Int(topic.replication_factor)
        .Int(static_cast<std::uint32_t>(topic.assignment.size()));
    for (const auto& replicas : topic.assignment) {
      out.Int(static_cast<std::uint32_t>(replicas.size()));
      for (BrokerId broker : replicas) out.Int(broker.value);
    }
    out.Int(static_cast<std::uint32_t>(topic.configs.size()));
    for (const auto& config : topic.configs) PutConfig(out, config);
  }
  return out.Take();
}

Result<CreateTopicsPayload> DecodeCreateTopics(Bytes bytes) {
  LeReader in(bytes);
  CreateTopicsPayload out;
  out.validate_only = in.Int<std::uint8_t>() != 0;
  GetList(in, out.topics, [&] {
    metadata::TopicRequest topic;
    topic.name = GetText(in);
    topic.partitions = in.Int<std::int32_t>();
    topic.replication_factor = in.Int<std::int32_t>();
    GetList(in, topic.assignment, [&] {
      std::vector<BrokerId> replicas;
      GetList(in, replicas, [&] { return BrokerId{in.Int<std::int32_t>()}; });
      return replicas;
    });
    GetList(in, topic.configs, [&] { return GetConfig(in); });
    return topic;
  });
  return Whole(in, std::move(out), "create topics");
}

std::string EncodeDeleteTopics(const std::vector<metadata::DeleteRequest>& requests) {
  LeWriter out;
  out.Int(static_cast<std::uint32_t>(requests.size()));
  for (const auto& request : requests) {
    out.Blob(request.name);
    Put(out, request.id);
    out.Int(request.highest_leader_epoch.value);
  }
  // Programs before metadata version 5 know no intents, and refuse a call that has any.
  const auto is_plain = [](const auto& each) {
    return each.intent == metadata::DeleteIntent::kDelete;
  };
  if (std::ranges::all_of(requests, is_plain)) return out.Take();
  for (const auto& request : requests) {
    out.Int(std::to_underlying(request.intent));
    if (request.intent == metadata::DeleteIntent::kUndoAs) out.Blob(request.new_name);
  }
  return out.Take();
}

Result<std::vector<metadata::DeleteRequest>> DecodeDeleteTopics(Bytes bytes) {
  LeReader in(bytes);
  std::vector<metadata::DeleteRequest> out;
  GetList(in, out, [&] {
    metadata::DeleteRequest request;
    request.name = GetText(in);
    request.id = GetUuid(in);
    request.highest_leader_epoch = Term{in.Int<std::uint64_t>()};
    return request;
  });
  if (in.left() == 0) return Whole(in, std::move(out), "delete topics");
  for (auto& request : out) {
    request.intent = static_cast<metadata::DeleteIntent>(in.Int<std::uint8_t>());
    if (request.intent > metadata::DeleteIntent::kUndoAs) return Malformed("an unknown intent");
    if (request.intent == metadata::DeleteIntent::kUndoAs) request.new_name = GetText(in);
  }
  return Whole(in, std::move(out), "delete topics");
}

std::string EncodeTopicResults(const TopicResults& results) {
  LeWriter out;
  out.Int(results.applied.value).Int(static_cast<std::uint32_t>(results.results.size()));
  for (const auto& result : results.results) {
    out.Blob(result.name);
    Put(out, result.id);
    out.Int(result.partitions).Int(result.replication_factor);
    PutRefusal(out, result.refusal);
  }
  return out.Take();
}

Result<TopicResults> DecodeTopicResults(Bytes bytes) {
  LeReader in(bytes);
  TopicResults out;
  bool known = true;
  out.applied = Index{in.Int<std::uint64_t>()};
  GetList(in, out.results, [&] {
    metadata::TopicResult result;
    result.name = GetText(in);
    result.id = GetUuid(in);
    result.partitions = in.Int<std::int32_t>();
    result.replication_factor = in.Int<std::int32_t>();
    result.refusal = GetRefusal(in, known);
    return result;
  });
  if (!known) return Malformed("an unknown refusal");
  return Whole(in, std::move(out), "topic results");
}

std::string EncodeRaiseVersion(const RaiseVersionPayload& payload) {
  LeWriter out;
  return out.Int(payload.version).Int(static_cast<std::uint8_t>(payload.validate_only)).Take();
}

Result<RaiseVersionPayload> DecodeRaiseVersion(Bytes bytes) {
  LeReader in(bytes);
  RaiseVersionPayload out{.version = in.Int<std::uint32_t>()};
  out.validate_only = in.Int<std::uint8_t>() != 0;
  return Whole(in, out, "raise version");
}

std::string EncodeMovePartitions(const MovePartitionsPayload& payload) {
  LeWriter out;
  out.Int(static_cast<std::uint8_t>(payload.factor_may_change))
      .Int(static_cast<std::uint32_t>(payload.moves.size()));
  for (const auto& move : payload.moves) {
    out.Blob(move.topic).Int(move.partition).Int(static_cast<std::uint8_t>(!!move.replicas));
    if (!move.replicas) continue;
    out.Int(static_cast<std::uint32_t>(move.replicas->size()));
    for (const BrokerId broker : *move.replicas) out.Int(broker.value);
  }
  return out.Take();
}

Result<MovePartitionsPayload> DecodeMovePartitions(Bytes bytes) {
  LeReader in(bytes);
  MovePartitionsPayload out{.moves = {}, .factor_may_change = in.Int<std::uint8_t>() != 0};
  GetList(in, out.moves, [&] {
    metadata::MoveRequest move{.topic = GetText(in)};
    move.partition = in.Int<std::int32_t>();
    if (in.Int<std::uint8_t>() != 0)
      GetList(in, move.replicas.emplace(), [&] { return BrokerId{in.Int<std::int32_t>()}; });
    return move;
  });
  return Whole(in, std::move(out), "move partitions");
}

std::string EncodeAlterConfigs(const AlterConfigsPayload& payload) {
  LeWriter out;
  out.Int(static_cast<std::uint8_t>(payload.validate_only))
      .Int(static_cast<std::uint32_t>(payload.changes.size()));
  for (const auto& request : payload.changes) {
    out.Int(static_cast<std::uint8_t>(request.scope)).Blob(request.subject);
    out.Int(static_cast<std::uint8_t>(request.replaces_all));
    out.Int(static_cast<std::uint32_t>(request.changes.size()));
    for (const auto& change : request.changes) {
      out.Int(static_cast<std::uint8_t>(change.operation));
      PutConfig(out, {change.name, change.value});
    }
  }
  return out.Take();
}

Result<AlterConfigsPayload> DecodeAlterConfigs(Bytes bytes) {
  LeReader in(bytes);
  bool known = true;
  AlterConfigsPayload out{.changes = {}, .validate_only = in.Int<std::uint8_t>() != 0};
  GetList(in, out.changes, [&] {
    const auto scope = in.Int<std::uint8_t>();
    known = known && scope <= std::to_underlying(metadata::ConfigScope::kBroker);
    metadata::AlterRequest request{.scope = static_cast<metadata::ConfigScope>(scope),
                                   .subject = GetText(in)};
    request.replaces_all = in.Int<std::uint8_t>() != 0;
    GetList(in, request.changes, [&] {
      const auto operation = in.Int<std::uint8_t>();
      known = known && operation <= std::to_underlying(metadata::ConfigOperation::kSubtract);
      auto [name, value] = GetConfig(in);
      return metadata::ConfigChange{
          std::move(name), static_cast<metadata::ConfigOperation>(operation), std::move(value)};
    });
    return request;
  });
  if (!known) return Malformed("an unknown change of configs");
  return Whole(in, std::move(out), "alter configs");
}

std::string EncodeRefusals(const Refusals& refusals) {
  LeWriter out;
  out.Int(static_cast<std::uint32_t>(refusals.size()));
  for (const auto& refusal : refusals) PutRefusal(out, refusal);
  return out.Take();
}

Result<Refusals> DecodeRefusals(Bytes bytes) {
  LeReader in(bytes);
  Refusals out;
  bool known = true;
  GetList(in, out, [&] { return GetRefusal(in, known); });
  if (!known) return Malformed("an unknown refusal");
  return Whole(in, std::move(out), "refusals");
}

std::string EncodeAbilities(const metadata::BrokerAbilities& abilities) {
  LeWriter out;
  return out.Int(abilities.metadata_version).Int(abilities.batch_bytes_max).Take();
}

metadata::BrokerAbilities DecodeAbilities(Bytes bytes) {
  LeReader in(bytes);
  metadata::BrokerAbilities out;
  if (const auto version = in.Int<std::uint32_t>(); in.ok()) out.metadata_version = version;
  if (const auto most = in.Int<std::uint64_t>(); in.ok()) out.batch_bytes_max = most;
  return out;
}

std::string EncodeIndex(Index index) {
  LeWriter out;
  return out.Int(index.value).Take();
}

Result<Index> DecodeIndex(Bytes bytes) {
  LeReader in(bytes);
  const Index out{in.Int<std::uint64_t>()};
  return Whole(in, out, "an index");
}

std::string EncodeLiveBrokers(const LiveBrokers& live) {
  LeWriter out;
  out.Int(live.term.value).Int(static_cast<std::uint32_t>(live.brokers.size()));
  for (BrokerId broker : live.brokers) out.Int(broker.value);
  return out.Take();
}

Result<LiveBrokers> DecodeLiveBrokers(Bytes bytes) {
  LeReader in(bytes);
  LiveBrokers out{.term = Term{in.Int<std::uint64_t>()}};
  GetList(in, out.brokers, [&] { return BrokerId{in.Int<std::int32_t>()}; });
  return Whole(in, std::move(out), "live brokers");
}

std::string EncodeQuorum(const Quorum& quorum) {
  LeWriter out;
  out.Int(quorum.leader.value).Int(quorum.term.value).Int(quorum.commit.value);
  out.Int(static_cast<std::uint32_t>(quorum.members.size()));
  for (const QuorumMember& member : quorum.members) {
    out.Int(member.broker.value)
        .Int(static_cast<std::uint8_t>(member.voter))
        .Int(static_cast<std::uint8_t>(member.heard))
        .Int(member.last.value)
        .Int(member.behind_ms);
  }
  return out.Take();
}

Result<Quorum> DecodeQuorum(Bytes bytes) {
  LeReader in(bytes);
  Quorum out{.leader = BrokerId{in.Int<std::int32_t>()},
             .term = Term{in.Int<std::uint64_t>()},
             .commit = Index{in.Int<std::uint64_t>()}};
  GetList(in, out.members, [&] {
    return QuorumMember{.broker = BrokerId{in.Int<std::int32_t>()},
                        .voter = in.Int<std::uint8_t>() != 0,
                        .heard = in.Int<std::uint8_t>() != 0,
                        .last = Index{in.Int<std::uint64_t>()},
                        .behind_ms = in.Int<std::int64_t>()};
  });
  return Whole(in, std::move(out), "a quorum");
}

std::string EncodeBrokers(const std::vector<BrokerId>& brokers) {
  LeWriter out;
  out.Int(static_cast<std::uint32_t>(brokers.size()));
  for (const BrokerId broker : brokers) out.Int(broker.value);
  return out.Take();
}

Result<std::vector<BrokerId>> DecodeBrokers(Bytes bytes) {
  LeReader in(bytes);
  std::vector<BrokerId> out;
  GetList(in, out, [&] { return BrokerId{in.Int<std::int32_t>()}; });
  return Whole(in, std::move(out), "brokers");
}

std::string EncodeGroups(const std::vector<GroupId>& groups) {
  LeWriter out;
  out.Int(static_cast<std::uint32_t>(groups.size()));
  for (const GroupId group : groups) out.Int(group.value);
  return out.Take();
}

Result<std::vector<GroupId>> DecodeGroups(Bytes bytes) {
  LeReader in(bytes);
  std::vector<GroupId> out;
  GetList(in, out, [&] { return GroupId{in.Int<std::uint32_t>()}; });
  return Whole(in, std::move(out), "groups");
}

std::string EncodePartitions(const std::vector<PartitionId>& partitions) {
  LeWriter out;
  out.Int(static_cast<std::uint32_t>(partitions.size()));
  for (const auto& each : partitions) {
    Put(out, each.topic);
    out.Int(each.number);
  }
  return out.Take();
}

Result<std::vector<PartitionId>> DecodePartitions(Bytes bytes) {
  LeReader in(bytes);
  std::vector<PartitionId> out;
  GetList(in, out, [&] {
    const Uuid topic = GetUuid(in);
    return PartitionId{topic, in.Int<std::int32_t>()};
  });
  return Whole(in, std::move(out), "partitions");
}

std::string EncodeWatermarks(const std::vector<std::int64_t>& watermarks) {
  LeWriter out;
  out.Int(static_cast<std::uint32_t>(watermarks.size()));
  for (const auto each : watermarks) out.Int(each);
  return out.Take();
}

Result<std::vector<std::int64_t>> DecodeWatermarks(Bytes bytes) {
  LeReader in(bytes);
  std::vector<std::int64_t> out;
  GetList(in, out, [&] { return in.Int<std::int64_t>(); });
  return Whole(in, std::move(out), "high watermarks");
}

std::string EncodeTransferAnswers(const std::vector<TransferAnswer>& answers) {
  LeWriter out;
  out.Int(static_cast<std::uint32_t>(answers.size()));
  for (const auto each : answers) out.Int(std::to_underlying(each));
  return out.Take();
}

Result<std::vector<TransferAnswer>> DecodeTransferAnswers(Bytes bytes) {
  LeReader in(bytes);
  std::vector<std::uint8_t> codes;
  GetList(in, codes, [&] { return in.Int<std::uint8_t>(); });
  std::vector<TransferAnswer> out;
  for (const auto code : codes) {
    if (code > std::to_underlying(TransferAnswer::kNotAvailable)) return Malformed("transfers");
    out.push_back(TransferAnswer{code});
  }
  return Whole(in, std::move(out), "transfers");
}

std::string EncodeProducerIdBlock(const ProducerIdBlock& block) {
  LeWriter out;
  out.Int(block.first).Int(block.count);
  return out.Take();
}

Result<ProducerIdBlock> DecodeProducerIdBlock(Bytes bytes) {
  LeReader in(bytes);
  ProducerIdBlock out{.first = in.Int<std::int64_t>()};
  out.count = in.Int<std::int32_t>();
  return Whole(in, out, "producer ids");
}

}  // namespace kronika::broker
