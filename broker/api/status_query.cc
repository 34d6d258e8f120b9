// See status_query.h.
#include "broker/api/status_query.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/text/parse_number.h"

namespace kronika::broker::api {
namespace {

constexpr std::string_view kMembers[] = {
    "broker",    "brokers",    "controller",       "journal", "checkpoints",
    "peers",     "groups",     "metadata_version", "moves",   "consumer_groups",
    "set_aside", "generation", "catching_up"};

std::unexpected<Error> Refuse(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, std::move(text));
}

}  // namespace

Status StatusQuery::Check() const {
  for (const std::string& name : only) {
    if (std::ranges::find(kMembers, name) != std::end(kMembers)) continue;
    return Refuse(fmt::format("only: unknown section '{}'; the valid sections are {}", name,
                              fmt::join(kMembers, ", ")));
  }
  if (!after) return {};
  const bool groups = only == std::vector<std::string>{"groups"};
  if (!groups && only != std::vector<std::string>{"consumer_groups"})
    return Refuse("after: requires only=groups or only=consumer_groups");
  if (groups && !ParseWhole<std::uint64_t>(*after))
    return Refuse("after: a numeric Raft group id is expected, not '" + *after + "'");
  return {};
}

bool StatusQuery::Wants(std::string_view member) const {
  return only.empty() || std::ranges::find(only, member) != only.end();
}

bool StatusQuery::WantsGroup(GroupId id, std::string_view group_topic,
                             std::int32_t group_partition) const {
  if (topic && *topic != group_topic) return false;
  if (partition && *partition != group_partition) return false;
  return !after || id.value > ParseWhole<std::uint64_t>(*after).value_or(0);
}

}  // namespace kronika::broker::api
