// The JSON of /v1/status; the one file here that includes the JSON library. See status.h.
#include "broker/admin/status.h"

#include <nlohmann/json.hpp>

namespace kronika::broker::admin {
namespace {

using Json = nlohmann::ordered_json;

Json ToJson(const BrokerSummary& broker) {
  return {{"id", broker.id.value},
          {"uuid", broker.directory.ToString()},
          {"cluster", broker.cluster.ToString()},
          {"version", broker.version},
          {"state", broker.state}};
}

Json ToJson(const PeerSummary& peer) {
  return {{"id", peer.id.value},
          {"connected", peer.connected},
          {"last_beat_ms", peer.last_beat_ms},
          {"frames_in", peer.frames_in},
          {"frames_out", peer.frames_out},
          {"undecodable", peer.undecodable},
          {"damaged", peer.damaged},
          {"misdirected", peer.misdirected},
          {"not_yet", peer.not_yet},
          {"address", peer.address},
          {"problem", peer.problem}};
}

Json ToJson(const MemberSummary& member) {
  return {{"id", member.id.value},
          {"incarnation", member.incarnation.value},
          {"match", member.match.value},
          {"lag_ms", member.lag_ms},
          {"isr", member.isr}};
}

Json ToJson(const GroupSummary& group) {
  Json members = Json::array();
  for (const auto& member : group.members) members.push_back(ToJson(member));
  return {{"id", group.id.value},           {"topic", group.topic},
          {"partition", group.partition},   {"role", group.role},
          {"term", group.term.value},       {"leader", group.leader.value},
          {"last", group.last.value},       {"commit", group.commit.value},
          {"applied", group.applied.value}, {"durable", group.durable.value},
          {"members", std::move(members)}};
}

Json ToJson(const std::vector<BrokerId>& brokers) {
  Json out = Json::array();
  for (const BrokerId id : brokers) out.push_back(id.value);
  return out;
}

Json ToJson(const MoveSummary& move) {
  return {{"topic", move.topic},
          {"partition", move.partition},
          {"adding", ToJson(move.adding)},
          {"removing", ToJson(move.removing)},
          {"entries_left", move.entries_left}};
}

Json ToJson(const StateSummary& broker) {
  return {{"id", broker.id.value},       {"state", broker.state},    {"leads", broker.leads},
          {"replicas", broker.replicas}, {"bytes", broker.bytes},    {"stuck", broker.stuck},
          {"alone", broker.alone},       {"reasons", broker.reasons}};
}

Json ToJson(const ConsumerGroupSummary& group) {
  return {{"id", group.id},
          {"state", group.state},
          {"protocol_type", group.protocol_type},
          {"protocol", group.protocol},
          {"generation", group.generation},
          {"members", group.members},
          {"partitions", group.partitions},
          {"partitions_known", group.partitions_known},
          {"lag", group.lag},
          {"lag_max", group.lag_max},
          {"lag_age_ms", group.lag_age_ms}};
}

Json ToJson(const JournalSummary& journal) {
  return {{"io", journal.io},
          {"commits", journal.commits},
          {"bytes_written", journal.bytes_written},
          {"files", journal.files},
          {"files_free", journal.files_free},
          {"files_recycled", journal.files_recycled},
          {"bytes_unreleased", journal.bytes_unreleased}};
}

Json ToJson(const CheckpointSummary& checkpoints) {
  return {{"completed", checkpoints.completed}, {"given_up", checkpoints.given_up}};
}

}  // namespace

std::string ToJson(const BrokerStatus& status, const StatusQuery& query) {
  Json peers = Json::array();
  for (const auto& peer : status.peers) peers.push_back(ToJson(peer));
  Json groups = Json::array();
  for (const auto& group : status.groups) groups.push_back(ToJson(group));
  Json moves = Json::array();
  for (const auto& move : status.moves) moves.push_back(ToJson(move));
  Json consumer_groups = Json::array();
  for (const auto& group : status.consumer_groups) consumer_groups.push_back(ToJson(group));
  Json set_aside = Json::array();
  for (const auto& broker : status.set_aside) set_aside.push_back(ToJson(broker));
  Json out = {{"broker", ToJson(status.broker)},
              {"brokers", ToJson(status.brokers)},
              {"controller", status.controller.value},
              {"journal", ToJson(status.journal)},
              {"checkpoints", ToJson(status.checkpoints)},
              {"peers", std::move(peers)},
              {"groups", std::move(groups)},
              {"generation", status.generation.value},
              {"metadata_version", status.metadata_version},
              {"moves", std::move(moves)},
              {"consumer_groups", std::move(consumer_groups)},
              {"set_aside", std::move(set_aside)}};
  for (auto member = out.begin(); member != out.end();) {
    member = query.Wants(member.key()) ? std::next(member) : out.erase(member);
  }
  // Topic names are ASCII; anything else is replaced rather than thrown at.
  return out.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
}

}  // namespace kronika::broker::admin
