// The options that every command with a connection has, and reading what the user gave for an
// option.
//
// Main thread. An error of these functions is the user's: exit code 2.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

#include "base/text/parse_number.h"
#include "base/text/split.h"
#include "client/net/cluster.h"
#include "client/topic_choice.h"
#include "cmd/cli/command.h"
#include "cmd/cli/terminal/output.h"
#include "wal/record_batch.h"

namespace kronika::cmd {

// --brokers, --profile, --command-config, --timeout-ms and --format, before `more`.
std::vector<Option> WithClientOptions(std::vector<Option> more);

// "HOST:PORT,...", as given for `option`; at least one. kInvalidArgument.
Result<std::vector<HostPort>> ParseAddresses(std::string_view text, std::string_view option);
// The same as Kafka's bootstrap.servers: also with blanks and empty parts, with a listener's name
// ("SSL://HOST:PORT"), which has no effect, and with ":PORT" for this machine.
Result<std::vector<HostPort>> ParseBrokers(std::string_view text, std::string_view option);

// What the file of --command-config says; without the option neither TLS nor a login.
Result<client::Security> ReadSecurity(const Arguments& arguments);

struct ClientSetup {
  client::ClientOptions options;
  Format format = Format::kTable;
};
Result<ClientSetup> ReadClientSetup(const Arguments& arguments);
// How long records are tried to be written or read before a command gives up: three requests.
client::Milliseconds PatienceOf(const client::ClientOptions& options);

struct NumberRange {
  std::int64_t first = 0;
  std::int64_t last = INT64_MAX;
};
// The number given for `name` or its default value. kInvalidArgument.
Result<std::int64_t> ReadNumber(const Arguments& arguments, std::string_view name,
                                NumberRange range);
// "none", "gzip", "snappy", "lz4", "zstd".
Result<wal::Codec> ReadCodec(const Arguments& arguments, std::string_view name);
// "KEY=VALUE", or with another separator. kInvalidArgument without one.
Result<std::pair<std::string, std::string>> SplitPair(std::string_view text, char separator);

using client::ParseNumbers;
using client::TopicChoice;
// All that were given for `name`.
Result<std::vector<TopicChoice>> ReadChoices(const Arguments& arguments, std::string_view name);

// Prints the error; the exit code for it.
int UsageError(const Error& error);
int OperationError(const Error& error);

// A command with the client options, which are read before it runs.
using ClusterCommand = int (*)(const Arguments& arguments, client::Cluster& cluster, Format format);
// `kRun` as a Command's `run`.
template <ClusterCommand kRun>
int WithCluster(const Arguments& arguments) {
  const auto setup = ReadClientSetup(arguments);
  if (!setup) return UsageError(setup.error());
  client::Cluster cluster(setup->options);
  return kRun(arguments, cluster, setup->format);
}

}  // namespace kronika::cmd
