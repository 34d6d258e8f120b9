// `kronika topic describe`: summary, configs and partitions of topics, or with one of Kafka's
// filters the partitions that are in trouble.
//
// Main thread. Programs get an object for one topic that is named, else an array of such objects.
#pragma once

#include "cmd/cli/command.h"

namespace kronika::cmd {

Command TopicDescribeCommand();

}  // namespace kronika::cmd
