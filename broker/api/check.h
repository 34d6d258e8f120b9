// The admin API's requests and reports about checks of replicas. Plain values; see members.h.
#pragma once

#include <cstdint>

#include "broker/api/members.h"

namespace kronika::broker::api {

struct BeginCheckRequest {
  static constexpr std::string_view kInvalidQuery =
      "invalid query: only ?rate=BYTES_PER_SECOND is supported";

  std::string topic = {};
  std::uint64_t bytes_per_second = 0;

  static void Parameters(auto& io, auto& self) {
    io.Body({"topic", "The name of a topic; empty for all topics and the metadata."}, self.topic);
    io.Query({"rate",
              "Maximum bytes read per second by each broker; at least 1048576, or 0 for no limit.",
              kInvalidQuery},
             self.bytes_per_second);
  }
};

struct CheckRequest {
  std::uint64_t id = 0;

  static void Parameters(auto& io, auto& self) {
    io.Path({"id", "The id that the start of the check returned.",
             "expected the numeric id of a check at the end of the path"},
            self.id);
  }
};

struct CheckFinding {
  std::string kind = {};
  std::string topic = {};
  std::int32_t partition = 0;
  std::int64_t offset = -1;
  BrokerId peer = kNoBroker;
  std::string detail = {};

  static constexpr std::string_view kTypeName = "CheckFinding";
  static void Members(auto& member, auto& self) {
    member("finding", self.kind, "`differs`, `damaged`, `repaired` or `not-compared`.");
    member("topic", self.topic, "The topic's name.");
    member("partition", self.partition, "The partition's number.");
    member("offset", self.offset, "The first offset concerned, or -1; of the metadata, an index.");
    member("peer", self.peer, "The broker whose replica was compared or copied, or -1.");
    member("detail", self.detail, "What was found, for people.");
  }
};

struct BrokerCheck {
  BrokerId broker = kNoBroker;
  std::optional<std::string> unreached = {};
  bool done = false;
  std::uint64_t replicas_done = 0;
  std::uint64_t replicas = 0;
  std::uint64_t bytes_read = 0;
  std::uint64_t findings_left_out = 0;
  std::vector<CheckFinding> findings = {};

  static constexpr std::string_view kTypeName = "BrokerCheck";
  static void Members(auto& member, auto& self) {
    member("broker", self.broker, "The broker's id.");
    member("unreached", self.unreached, "Why it gave no report; the other members are then empty.");
    member("done", self.done, "Whether it has finished.");
    member("replicas_done", self.replicas_done, "Replicas that it has checked.");
    member("replicas", self.replicas, "Replicas that it has to check in all.");
    member("bytes_read", self.bytes_read, "What it has read so far.");
    member("findings_left_out", self.findings_left_out, "Findings beyond the 1,000 gravest.");
    member("findings", self.findings, "What it has found in its replicas.");
  }
};

struct ReplicaCheck {
  std::string id = {};
  std::vector<BrokerCheck> brokers = {};

  static constexpr std::string_view kTypeName = "ReplicaCheck";
  static void Members(auto& member, auto& self) {
    member("id", self.id, "The check's id: digits, which may be too many for a JSON number.");
    member("brokers", self.brokers, "The progress and the findings of each broker.");
  }
};

}  // namespace kronika::broker::api
