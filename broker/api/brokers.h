// The admin API's requests and reports about the brokers of a cluster. Plain values; see members.h.
#pragma once

#include <cstdint>

#include "broker/api/members.h"

namespace kronika::broker::api {

inline constexpr Parameter kBrokerParameter{"broker", "The broker's id.",
                                            "expected a broker id of 0 or higher in the path"};
inline constexpr std::string_view kNoDirectory = "uuid: expected the UUID of a data directory";

struct BrokerRequest {
  BrokerId broker = kNoBroker;

  static void Parameters(auto& io, auto& self) { io.Path(kBrokerParameter, self.broker); }
};

struct AddRequest {
  BrokerId broker = kNoBroker;
  std::optional<Uuid> directory = {};

  static void Parameters(auto& io, auto& self) {
    io.Path(kBrokerParameter, self.broker);
    io.Query({"uuid", "The data directory to admit; by default the one that is waiting to join.",
              kNoDirectory},
             self.directory);
  }
};

struct ReplaceRequest {
  BrokerId broker = kNoBroker;
  Uuid directory = {};
  std::uint32_t losses_accepted = 0;

  static void Parameters(auto& io, auto& self) {
    io.Path(kBrokerParameter, self.broker);
    io.Query({"uuid", "The data directory that replaces the lost one.", kNoDirectory, true},
             self.directory);
    io.Query({"accept_loss", "How many partitions may be lost with the old directory.",
              "accept_loss: a number of partitions is expected"},
             self.losses_accepted);
  }
};

struct StateChangeRequest {
  BrokerId broker = kNoBroker;
  std::uint32_t offline_accepted = 0;

  static void Parameters(auto& io, auto& self) {
    io.Path(kBrokerParameter, self.broker);
    io.Query({"accept_offline",
              "For a drain: how many partitions may be offline while the broker is stopped.",
              "accept_offline: a number of partitions is expected"},
             self.offline_accepted);
  }
};

struct BrokerEntry {
  BrokerId id = kNoBroker;
  std::string address;
  std::string state;
  bool alive = false;
  bool votes = false;
  std::size_t replicas = 0;
  std::size_t leads = 0;
  Uuid directory;
  std::string rack;

  static constexpr std::string_view kTypeName = "Broker";
  static void Members(auto& member, auto& self) {
    member("broker", self.id, "The broker's id.");
    member("address", self.address, "Its address for clients; empty if it has never registered.");
    member("state", self.state, "`joining`, `serving`, `drained`, `leaving` or `gone`.");
    member("rack", self.rack, "Its rack; empty if it has none.");
    member("alive", self.alive, "Whether it is online.");
    member("votes", self.votes, "Whether it is a voter of the metadata quorum.");
    member("replicas", self.replicas, "The replicas of partitions that it hosts.");
    member("leads", self.leads, "The partitions that it leads.");
    member("directory", self.directory, "The id of its data directory.");
  }
};

struct Brokers {
  std::vector<BrokerEntry> brokers = {};

  static constexpr std::string_view kTypeName = "Brokers";
  static void Members(auto& member, auto& self) {
    member("brokers", self.brokers, "Every broker that the cluster ever had, sorted by id.");
  }
};

// What is left to do until a drained broker leads nothing, or a leaving one hosts nothing.
struct StateSummary {
  BrokerId id = kNoBroker;
  std::string state;
  std::size_t leads = 0;
  std::size_t replicas = 0;
  std::uint64_t bytes = 0;
  std::size_t stuck = 0;
  std::size_t alone = 0;
  std::vector<std::string> reasons;

  static constexpr std::string_view kTypeName = "BrokerState";
  static void Members(auto& member, auto& self) {
    member("id", self.id, "The broker's id.");
    member("state", self.state, "`serving`, `drained`, `leaving` or `gone`.");
    member("leads", self.leads, "Partitions that it still leads, including the metadata group.");
    member("replicas", self.replicas, "Replicas that it still hosts.");
    member("bytes", self.bytes,
           "Their size, counting only partitions that the queried broker also hosts.");
    member("stuck", self.stuck, "Partitions whose leadership or replica cannot currently move.");
    member("alone", self.alone, "Those in `leads` that have no other replica.");
    member("reasons", self.reasons, "Why the first ten of `stuck` cannot move.");
  }
};

struct StopVerdict {
  BrokerId broker = kNoBroker;
  bool can_stop = false;
  bool should_wait = false;
  std::string message = {};

  bool positive() const { return can_stop; }

  static constexpr std::string_view kTypeName = "StopVerdict";
  static void Members(auto& member, auto& self) {
    member("broker", self.broker, "The broker's id.");
    member("can_stop", self.can_stop, "Whether everything stays available without it.");
    member("should_wait", self.should_wait,
           "Whether other brokers are away or behind, so that the verdict may change by itself.");
    member("message", self.message, "The verdict and its reasons, for people.");
  }
};

struct Addition {
  Uuid directory = {};
  bool was_member = false;

  static constexpr std::string_view kTypeName = "Addition";
  static void Members(auto& member, auto& self) {
    member("directory", self.directory, "The id of the data directory that is admitted.");
    member("was_member", self.was_member, "Whether it had been admitted before.");
  }
};

struct Replacement {
  bool was_replaced = false;

  static constexpr std::string_view kTypeName = "Replacement";
  static void Members(auto& member, auto& self) {
    member("was_replaced", self.was_replaced, "Whether the broker had this directory already.");
  }
};

struct Founding {
  std::string cluster = {};
  std::string text = {};

  static constexpr std::string_view kTypeName = "Founding";
  static void Members(auto& member, auto& self) {
    member("cluster", self.cluster, "The cluster's id.");
    member("text", self.text, "The founding text, as `kronika format` reads it.");
  }
};

}  // namespace kronika::broker::api
