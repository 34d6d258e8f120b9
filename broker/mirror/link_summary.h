// LinkSummary: how one link is doing on one broker, and the metrics and health warnings that follow
// from it. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/mirror/report.h"
#include "broker/model/metrics.h"

namespace kronika::broker {

// Over the mirroring partitions that the broker leads.
struct CopyTotals {
  struct Finding {
    std::int64_t count = 0;
    std::string example = {};
  };
  std::int64_t lag_records = 0;  // where the source's end is known
  std::int64_t lag_ms = 0;
  Finding stopped = {};
  Finding failing = {};
  Finding lost = {};  // counts records
  bool first_copy = false;
  // Some copy is subject to the first-copy rate, or will be when it resumes.
  bool is_subject_to_rate = false;
  bool yields = false;  // one of those is running

  void Add(std::string_view topic, std::int32_t number, const MirrorPartitionReport& partition,
           bool keeps_failing);
  // Adds those of another shard.
  void Merge(const CopyTotals& other);
};

struct LinkSummary {
  std::string name = {};
  bool paused = false;
  bool throttled = false;  // its first copy yields to local producers
  CopyTotals totals = {};
  std::uint64_t copied_bytes = 0;
  std::int64_t copied_records = 0;
  std::int64_t bytes_per_second = 0;
  std::int64_t time_left_ms = -1;
  std::optional<LinkProgress> progress = {};  // only on the controller
};

enum class MirrorWarning : std::uint8_t { kStopped, kFailing, kLostRecords, kLateRecords };

std::vector<std::string> DescribeMirrorWarnings(const std::vector<LinkSummary>& links,
                                                MirrorWarning kind);
void CollectMirrors(admin::MetricsText& out, const std::vector<LinkSummary>& links,
                    std::int64_t now_ms);

}  // namespace kronika::broker
