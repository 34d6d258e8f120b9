// ConsoleQuery: what the console asks a broker where Kafka's protocol has no request. It travels
// through ConsoleRelay as a frame whose API key is -1.
//
// Pure; any thread. Little-endian; a text or a list begins with its length as u32.
//   query    ff ff, kind u8, list of texts
//   answer   list of rows: text, interval i32, list of doubles
#pragma once

#include <string>
#include <vector>

#include "base/buffer.h"
#include "base/result.h"
#include "broker/admin/metrics/time_series.h"

namespace kronika::broker {

struct ConsoleQuery {
  enum class Kind : std::uint8_t {
    // These give a row for each point of a time series. One without values begins a gap.
    kTraffic = 1,       // TrafficHistory::Rates
    kLatency = 2,       // TrafficHistory::Latencies
    kTopicTraffic = 3,  // of one topic
    kLag = 4,           // of one group: records, seconds
    // These give rows with names.
    kGroupsOfTopic = 5,   // of one topic: the groups coordinated there that have offsets of it
    kTopicSummaries = 6,  // of each topic: see TopicSummaryValue
    // For surveys. Of topics by id: a row for each replica here, see ReplicaBoundsValue.
    kReplicaBounds = 7,
  };
  Kind kind = Kind::kTraffic;
  std::vector<std::string> names = {};
};

// The places in the values of such a row.
enum TopicSummaryValue : std::uint8_t {
  kPartitionsLed,
  kOffsetsInLogs,       // of those partitions
  kMayDescribeConfigs,  // 1 or 0; it spares the audit log a denial at each refresh
  kTopicSummaryValues,
};

// Likewise; the row has the topic's id as its name, and the partition as `from`.
enum ReplicaBoundsValue : std::uint8_t {
  kReplicaLeads,  // 1 or 0
  kReplicaEpoch,
  kReplicaLogStart,
  kReplicaHighWatermark,
  kReplicaBoundsValues,
};

struct ConsoleRow {
  std::string name = {};
  Interval from = 0;
  std::vector<double> values = {};

  static void Fields(auto& io, auto& self) { io(self.name, self.from, self.values); }
};
using ConsoleRows = std::vector<ConsoleRow>;

bool IsConsoleQuery(const Slice& frame);
Slice EncodeConsoleQuery(const ConsoleQuery& query);
Slice EncodeConsoleRows(const ConsoleRows& rows);
// kCorruption. The kind may be one of a later release.
Result<ConsoleQuery> DecodeConsoleQuery(const Slice& frame);
Result<ConsoleRows> DecodeConsoleRows(const Slice& frame);

}  // namespace kronika::broker
