#include "broker/coordinator/transaction/coordinator.h"

#include <algorithm>

#include "base/check.h"
#include "base/planted.h"

namespace kronika::broker {
namespace {

// The check for unused ids goes in steps, so that it does not hold up the loop.
constexpr int kIdsPerExpiryStep = 200;
constexpr std::int64_t kExpiryStepMs = 100;

}  // namespace

TransactionCoordinator::TransactionCoordinator(const TransactionMap& applied,
                                               TransactionOptions options,
                                               TransactionCounters& counters, std::int32_t epoch,
                                               CoordinatorTime now)
    : applied_(applied),
      options_(options),
      counters_(counters),
      epoch_(epoch),
      look_ms_(now.steady_ms),
      abort_ms_(now.steady_ms),
      expiry_ms_(now.steady_ms + options.id_check_interval_ms) {
  // A stamp in the future, from another broker's clock, counts as now.
  const auto steady = [&](std::int64_t stamp_ms) {
    return now.steady_ms -
           std::max<std::int64_t>(now.wall_ms - std::max<std::int64_t>(stamp_ms, 0), 0);
  };
  for (const auto& [id, stored] : applied_.ids()) {
    if (!stored.open()) continue;
    const std::int64_t since_ms = steady(stored.started_ms);
    Open& open = busy_[id].open.emplace(since_ms, since_ms + stored.timeout_ms);
    if (!stored.decided()) continue;
    ++counters_.resumed;
    open.due_ms = std::min(open.due_ms, steady(stored.updated_ms));
    if (KRONIKA_PLANTED("markers-not-resent")) open.unmarked.emplace();
    OrderMarkers(id, stored, open, now);
  }
}

void TransactionCoordinator::Call(Ticket ticket, const std::string& id, TransactionCall call,
                                  CoordinatorTime now) {
  Busy& busy = busy_[id];
  // A repeated end must not wait: behind the next transaction's first call it would end that one.
  const auto* end = std::get_if<EndTransactionCall>(&call);
  if (end && busy.open && busy.open->unmarked && applied_.Find(id).decided()) {
    const StoredTransaction complete = Completed(applied_.Find(id), now.wall_ms);
    if (Repeats(*end, complete))
      return output_.answers.push_back({.ticket = ticket, .producer = complete.producer});
  }
  if (busy.waiting.size() >= options_.waiting_max)
    return output_.answers.push_back({ticket, KafkaError::kConcurrentTransactions});
  busy.waiting.push_back({ticket, std::move(call), now.steady_ms});
  Advance(id, now);
}

void TransactionCoordinator::Advance(const std::string& id, CoordinatorTime now) {
  Busy& busy = busy_[id];
  if (!busy.writing && !busy.awaits_producer_id) {
    const StoredTransaction& stored = applied_.Find(id);
    if (stored.open() && !busy.open)
      busy.open.emplace(now.steady_ms, now.steady_ms + stored.timeout_ms);
    if (stored.decided()) OrderMarkers(id, stored, *busy.open, now);

    Write write{.id = id, .completes = stored.decided() && busy.open->unmarked->empty()};
    std::vector<StoredTransaction> states;
    if (write.completes) states.push_back(Completed(stored, now.wall_ms));
    TakeCalls(busy, states, write, now);
    if (states.empty()) {
      for (auto& answer : write.answers) output_.answers.push_back(std::move(answer));
    } else {
      if (KRONIKA_PLANTED("markers-before-decision") && states.back().decided() && busy.open)
        OrderMarkers(id, states.back(), *busy.open, now);
      Propose(std::move(write), std::move(states));
    }
  }
  if (!busy.waiting.empty()) return LookAgainSoon(now);
  if (!busy.open && !busy.writing && !busy.awaits_producer_id) busy_.erase(id);
}

// Each call sees the state that the one before it left.
void TransactionCoordinator::TakeCalls(Busy& busy, std::vector<StoredTransaction>& states,
                                       Write& write, CoordinatorTime now) {
  const StoredTransaction& stored = applied_.Find(write.id);
  const bool timed_out = stored.ongoing() && busy.open->timed_out;
  while (timed_out || !busy.waiting.empty()) {
    const StoredTransaction& last = states.empty() ? stored : states.back();
    if (last.decided()) return;
    const TransitionInputs inputs{
        .wall_ms = now.wall_ms,
        .fresh_producer_id = std::exchange(busy.fresh_producer_id, -1),
        .room_for_id = applied_.bytes() < options_.map_bytes_max,
        .room_for_partitions = applied_.bytes() < 2 * options_.map_bytes_max};
    Transition step =
        timed_out ? Fence(last, inputs) : Decide(last, busy.waiting.front().call, inputs);
    if (step.needs_producer_id) {
      busy.awaits_producer_id = true;
      return output_.need_producer_id.push_back(write.id);
    }
    if (step.next) {
      if (!states.empty() && states.back().state == step.next->state) states.pop_back();
      states.push_back(std::move(*step.next));
    }
    if (step.answer) {
      step.answer->ticket = busy.waiting.front().ticket;
      write.answers.push_back(std::move(*step.answer));
      busy.waiting.pop_front();
    }
  }
}

void TransactionCoordinator::Propose(Write write, std::vector<StoredTransaction> states) {
  busy_[write.id].writing = true;
  write.commits = states.back().state == TransactionState::kPrepareCommit;
  const bool ends = write.completes || states.back().decided();
  output_.proposals.push_back({++last_proposal_, write.id, std::move(states), ends});
  writes_.emplace(last_proposal_, std::move(write));
}

// Once for each decision.
void TransactionCoordinator::OrderMarkers(const std::string& id, const StoredTransaction& decided,
                                          Open& open, CoordinatorTime now) {
  if (open.unmarked) return;
  open.unmarked = decided.partitions.Ids();
  open.due_ms = std::min(open.due_ms, now.steady_ms);
  if (open.unmarked->empty()) return;
  const TransactionMarker marker{.producer_id = decided.producer.id,
                                 .producer_epoch = decided.producer.epoch,
                                 .coordinator_epoch = epoch_,
                                 .commit = decided.state == TransactionState::kPrepareCommit,
                                 .second_version = decided.second_version};
  output_.markers.push_back({id, marker, decided.partitions});
}

void TransactionCoordinator::OnApplied(std::uint64_t proposal, CoordinatorTime now) {
  auto found = writes_.extract(proposal);
  KRONIKA_CHECK(!found.empty());
  Write& write = found.mapped();
  Busy& busy = busy_[write.id];
  busy.writing = false;
  if (write.completes) busy.open.reset();
  const TransactionState state = applied_.Find(write.id).state;
  if (state == TransactionState::kPrepareCommit) ++counters_.commits;
  if (state == TransactionState::kPrepareAbort) ++counters_.aborts;
  if (state == TransactionState::kPrepareAbort && busy.open && busy.open->timed_out) {
    ++counters_.timeouts;
    output_.timed_out.push_back(write.id);
  }
  for (auto& answer : write.answers) {
    answer.committed = true;
    output_.answers.push_back(std::move(answer));
  }
  Advance(write.id, now);
}

void TransactionCoordinator::OnRefused(std::uint64_t proposal, KafkaError error,
                                       CoordinatorTime now) {
  const auto found = writes_.extract(proposal);
  KRONIKA_CHECK(!found.empty());
  Busy& busy = busy_[found.mapped().id];
  busy.writing = false;
  for (const auto& answer : found.mapped().answers)
    output_.answers.push_back({answer.ticket, error});
  FailWaiting(busy, error, INT64_MAX);
  LookAgainSoon(now);
}

void TransactionCoordinator::OnMarked(const std::string& id,
                                      const std::vector<PartitionId>& partitions,
                                      CoordinatorTime now) {
  Busy& busy = busy_[id];
  KRONIKA_CHECK(busy.open && busy.open->unmarked);
  for (const PartitionId& partition : partitions) busy.open->unmarked->erase(partition);
  Advance(id, now);
}

void TransactionCoordinator::OnProducerId(const std::string& id, std::int64_t producer_id,
                                          CoordinatorTime now) {
  Busy& busy = busy_[id];
  busy.awaits_producer_id = false;
  busy.fresh_producer_id = producer_id;
  if (producer_id >= 0) return Advance(id, now);
  FailWaiting(busy, KafkaError::kCoordinatorNotAvailable, INT64_MAX);
  LookAgainSoon(now);
}

void TransactionCoordinator::FailWaiting(Busy& busy, KafkaError error, std::int64_t since_ms_max) {
  while (!busy.waiting.empty() && busy.waiting.front().since_ms <= since_ms_max) {
    output_.answers.push_back({busy.waiting.front().ticket, error});
    busy.waiting.pop_front();
  }
}

void TransactionCoordinator::LookAgainSoon(CoordinatorTime now) {
  look_ms_ = std::min(look_ms_, now.steady_ms + options_.wait_ms);
}

std::int64_t TransactionCoordinator::NextDeadline() const {
  return std::min({look_ms_, busy_.empty() ? INT64_MAX : abort_ms_, expiry_ms_});
}

void TransactionCoordinator::Tick(CoordinatorTime now) {
  if (now.steady_ms >= abort_ms_) FindTimedOut(now);
  if (now.steady_ms >= expiry_ms_) ExpireIds(now);
  if (now.steady_ms < look_ms_) return;
  look_ms_ = INT64_MAX;
  for (auto at = busy_.begin(); at != busy_.end();) {
    FailWaiting(at->second, KafkaError::kConcurrentTransactions, now.steady_ms - options_.wait_ms);
    const std::string id = (at++)->first;
    Advance(id, now);
  }
}

void TransactionCoordinator::FindTimedOut(CoordinatorTime now) {
  abort_ms_ = now.steady_ms + options_.abort_interval_ms;
  for (auto& [id, busy] : busy_) {
    if (!busy.open || busy.open->unmarked || now.steady_ms <= busy.open->due_ms) continue;
    busy.open->timed_out = true;
    look_ms_ = now.steady_ms;
  }
}

void TransactionCoordinator::ExpireIds(CoordinatorTime now) {
  const TransactionMap::Ids& ids = applied_.ids();
  auto at = ids.lower_bound(expiry_from_);
  for (int seen = 0; at != ids.end() && seen < kIdsPerExpiryStep; ++at, ++seen) {
    const bool unused =
        now.may_expire && at->second.updated_ms <= now.wall_ms - options_.id_expiration_ms;
    if (unused && !busy_.contains(at->first)) Propose({.id = at->first}, {StoredTransaction{}});
  }
  expiry_from_ = at == ids.end() ? std::string() : at->first;
  expiry_ms_ = now.steady_ms + (at == ids.end() ? options_.id_check_interval_ms : kExpiryStepMs);
}

bool TransactionCoordinator::HasMarker(std::string_view id, PartitionId partition) const {
  const auto found = busy_.find(id);
  if (found == busy_.end() || !found->second.open || !applied_.Find(id).decided()) return false;
  const auto& unmarked = found->second.open->unmarked;
  return unmarked && !unmarked->contains(partition);
}

CommitProgress TransactionCoordinator::Commits() const {
  const auto is_commit = [](const Waiting& waiting) {
    const auto* end = std::get_if<EndTransactionCall>(&waiting.call);
    return end != nullptr && end->commit;
  };
  CommitProgress out{.epoch = epoch_, .decisions = counters_.commits + counters_.resumed};
  for (const auto& [proposal, write] : writes_) out.deciding = out.deciding || write.commits;
  for (const auto& [id, busy] : busy_) {
    out.deciding = out.deciding || std::ranges::any_of(busy.waiting, is_commit);
    const StoredTransaction& stored = applied_.Find(id);
    if (stored.state != TransactionState::kPrepareCommit) continue;
    for (const auto& [topic_id, topic] : stored.partitions.topics) {
      for (const std::int32_t number : topic.partitions) {
        if (!HasMarker(id, {topic_id, number})) out.unmarked_topics.insert(topic.name);
      }
    }
  }
  return out;
}

void TransactionCoordinator::AddTo(TransactionGauges& gauges, CoordinatorTime now) const {
  gauges.ids += applied_.ids().size();
  for (const auto& [id, busy] : busy_) {
    if (!busy.open) continue;
    ++gauges.open;
    if (busy.open->unmarked) gauges.markers_pending += busy.open->unmarked->size();
    gauges.oldest_ms = std::max(gauges.oldest_ms, now.steady_ms - busy.open->since_ms);
    gauges.overdue_ms = std::max(gauges.overdue_ms, now.steady_ms - busy.open->due_ms);
  }
}

}  // namespace kronika::broker
