// The groups' offsets of an export, as files with which the user sets them once Kafka runs.
//
// One thread at a time; blocks. They are plain files at the top of a log directory, where Kafka
// takes only folders for logs. Their names have the export's time, so that none is overwritten.
// 1. A CSV for kafka-consumer-groups.sh --from-file has the consumer groups.
// 2. A shell script has the share groups, and the groups whose ids are not printable ASCII, which
//    may not survive that file or a printed command.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "services/backup/formats/contents.h"

namespace kronika::backup {

// Durable. Returns the command that applies each file; a file without groups is not written.
Result<std::vector<std::string>> WriteOffsetFiles(const Contents& contents,
                                                  const std::string& directory);

}  // namespace kronika::backup
