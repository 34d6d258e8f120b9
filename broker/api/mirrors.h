// The admin API's requests and reports about mirror links. Plain values; see members.h. In these
// reports an empty optional stands for unknown.
#pragma once

#include <cstdint>

#include "broker/api/members.h"

namespace kronika::broker::api {

struct MirrorsRequest {
  static constexpr std::string_view kInvalidQuery = "the only parameter is link=NAME";

  std::string link = {};

  static void Parameters(auto& io, auto& self) { io.Query({"link", "Only this link."}, self.link); }
};

struct InspectionRequest {
  std::string step = {};
  std::string bytes = {};

  static void Parameters(auto& io, auto& self) {
    io.Path({"step", "What to inspect."}, self.step);
    io.Body({"bytes", "Internal, and specific to the release."}, self.bytes);
  }
};

struct MirrorPartition {
  std::int32_t partition = 0;
  std::optional<std::int64_t> leader = {};
  std::optional<std::int64_t> copied_end = {};
  std::optional<std::int64_t> source_end = {};
  std::optional<double> source_end_age_seconds = {};
  std::optional<std::int64_t> lag_records = {};
  std::optional<double> lag_seconds = {};
  std::int64_t lost_records = 0;
  bool ended = false;
  std::optional<std::string> stopped = {};
  std::optional<std::string> problem = {};

  static constexpr std::string_view kTypeName = "MirrorPartition";
  static void Members(auto& member, auto& self) {
    member("partition", self.partition, "The partition's number.");
    member("leader", self.leader, "Its leader in this cluster, if one has reported.");
    member("copied_end", self.copied_end, "The offset up to which it is copied and committed.");
    member("source_end", self.source_end, "The source's high watermark when it was last seen.");
    member("source_end_age_seconds", self.source_end_age_seconds, "How long ago that was.");
    member("lag_records", self.lag_records, "The difference of both ends; 0 once it has ended.");
    member("lag_seconds", self.lag_seconds, "Since the copy last had all that the source had.");
    member("lost_records", self.lost_records, "What the source deleted before it was copied.");
    member("ended", self.ended, "Whether the copy has ended, so that producers may write.");
    member("stopped", self.stopped,
           "Why the copy has stopped: `diverged`, `topic_recreated`, `tombstones_missed`, "
           "`epoch_too_high`, `invalid_batch` or `local_tail`.");
    member("problem", self.problem, "The cause of the stop, or a lasting obstacle.");
  }
};

struct MirrorTopic {
  std::string name = {};
  std::string state = {};
  bool id_adopted = false;
  std::optional<std::int64_t> lag_records = {};
  std::vector<MirrorPartition> partitions = {};

  static constexpr std::string_view kTypeName = "MirrorTopic";
  static void Members(auto& member, auto& self) {
    member("name", self.name, "The topic's name.");
    member("state", self.state, "`mirroring`, `promoted` or `failed_over`.");
    member("id_adopted", self.id_adopted, "Whether it has the same topic id as at the source.");
    member("lag_records", self.lag_records, "The sum over its partitions.");
    member("partitions", self.partitions, "All of its partitions.");
  }
};

struct UncopiedRecords {
  std::string topic = {};
  std::int32_t partition = 0;
  std::int64_t from = 0;
  std::int64_t to = 0;

  static constexpr std::string_view kTypeName = "UncopiedRecords";
  static void Members(auto& member, auto& self) {
    member("topic", self.topic, "The topic's name.");
    member("partition", self.partition, "The partition's number.");
    member("from", self.from, "The first offset.");
    member("to", self.to, "The offset after the last.");
  }
};

struct MirrorLink {
  std::string name = {};
  std::string state = {};
  std::string source = {};
  std::string source_cluster_id = {};
  std::optional<std::int64_t> lag_records = {};
  std::optional<double> lag_seconds = {};
  std::int64_t bytes_per_second = 0;
  bool throttled = false;
  std::optional<double> seconds_left = {};
  std::int64_t groups = 0;
  std::optional<double> offsets_age_seconds = {};
  std::vector<std::string> problems = {};
  std::vector<std::string> notes = {};
  std::vector<UncopiedRecords> late_records = {};
  std::vector<MirrorTopic> topics = {};

  static constexpr std::string_view kTypeName = "MirrorLink";
  static void Members(auto& member, auto& self) {
    member("name", self.name, "The link's name.");
    member("state", self.state, "`active`, `paused` or `ended`.");
    member("source", self.source, "The source's bootstrap addresses, separated by commas.");
    member("source_cluster_id", self.source_cluster_id, "The source's cluster id.");
    member("lag_records", self.lag_records, "The sum over the partitions that are mirroring.");
    member("lag_seconds", self.lag_seconds, "The longest lag among them.");
    member("bytes_per_second", self.bytes_per_second, "The current rate of copying.");
    member("throttled", self.throttled, "Whether a first copy yields to local producers.");
    member("seconds_left", self.seconds_left, "Until it has caught up, if the lag is shrinking.");
    member("groups", self.groups, "Consumer groups whose offsets are copied.");
    member("offsets_age_seconds", self.offsets_age_seconds, "Since those offsets were read.");
    member("problems", self.problems, "What needs an operator.");
    member("notes", self.notes, "What an operator should know, such as users to create.");
    member("late_records", self.late_records, "What the source got after the copy had ended.");
    member("topics", self.topics, "The link's topics, sorted by name.");
  }
};

struct SiteSwitch {
  std::string phase = {};
  std::string target_cluster = {};
  std::vector<std::string> listeners = {};

  static constexpr std::string_view kTypeName = "SiteSwitch";
  static void Members(auto& member, auto& self) {
    member("phase", self.phase, "How far the switch has come.");
    member("target_cluster", self.target_cluster, "The id of the cluster that takes over.");
    member("listeners", self.listeners, "The listeners that the switch closes.");
  }
};

struct Mirrors {
  std::vector<MirrorLink> links = {};
  std::optional<SiteSwitch> site_switch = {};

  std::size_t items() const {
    std::size_t out = 0;
    for (const MirrorLink& link : links) {
      for (const MirrorTopic& topic : link.topics) out += topic.partitions.size();
    }
    return out;
  }

  static constexpr std::string_view kTypeName = "Mirrors";
  static void Members(auto& member, auto& self) {
    member("links", self.links, "The links, sorted by name; null stands for unknown or none.");
    member("switch", self.site_switch, "The planned switch away from this cluster, if any.");
  }
};

}  // namespace kronika::broker::api
