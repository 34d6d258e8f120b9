// Counts the records that a change of configs deletes by switching a topic's tiering off.
//
// Main thread; it blocks.
#pragma once

#include <string>
#include <vector>

#include "client/admin/configs.h"

namespace kronika::cmd {

// A sentence for a warning; empty if `edits` delete nothing. It fails if the topic's configs cannot
// be read.
Result<std::string> DescribeTieringLoss(client::Cluster& cluster, const client::ConfigOwner& topic,
                                        const std::vector<client::ConfigEdit>& edits);

}  // namespace kronika::cmd
