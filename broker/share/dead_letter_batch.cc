// See dead_letter_batch.h.
#include "broker/share/dead_letter_batch.h"

#include <array>
#include <utility>

#include "wal/record_builder.h"

namespace kronika::broker {
namespace {

constexpr std::string_view kDeadLetterPrefix = "__dlq.errors.";

std::string_view MessageOf(DeadLetterCause cause) {
  switch (cause) {
    case DeadLetterCause::kRejected:
      return "Offset rejected by client.";
    case DeadLetterCause::kExhausted:
      return "Offset delivery count exceeded the threshold.";
    case DeadLetterCause::kExpired:
      return "Offset expired.";
    case DeadLetterCause::kNone:
      break;
  }
  return "";
}

// The records of a window, asked for by ascending offsets.
class OriginalRecords {
 public:
  explicit OriginalRecords(const ReadWindow& window) : left_(window.batches) {}

  // Good until the next call. Null: the log has no such record.
  const wal::RecordView* Find(std::int64_t offset) {
    for (; !left_.empty() && left_.front().header.last_offset() < offset; left_ = left_.subspan(1))
      reader_.reset();
    if (left_.empty()) return nullptr;
    if (!reader_) {
      reader_.emplace(left_.front().bytes.bytes(), left_.front().header);
      record_ = reader_->Next().value_or(nullptr);
    }
    while (record_ != nullptr && record_->offset < offset)
      record_ = reader_->Next().value_or(nullptr);
    return record_ != nullptr && record_->offset == offset ? record_ : nullptr;
  }

 private:
  std::span<const ReadWindow::Batch> left_;
  std::optional<wal::RecordReader> reader_;  // of the first of these
  const wal::RecordView* record_ = nullptr;
};

std::optional<std::string_view> OptionalText(std::optional<Bytes> bytes) {
  return bytes ? std::optional(AsText(*bytes)) : std::nullopt;
}

// Its delivery times would hide it in the dead-letter topic, too.
wal::NewRecord WithOriginal(wal::NewRecord letter, const wal::RecordView& original) {
  letter.key = OptionalText(original.key);
  letter.value = OptionalText(original.value);
  for (const auto& [key, value] : wal::ParseHeaders(original)) {
    if (!key.starts_with(kDeadLetterPrefix) && key != wal::kDeliverAtHeader &&
        key != wal::kExpiresAtHeader)
      letter.headers.emplace_back(key, OptionalText(value));
  }
  return letter;
}

std::size_t RecordBytesMax(const wal::NewRecord& record) {
  constexpr std::size_t kLengthBytes = 5;
  std::size_t out = (6 * kLengthBytes) + record.key.value_or("").size();
  out += record.value.value_or("").size();
  for (const auto& [key, value] : record.headers)
    out += (2 * kLengthBytes) + key.size() + value.value_or("").size();
  return out;
}

class LetterBuilder {
 public:
  explicit LetterBuilder(const DeadLetterOrder& order) : order_(order) {
    if (order.originals) originals_.emplace(*order.originals);
  }

  // False: it is left for the next batch.
  bool Add(std::int64_t offset, const Unfinished& due) {
    if (out_.count >= order_.count_max) return false;
    if (order_.originals && !order_.originals->Covers(offset)) return false;
    const std::array numbers = {std::to_string(order_.route.source_partition),
                                std::to_string(offset), std::to_string(due.deliveries),
                                std::to_string(order_.term.value)};
    const wal::NewRecord bare{.timestamp = order_.wall_ms,
                              .headers = {{"__dlq.errors.topic", order_.route.source_topic},
                                          {"__dlq.errors.partition", numbers[0]},
                                          {"__dlq.errors.offset", numbers[1]},
                                          {"__dlq.errors.group", order_.group},
                                          {"__dlq.errors.delivery.count", numbers[2]},
                                          {"__dlq.errors.message", MessageOf(due.dead_letter)},
                                          {"__dlq.errors.leader.epoch", numbers[3]}}};
    const wal::RecordView* original = originals_ ? originals_->Find(offset) : nullptr;
    const wal::NewRecord whole = original != nullptr ? WithOriginal(bare, *original) : bare;
    const bool fits =
        builder_.uncompressed_bytes() + RecordBytesMax(whole) <= order_.route.batch_bytes_max;
    if (!fits && out_.count > 0) return false;
    builder_.Add(fits ? whole : bare);
    if (originals_ && (original == nullptr || !fits)) ++out_.without_record;
    ++out_.count;
    if (out_.records.empty() || out_.records.back().end != offset)
      out_.records.push_back({offset, offset});
    ++out_.records.back().end;
    return true;
  }

  DeadLetterBatch Build() {
    out_.bytes = builder_.Build();
    return std::move(out_);
  }

 private:
  const DeadLetterOrder& order_;
  std::optional<OriginalRecords> originals_;
  wal::RecordBuilder builder_{wal::RecordBuilder::Options()};
  DeadLetterBatch out_;
};

}  // namespace

DeadLetterBatch BuildDeadLetters(const DeadLetterOrder& order) {
  LetterBuilder builder(order);
  for (const auto& [range, due] : order.records) {
    for (std::int64_t offset = range.first; offset < range.end; ++offset) {
      if (!builder.Add(offset, due)) return builder.Build();
    }
  }
  return builder.Build();
}

}  // namespace kronika::broker
