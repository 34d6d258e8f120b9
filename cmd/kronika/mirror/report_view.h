// The text and the JSON of a link's report. Pure; linear in the number of partitions.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "broker/mirror/report_summary.h"
#include "cmd/cli/terminal/output.h"
#include "services/mirror/control/differences.h"

namespace kronika::cmd::mirrors {

using broker::KnownLag;
using broker::LagOf;
using broker::StillMirrors;

// Null: the link has no such topic.
const broker::MirrorTopicReport* FindTopicReport(const broker::MirrorLinkReport& link,
                                                 const std::string& name);
// The link's topics of these names, or all without names. kNotFound.
Result<std::vector<broker::MirrorTopicReport>> SelectTopics(const broker::MirrorLinkReport& link,
                                                            const std::vector<std::string>& names);

// For JSON: the kind, effect and subject of each.
Table DifferencesTable(const mirror::control::Differences& differences);

std::string StatusText(const broker::MirrorReport& report, bool with_partitions);
std::string StatusJson(const broker::MirrorReport& report);

// A negative number is null, or "unknown".
void AddKnown(kafka::JsonText& json, std::string_view key, std::int64_t number);
void AddSeconds(kafka::JsonText& json, std::string_view key, std::int64_t ms);
std::string SecondsText(std::int64_t ms);

}  // namespace kronika::cmd::mirrors
