// The admin API's requests and reports about the balancer. Plain values; see members.h.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "broker/api/members.h"

namespace kronika::broker::api {

struct BalanceModeRequest {
  std::string mode = {};

  static void Parameters(auto& io, auto& self) {
    io.Path({"mode", "`off`, `repair` or `full`."}, self.mode);
  }
};

struct ReleaseRequest {
  static constexpr std::string_view kInvalidQuery =
      "invalid query: only ?partition=NUMBER is supported";

  std::string topic = {};
  std::optional<std::int32_t> partition = {};

  static void Parameters(auto& io, auto& self) {
    io.Body({"topic", "The name of the topic."}, self.topic);
    io.Query({"partition", "Only this partition.", kInvalidQuery}, self.partition);
  }
  Status Check() const {
    if (partition.value_or(0) >= 0) return {};
    return Fail(ErrorCode::kInvalidArgument, std::string(kInvalidQuery));
  }
};

struct BrokerLoad {
  BrokerId broker = kNoBroker;
  std::uint64_t replicas = 0;
  std::uint64_t learners = 0;
  std::uint64_t preferred_leaders = 0;
  std::uint64_t bytes = 0;
  std::optional<std::uint64_t> disk_percent = {};

  static constexpr std::string_view kTypeName = "BrokerLoad";
  static void Members(auto& member, auto& self) {
    member("broker", self.broker, "The broker's id.");
    member("replicas", self.replicas, "Its voting replicas.");
    member("learners", self.learners, "Its replicas that do not vote.");
    member("preferred_leaders", self.preferred_leaders, "Partitions that prefer it as leader.");
    member("bytes", self.bytes, "The size of its voting replicas.");
    member("disk_percent", self.disk_percent, "How full its disk is, if that is known.");
  }
};

struct BalanceMove {
  std::string topic = {};
  std::int32_t partition = 0;
  std::vector<BrokerId> from = {};
  std::vector<BrokerId> to = {};
  std::uint64_t bytes = 0;
  std::string reason = {};
  std::string state = {};

  static constexpr std::string_view kTypeName = "BalanceMove";
  static void Members(auto& member, auto& self) {
    member("topic", self.topic, "The topic's name.");
    member("partition", self.partition, "The partition's number.");
    member("from", self.from, "The brokers of its replicas before the move.");
    member("to", self.to, "The brokers of its replicas after the move.");
    member("bytes", self.bytes, "What the move has to copy.");
    member("reason", self.reason, "Why it moves, in one word.");
    member("state", self.state, "`moving` or `planned`.");
  }
};

struct BalancePlan {
  std::string mode = {};
  std::optional<std::string> waits = {};
  std::uint64_t moving = 0;
  std::uint64_t planned = 0;
  std::uint64_t pinned = 0;
  std::uint64_t bytes_left = 0;
  std::optional<std::uint64_t> seconds_left = {};
  std::optional<std::string> pinned_topic = {};
  std::vector<std::string> obstacles = {};
  std::vector<BrokerLoad> brokers = {};
  std::vector<BalanceMove> moves = {};

  static constexpr std::string_view kTypeName = "BalancePlan";
  static void Members(auto& member, auto& self) {
    member("mode", self.mode, "`off`, `repair` or `full`.");
    member("waits", self.waits, "What the balancer is waiting for, if anything.");
    member("moving", self.moving, "Reassignments in progress.");
    member("planned", self.planned, "Reassignments that have not begun.");
    member("pinned", self.pinned, "Manually assigned partitions, which the balancer leaves alone.");
    member("bytes_left", self.bytes_left, "What both kinds of reassignments still have to copy.");
    member("seconds_left", self.seconds_left, "The estimated time for that, once it is known.");
    member("pinned_topic", self.pinned_topic, "The topic of the first pinned partition.");
    member("obstacles", self.obstacles, "Why some partitions cannot be repaired or moved.");
    member("brokers", self.brokers, "The load of each broker.");
    member("moves", self.moves, "The first 100 moves in progress, then the first 100 planned.");
  }
};

}  // namespace kronika::broker::api
