// See producer_state.h.
#include "broker/partition/state/producer_state.h"

#include <fmt/core.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "base/bytes.h"
#include "base/planted.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kBatchesKept = 5;  // as many as a client may have in flight
constexpr std::uint8_t kVersion = 1;
constexpr std::size_t kProducerBytesMin = 31;

bool Follows(std::int32_t first, std::int32_t last) {
  if (last == std::numeric_limits<std::int32_t>::max()) return first == 0;
  return first == last + 1;
}

}  // namespace

ProducerState::Batch ProducerState::ToBatch(const wal::BatchHeader& header) {
  return {header.base_sequence, header.last_sequence(), header.base_offset, header.max_timestamp};
}

KafkaError ProducerStanding::Check(const TransactionMarker& marker) const {
  const bool next_has_begun = in_transaction && !marker.Ends(epoch);
  if (marker.producer_epoch < epoch || next_has_begun) return KafkaError::kInvalidProducerEpoch;
  if (marker.coordinator_epoch < coordinator_epoch)
    return KafkaError::kTransactionCoordinatorFenced;
  return KafkaError::kNone;
}

ProducerState::History ProducerState::HistoryOf(std::int64_t producer_id,
                                                std::int64_t expiration_ms) const {
  History out;
  const auto known = applied_.find(producer_id);
  if (known != applied_.end() && IsKnown(known->second, expiration_ms))
    out.applied = &known->second;
  const auto in_flight = appended_.find(producer_id);
  if (in_flight != appended_.end()) out.appended = &in_flight->second;
  return out;
}

ProducerStanding ProducerState::History::Standing() const {
  ProducerStanding out;
  if (applied) {
    out.epoch = applied->epoch;
    if (!applied->batches.empty()) {
      out.last_sequence = applied->batches.back().last_sequence;
      out.last_offset = applied->batches.back().base_offset;
    }
    out.coordinator_epoch = applied->coordinator_epoch;
    out.in_transaction = applied->in_transaction();
  }
  if (!appended) return out;
  for (const Appended& next : *appended) {
    if (next.epoch != out.epoch || next.batch.last_sequence != wal::kNoSequence) {
      out.last_sequence = next.batch.last_sequence;
      out.last_offset = next.batch.base_offset;
    }
    out.epoch = next.epoch;
    out.coordinator_epoch = std::max(out.coordinator_epoch, next.coordinator_epoch);
    out.in_transaction = next.in_transaction;
  }
  return out;
}

std::optional<ProducerDuplicate> ProducerState::History::FindDuplicate(
    const wal::BatchHeader& batch) const {
  if (batch.base_sequence == wal::kNoSequence) return std::nullopt;
  const auto same = [wanted = ToBatch(batch)](const Batch& other) {
    return other.first_sequence == wanted.first_sequence &&
           other.last_sequence == wanted.last_sequence;
  };
  if (applied && applied->epoch == batch.producer_epoch) {
    const auto first = std::ranges::find_if(applied->batches, same);
    if (first != applied->batches.end() && !KRONIKA_PLANTED("duplicate-appended-twice"))
      return ProducerDuplicate{first->base_offset, first->timestamp, std::nullopt};
  }
  if (!appended) return std::nullopt;
  for (const Appended& first : *appended) {
    if (first.epoch == batch.producer_epoch && same(first.batch))
      return ProducerDuplicate{first.batch.base_offset, first.batch.timestamp, first.index};
  }
  return std::nullopt;
}

ProducerStanding ProducerState::StandingOf(std::int64_t producer_id,
                                           std::int64_t expiration_ms) const {
  return HistoryOf(producer_id, expiration_ms).Standing();
}

ProducerVerdict ProducerState::Check(const wal::BatchHeader& batch,
                                     std::int64_t expiration_ms) const {
  if (!batch.has_producer_id()) return {};
  const History history = HistoryOf(batch.producer_id, expiration_ms);
  if (const auto duplicate = history.FindDuplicate(batch)) return *duplicate;
  const ProducerStanding standing = history.Standing();
  if (batch.producer_epoch < standing.epoch) return KafkaError::kInvalidProducerEpoch;
  if (!standing.known() || batch.base_sequence == wal::kNoSequence) return {};
  const bool in_order = batch.producer_epoch > standing.epoch
                            ? batch.base_sequence == 0
                            : Follows(batch.base_sequence, standing.last_sequence);
  if (!in_order) return KafkaError::kOutOfOrderSequenceNumber;
  if (standing.in_transaction && !batch.transactional()) return KafkaError::kInvalidTxnState;
  return {};
}

void ProducerState::Append(Index index, const wal::BatchHeader& batch,
                           std::int32_t coordinator_epoch) {
  if (!batch.has_producer_id()) return;
  const bool in_transaction = batch.transactional() && !batch.control();
  appended_[batch.producer_id].push_back(
      {index, batch.producer_epoch, in_transaction, coordinator_epoch, ToBatch(batch)});
}

void ProducerState::DropAppended() {
  appended_.clear();
}

void ProducerState::Record(Producer& producer, const wal::BatchHeader& header) {
  if (header.producer_epoch != producer.epoch) {
    producer.epoch = header.producer_epoch;
    producer.batches.clear();
  }
  if (header.base_sequence == wal::kNoSequence) return;
  // The leader had forgotten the producer: what came before answers no retry any more.
  const bool follows = producer.batches.empty() ||
                       Follows(header.base_sequence, producer.batches.back().last_sequence);
  if (!follows) producer.batches.clear();
  producer.batches.push_back(ToBatch(header));
  if (producer.batches.size() > kBatchesKept) producer.batches.erase(producer.batches.begin());
}

ProducerState::Producer& ProducerState::ApplyToProducer(Index index, const wal::BatchHeader& batch,
                                                        std::int64_t append_time_ms) {
  if (auto in_flight = appended_.find(batch.producer_id); in_flight != appended_.end()) {
    auto& queue = in_flight->second;
    while (!queue.empty() && queue.front().index <= index) queue.pop_front();
    if (queue.empty()) appended_.erase(in_flight);
  }
  Producer& producer = applied_[batch.producer_id];
  producer.last_append_time_ms = append_time_ms;
  Record(producer, batch);
  return producer;
}

void ProducerState::Apply(Index index, const wal::BatchHeader& batch, std::int64_t append_time_ms) {
  now_ms_ = std::max(now_ms_, append_time_ms);
  if (!batch.has_producer_id()) return;
  Producer& producer = ApplyToProducer(index, batch, append_time_ms);
  if (batch.transactional() && !producer.in_transaction()) {
    producer.transaction_first_offset = batch.base_offset;
    open_.push_back(batch.base_offset);
  }
  Shrink();
}

std::optional<std::int64_t> ProducerState::ApplyMarker(Index index, const wal::BatchHeader& marker,
                                                       std::int32_t coordinator_epoch,
                                                       std::int64_t append_time_ms) {
  now_ms_ = std::max(now_ms_, append_time_ms);
  Producer& producer = ApplyToProducer(index, marker, append_time_ms);
  producer.coordinator_epoch = coordinator_epoch;
  std::optional<std::int64_t> first_offset;
  if (producer.in_transaction()) first_offset = producer.transaction_first_offset;
  EndTransaction(producer);
  Shrink();
  return first_offset;
}

void ProducerState::EndTransaction(Producer& producer) {
  if (!producer.in_transaction()) return;
  open_.erase(std::ranges::find(open_, std::exchange(producer.transaction_first_offset, -1)));
}

void ProducerState::ForgetIdle() {
  std::erase_if(applied_, [](const auto& each) { return !each.second.in_transaction(); });
}

void ProducerState::ForgetIdleBetween(std::int64_t first, std::int64_t end) {
  for (auto it = applied_.lower_bound(first); it != applied_.end() && it->first < end;)
    it = it->second.in_transaction() ? std::next(it) : applied_.erase(it);
}

void ProducerState::ForgetCoordinatorEpochs() {
  for (auto& [id, producer] : applied_) producer.coordinator_epoch = -1;
}

void ProducerState::Shrink() {
  const std::size_t limit = options_.producers_max;
  if (applied_.size() <= limit) return;
  std::vector<std::pair<std::int64_t, std::int64_t>> by_age;
  for (const auto& [id, producer] : applied_) {
    if (!producer.in_transaction()) by_age.emplace_back(producer.last_append_time_ms, id);
  }
  std::ranges::sort(by_age);
  // An eighth at once, so that the sort is rare.
  const std::size_t drop = applied_.size() - limit + limit / 8;
  for (std::size_t i = 0; i < drop && i + 1 < by_age.size(); ++i) applied_.erase(by_age[i].second);
}

std::string ProducerState::Encode() const {
  LeWriter out;
  std::uint32_t count = 0;
  LeWriter producers;
  for (const auto& [id, producer] : applied_) {
    ++count;
    producers.Int(id).Int(producer.epoch).Int(producer.last_append_time_ms);
    producers.Int(producer.transaction_first_offset).Int(producer.coordinator_epoch);
    producers.Int(static_cast<std::uint8_t>(producer.batches.size()));
    for (const Batch& batch : producer.batches) {
      producers.Int(batch.first_sequence)
          .Int(batch.last_sequence)
          .Int(batch.base_offset)
          .Int(batch.timestamp);
    }
  }
  out.Int(kVersion).Int(now_ms_).Int(count).Raw(AsBytes(producers.out()));
  return out.Take();
}

Result<ProducerState> ProducerState::Decode(std::string_view bytes, ProducerStateOptions options) {
  auto corrupt = [](std::string text) {
    return Fail(ErrorCode::kCorruption, std::move(text), "producer state");
  };
  LeReader in(AsBytes(bytes));
  const auto version = in.Int<std::uint8_t>();
  ProducerState out(options);
  out.now_ms_ = in.Int<std::int64_t>();
  const auto count = in.Int<std::uint32_t>();
  if (!in.ok()) return corrupt("the data is truncated");
  if (version != kVersion)
    return Fail(ErrorCode::kUnsupported, "unknown version", "producer state");
  if (count > in.left() / kProducerBytesMin)
    return corrupt("the producer count exceeds the size of the data");
  for (std::uint32_t i = 0; i < count; ++i) {
    const auto id = in.Int<std::int64_t>();
    Producer producer;
    producer.epoch = in.Int<std::int16_t>();
    producer.last_append_time_ms = in.Int<std::int64_t>();
    producer.transaction_first_offset = in.Int<std::int64_t>();
    producer.coordinator_epoch = in.Int<std::int32_t>();
    const auto batches = in.Int<std::uint8_t>();
    if (batches > kBatchesKept) return corrupt("too many batches");
    for (std::uint8_t b = 0; b < batches; ++b) {
      Batch batch;
      batch.first_sequence = in.Int<std::int32_t>();
      batch.last_sequence = in.Int<std::int32_t>();
      batch.base_offset = in.Int<std::int64_t>();
      batch.timestamp = in.Int<std::int64_t>();
      producer.batches.push_back(batch);
    }
    if (!in.ok()) return corrupt("the data is truncated");
    if (!out.applied_.empty() && id <= out.applied_.rbegin()->first)
      return corrupt("ids are not ascending");
    if (producer.in_transaction()) out.open_.push_back(producer.transaction_first_offset);
    out.applied_.emplace(id, std::move(producer));
  }
  std::ranges::sort(out.open_);
  if (in.left() != 0) return corrupt("unexpected bytes after the last producer");
  return out;
}

std::map<std::int64_t, std::int64_t> ProducerState::LastBatches() const {
  std::map<std::int64_t, std::int64_t> out;
  for (const auto& [id, producer] : applied_) {
    if (!producer.batches.empty())
      out.emplace_hint(out.end(), id, producer.batches.back().base_offset);
  }
  return out;
}

std::vector<ActiveProducer> ProducerState::Active(std::int64_t expiration_ms) const {
  std::vector<ActiveProducer> out;
  for (const auto& [id, producer] : applied_) {
    if (!IsKnown(producer, expiration_ms)) continue;
    ActiveProducer& known = out.emplace_back();
    known.id = id;
    known.epoch = producer.epoch;
    known.coordinator_epoch = producer.coordinator_epoch;
    known.transaction_first_offset = producer.transaction_first_offset;
    known.last_timestamp_ms = producer.last_append_time_ms;
    if (producer.batches.empty()) continue;
    known.last_sequence = producer.batches.back().last_sequence;
    const bool marker_is_last = producer.coordinator_epoch >= 0 && !producer.in_transaction();
    if (!marker_is_last) known.last_timestamp_ms = producer.batches.back().timestamp;
  }
  return out;
}

std::string ProducerState::Describe() const {
  std::string out;
  for (const auto& [id, producer] : applied_) {
    out += fmt::format("producer {} epoch {}:", id, producer.epoch);
    for (const Batch& batch : producer.batches) {
      out += fmt::format(" {}-{}@{}", batch.first_sequence, batch.last_sequence, batch.base_offset);
    }
    if (producer.in_transaction())
      out += fmt::format(", in a transaction from {}", producer.transaction_first_offset);
    out += '\n';
  }
  for (const auto& [id, queue] : appended_) {
    for (const Appended& appended : queue) {
      out +=
          fmt::format("producer {} epoch {} appended: {}-{}@{} in entry {}\n", id, appended.epoch,
                      appended.batch.first_sequence, appended.batch.last_sequence,
                      appended.batch.base_offset, appended.index.value);
    }
  }
  return out;
}

}  // namespace kronika::broker
