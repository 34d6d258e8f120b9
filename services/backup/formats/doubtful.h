// DoubtfulTransactions: those that a copy may hold only in part, because their outcome in one
// partition says nothing about what the copy has of the others.
//
// Plain values. A log does not name transactions, so they are known by their producer's id and by
// offsets.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "services/backup/formats/watcher.h"

namespace kronika::backup {

// Of one log, by producer id.
struct LogDoubts {
  std::map<std::int64_t, std::int64_t> commits = {};  // the offset of its first doubtful marker
  std::map<std::int64_t, std::int64_t> aborts = {};   // where its open transaction begins
};

class DoubtfulTransactions {
 public:
  // `partition` is its name for people.
  void Add(const std::string& partition, const LogDoubts& doubts);
  // One warning with the cause, and one for each producer.
  void Report(std::string_view cause, Watcher& watcher) const;

 private:
  std::map<std::int64_t, std::string> places_;  // by producer id
};

}  // namespace kronika::backup
