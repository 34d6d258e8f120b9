// The text of a history of a queue; see queue_history.h.
#include "cmd/verify/queue_history.h"

#include <algorithm>

#include "cmd/verify/history_lines.h"

namespace kronika::verify {
namespace {

// Of `all`, the worker's last one; null: it has none.
auto* LastOfWorker(auto& all, std::int64_t worker) {
  const auto found = std::find_if(all.rbegin(), all.rend(),
                                  [worker](const auto& each) { return each.worker == worker; });
  return found == all.rend() ? nullptr : &*found;
}

class QueueParser {
 public:
  explicit QueueParser(QueueHistory& history) : history_(history) {}

  bool Take(std::string_view text, std::size_t line) {
    const auto word = TakePart(text, ' ');
    if (word == "name") history_.run.name = text;
    if (word == "name" || word == "note") return true;
    line_ = line;
    Numbers numbers(text);
    return TakeNumbers(word, numbers) && numbers.all_read();
  }

 private:
  bool TakeNumbers(std::string_view word, Numbers& numbers) {
    if (const auto* found = std::ranges::find(kOutcomeWords, word);
        found != std::end(kOutcomeWords))
      return TakeTransaction(static_cast<Outcome>(found - kOutcomeWords), numbers);
    if (word == "got") return TakeDelivery(numbers);
    if (word == "ask") return TakeAcknowledgement(numbers);
    if (word == "confirmed") return TakeAnswer(Acknowledgement::Answer::kConfirmed, numbers);
    if (word == "refused") return TakeAnswer(Acknowledgement::Answer::kRefused, numbers);
    if (word == "fetch") {
      fetch_lines_[numbers.Next()] = line_;
    } else if (word == "position") {
      history_.positions.push_back({numbers.NextPlace(), numbers.Next(), numbers.Next()});
    } else if (word == "run") {
      history_.run.number = numbers.Next();
      history_.run.partitions = numbers.Next<std::int32_t>();
      history_.run.tolerance_ms = numbers.Next<std::int32_t>();
    } else {
      return false;
    }
    return true;
  }

  bool TakeTransaction(Outcome outcome, Numbers& numbers) {
    const auto [found, is_new] = history_.transactions.try_emplace(numbers.Next());
    QueueTransaction& transaction = found->second;
    if (!ReachOutcome(outcome, transaction, is_new)) return false;
    if (outcome != Outcome::kCommitAsked) return true;
    transaction.commit_line = line_;
    while (numbers.more())
      transaction.records.push_back({numbers.NextPlace(), numbers.Next(), numbers.Next()});
    return true;
  }

  bool TakeDelivery(Numbers& numbers) {
    const auto fetch = fetch_lines_.find(numbers.Next());
    if (fetch == fetch_lines_.end()) return false;
    const Place place = numbers.NextPlace();
    const Delivery delivery{.seen = {numbers.Next(), numbers.Next(), numbers.Next()},
                            .count = numbers.Next(),
                            .worker = fetch->first,
                            .at_ms = numbers.Next(),
                            .fetch_line = fetch->second,
                            .line = line_};
    history_.records[{place, delivery.seen.offset}].deliveries.push_back(delivery);
    return true;
  }

  bool TakeAcknowledgement(Numbers& numbers) {
    const std::int64_t worker = numbers.Next();
    const Place place = numbers.NextPlace();
    RecordHistory& record = history_.records[{place, numbers.Next()}];
    const Delivery* delivery = LastOfWorker(record.deliveries, worker);
    if (delivery == nullptr) return false;
    record.acknowledgements.push_back({.type = client::AcknowledgeType{numbers.Next<std::int8_t>()},
                                       .worker = worker,
                                       .at_ms = numbers.Next(),
                                       .line = line_,
                                       .delivery_count = delivery->count});
    return true;
  }

  bool TakeAnswer(Acknowledgement::Answer answer, Numbers& numbers) {
    const std::int64_t worker = numbers.Next();
    const Place place = numbers.NextPlace();
    while (numbers.more()) {
      auto* asked =
          LastOfWorker(history_.records[{place, numbers.Next()}].acknowledgements, worker);
      if (asked == nullptr) return false;
      asked->answer = answer;
      asked->answer_line = line_;
    }
    return true;
  }

  QueueHistory& history_;
  std::size_t line_ = 0;
  std::map<std::int64_t, std::size_t> fetch_lines_;  // the last of each worker
};

}  // namespace

std::string HeadLines(const QueueRun& run) {
  return std::string(kQueueHistoryMagic) +
         Line(fmt::format("run {} {} {}", run.number, run.partitions, run.tolerance_ms)) +
         Line("name " + run.name);
}

std::string TransactionLine(std::int64_t number, const QueueTransaction& transaction) {
  std::string out =
      fmt::format("{} {}", kOutcomeWords[std::to_underlying(transaction.outcome)], number);
  if (transaction.outcome != Outcome::kCommitAsked) return Line(out);
  for (const Queued& each : transaction.records)
    out += fmt::format(" {} {} {}", Text(each.place), each.offset, each.deliver_at_ms);
  return Line(out);
}

std::string PositionLine(const GroupPosition& position) {
  return Line(fmt::format("position {} {} {}", Text(position.place), position.group_start,
                          position.log_start));
}

std::string WorkerLines::Fetch() const {
  return Line(fmt::format("fetch {}", worker));
}

std::string WorkerLines::Got(std::int32_t partition, const Seen& seen, std::int64_t count,
                             std::int64_t at_ms) const {
  return Line(fmt::format("got {} {} {} {} {} {} {}", worker, Text({role, partition}), seen.offset,
                          seen.transaction, seen.index, count, at_ms));
}

std::string WorkerLines::Ask(std::int32_t partition, std::int64_t offset,
                             client::AcknowledgeType type, std::int64_t at_ms) const {
  return Line(fmt::format("ask {} {} {} {} {}", worker, Text({role, partition}), offset,
                          static_cast<int>(type), at_ms));
}

std::string WorkerLines::Answer(std::int32_t partition, const std::vector<std::int64_t>& offsets,
                                bool confirmed) const {
  std::string out =
      fmt::format("{} {} {}", confirmed ? "confirmed" : "refused", worker, Text({role, partition}));
  for (const std::int64_t offset : offsets) out += fmt::format(" {}", offset);
  return Line(out);
}

Result<QueueHistory> ParseQueueHistory(std::string_view text) {
  if (TakePart(text, '\n') != kQueueHistoryMagic)
    return Fail(ErrorCode::kCorruption,
                "this is not a history of `kronika verify queue`; specify the file that its "
                "--history wrote");
  QueueHistory history;
  QueueParser parser(history);
  const auto take = [&](auto line, std::size_t number) { return parser.Take(line, number); };
  KRONIKA_TRY(TakeLines(text, take));
  if (history.run.name.empty() || history.run.partitions <= 0)
    return Fail(
        ErrorCode::kCorruption,
        "the file written by --history lacks the run's name or partition count; repeat the run");
  return history;
}

}  // namespace kronika::verify
