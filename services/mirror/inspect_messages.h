// The requests that `kronika mirror` posts to /v1/mirror/inspect/*, and their responses.
//
// Plain values; any thread. Fields() is their layout (broker/rpc/payload_fields.h). Every request
// may be repeated.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/mirror/report.h"
#include "metadata/image/mirror.h"
#include "services/mirror/control/differences.h"

namespace kronika::mirror::inspect {

struct CheckResponse {
  std::string source_cluster = {};
  std::vector<std::string> topics = {};  // that the link selects; sorted
  std::vector<std::string> refusals = {};
  // --force overrides these two.
  std::vector<std::string> missing_rights = {};
  std::vector<std::string> blockers = {};
  std::vector<std::string> notes = {};
  bool knows_acl_scopes = false;  // an earlier release would copy all ACLs for any scope
  static void Fields(auto& io, auto& self) {
    io(self.source_cluster, self.topics, self.refusals, self.missing_rights, self.blockers,
       self.notes);
    if (io.HasMore()) io(self.knows_acl_scopes);
    io.IgnoreRest();
  }
};

// Checks the source of a link before it is created.
struct CheckRequest {
  using Response = CheckResponse;
  static constexpr std::string_view kPath = "/v1/mirror/inspect/check";
  metadata::MirrorLink link = {};  // an empty source_cluster accepts any other cluster
  bool access_only = false;        // only the source's identity and the permissions there
  bool knows_acl_scopes = false;   // an earlier command reads each scope as kAll
  static void Fields(auto& io, auto& self) {
    io(self.link, self.access_only);
    if (io.HasMore()) io(self.knows_acl_scopes);
    io.IgnoreRest();
  }
};

struct CompareResponse {
  control::Differences differences = {};
  std::vector<std::string> problems = {};  // the parts that could not be compared
  static void Fields(auto& io, auto& self) {
    io(self.differences, self.problems);
    io.IgnoreRest();
  }
};

// Compares all but the records (control/comparison.h).
struct CompareRequest {
  using Response = CompareResponse;
  static constexpr std::string_view kPath = "/v1/mirror/inspect/compare";
  metadata::MirrorLink link = {};        // with a zero id, it does not exist yet
  std::vector<std::string> topics = {};  // empty: all, and the link's settings
  bool reverses = false;
  bool reads_late_records = false;
  bool reads_producers = false;  // to name those that a promotion would interrupt
  std::int64_t shared_producer_ids_end = INT64_MAX;  // see metadata::MirrorEnded
  static void Fields(auto& io, auto& self) {
    io(self.link, self.topics, self.reverses, self.reads_late_records, self.reads_producers,
       self.shared_producer_ids_end);
    io.IgnoreRest();
  }
};

enum class Side : std::uint8_t { kBoth = 0, kSource = 1, kMirror = 2 };

// A committed record of a compacted partition.
struct KeyUpdate {
  std::uint64_t key = 0;  // a hash
  std::int64_t offset = 0;
  Side side = Side::kBoth;  // which logs have it
  bool tombstone = false;
  static void Fields(auto& io, auto& self) { io(self.key, self.offset, self.side, self.tombstone); }
};

struct Difference {
  std::int64_t offset = 0;
  std::string text = {};
  static void Fields(auto& io, auto& self) { io(self.offset, self.text); }
};

struct VerifyRange {
  std::int32_t partition = 0;
  std::int64_t from = 0;
  std::int64_t to = 0;
  std::int64_t stable_to = 0;  // replaces `to` in a compacted topic
  static void Fields(auto& io, auto& self) {
    io(self.partition, self.from, self.to, self.stable_to);
  }
};

// The offsets [from, next) were read, and [next, to) remain.
struct VerifiedRange {
  std::int64_t from = 0;
  std::int64_t next = 0;
  std::int64_t to = 0;
  std::int64_t records = 0;  // equal in both logs, without transaction markers
  std::optional<Difference> difference = {};
  std::vector<KeyUpdate> keys = {};
  bool finished() const { return difference || next >= to; }
  static void Fields(auto& io, auto& self) {
    io(self.from, self.next, self.to, self.records, self.difference, self.keys);
  }
};

// One bounded step of a comparison. The response covers the first ranges, and at least one. Only
// its last range may be unfinished.
struct VerifyRequest {
  using Response = std::vector<VerifiedRange>;
  static constexpr std::string_view kPath = "/v1/mirror/inspect/verify";
  Uuid topic = {};
  Side side = Side::kBoth;  // one side: only list its keys, at most up to its end
  std::vector<VerifyRange> ranges = {};
  static void Fields(auto& io, auto& self) {
    io(self.topic, self.side, self.ranges);
    io.IgnoreRest();
  }
};

struct LocalTopic {
  std::string name = {};
  Uuid id = {};
  std::vector<std::int64_t> ends = {};  // by partition
  bool open_transaction = false;
  static void Fields(auto& io, auto& self) {
    io(self.name, self.id, self.ends, self.open_transaction);
  }
};

// Asks for the end offsets of this cluster's topics. The response omits unknown names.
struct EndsRequest {
  using Response = std::vector<LocalTopic>;
  static constexpr std::string_view kPath = "/v1/mirror/inspect/ends";
  std::vector<std::string> topics = {};
  static void Fields(auto& io, auto& self) {
    io(self.topics);
    io.IgnoreRest();
  }
};

// A range of a log that holds only abort markers.
struct MarkerRange {
  std::string topic = {};
  std::int32_t partition = 0;
  std::int64_t written_at_ms = 0;
  std::optional<std::int64_t> delete_retention_ms = {};  // of a compacted topic
  static void Fields(auto& io, auto& self) {
    io(self.topic, self.partition, self.written_at_ms, self.delete_retention_ms);
  }
};

// When a topic's mirror ended.
struct SwitchTime {
  Uuid topic = {};
  std::int64_t at_ms = 0;
  static void Fields(auto& io, auto& self) { io(self.topic, self.at_ms); }
};

// Its times go by this cluster's clock.
struct MarkersResponse {
  std::vector<MarkerRange> ranges = {};
  std::vector<SwitchTime> switches = {};  // those that are known
  std::int64_t now_ms = -1;
  static void Fields(auto& io, auto& self) {
    io(self.ranges, self.switches, self.now_ms);
    io.IgnoreRest();
  }
};

// Asks what a switch has left in this cluster: which ranges of its logs hold only abort markers,
// and when the mirrors of a link ended.
struct MarkersRequest {
  using Response = MarkersResponse;
  static constexpr std::string_view kPath = "/v1/mirror/inspect/markers";
  std::vector<broker::LateRecords> tails = {};
  std::optional<Uuid> link = {};
  static void Fields(auto& io, auto& self) {
    io(self.tails, self.link);
    io.IgnoreRest();
  }
};

struct DoubtfulProducer {
  std::string topic = {};
  std::int32_t partition = 0;
  std::int64_t producer_id = -1;
  auto operator<=>(const DoubtfulProducer&) const = default;
  static void Fields(auto& io, auto& self) { io(self.topic, self.partition, self.producer_id); }
};

struct DoubtsResponse {
  std::vector<DoubtfulProducer> producers = {};  // sorted
  std::string problem = {};                      // not empty: some partitions are missing
  static void Fields(auto& io, auto& self) {
    io(self.producers, self.problem);
    io.IgnoreRest();
  }
};

// Asks which producers may have ended a transaction in a link's mirrors since some time. It does
// not contact the source. Brokers before 0.6.0 lack this route.
struct DoubtsRequest {
  using Response = DoubtsResponse;
  static constexpr std::string_view kPath = "/v1/mirror/inspect/doubts";
  Uuid link = {};
  std::int64_t since_ms = 0;  // by this cluster's clock
  static void Fields(auto& io, auto& self) {
    io(self.link, self.since_ms);
    io.IgnoreRest();
  }
};

// Makes a link the owner of this cluster's ACLs and quotas, as control::AdoptSettings() does.
struct AdoptRequest {
  using Response = bool;  // always true
  static constexpr std::string_view kPath = "/v1/mirror/inspect/adopt";
  Uuid link = {};
  bool dry_run = false;          // does nothing; commands of 0.5.0 ask so first
  bool removes_revoked = false;  // an earlier command has not shown the operator those grants
  static void Fields(auto& io, auto& self) {
    io(self.link, self.dry_run);
    if (io.HasMore()) io(self.removes_revoked);
    io.IgnoreRest();
  }
};

struct SentAcl {
  metadata::Acl acl = {};
  static void Fields(auto& io, auto& self) {
    io(self.acl.type, self.acl.pattern, self.acl.name, self.acl.principal, self.acl.host,
       self.acl.operation, self.acl.permission);
  }
};

// Asks which grants a link that reverses another would add to this cluster. Earlier releases lack
// this route, and the next.
struct GrantsRequest {
  using Response = std::vector<SentAcl>;
  static constexpr std::string_view kPath = "/v1/mirror/inspect/grants";
  metadata::MirrorLink link = {};  // with a zero id, it does not exist yet
  static void Fields(auto& io, auto& self) {
    io(self.link);
    io.IgnoreRest();
  }
};

struct RevokeResponse {
  std::vector<SentAcl> copies = {};
  bool possible = true;  // false: the metadata version is too low, so they stay
  static void Fields(auto& io, auto& self) {
    io(self.copies, self.possible);
    io.IgnoreRest();
  }
};

// Removes those of these grants that an ended link has copied, and responds with them.
struct RevokeRequest {
  using Response = RevokeResponse;
  static constexpr std::string_view kPath = "/v1/mirror/inspect/revoke";
  Uuid link = {};
  std::vector<SentAcl> grants = {};
  bool dry_run = false;
  static void Fields(auto& io, auto& self) {
    io(self.link, self.grants, self.dry_run);
    io.IgnoreRest();
  }
};

// Disables a topic's retention and compaction, and renames it.
struct KeepRequest {
  using Response = bool;  // false: it had that name already
  static constexpr std::string_view kPath = "/v1/mirror/inspect/keep";
  Uuid topic = {};
  std::string new_name = {};
  static void Fields(auto& io, auto& self) {
    io(self.topic, self.new_name);
    io.IgnoreRest();
  }
};

}  // namespace kronika::mirror::inspect
