// What the broker says of itself to people and tests: the values behind /readyz and /v1/status, and
// their JSON.
//
// Plain values, made on the broker's loop. The names in the JSON stay as they are:
// docs/reference/status.md tells them to people who build on them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "broker/model/status_query.h"
#include "raft/snapshot/catch_up.h"

namespace kronika::broker::admin {

struct BrokerSummary {
  BrokerId id = kNoBroker;
  Uuid directory;
  Uuid cluster;
  std::string version;
  std::string state;  // "starting", "running", "stopping", ...
};

struct PeerSummary {
  BrokerId id = kNoBroker;
  bool connected = false;
  std::int64_t last_beat_ms = -1;  // since the last sign of life; -1 = none yet
  std::uint64_t frames_in = 0;
  std::uint64_t frames_out = 0;
  std::uint64_t undecodable = 0;
  std::uint64_t damaged = 0;
  std::uint64_t misdirected = 0;
  std::uint64_t not_yet = 0;
  std::string address;  // where it is dialled
  std::string problem;  // why it is not connected, by address; empty: it is, or nobody tried yet
};

struct MemberSummary {
  BrokerId id = kNoBroker;
  Incarnation incarnation;
  Index match;
  std::int64_t lag_ms =
      -1;  // since it was last caught up; -1 = not known here (only the leader knows)
  bool isr = false;
};

struct GroupSummary {
  GroupId id;
  std::string topic;            // empty for the metadata group
  std::int32_t partition = -1;  // -1 for the metadata group
  std::string role;             // "leader", "follower", "candidate", "learner", ...
  Term term;
  BrokerId leader = kNoBroker;
  Index last;
  Index commit;
  Index applied;
  Index durable;
  std::vector<MemberSummary> members;
};

struct JournalSummary {
  std::string io;             // "io_uring, O_DIRECT", ...
  std::uint64_t commits = 0;  // since the start; as many syncs
  std::uint64_t bytes_written = 0;
  std::uint64_t files = 0;
  std::uint64_t files_free = 0;
  std::uint64_t files_recycled = 0;
  std::uint64_t bytes_unreleased = 0;  // what only the journal has yet
};

struct CheckpointSummary {
  std::uint64_t completed = 0;
  std::uint64_t given_up = 0;
};

// A consumer group that this broker coordinates.
struct ConsumerGroupSummary {
  std::string id;
  std::string state;  // as clients are told: "Stable", ...
  std::string protocol_type;
  std::string protocol;
  std::int32_t generation = 0;
  std::size_t members = 0;
  std::size_t partitions = 0;        // with a committed offset
  std::size_t partitions_known = 0;  // of these, with a high watermark that is known here
  std::int64_t lag = 0;              // over the known ones
  std::int64_t lag_max = 0;          // of one partition
  std::int64_t lag_age_ms = -1;      // of the oldest high watermark in it; -1 = none is known
};

// A partition that is led here and is on its way to other brokers.
struct MoveSummary {
  std::string topic;
  std::int32_t partition = -1;
  std::vector<BrokerId> adding;
  std::vector<BrokerId> removing;
  std::uint64_t entries_left = 0;  // that the slowest of those added does not have yet
};

// A broker in the hands of its operator: what is left until it leads or has nothing any more.
struct StateSummary {
  BrokerId id = kNoBroker;
  std::string state;         // "serving", "drained", "leaving", "gone"
  std::size_t leads = 0;     // partitions, and the metadata group
  std::size_t replicas = 0;  // of partitions
  std::uint64_t bytes = 0;   // of those that have a replica on the broker that tells it, too
  std::size_t stuck = 0;     // partitions that cannot go on now
  std::size_t alone = 0;     // of `leads`: partitions without another replica
  std::vector<std::string> reasons;  // of the first ten
};

struct BrokerStatus {
  BrokerSummary broker;
  Generation generation{1};
  std::uint32_t metadata_version = 0;  // that the cluster runs; 0 = not founded yet
  std::vector<BrokerId> brokers;       // whom this broker lists to clients, by id
  BrokerId controller = kNoBroker;
  JournalSummary journal;
  CheckpointSummary checkpoints;
  std::vector<PeerSummary> peers;                     // by id
  std::vector<GroupSummary> groups;                   // by id
  std::vector<MoveSummary> moves;                     // by group
  std::vector<ConsumerGroupSummary> consumer_groups;  // by id
  std::vector<StateSummary> set_aside;                // by id; drained, leaving or gone
  std::vector<raft::CatchUp> catching_up;             // by broker
};

// The members that are asked for.
std::string ToJson(const BrokerStatus& status, const StatusQuery& query);

}  // namespace kronika::broker::admin
