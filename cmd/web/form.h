// Form: the parameters of one request of the page (application/x-www-form-urlencoded).
//
// Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace kronika::web {

// Decimal digits alone.
std::optional<std::int64_t> ParseNatural(std::string_view text);

// Finds a text in others; A to Z match in either case. The empty text is found everywhere.
class Filter {
 public:
  explicit Filter(std::string text = {});
  bool Matches(std::string_view text) const;

 private:
  std::string lower_;
};

struct Form {
  std::string topic;
  std::string group;
  std::string filter;
  std::string from;    // where records are read: see records_view.cc
  std::string ranges;  // see record_scan.h
  std::optional<std::int64_t> broker;
  std::optional<std::int64_t> partition;
  std::optional<std::int64_t> at;    // an offset, or milliseconds since 1970
  std::optional<std::int64_t> page;  // of a long list, from 0
  bool only_problems = false;
  bool only_committed = false;  // records as read_committed gives them
};

// kInvalidArgument names the parameter that is unknown, too long or no number.
Result<Form> ParseForm(std::string_view text);

}  // namespace kronika::web
