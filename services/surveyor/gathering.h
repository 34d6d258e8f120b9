// The offsets of a survey, as the brokers tell them: first the groups', then the partitions'.
//
// Blocking, through a Cluster with a relay.
// 1. What cannot be read is taken from the survey before, and marked as stale.
// 2. A silent broker is waited for a few times, not for each of its groups or partitions.
// 3. Reading the ends wakes no Raft group, and no internal topic is made.
#pragma once

#include "metadata/image/image.h"
#include "services/backup/bucket/stored_survey.h"

namespace kronika::surveyor {

void ReadGroups(client::Cluster& cluster, const metadata::Image& image,
                const backup::StoredSurvey& before, backup::StoredSurvey& out);
// Gives `out` the offsets that it lacks, where both have the same topic.
void CarryOffsets(const backup::StoredSurvey& from, backup::StoredSurvey& out);
// `out` is of `image`.
void ReadBounds(client::Cluster& cluster, const metadata::Image& image,
                const backup::StoredSurvey& before, backup::StoredSurvey& out);

}  // namespace kronika::surveyor
