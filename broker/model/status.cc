// The JSON of /v1/status; the one file here that includes the JSON library. See status.h.
#include "broker/model/status.h"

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

Json ToJson(const raft::CatchUp& catch_up) {
  return {{"broker", catch_up.broker.value},
          {"partitions", catch_up.partitions},
          {"bytes_left", catch_up.bytes_left},
          {"bytes_per_second", catch_up.bytes_per_second},
          {"seconds_left", catch_up.seconds_left}};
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

// Topic names are ASCII; anything else is replaced rather than thrown at.
std::string JsonTextOf(const Json& value) {
  return value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace

// Lists are written item by item: as one tree they would take ten times the memory of their text.
std::string ToJson(const BrokerStatus& status, const StatusQuery& query) {
  std::string out = "{";
  const auto begin = [&](std::string_view name) {
    if (!query.Wants(name)) return false;
    out.append(out.size() > 1 ? ",\"" : "\"").append(name).append("\":");
    return true;
  };
  const auto add = [&](std::string_view name, const Json& value) {
    if (begin(name)) out += JsonTextOf(value);
  };
  const auto add_list = [&](std::string_view name, const auto& items) {
    if (!begin(name)) return;
    out += '[';
    for (const auto& item : items) {
      if (out.back() != '[') out += ',';
      out += JsonTextOf(ToJson(item));
    }
    out += ']';
  };
  add("broker", ToJson(status.broker));
  add("brokers", ToJson(status.brokers));
  add("controller", status.controller.value);
  add("journal", ToJson(status.journal));
  add("checkpoints", ToJson(status.checkpoints));
  add_list("peers", status.peers);
  add_list("groups", status.groups);
  add("generation", status.generation.value);
  add("metadata_version", status.metadata_version);
  add_list("moves", status.moves);
  add_list("consumer_groups", status.consumer_groups);
  add_list("set_aside", status.set_aside);
  add_list("catching_up", status.catching_up);
  out += "}\n";
  return out;
}

}  // namespace kronika::broker::admin
