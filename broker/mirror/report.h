// The state of mirrors, as brokers report it to each other and to `kronika mirror`.
//
// Plain values; any thread. Fields() is their layout (rpc/payload_fields.h). -1 means unknown.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/model/partition_mirror.h"
#include "metadata/image/mirror.h"
#include "metadata/image/site_switch.h"

namespace kronika::broker {

struct MirrorPartitionReport {
  std::int32_t leader = -1;  // -1: no leader has reported, and all the rest is unknown
  std::int32_t leader_epoch = -1;
  std::int64_t copied_end = -1;  // committed; after the end: where the copy ended
  std::int64_t stable_offset = -1;
  std::int64_t source_end = -1;  // its high watermark, when it was last seen
  std::int64_t source_end_age_ms = -1;
  std::int64_t lag_ms = -1;  // since the copy last had all that the source had
  std::int64_t lost_records = 0;
  bool ended = false;  // producers may write
  MirrorStop stop = MirrorStop::kNone;
  std::string problem = {};                          // of the stop, or of a lasting obstacle
  std::vector<MirrorTransaction> transactions = {};  // open; after the end: aborted by it
  static void Fields(auto& io, auto& self) {
    io(self.leader, self.leader_epoch, self.copied_end, self.stable_offset, self.source_end,
       self.source_end_age_ms, self.lag_ms, self.lost_records, self.ended, self.stop, self.problem,
       self.transactions);
  }
};

struct MirrorTopicReport {
  std::string name = {};
  Uuid id = {};
  metadata::TopicMirror mirror = {};
  std::vector<MirrorPartitionReport> partitions = {};  // all, by number
  static void Fields(auto& io, auto& self) { io(self.name, self.id, self.mirror, self.partitions); }
};

// The source has the offsets [from, to), which the ended mirror never got.
struct LateRecords {
  std::string topic = {};
  std::int32_t partition = 0;
  std::int64_t from = 0;
  std::int64_t to = 0;
  static void Fields(auto& io, auto& self) { io(self.topic, self.partition, self.from, self.to); }
};

// Group offsets wait for a partition's copy (safety rule M5).
struct OffsetsHold {
  std::int64_t since_ms = 0;  // since 1970
  std::string topic = {};     // with `partition`: the first that they wait for
  std::int32_t partition = 0;
};

// What the controller's broker knows about all that surrounds the records. Times are since 1970.
struct LinkProgress {
  std::int64_t synced_at_ms = -1;   // the last complete round
  std::int64_t offsets_at_ms = -1;  // when the group offsets now in force were read
  std::int64_t groups = 0;
  std::vector<std::string> problems = {};  // each is a health warning
  std::vector<std::string> notes = {};     // such as users to create by hand
  std::vector<LateRecords> late = {};
  std::optional<OffsetsHold> hold = {};  // for this broker's metrics; others get it as text
  static void Fields(auto& io, auto& self) {
    io(self.synced_at_ms, self.offsets_at_ms, self.groups, self.problems, self.notes, self.late);
  }
};

struct MirrorLinkReport {
  metadata::MirrorLink link = {};
  LinkProgress progress = {};
  std::int64_t lag_records = -1;  // the sum over mirroring partitions; -1 if one is unknown
  std::int64_t lag_ms = -1;       // their maximum
  std::int64_t bytes_per_second = 0;
  std::int64_t time_left_ms = -1;              // -1 also while the lag does not shrink
  std::vector<MirrorTopicReport> topics = {};  // sorted by name
  bool throttled = false;                      // some broker's first copy yields to local producers
  static void Fields(auto& io, auto& self) {
    io(self.link, self.progress, self.lag_records, self.lag_ms, self.bytes_per_second,
       self.time_left_ms, self.topics, self.throttled);
  }
};

struct MirrorReport {
  std::string cluster = {};  // this cluster's id
  std::int64_t now_ms = 0;
  std::vector<MirrorLinkReport> links = {};  // sorted by name
  metadata::SiteSwitch site_switch = {};
  static void Fields(auto& io, auto& self) {
    io(self.cluster, self.now_ms, self.links);
    if (io.HasMore()) io(self.site_switch);
    io.IgnoreRest();
  }
};

// "", "diverged", "topic_recreated", "tombstones_missed", "epoch_too_high", "invalid_batch",
// "local_tail".
std::string_view NameOf(MirrorStop stop);

}  // namespace kronika::broker
