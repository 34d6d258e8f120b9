// See configs_users.h.
#include "cmd/kafka_tools/configs_users.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "client/admin/access.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/kafka_tools/tool.h"

namespace kronika::cmd {
namespace {

bool TakePrefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

Result<client::CredentialChange> ReadChange(const client::ConfigEdit& edit) {
  const auto mechanism = ParseScramMechanism(edit.name);
  if (!mechanism)
    return BadInput(
        "Users have only the configs SCRAM-SHA-256 and SCRAM-SHA-512, and the quotas "
        "producer_byte_rate, consumer_byte_rate, request_percentage and controller_mutation_rate");
  if (!edit.value) return client::CredentialChange{.mechanism = *mechanism};
  std::string_view text = *edit.value;
  if (text.ends_with(']') && TakePrefix(text, "[")) text.remove_suffix(1);  // from a file
  std::optional<std::int32_t> iterations = -1;
  if (text.contains(',') && TakePrefix(text, "iterations=")) {
    iterations = ParseWhole<std::int32_t>(text.substr(0, text.find(',')));
    text.remove_prefix(text.find(',') + 1);
  }
  if (!iterations || !TakePrefix(text, "password=") || text.empty()) {
    return BadInput(fmt::format(
        "Invalid credential property {}: write [password=...] or [iterations=N,password=...]",
        edit.name));
  }
  if (iterations == -1) iterations = kScramIterationsMin;
  if (*iterations < kScramIterationsMin) {
    return BadInput(fmt::format("Iterations {} is less than the minimum {} required for {}",
                                *iterations, kScramIterationsMin, edit.name));
  }
  if (*iterations > kScramIterationsMax)
    return BadInput(
        fmt::format("Iterations {} is more than the maximum {}", *iterations, kScramIterationsMax));
  return client::CredentialChange{*mechanism, Secret(text), *iterations};
}

}  // namespace

Status AlterUserConfigs(client::Cluster& cluster, const std::string& user,
                        const std::vector<client::ConfigEdit>& edits) {
  std::vector<client::CredentialChange> changes;
  for (const auto& edit : edits) {
    KRONIKA_ASSIGN(auto change, ReadChange(edit));
    if (std::ranges::count(edits, edit.name, &client::ConfigEdit::name) > 1)
      return BadInput("A user credential cannot be altered twice in the same request");
    changes.push_back(std::move(change));
  }
  if (changes.empty()) return BadInput("No config is named");
  return client::ChangeUser(cluster, user, std::move(changes));
}

Status DescribeUserConfigs(client::Cluster& cluster, const std::vector<std::string>& names) {
  KRONIKA_ASSIGN(const auto users, client::DescribeUsers(cluster, names));
  for (const auto& [name, credentials] : users) {
    std::vector<std::string> parts;
    for (const auto& [mechanism, iterations] : credentials)
      parts.push_back(fmt::format("{}=iterations={}", Name(mechanism), iterations));
    PrintLine(fmt::format("SCRAM credential configs for user-principal '{}' are {}",
                          Printable(name), fmt::join(parts, ", ")));
  }
  return {};
}

}  // namespace kronika::cmd
