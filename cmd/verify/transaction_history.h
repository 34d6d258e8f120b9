// TransactionHistory: what the transactions of `kronika verify transactions` did, and what
// read_committed showed meanwhile. The format is in docs/internals/formats.md.
//
// Pure. Several processes may add lines to one history.
// 1. `begin` and `commit` are written before their requests are sent, all other lines after their
//    answers came. So a reading that stands before a `commit` happened before it.
// 2. A line that a killed process left without its end counts as not written.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace kronika::verify {

// A run has one topic for each. The first two keep all their records.
enum class Role { kInput, kOutput, kCompacted, kExpiring };
inline constexpr Role kRoles[] = {Role::kInput, Role::kOutput, Role::kCompacted, Role::kExpiring};

std::string TopicOf(std::string_view name, Role role);

struct Place {
  Role role = Role::kInput;
  std::int32_t partition = 0;
  auto operator<=>(const Place&) const = default;
};

struct TransactionRun {
  std::int64_t number = 0;
  std::string name;  // with which its topics, its group and its transactional ids begin
  std::map<Place, std::int64_t> starts;  // what lies before is not looked at

  std::string TopicOf(Role role) const { return verify::TopicOf(name, role); }
  std::string Group() const;
  std::int32_t partitions() const {
    return static_cast<std::int32_t>(starts.size() / std::size(kRoles));
  }
};

struct Written {
  Place place;
  std::int64_t key = 0;
  std::int64_t offset = -1;  // as acknowledged
};

// The offsets of one input partition that a transaction transformed.
struct Consumed {
  std::int32_t partition = 0;
  std::int64_t from = 0;
  std::int64_t to = 0;  // the first behind them, which it committed for the group
};

// As far as its producer knows.
enum class Outcome { kUnfinished, kAborted, kCommitAsked, kCommitted };

struct Transaction {
  Outcome outcome = Outcome::kUnfinished;
  // From kCommitAsked on:
  std::size_t commit_line = SIZE_MAX;
  Consumed consumed;
  std::vector<Written> written;
};

inline constexpr std::int64_t kDamagedValue = -1;
inline constexpr std::int64_t kForeignValue = -2;

struct Seen {
  std::int64_t offset = 0;
  std::int64_t transaction = 0;  // its number, or one of the two above
  std::int64_t index = 0;        // in Transaction::written
};

// All that one replica showed to read_committed at the offsets [from, to).
struct Reading {
  Place place;
  std::int32_t broker = -1;
  std::int64_t from = 0;
  std::int64_t to = 0;
  std::vector<Seen> records;
  std::size_t line = SIZE_MAX - 1;  // unless it is of the history: behind every line
};

struct TransactionHistory {
  TransactionRun run;
  std::map<std::int64_t, Transaction> transactions;  // by number
  std::vector<Reading> readings;
};

std::string HeadLines(const TransactionRun& run);
// The line that brings the transaction to its `outcome`.
std::string TransactionLine(std::int64_t number, const Transaction& transaction);
std::string ReadingLine(const Reading& reading);
// For people who look into a finding.
std::string NoteLine(std::string text);

inline constexpr std::string_view kTransactionHistoryMagic = "kronika-transactions 1;";
// kCorruption names the line.
Result<TransactionHistory> ParseTransactionHistory(std::string_view text);

}  // namespace kronika::verify
