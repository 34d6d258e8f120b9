// The work of kafka-console-consumer.sh: follows topics, alone or in a group, and prints records.
//
// Main thread.
// 1. An offset is committed only after the records before it were written to the standard output.
// 2. A partition that comes up while the program runs is read from its start.
// 3. Brokers that go away are waited for; only a cluster that never answered is an error.
#pragma once

#include <optional>
#include <string>
#include "client/admin/admin.h"
#include "client/group_member.h"
#include "cmd/kafka_tools/console/console_output.h"
#include "cmd/kafka_tools/text_pattern.h"

namespace kronika::cmd {

struct ConsoleReading {
  client::ClientOptions client;
  std::string topic;  // unless there is a pattern
  std::optional<TextPattern> pattern;
  bool create_topic = true;
  bool with_internal = false;  // topics that the pattern matches
  std::optional<std::int32_t> partition;
  std::int64_t offset = client::kEndOfLog;  // in `partition`; or one of the log's ends
  std::optional<std::int64_t>
      reset;  // the end to go to without a valid offset; none: that is an error
  std::optional<std::string> group;
  client::MemberOptions member;
  bool commits = true;
  client::Milliseconds commit_interval{};
  client::Milliseconds metadata_age{};
  bool committed_only = false;
  ConsoleOutput::Setup output;
};

// Prints errors and the number of records, too; gives the exit code.
int ReadToConsole(const ConsoleReading& reading);

}  // namespace kronika::cmd
