// See query.h.
#include "services/registry/api/query.h"

#include <absl/strings/match.h>

#include "base/text/parse_number.h"

namespace kronika::registry {

Query::Query(std::string_view text) : parameters_(ParseQuery(text)) {}

std::string_view Query::Text(std::string_view name) const {
  const auto all = All(name);
  return all.empty() ? std::string_view() : all.front();
}

std::vector<std::string_view> Query::All(std::string_view name) const {
  std::vector<std::string_view> out;
  for (const auto& [each, value] : parameters_) {
    if (each == name) out.push_back(value);
  }
  return out;
}

bool Query::Flag(std::string_view name) const {
  return absl::EqualsIgnoreCase(std::string(Text(name)), "true");
}

Showing Query::showing() const {
  if (Flag("deletedOnly")) return Showing::kDeleted;
  return Flag("deleted") ? Showing::kAll : Showing::kLive;
}

ApiResult<Page> Query::page() const {
  const auto number = [&](std::string_view name) {
    return Text(name).empty() ? 0 : ParseWhole<std::int64_t>(Text(name));
  };
  const auto offset = number("offset");
  const auto limit = number("limit");
  if (!offset || !limit || *offset < 0)
    return Reject(Code::kBadRequest, "'offset' and 'limit' must be whole numbers");
  return Page{.offset = static_cast<std::size_t>(*offset),
              .limit = *limit > 0 ? static_cast<std::size_t>(*limit) : SIZE_MAX};
}

}  // namespace kronika::registry
