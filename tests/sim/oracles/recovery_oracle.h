// RecoveryOracle: what has to be there after recoveries. Pure.
//
// 1. What members acknowledged stays at its offset, unless a dry run named it as in doubt. So does
//    what the dry run's best replica had, and no new record takes an offset below its end.
// 2. No offset has two contents in one leader epoch, whichever generation acknowledged them.
// 3. No record is there twice, and each was sent.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "tests/sim/oracles/cluster_oracle.h"

namespace kronika::sim {

class RecoveryOracle {
 public:
  std::string NextValue() { return "r" + std::to_string(++sent_); }
  // These return what is wrong; empty: nothing. An old member's word binds nobody.
  std::string Acknowledged(const LogId& log, const OracleRecord& record, bool by_member);
  std::string CheckReplica(const LogId& log, const std::vector<OracleRecord>& records) const;

  // A dry run's words: from `doubt_from` on acknowledged records may be gone; `kept` is there.
  void Promise(const LogId& log, std::int64_t doubt_from, std::int64_t end,
               const std::vector<OracleRecord>& kept);
  // The topics of all other logs are gone.
  void KeepOnly(const std::vector<LogId>& logs);
  // Older copies begin or end a history of their own, against the manual: nothing is promised.
  void Fork();
  std::uint64_t acknowledged() const { return acknowledged_; }

 private:
  struct Promised {
    std::map<std::int64_t, std::string> values;
    std::int64_t end = 0;
  };
  std::map<LogId, Promised> logs_;
  std::map<std::tuple<LogId, std::int32_t, std::int64_t>, std::string> contents_;
  std::uint64_t sent_ = 0;
  std::uint64_t acknowledged_ = 0;
};

}  // namespace kronika::sim
