// See doubtful.h.
#include "services/backup/formats/doubtful.h"

#include <fmt/format.h>

#include "base/plural.h"

namespace kronika::backup {

void DoubtfulTransactions::Add(const std::string& partition, const LogDoubts& doubts) {
  const auto add = [&](std::int64_t producer, std::string_view outcome, std::int64_t offset) {
    std::string& places = places_[producer];
    places += fmt::format("{}{} in {} from offset {}", places.empty() ? "" : ", ", outcome,
                          partition, offset);
  };
  for (const auto& [producer, offset] : doubts.commits) add(producer, "commit markers", offset);
  for (const auto& [producer, offset] : doubts.aborts) add(producer, "aborted", offset);
}

void DoubtfulTransactions::Report(std::string_view cause, Watcher& watcher) const {
  if (places_.empty()) return;
  watcher.Warn(fmt::format(
      "transactions of {} may be committed in one partition, and aborted or missing in another, "
      "because {}",
      Plural(places_.size(), "producer"), cause));
  for (const auto& [producer, places] : places_)
    watcher.Warn(fmt::format("doubtful transactions of producer {}: {}", producer, places));
}

}  // namespace kronika::backup
