// QueueHistory: what the producers and workers of `kronika verify queue` did and were told. The
// format is in docs/internals/formats.md.
//
// Pure.
// 1. `begin`, `commit`, `fetch` and `ask` are written before their requests are sent, all other
//    lines after their answers came. So the order of lines tells what happened before what.
// 2. A worker has one request under way, and a new number in each of its lives.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/share/acknowledge_type.h"
#include "cmd/verify/transaction_history.h"

namespace kronika::verify {

// The first keeps all its records.
inline constexpr Role kQueueRoles[] = {Role::kInput, Role::kExpiring};
// The group's back-off.
inline constexpr std::int64_t kBackoffMs = 100;
inline constexpr std::int64_t kBackoffMaxMs = 400;
inline constexpr std::int64_t kDeliveryLimit = 5;

// Its topics are new when it begins.
struct QueueRun {
  std::int64_t number = 0;
  std::string name;
  std::int32_t partitions = 0;    // of each topic
  std::int64_t tolerance_ms = 0;  // by which a broker's clock may be ahead of the history's

  std::string DeadLetterTopic() const { return "dlq." + name; }
  std::string Group() const { return name + "-" + std::to_string(number); }
};

struct Queued {
  Place place;
  std::int64_t offset = -1;        // as acknowledged
  std::int64_t deliver_at_ms = 0;  // since 1970; 0: at once
};

struct QueueTransaction {
  Outcome outcome = Outcome::kUnfinished;
  // From kCommitAsked on:
  std::size_t commit_line = SIZE_MAX;
  std::vector<Queued> records;
};

struct Delivery {
  Seen seen;
  std::int64_t count = 0;  // as the broker told it
  std::int64_t worker = 0;
  std::int64_t at_ms = 0;
  std::size_t fetch_line = 0;
  std::size_t line = 0;
};

struct Acknowledgement {
  enum class Answer { kUnknown, kConfirmed, kRefused };
  client::AcknowledgeType type = client::AcknowledgeType::kAccept;
  std::int64_t worker = 0;
  std::int64_t at_ms = 0;
  std::size_t line = 0;
  std::int64_t delivery_count = 0;  // of the worker's last delivery
  Answer answer = Answer::kUnknown;
  std::size_t answer_line = SIZE_MAX;
};

struct DeadLetter {
  Seen seen;
  std::int64_t deliveries = 0;  // as its header tells them
};

struct RecordHistory {
  std::vector<Delivery> deliveries;
  std::vector<Acknowledgement> acknowledgements;
  std::vector<DeadLetter> dead_letters;  // not in the text: the check reads them from their topic
};

// The group's start offset in a partition, and the log's start just afterwards.
struct GroupPosition {
  Place place;
  std::int64_t group_start = 0;
  std::int64_t log_start = 0;
};

struct QueueHistory {
  QueueRun run;
  std::map<std::int64_t, QueueTransaction> transactions;            // by number
  std::map<std::pair<Place, std::int64_t>, RecordHistory> records;  // by offset
  std::vector<GroupPosition> positions;
};

std::string HeadLines(const QueueRun& run);
// The line that brings the transaction to its `outcome`.
std::string TransactionLine(std::int64_t number, const QueueTransaction& transaction);
std::string PositionLine(const GroupPosition& position);

// The lines of one life of a worker, which reads the topic of `role`.
struct WorkerLines {
  std::int64_t worker = 0;
  Role role = Role::kInput;

  std::string Fetch() const;
  std::string Got(std::int32_t partition, const Seen& seen, std::int64_t count,
                  std::int64_t at_ms) const;
  std::string Ask(std::int32_t partition, std::int64_t offset, client::AcknowledgeType type,
                  std::int64_t at_ms) const;
  std::string Answer(std::int32_t partition, const std::vector<std::int64_t>& offsets,
                     bool confirmed) const;
};

inline constexpr std::string_view kQueueHistoryMagic = "kronika-queue 1;";
// kCorruption names the line.
Result<QueueHistory> ParseQueueHistory(std::string_view text);

}  // namespace kronika::verify
