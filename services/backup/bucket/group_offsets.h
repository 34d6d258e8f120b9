// Which offsets the groups get in a restore from uploads. Pure. Decision 0054 has the reasons.
//
// An application that reads one topic and writes another must not go on behind input whose results
// were never uploaded. So offsets count only if the uploads reach all ends of their survey.
#pragma once

#include "services/backup/bucket/stored_survey.h"

namespace kronika::backup {

struct RestoredRange {
  std::int64_t start = 0;
  std::int64_t end = 0;
  std::int64_t whole_to = 0;  // the end, or the first offset of a transaction that is aborted there
};
// Of the topics that are restored, which `newest` below has all; by partition.
using RestoredRanges = std::map<std::string, std::vector<RestoredRange>>;

// The partitions for whose sake the offsets of `survey` do not count.
std::vector<std::string> PartitionsBehind(const StoredSurvey& survey, const StoredSurvey& newest,
                                          const RestoredRanges& ranges);

// The groups of `newest`, at their offsets of `reached` unless they have gone back since. Where
// that has none they begin at the start: without an offset a consumer may begin at the end.
GroupOffsets ChooseOffsets(client::GroupKind kind, const StoredSurvey& reached,
                           const StoredSurvey& newest, const RestoredRanges& ranges);

}  // namespace kronika::backup
