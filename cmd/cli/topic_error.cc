// See topic_error.h.
#include "cmd/cli/topic_error.h"

#include <algorithm>
#include <cstdio>

#include "base/plural.h"
#include "cmd/cli/client_arguments.h"
#include "services/health/health_view.h"

namespace kronika::cmd {
namespace {

constexpr std::size_t kPartitionsPrinted = 3;

bool BrokersMayBeTheCause(ErrorCode code) {
  return code == ErrorCode::kUnavailable || code == ErrorCode::kTimedOut ||
         code == ErrorCode::kNotLeader || code == ErrorCode::kIo;
}

void PrintNotice(const std::string& line) {
  std::fprintf(stderr, "kronika: %s\n", line.c_str());
}

std::string NamesOf(const std::vector<HostPort>& brokers) {
  std::string out;
  for (const auto& broker : brokers) out += (out.empty() ? "" : ", ") + broker.Describe();
  return out;
}

void PrintUnwritable(const health::Health& health) {
  std::size_t count = 0;
  for (const auto& each : health.partitions) {
    if (each.writable || ++count > kPartitionsPrinted) continue;
    PrintNotice(each.topic + "-" + std::to_string(each.partition) + ": " + each.text);
  }
  if (count > kPartitionsPrinted)
    PrintNotice("and " + Plural(count - kPartitionsPrinted, "more partition"));
}

}  // namespace

int TopicError(client::ClientOptions options, const std::string& topic, const Error& error) {
  const int code = OperationError(error);
  if (!BrokersMayBeTheCause(error.code)) return code;
  options.metadata_timeout = std::min(options.metadata_timeout, health::kAnswerMax);
  options.request_timeout = std::min(options.request_timeout, 2 * health::kAnswerMax);
  // A new one: connections of the old one may be to brokers that have died since.
  client::Cluster cluster(options);
  auto info = cluster.Describe(std::vector{topic});
  if (!info) {
    PrintNotice("no broker is reachable at " + NamesOf(options.brokers) +
                "; check the address and that the brokers are running");
    return code;
  }
  const health::Health health = health::Judge(health::LookAt(cluster, std::move(*info), 0));
  PrintUnwritable(health);
  for (const auto broker : health.short_of_disk) PrintNotice(health::DiskAdvice(broker));
  for (const std::string& line : health.dir_faults) PrintNotice(line);
  for (const std::string& line : health::MissingAdvice(health)) PrintNotice(line);
  return code;
}

}  // namespace kronika::cmd
