// Checking a queue; see queue_checker.h.
#include "cmd/verify/queue_checker.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "base/plural.h"

namespace kronika::verify {
namespace {

using client::AcknowledgeType;
using Answer = Acknowledgement::Answer;

std::int64_t BackoffAfter(std::int64_t delivery_count) {
  return std::min(kBackoffMs << std::clamp<std::int64_t>(delivery_count - 1, 0, 30), kBackoffMaxMs);
}

bool MayBeAccepted(const RecordHistory& record) {
  return std::ranges::any_of(record.acknowledgements, [&](const Acknowledgement& asked) {
    if (asked.type != AcknowledgeType::kAccept || asked.answer == Answer::kRefused) return false;
    return asked.answer == Answer::kConfirmed ||
           std::ranges::none_of(record.deliveries, [&](const Delivery& each) {
             return each.worker != asked.worker && each.fetch_line > asked.line;
           });
  });
}

class QueueChecker {
 public:
  QueueChecker(const QueueHistory& history, Findings& findings)
      : history_(history), findings_(findings) {
    for (const GroupPosition& each : history.positions) {
      auto& log_starts = log_starts_[each.place];
      const auto at = log_starts.try_emplace(each.group_start, each.log_start).first;
      at->second = std::min(at->second, each.log_start);
    }
    for (auto& [place, log_starts] : log_starts_) {
      std::int64_t lowest = INT64_MAX;
      for (auto each = log_starts.rbegin(); each != log_starts.rend(); ++each)
        each->second = lowest = std::min(lowest, each->second);
    }
  }

  QueueCounts Run() {
    for (const auto& [where, record] : history_.records) {
      for (const Delivery& each : record.deliveries) CheckDelivery(where.first, each, record);
      for (const DeadLetter& each : record.dead_letters) CheckDeadLetter(where.first, each, record);
    }
    for (const auto& [number, transaction] : history_.transactions) {
      if (transaction.outcome != Outcome::kCommitted && !shown_.contains(number)) continue;
      for (const Queued& each : transaction.records) Account(each);
    }
    return counts_;
  }

 private:
  void Add(FindingKind kind, Place place, std::int64_t offset, std::string text) {
    findings_.Add({.kind = kind,
                   .partition = place.partition,
                   .offset = offset,
                   .text = std::move(text),
                   .topic = TopicOf(history_.run.name, place.role)});
  }

  // What the producer wrote there; null after a finding.
  const Queued* Identify(Place place, const Seen& seen, std::size_t line, std::string_view what) {
    const auto wrong = [&](FindingKind kind, std::string_view why) {
      Add(kind, place, seen.offset, fmt::format("{} {}", what, why));
      return nullptr;
    };
    if (seen.transaction == kDamagedValue)
      return wrong(FindingKind::kDamaged, "has a wrong checksum");
    const auto found = history_.transactions.find(seen.transaction);
    if (found == history_.transactions.end())
      return wrong(FindingKind::kUnexpected, "was not written by this run");
    const QueueTransaction& transaction = found->second;
    if (transaction.outcome == Outcome::kAborted)
      return wrong(FindingKind::kAborted, "belongs to an aborted transaction");
    if (transaction.commit_line >= line)
      return wrong(FindingKind::kUncommitted, "was delivered before its commit was requested");
    shown_.insert(seen.transaction);
    if (seen.index < 0 || seen.index >= std::ssize(transaction.records))
      return wrong(FindingKind::kUnexpected, "does not belong to its transaction");
    const Queued& queued = transaction.records[static_cast<std::size_t>(seen.index)];
    if (queued.place != place || queued.offset != seen.offset)
      return wrong(FindingKind::kMoved, fmt::format("was acknowledged at {}", queued.offset));
    return &queued;
  }

  void CheckDelivery(Place place, const Delivery& delivery, const RecordHistory& record) {
    const std::string what = fmt::format("the delivery of line {}", delivery.line);
    const std::int64_t offset = delivery.seen.offset;
    const auto check_time = [&](std::int64_t due_ms, std::string_view of) {
      if (delivery.at_ms >= due_ms - history_.run.tolerance_ms) return;
      Add(FindingKind::kEarly, place, offset,
          fmt::format("{} came {} ms before {}", what, due_ms - delivery.at_ms, of));
    };
    if (const Queued* queued = Identify(place, delivery.seen, delivery.line, what))
      check_time(queued->deliver_at_ms, "its delivery time");
    for (const Acknowledgement& asked : record.acknowledgements) {
      if (asked.answer != Answer::kConfirmed || asked.answer_line > delivery.fetch_line) continue;
      if (asked.type == AcknowledgeType::kRelease) {
        check_time(asked.at_ms + BackoffAfter(asked.delivery_count), "the end of its back-off");
        continue;
      }
      return Add(FindingKind::kDuplicated, place, offset,
                 fmt::format("{} occurred although line {} confirmed that the record was completed",
                             what, asked.answer_line));
    }
  }

  void CheckDeadLetter(Place place, const DeadLetter& letter, const RecordHistory& record) {
    // The letter of a record that retention took has no value.
    const bool has_value =
        letter.seen.transaction != kForeignValue || place.role != Role::kExpiring;
    if (has_value && Identify(place, letter.seen, SIZE_MAX, "a dead letter") == nullptr) return;
    const auto may_have_rejected = [](const Acknowledgement& asked) {
      return asked.type == AcknowledgeType::kReject && asked.answer != Answer::kRefused;
    };
    if (letter.deliveries >= kDeliveryLimit ||
        std::ranges::any_of(record.acknowledgements, may_have_rejected))
      return;
    Add(FindingKind::kUnexpected, place, letter.seen.offset,
        fmt::format("the record became a dead letter after {}, although no consumer rejected it",
                    Plural(letter.deliveries, "delivery", "deliveries")));
  }

  void Account(const Queued& queued) {
    ++counts_.committed;
    if (queued.deliver_at_ms > 0) ++counts_.delayed;
    const auto found = history_.records.find({queued.place, queued.offset});
    const RecordHistory none;
    const RecordHistory& record = found == history_.records.end() ? none : found->second;
    if (!record.deliveries.empty()) counts_.redeliveries += record.deliveries.size() - 1;
    const auto& log_starts = log_starts_[queued.place];
    const auto passed = log_starts.upper_bound(queued.offset);
    if (!record.dead_letters.empty()) {
      ++counts_.dead_letters;
    } else if (MayBeAccepted(record)) {
      ++counts_.accepted;
    } else if (passed == log_starts.end()) {
      ++counts_.waiting;
    } else if (queued.place.role == Role::kExpiring && passed->second > queued.offset) {
      ++counts_.expired;
    } else {
      Add(FindingKind::kLost, queued.place, queued.offset,
          fmt::format("the group moved past the record after {}, but it is neither accepted nor a "
                      "dead letter",
                      Plural(record.deliveries.size(), "delivery", "deliveries")));
    }
  }

  const QueueHistory& history_;
  Findings& findings_;
  // By a start offset of the group: the lowest log start that was seen with it or a later one.
  std::map<Place, std::map<std::int64_t, std::int64_t>> log_starts_;
  std::set<std::int64_t> shown_;  // transactions with a delivery or a dead letter
  QueueCounts counts_;
};

}  // namespace

QueueCounts CheckQueue(const QueueHistory& history, Findings& findings) {
  return QueueChecker(history, findings).Run();
}

}  // namespace kronika::verify
