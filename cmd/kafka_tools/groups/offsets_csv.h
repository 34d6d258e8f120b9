// The CSV of kafka-consumer-groups.sh --export and --from-file: lines of
// "GROUP,TOPIC,PARTITION,OFFSET", without the group where one group is meant.
//
// Main thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include "client/consumer_groups.h"

namespace kronika::cmd {

using OffsetsByGroup = std::map<std::string, client::CommittedOffsets>;

// `only_group`: whose the lines without a group are. Errors name the file and the line.
Result<OffsetsByGroup> ReadOffsetsCsv(const std::string& path,
                                      const std::optional<std::string>& only_group);

}  // namespace kronika::cmd
