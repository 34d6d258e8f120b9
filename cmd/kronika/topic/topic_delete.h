// `kronika topic delete`, `topic undelete` and `topic list --deleted`.
//
// Main thread. A deletion that cannot be undone needs --now, unless the grace is 0. With --now a
// name has to mean one topic; --id or --deleted chooses among several.
#pragma once

#include "cmd/cli/client_arguments.h"
#include "cmd/cli/name_filter.h"

namespace kronika::cmd {

// Each returns the exit code.
int RunTopicDelete(const Arguments& arguments);
int RunTopicUndelete(const Arguments& arguments);
int ListDeletedTopics(const NameFilter& named, client::Cluster& cluster, Format format);

}  // namespace kronika::cmd
