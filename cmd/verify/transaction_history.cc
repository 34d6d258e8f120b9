// The text of a history of transactions; see transaction_history.h.
#include "cmd/verify/transaction_history.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "cmd/verify/history_lines.h"

namespace kronika::verify {
namespace {

constexpr std::string_view kRoleNames[] = {"input", "output", "compacted", "expiring"};

bool TakeOutcome(Outcome outcome, Numbers numbers, std::size_t line, TransactionHistory& history) {
  const auto [found, is_new] = history.transactions.try_emplace(numbers.Next());
  Transaction& transaction = found->second;
  if (!ReachOutcome(outcome, transaction, is_new)) return false;
  if (outcome != Outcome::kCommitAsked) return numbers.all_read();
  transaction.commit_line = line;
  transaction.consumed = {numbers.Next<std::int32_t>(), numbers.Next(), numbers.Next()};
  while (numbers.more())
    transaction.written.push_back({numbers.NextPlace(), numbers.Next(), numbers.Next()});
  return numbers.all_read();
}

bool TakeLine(std::string_view text, std::size_t line, TransactionHistory& history) {
  const auto word = TakePart(text, ' ');
  Numbers numbers(text);
  if (const auto* found = std::ranges::find(kOutcomeWords, word); found != std::end(kOutcomeWords))
    return TakeOutcome(static_cast<Outcome>(found - kOutcomeWords), numbers, line, history);
  if (word == "name") {
    history.run.name = text;
    return true;
  }
  if (word == "run") {
    history.run.number = numbers.Next();
  } else if (word == "start") {
    const Place place = numbers.NextPlace();
    history.run.starts[place] = numbers.Next();
  } else if (word == "read") {
    Reading reading{.place = numbers.NextPlace(),
                    .broker = numbers.Next<std::int32_t>(),
                    .from = numbers.Next(),
                    .to = numbers.Next(),
                    .line = line};
    while (numbers.more())
      reading.records.push_back({numbers.Next(), numbers.Next(), numbers.Next()});
    history.readings.push_back(std::move(reading));
  } else {
    return word == "note";
  }
  return numbers.all_read();
}

bool IsWhole(const TransactionRun& run) {
  return !run.name.empty() && !run.starts.empty() &&
         std::ranges::all_of(run.starts, [&](const auto& each) {
           return each.first.partition >= 0 && each.first.partition < run.partitions();
         });
}

}  // namespace

std::string TopicOf(std::string_view name, Role role) {
  return fmt::format("{}-{}", name, kRoleNames[std::to_underlying(role)]);
}

std::string TransactionRun::Group() const {
  return fmt::format("{}-{}", name, number);
}

std::string HeadLines(const TransactionRun& run) {
  std::string out(kTransactionHistoryMagic);
  out += Line(fmt::format("run {}", run.number)) + Line("name " + run.name);
  for (const auto& [place, offset] : run.starts)
    out += Line(fmt::format("start {} {}", Text(place), offset));
  return out;
}

std::string TransactionLine(std::int64_t number, const Transaction& transaction) {
  std::string out =
      fmt::format("{} {}", kOutcomeWords[std::to_underlying(transaction.outcome)], number);
  if (transaction.outcome != Outcome::kCommitAsked) return Line(out);
  const Consumed& consumed = transaction.consumed;
  out += fmt::format(" {} {} {}", consumed.partition, consumed.from, consumed.to);
  for (const auto& each : transaction.written)
    out += fmt::format(" {} {} {}", Text(each.place), each.key, each.offset);
  return Line(out);
}

std::string ReadingLine(const Reading& reading) {
  std::string out = fmt::format("read {} {} {} {}", Text(reading.place), reading.broker,
                                reading.from, reading.to);
  for (const auto& each : reading.records)
    out += fmt::format(" {} {} {}", each.offset, each.transaction, each.index);
  return Line(out);
}

std::string NoteLine(std::string text) {
  std::ranges::replace(text, '\n', ' ');
  return Line("note " + text);
}

Result<TransactionHistory> ParseTransactionHistory(std::string_view text) {
  if (TakePart(text, '\n') != kTransactionHistoryMagic)
    return Fail(ErrorCode::kCorruption,
                "this is not a history of `kronika verify transactions`; specify the file that its "
                "--history wrote");
  TransactionHistory history;
  const auto take = [&](auto line, std::size_t number) { return TakeLine(line, number, history); };
  KRONIKA_TRY(TakeLines(text, take));
  if (!IsWhole(history.run))
    return Fail(
        ErrorCode::kCorruption,
        "the file written by --history lacks the run's name or starting offsets; repeat the run");
  return history;
}

}  // namespace kronika::verify
