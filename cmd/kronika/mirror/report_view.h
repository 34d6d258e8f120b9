// Summaries of a link's report, and its text and JSON. Pure; linear in the number of partitions.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "broker/mirror/report.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/services/mirror/control/differences.h"

namespace kronika::cmd::mirrors {

inline bool StillMirrors(const broker::MirrorTopicReport& topic) {
  return topic.mirror.state == metadata::MirrorState::kMirroring;
}
// Null: the link has no such topic.
const broker::MirrorTopicReport* FindTopicReport(const broker::MirrorLinkReport& link,
                                                 const std::string& name);
// The link's topics of these names, or all without names. kNotFound.
Result<std::vector<broker::MirrorTopicReport>> SelectTopics(const broker::MirrorLinkReport& link,
                                                            const std::vector<std::string>& names);

// Of the topics that still mirror. -1 if it is unknown for one partition.
struct KnownLag {
  std::int64_t records = 0;
  std::int64_t age_ms = 0;  // of the oldest observation
};
KnownLag LagOf(std::span<const broker::MirrorTopicReport> topics);
// -1: no offsets were copied.
std::int64_t OffsetsAgeMs(const broker::MirrorLinkReport& link, std::int64_t now_ms);

// All that needs an operator, with one line for all partitions that have the same problem.
std::vector<std::string> ListProblems(const broker::MirrorLinkReport& link);

// For JSON: the kind, effect and subject of each.
Table DifferencesTable(const mirror::control::Differences& differences);

std::string StatusText(const broker::MirrorReport& report, bool with_partitions);
std::string StatusJson(const broker::MirrorReport& report);

// A negative number is null, or "unknown".
void AddKnown(kafka::JsonText& json, std::string_view key, std::int64_t number);
void AddSeconds(kafka::JsonText& json, std::string_view key, std::int64_t ms);
std::string SecondsText(std::int64_t ms);

}  // namespace kronika::cmd::mirrors
