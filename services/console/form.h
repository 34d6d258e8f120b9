// Form: the parameters of one request of the page (application/x-www-form-urlencoded).
//
// Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace kronika::web {

inline constexpr std::size_t kTopicBytesMax = 249;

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
  std::string sort;     // of a list: the column whose largest value comes first; empty: by name
  std::string from;     // where records are read: see records_view.cc
  std::string ranges;   // see record_scan.h
  std::string keys;     // the format in which the list shows keys: see record_fields.h
  std::string columns;  // fields of records, separated by commas
  std::optional<std::int64_t> broker;
  std::optional<std::int64_t> partition;
  std::optional<std::int64_t> at;    // an offset, or milliseconds since 1970
  std::optional<std::int64_t> page;  // of a long list, from 0
  std::string subject;
  std::optional<std::int64_t> version;  // of the subject; none: the latest
  std::optional<std::int64_t> base;     // the version to compare it with
  bool only_problems = false;
  bool only_committed = false;  // records as read_committed gives them

  // Of changes; see changes.h.
  struct Pair {
    std::string name;
    std::optional<std::string> value = {};
  };
  std::vector<Pair> pairs;  // each parameter `name`, with the `value` that follows it
  std::string confirm;
  std::string id;
  std::string key;
  std::string text;
  std::string key_schema;
  std::string value_schema;
  std::string partitioner;
  std::string type;  // of the schema in `text`
  std::optional<std::int64_t> partitions;
  std::optional<std::int64_t> replicas;
  bool tombstone = false;
  bool permanent = false;
};

// kInvalidArgument names the parameter that is unknown, too long or no number.
Result<Form> ParseForm(std::string_view text);
// kInvalidArgument unless `confirm` repeats the name.
Status RequireConfirmed(const Form& form, std::string_view name);
// kInvalidArgument for one of Kafka's internal topics.
Status RequireNotInternal(const std::string& topic);

}  // namespace kronika::web
