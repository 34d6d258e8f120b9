// The report of GET /v1/status: the state of one broker. Plain values; see members.h.
#pragma once

#include <cstdint>

#include "broker/api/brokers.h"
#include "broker/api/status_query.h"

namespace kronika::broker::api {

struct BrokerSummary {
  BrokerId id = kNoBroker;
  Uuid directory;
  Uuid cluster;
  std::string version;
  std::string state;

  static constexpr std::string_view kTypeName = "BrokerSummary";
  static void Members(auto& member, auto& self) {
    member("id", self.id, "The node id.");
    member("uuid", self.directory, "The id of the data directory.");
    member("cluster", self.cluster, "The cluster's id.");
    member("version", self.version, "The release.");
    member("state", self.state,
           "`starting`, `running`, `stopping`, or `decommissioned` (safe to shut down).");
  }
};

struct PeerSummary {
  BrokerId id = kNoBroker;
  bool connected = false;
  std::int64_t last_beat_ms = -1;
  std::uint64_t frames_in = 0;
  std::uint64_t frames_out = 0;
  std::uint64_t undecodable = 0;
  std::uint64_t damaged = 0;
  std::uint64_t misdirected = 0;
  std::uint64_t not_yet = 0;
  std::string address;
  std::string problem;

  static constexpr std::string_view kTypeName = "Peer";
  static void Members(auto& member, auto& self) {
    member("id", self.id, "The other broker's id.");
    member("connected", self.connected, "Whether the connections to it are established.");
    member("last_beat_ms", self.last_beat_ms, "Since its last heartbeat; -1 if there was none.");
    member("frames_in", self.frames_in, "Frames received since startup.");
    member("frames_out", self.frames_out, "Frames sent since startup.");
    member("undecodable", self.undecodable, "Frames or messages that were malformed.");
    member("damaged", self.damaged, "Frames that failed their checksum.");
    member("misdirected", self.misdirected, "Messages that were addressed to a missing replica.");
    member("not_yet", self.not_yet, "Messages that arrived before the replica's metadata record.");
    member("address", self.address, "Where it is dialled.");
    member("problem", self.problem,
           "The connection error for each address tried: connection refused, no route, no "
           "response, unknown host, a different broker, or a rejected handshake with the reason. "
           "Empty if it is connected or no connection was needed. The error is also logged after "
           "5 s, and occasionally after that.");
  }
};

struct MemberSummary {
  BrokerId id = kNoBroker;
  Incarnation incarnation;
  Index match;
  std::int64_t lag_ms = -1;
  bool isr = false;

  static constexpr std::string_view kTypeName = "RaftMember";
  static void Members(auto& member, auto& self) {
    member("id", self.id, "The replica's broker.");
    member("incarnation", self.incarnation, "A replica gets a new one when it is rebuilt.");
    member("match", self.match,
           "On the leader only: the highest index known to be durable on that replica.");
    member("lag_ms", self.lag_ms,
           "Since it was last caught up; -1 if unknown, as it is to all but the leader.");
    member("isr", self.isr,
           "Whether it is in sync. For a partition, every broker shows the leader's last report; "
           "for the metadata group, only the leader shows it.");
  }
};

struct GroupSummary {
  GroupId id;
  std::string topic;
  std::int32_t partition = -1;
  std::string role;
  Term term;
  BrokerId leader = kNoBroker;
  Index last;
  Index commit;
  Index applied;
  Index durable;
  std::vector<MemberSummary> members;

  static constexpr std::string_view kTypeName = "RaftGroup";
  static void Members(auto& member, auto& self) {
    member("id", self.id, "The Raft group's id.");
    member("topic", self.topic, "Its topic; empty for the metadata group.");
    member("partition", self.partition, "Its partition; -1 for the metadata group.");
    member("role", self.role, "This replica's role: `leader`, `follower`, `learner` and so on.");
    member("term", self.term, "This replica's term.");
    member("leader", self.leader, "The leader that this replica knows; -1 if none.");
    member("last", self.last, "The last index of this replica's Raft log.");
    member("commit", self.commit, "The last index that it knows to be committed.");
    member("applied", self.applied, "The last index that it has applied.");
    member("durable", self.durable, "The last index that it has synced to disk.");
    member("members", self.members, "The group's replicas.");
  }
};

struct JournalSummary {
  std::string io;
  std::uint64_t commits = 0;
  std::uint64_t bytes_written = 0;
  std::uint64_t files = 0;
  std::uint64_t files_free = 0;
  std::uint64_t files_recycled = 0;
  std::uint64_t bytes_unreleased = 0;

  static constexpr std::string_view kTypeName = "Journal";
  static void Members(auto& member, auto& self) {
    member("io", self.io, "The I/O method, and why it was chosen.");
    member("commits", self.commits, "Commits since startup; each is one disk sync.");
    member("bytes_written", self.bytes_written, "Bytes written since startup.");
    member("files", self.files, "All of its files.");
    member("files_free", self.files_free, "Files that can be reused.");
    member("files_recycled", self.files_recycled, "Files that were reused since startup.");
    member("bytes_unreleased", self.bytes_unreleased, "Entries that only the journal has so far.");
  }
};

struct CheckpointSummary {
  std::uint64_t completed = 0;
  std::uint64_t given_up = 0;

  static constexpr std::string_view kTypeName = "Checkpoints";
  static void Members(auto& member, auto& self) {
    member("completed", self.completed, "Completed checkpoints since startup.");
    member("given_up", self.given_up, "Abandoned checkpoints since startup.");
  }
};

struct ConsumerGroupSummary {
  std::string id;
  std::string state;
  std::string protocol_type;
  std::string protocol;
  std::int32_t generation = 0;
  std::size_t members = 0;
  std::size_t partitions = 0;
  std::size_t partitions_known = 0;
  std::int64_t lag = 0;
  std::int64_t lag_max = 0;
  std::int64_t lag_age_ms = -1;

  static constexpr std::string_view kTypeName = "ConsumerGroup";
  static void Members(auto& member, auto& self) {
    member("id", self.id, "The group's id.");
    member("state", self.state, "As clients see it, such as `Stable`.");
    member("protocol_type", self.protocol_type, "The protocol type of its members.");
    member("protocol", self.protocol, "The protocol selected by its members.");
    member("generation", self.generation, "Its generation or epoch.");
    member("members", self.members, "The number of its members.");
    member("partitions", self.partitions, "Partitions with a committed offset.");
    member("partitions_known", self.partitions_known,
           "Those among them whose high watermark this broker knows. Leaders are polled every "
           "10 s, with one request per broker.");
    member("lag", self.lag, "The total lag of the known partitions, in records.");
    member("lag_max", self.lag_max, "The largest lag of one partition.");
    member("lag_age_ms", self.lag_age_ms, "The age of the oldest high watermark used; -1 if none.");
  }
};

struct MoveSummary {
  std::string topic;
  std::int32_t partition = -1;
  std::vector<BrokerId> adding;
  std::vector<BrokerId> removing;
  std::uint64_t entries_left = 0;

  static constexpr std::string_view kTypeName = "Reassignment";
  static void Members(auto& member, auto& self) {
    member("topic", self.topic, "The topic's name.");
    member("partition", self.partition, "The partition's number.");
    member("adding", self.adding, "Brokers that get a replica.");
    member("removing", self.removing, "Brokers that lose theirs.");
    member("entries_left", self.entries_left,
           "Raft entries that the slowest new replica still has to copy.");
  }
};

struct CatchUpSummary {
  BrokerId broker = kNoBroker;
  std::uint64_t partitions = 0;
  std::uint64_t bytes_left = 0;
  std::uint64_t bytes_per_second = 0;
  std::int64_t seconds_left = -1;

  static constexpr std::string_view kTypeName = "CatchUp";
  static void Members(auto& member, auto& self) {
    member("broker", self.broker, "The broker that is behind.");
    member("partitions", self.partitions,
           "Partitions led here that it still needs. Sum over all brokers for the total.");
    member(
        "bytes_left", self.bytes_left,
        "An estimate; a partition that has not started counts as the average of those that have.");
    member("bytes_per_second", self.bytes_per_second, "The throughput over the last 5 to 10 s.");
    member("seconds_left", self.seconds_left,
           "The time remaining, allowing for new writes; -1 if not yet known, or if producers "
           "write faster than the copy.");
  }
};

struct BrokerStatus {
  BrokerSummary broker;
  Generation generation{1};
  std::uint32_t metadata_version = 0;
  std::vector<BrokerId> brokers;
  BrokerId controller = kNoBroker;
  JournalSummary journal;
  CheckpointSummary checkpoints;
  std::vector<PeerSummary> peers;
  std::vector<GroupSummary> groups;
  std::vector<MoveSummary> moves;
  std::vector<ConsumerGroupSummary> consumer_groups;
  std::vector<StateSummary> set_aside;
  std::vector<CatchUpSummary> catching_up;
  StatusQuery query = {};  // chooses the members

  std::size_t items() const { return groups.size() + moves.size() + consumer_groups.size(); }

  static constexpr std::string_view kTypeName = "BrokerStatus";
  static constexpr bool kOmitsMembers = true;
  static void Members(auto& any, auto& self) {
    const auto member = [&](std::string_view name, auto& value, std::string_view description) {
      if (self.query.Wants(name)) any(name, value, description);
    };
    member("broker", self.broker, "This broker.");
    member("brokers", self.brokers, "The brokers that it advertises to clients.");
    member("controller", self.controller, "The leader of the metadata group; -1 if unknown.");
    member("journal", self.journal, "Its write-ahead log.");
    member("checkpoints", self.checkpoints, "Checkpoints, which free space in the journal.");
    member("peers", self.peers, "Its connections to the other brokers.");
    member("groups", self.groups,
           "Raft groups: one for each partition on this broker, and one for the metadata.");
    member("generation", self.generation, "1, or the number assigned by the last recovery.");
    member("metadata_version", self.metadata_version,
           "The cluster's metadata version; 0 until the cluster is bootstrapped.");
    member("moves", self.moves, "Reassignments in progress, of partitions that it leads.");
    member("consumer_groups", self.consumer_groups, "The consumer groups that it coordinates.");
    member("set_aside", self.set_aside, "Brokers that were drained or decommissioned.");
    member("catching_up", self.catching_up, "Brokers that are catching up from its segments.");
  }
};

}  // namespace kronika::broker::api
