// A topic is *orphaned* if the bucket has its records, and a claim or a recovery has left the
// cluster with metadata that does not know it. Only an earlier survey leads a restore to it.
//
// Any thread; blocks.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "services/backup/bucket/bucket.h"
#include "services/backup/bucket/stored_survey.h"
#include "services/backup/bucket/survey_names.h"

namespace kronika::backup {

struct OrphanedTopic {
  std::string name;
  std::int64_t offsets = 0;
  std::uint64_t survey = 0;  // the number of the last one that has it
};
using OrphanedTopics = std::vector<OrphanedTopic>;

struct NumberedSurvey {
  std::uint64_t number = 0;
  StoredSurvey survey = {};
};
// Passes over damaged ones. Without a sound one the result has no topics.
Result<NumberedSurvey> ReadLastSurvey(const Bucket& bucket, std::span<const ListedSurvey> surveys);

// The topics of `before` that have objects, and whose ids are not known.
Result<OrphanedTopics> FindUnknownTopics(const Bucket& bucket, const Uuid& cluster,
                                         const NumberedSurvey& before,
                                         const std::function<bool(const Uuid&)>& is_known);

// Those that vanished between two histories, and that `newest` lacks too. It reads two surveys for
// each claim or recovery.
Result<OrphanedTopics> FindOrphanedTopics(const Bucket& bucket, const Uuid& cluster,
                                          std::span<const ListedSurvey> surveys,
                                          const StoredSurvey& newest);

}  // namespace kronika::backup
