// See recovery_oracle.h.
#include "tests/sim/oracles/recovery_oracle.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace kronika::sim {

std::string RecoveryOracle::Acknowledged(const LogId& log, const OracleRecord& record,
                                         bool by_member) {
  ++acknowledged_;
  if (!contents_.try_emplace({log, record.epoch, record.offset}, record.value).second)
    return fmt::format("offset {} of leader epoch {} has two contents", record.offset,
                       record.epoch);
  if (!by_member) return "";
  Promised& promised = logs_[log];
  if (record.offset >= promised.end && promised.values.emplace(record.offset, record.value).second)
    return "";
  return fmt::format("{} was acknowledged at offset {}, which was promised to another record",
                     record.value, record.offset);
}

std::string RecoveryOracle::CheckReplica(const LogId& log,
                                         const std::vector<OracleRecord>& records) const {
  std::set<std::string> seen;
  for (const OracleRecord& record : records) {
    if (record.offset != std::ssize(seen) || !seen.insert(record.value).second)
      return fmt::format("{} at offset {} is out of place, or there twice", record.value,
                         record.offset);
    const auto told = contents_.find({log, record.epoch, record.offset});
    if (told != contents_.end() && told->second != record.value)
      return fmt::format("offset {} of leader epoch {} has two contents", record.offset,
                         record.epoch);
  }
  const auto promised = logs_.find(log);
  if (promised == logs_.end()) return "";
  if (std::ssize(records) < promised->second.end)
    return fmt::format("it ends at {}, and {} was promised", records.size(), promised->second.end);
  for (const auto& [offset, value] : promised->second.values) {
    if (offset >= std::ssize(records) || records[static_cast<std::size_t>(offset)].value != value)
      return fmt::format("{} is missing at offset {}", value, offset);
  }
  return "";
}

void RecoveryOracle::Promise(const LogId& log, std::int64_t doubt_from, std::int64_t end,
                             const std::vector<OracleRecord>& kept) {
  Promised& promised = logs_[log];
  promised.values.erase(promised.values.lower_bound(doubt_from), promised.values.end());
  for (const OracleRecord& record : kept) promised.values.emplace(record.offset, record.value);
  promised.end = end;
}

void RecoveryOracle::KeepOnly(const std::vector<LogId>& logs) {
  std::erase_if(logs_, [&](const auto& item) { return std::ranges::count(logs, item.first) == 0; });
}

void RecoveryOracle::Fork() {
  logs_.clear();
  contents_.clear();
}

}  // namespace kronika::sim
