// StatusQuery: which part of /v1/status is asked for, so that a broker of many partitions need not
// tell all of them.
//
// Pure. Without parameters everything is wanted.
//   only=NAME,...       these members of the answer: groups, peers, journal, ...
//   topic=T partition=N partitions of that name and number
//   group=ID            the consumer group of that id
//   limit=N after=ID    the first N of a list, behind the element with that id; with `after`,
//                       `only` names the one list
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace kronika::broker::admin {

struct StatusQuery {
  std::vector<std::string> only;  // empty: all
  std::optional<std::string> topic;
  std::optional<std::int32_t> partition;
  std::optional<std::string> consumer_group;
  std::size_t limit = SIZE_MAX;
  std::optional<std::string> after;

  bool Wants(std::string_view member) const;
  // Whether a Raft group is asked for; of the metadata group the topic is empty and the partition
  // -1.
  bool WantsGroup(GroupId id, std::string_view topic, std::int32_t partition) const;
};

// Decodes %XX and + in a query or a form. A % without two hex digits stands for itself.
std::string DecodeFormValue(std::string_view text);

// Of a request's path and query; what has no meaning here is passed over. kInvalidArgument with a
// sentence.
Result<StatusQuery> ParseStatusQuery(std::string_view target);

}  // namespace kronika::broker::admin
