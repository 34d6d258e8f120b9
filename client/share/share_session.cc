// ShareSession; see share_session.h.
#include "client/share/share_session.h"

#include <algorithm>
#include <utility>

#include "client/fetcher.h"
#include "proto/kafka/share_acknowledge.h"
#include "proto/kafka/share_fetch.h"

namespace kronika::client {
namespace {

constexpr std::int32_t kClosingEpoch = -1;
constexpr std::int32_t kShareFetchBytesMax = 8 << 20;

// The part of a request about `partition`; added if it has none.
auto& RequestPartOf(auto& request, const Uuid& topic_id, std::int32_t partition) {
  if (request.topics.empty()) request.topics.emplace_back().topic_id = topic_id;
  auto& parts = request.topics.front().partitions;
  for (auto& part : parts) {
    if (part.partition_index == partition) return part;
  }
  parts.emplace_back().partition_index = partition;
  return parts.back();
}

// `check` of the part of an answer about `partition`.
Status CheckAnswerPart(const auto& answer, std::int32_t partition, const auto& check) {
  if (!answer) return std::unexpected(answer.error());
  for (const auto& topic : answer->responses) {
    for (const auto& part : topic.partitions) {
      if (part.partition_index == partition) return check(part);
    }
  }
  return Fail(ErrorCode::kCorruption, "a partition is missing from the broker's response");
}

}  // namespace

template <class Request>
Result<typename Request::Response> ShareSession::Call(Request request, const Pending& sent,
                                                      Milliseconds wait) {
  request.group_id = setup_.member.group();
  request.member_id = setup_.member.id();
  for (const auto& [partition, ranges] : sent) {
    auto& batches = RequestPartOf(request, setup_.topic_id, partition).acknowledgement_batches;
    for (const auto& [first, range] : ranges) {
      const std::int8_t type = std::to_underlying(range.type);
      if (batches.empty() || batches.back().last_offset != first - 1 ||
          batches.back().acknowledge_types.front() != type)
        batches.push_back({.first_offset = first, .acknowledge_types = {type}});
      batches.back().last_offset = range.last;
    }
  }
  epoch_ = 0;
  KRONIKA_ASSIGN(const auto connection, setup_.cluster.To(setup_.broker));
  auto answer = connection->Call(request, setup_.cluster.RequestDeadline() + wait);
  if (!answer) {
    setup_.cluster.Drop(setup_.broker);
    return answer;
  }
  KRONIKA_TRY(CheckPart(*answer, "share group " + setup_.member.group()));
  epoch_ = request.share_session_epoch == INT32_MAX ? 1 : request.share_session_epoch + 1;
  return answer;
}

Status ShareSession::Show(const auto& fetched, Milliseconds lock, const OnShareRecord& on_record) {
  const std::int32_t partition = fetched.partition_index;
  KRONIKA_TRY(CheckPart(fetched, Where(partition)));
  if (!fetched.records) return {};
  auto acquired = fetched.acquired_records.begin();
  const auto end = fetched.acquired_records.end();
  std::int64_t next = 0;  // what lies below was shown, or is a gap
  const auto pass_to = [&](std::int64_t offset) {
    for (; acquired != end; ++acquired) {
      const std::int64_t first = std::max(next, acquired->first_offset);
      const std::int64_t last = std::min(offset - 1, acquired->last_offset);
      if (first <= last) pending_[partition][first] = {.last = last};
      if (acquired->last_offset >= offset) break;
    }
  };
  auto read = ReadRecords(Flatten(*fetched.records), 0, [&](const auto& batch, const auto& record) {
    if (batch.control() || record.offset == INT64_MAX) return;
    pass_to(record.offset);
    next = record.offset + 1;
    if (acquired != end && acquired->first_offset <= record.offset)
      on_record({partition, acquired->delivery_count, lock, batch, record});
  });
  if (!read)
    return Fail(read.error().code, read.error().text, Where(partition) + " " + read.error().where);
  pass_to(read->next_offset);
  return {};
}

Status ShareSession::Fetch(const ShareLimits& limits, Milliseconds wait_max,
                           const OnShareRecord& on_record) {
  if (epoch_ == 0) {
    Commit();  // a request that opens a session may carry none
    in_session_.clear();
  }
  kafka::ShareFetchRequest request;
  request.share_session_epoch = epoch_;
  request.max_wait_ms = static_cast<std::int32_t>(wait_max.count());
  request.min_bytes = 1;
  request.max_bytes = kShareFetchBytesMax;
  request.max_records = request.batch_size = limits.records_max;
  request.share_acquire_mode = limits.exact ? 1 : 0;
  for (const std::int32_t partition : partitions_) {
    if (in_session_.erase(partition) == 0) RequestPartOf(request, setup_.topic_id, partition);
  }
  if (!in_session_.empty()) {
    auto& forgotten = request.forgotten_topics_data.emplace_back();
    forgotten.topic_id = setup_.topic_id;
    forgotten.partitions.assign(in_session_.begin(), in_session_.end());
  }
  in_session_ = partitions_;
  const Pending sent = std::exchange(pending_, {});
  const auto answer = Call(std::move(request), sent, wait_max);
  Tell(sent, [&](std::int32_t partition) {
    return CheckAnswerPart(answer, partition, [&](const auto& part) -> Status {
      if (part.acknowledge_error_code == kafka::KafkaError::kNone) return {};
      return std::unexpected(FromKafka(part.acknowledge_error_code, Where(partition),
                                       part.acknowledge_error_message.value_or("")));
    });
  });
  if (!answer) return std::unexpected(answer.error());
  const Milliseconds lock(answer->acquisition_lock_timeout_ms);
  Status status;
  for (const auto& topic : answer->responses) {
    for (const auto& fetched : topic.partitions) {
      if (Status shown = Show(fetched, lock, on_record); status) status = std::move(shown);
    }
  }
  return status;
}

void ShareSession::Acknowledge(std::int32_t partition, std::int64_t offset, AcknowledgeType type) {
  pending_[partition][offset] = {.last = offset, .type = type};
}

bool ShareSession::HasStrayAcknowledgements() const {
  return std::ranges::any_of(
      pending_, [this](const auto& each) { return !partitions_.contains(each.first); });
}

void ShareSession::Commit() {
  if (!pending_.empty()) SendAcknowledgements(epoch_);
}

void ShareSession::Close() {
  SendAcknowledgements(kClosingEpoch);
}

void ShareSession::SendAcknowledgements(std::int32_t epoch) {
  const Pending sent = std::exchange(pending_, {});
  if (epoch_ == 0) {
    return Tell(sent, [this](std::int32_t partition) -> Status {
      return std::unexpected(FromKafka(kafka::KafkaError::kShareSessionNotFound, Where(partition)));
    });
  }
  kafka::ShareAcknowledgeRequest request;
  request.share_session_epoch = epoch;
  const auto answer = Call(std::move(request), sent, Milliseconds(0));
  Tell(sent, [&](std::int32_t partition) {
    return CheckAnswerPart(answer, partition,
                           [&](const auto& part) { return CheckPart(part, Where(partition)); });
  });
}

void ShareSession::Tell(const Pending& sent,
                        const std::function<Status(std::int32_t)>& outcome_of) const {
  for (const auto& [partition, ranges] : sent) {
    Acknowledged told{.partition = partition, .outcome = outcome_of(partition)};
    for (const auto& [first, range] : ranges) {
      if (range.type != AcknowledgeType::kGap) told.offsets.push_back(first);
    }
    if (!told.offsets.empty()) setup_.on_acknowledged(told);
  }
}

std::string ShareSession::Where(std::int32_t partition) const {
  return setup_.topic + "-" + std::to_string(partition);
}

}  // namespace kronika::client
