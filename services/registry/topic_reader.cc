// See topic_reader.h.
#include "services/registry/topic_reader.h"

namespace kronika::registry {

Result<ViewPtr> TopicReader::Read(const History& history,
                                  client::Milliseconds tombstone_retention) {
  if (!pass_ || pass_->history != history) {
    KRONIKA_ASSIGN(const std::int64_t start, client_.LogStart());
    pass_ = {.history = history, .state = State(start), .next_offset = start};
    KRONIKA_ASSIGN(const std::int64_t end, client_.ConfirmedEnd());
    // A fetch would wait for the first record.
    if (start == end) return std::make_shared<const View>(history, pass_->state, end, parsed_);
  }
  KRONIKA_ASSIGN(const auto fetched, client_.Fetch(history.topic_id, pass_->next_offset));
  // An idle fetch takes its time, too, which is no lag.
  const auto lag = std::chrono::duration_cast<client::Milliseconds>(
      client::Now() - pass_->at_end.value_or(client::Now()) - kTopicRequestTimeout);
  if (fetched.error != kafka::KafkaError::kNone || lag > tombstone_retention) {
    pass_.reset();
    return nullptr;
  }
  const auto apply = [this](const wal::BatchHeader&, const wal::RecordView& record) {
    pass_->state.Apply(AsText(record.key.value_or(Bytes())),
                       record.value ? std::optional(AsText(*record.value)) : std::nullopt,
                       {.offset = record.offset, .timestamp_ms = record.timestamp});
    pass_->next_offset = record.offset + 1;
  };
  KRONIKA_ASSIGN(const auto read, ReadVisibleRecords(fetched, pass_->next_offset, apply));
  pass_->next_offset = read.next_offset;
  if (read.next_offset >= fetched.high_watermark) pass_->at_end = client::Now();
  if (!pass_->at_end) return nullptr;
  return std::make_shared<const View>(history, pass_->state, pass_->next_offset, parsed_);
}

}  // namespace kronika::registry
