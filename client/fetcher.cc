// Reading records; see fetcher.h.
#include "client/fetcher.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/bytes.h"
#include "proto/kafka/fetch.h"
#include "wal/marker.h"

namespace kronika::client {
namespace {

using kafka::KafkaError;

constexpr kafka::VersionRange kFetchWithTopicNames{11, 12};
constexpr kafka::VersionRange kWithTopicIds{11, 17};

bool HealedByNewMetadata(KafkaError error) {
  switch (error) {
    case KafkaError::kNotLeaderOrFollower:
    case KafkaError::kLeaderNotAvailable:
    case KafkaError::kReplicaNotAvailable:
    case KafkaError::kFencedLeaderEpoch:
    case KafkaError::kUnknownLeaderEpoch:
    case KafkaError::kUnknownTopicId:
    case KafkaError::kUnknownTopicOrPartition:
    case KafkaError::kOffsetNotAvailable:
    case KafkaError::kKafkaStorageError:
      return true;
    default:
      return false;
  }
}

}  // namespace

Status SendFetch(Connection& connection, const FetchCall& call, Moment deadline) {
  const auto wanted = call.topic_id.IsZero() ? kFetchWithTopicNames : kWithTopicIds;
  KRONIKA_ASSIGN(auto version, connection.VersionOf(kafka::ApiKey::kFetch, wanted));
  kafka::FetchRequest request;
  request.max_wait_ms = static_cast<std::int32_t>(call.wait_max.count());
  request.min_bytes = call.bytes_min;
  request.max_bytes = call.bytes_max;
  request.isolation_level = call.committed_only ? 1 : 0;
  auto& topic = request.topics.emplace_back();
  topic.topic = call.topic;
  topic.topic_id = call.topic_id;
  for (const auto& each : call.partitions) {
    auto& partition = topic.partitions.emplace_back();
    partition.partition = each.partition;
    partition.fetch_offset = each.offset;
    partition.partition_max_bytes = call.partition_bytes_max;
  }
  return connection.Send(request, version, deadline);
}

Result<std::vector<Fetched>> ReceiveFetch(Connection& connection, Moment deadline) {
  KRONIKA_ASSIGN(auto answer, connection.Receive<kafka::FetchResponse>(deadline));
  if (answer.error_code != KafkaError::kNone) {
    return std::unexpected(FromKafka(answer.error_code, connection.address().Describe()));
  }
  std::vector<Fetched> out;
  for (const auto& topic : answer.responses) {
    for (const auto& each : topic.partitions) {
      out.push_back({.partition = each.partition_index,
                     .error = each.error_code,
                     .high_watermark = each.high_watermark,
                     .log_start_offset = each.log_start_offset,
                     .records = each.records ? Flatten(*each.records) : Slice()});
      if (!each.aborted_transactions) continue;
      for (const auto& aborted : *each.aborted_transactions)
        out.back().aborted.emplace(aborted.first_offset, aborted.producer_id);
    }
  }
  return out;
}

Status CheckMessageFormat(Bytes records) {
  constexpr std::size_t kFormatAt = 16;  // in every format: behind offset, length and four bytes
  if (records.size() <= kFormatAt || records[kFormatAt] >= std::byte{2}) return {};
  // Zeros are what a preallocated file ends with.
  if (std::ranges::all_of(records.first(kFormatAt),
                          [](std::byte each) { return each == std::byte{}; }))
    return {};
  return Fail(ErrorCode::kUnsupported,
              fmt::format("message format {}, from before Kafka 0.11, is not supported: delete "
                          "those records, or copy the topic with MirrorMaker, which converts them",
                          std::to_integer<int>(records[kFormatAt])),
              fmt::format("batch at offset {}", LoadBe<std::int64_t>(records.data())));
}

Result<RecordsRead> ReadRecords(const Slice& records, std::int64_t from,
                                const OnRecord& on_record) {
  RecordsRead out{.next_offset = from};
  for (Bytes left = records.bytes();;) {
    KRONIKA_TRY(CheckMessageFormat(left));
    if (left.size() < wal::kBatchHeaderBytes) break;
    KRONIKA_ASSIGN(const auto size, wal::ParseBatchHeader(left));
    if (size.total_bytes > left.size()) break;
    const std::string where = "batch at offset " + std::to_string(size.base_offset);
    const auto header = wal::ParseCheckedBatch(left);
    if (!header) return Fail(ErrorCode::kCorruption, header.error().text, where);
    const Bytes batch = left.first(header->total_bytes);
    wal::RecordReader reader(batch, *header);
    for (;;) {
      const auto record = reader.Next();
      if (!record) return Fail(ErrorCode::kCorruption, record.error().text, where);
      if (*record == nullptr) break;
      if ((*record)->offset < from) continue;
      ++out.records;
      on_record(*header, **record);
    }
    out.next_offset = std::max(out.next_offset, header->next_offset());
    left = left.subspan(header->total_bytes);
  }
  return out;
}

Result<std::vector<FetchedBatch>> BatchesOf(const Slice& records, std::int64_t to) {
  std::vector<FetchedBatch> out;
  for (std::size_t at = 0;;) {
    KRONIKA_TRY(CheckMessageFormat(records.bytes().subspan(at)));
    if (at + wal::kBatchHeaderBytes > records.size()) break;
    KRONIKA_ASSIGN(const auto header, wal::ParseBatchHeader(records.bytes().subspan(at)));
    if (at + header.total_bytes > records.size()) break;
    out.push_back({header, records.Sub(at, header.total_bytes)});
    if (header.next_offset() >= to) break;
    at += header.total_bytes;
  }
  return out;
}

Result<std::set<std::int64_t>> AbortedBatches(const Fetched& fetched) {
  std::set<std::int64_t> out;
  if (fetched.aborted.empty()) return out;
  std::set<std::int64_t> producers;  // between the first offset of an aborted one and its marker
  auto next = fetched.aborted.begin();
  KRONIKA_ASSIGN(const auto batches, BatchesOf(fetched.records));
  for (const auto& [header, batch] : batches) {
    for (; next != fetched.aborted.end() && next->first <= header.last_offset(); ++next)
      producers.insert(next->second);
    if (!header.transactional() || !producers.contains(header.producer_id)) continue;
    if (!header.control()) {
      out.insert(header.base_offset);
    } else if (const auto marker = wal::ParseMarker(batch.bytes(), header);
               marker && !marker->commit) {
      producers.erase(header.producer_id);
    }
  }
  return out;
}

Result<RecordsRead> ReadVisibleRecords(const Fetched& fetched, std::int64_t from,
                                       const OnRecord& on_record) {
  KRONIKA_ASSIGN(const auto aborted, AbortedBatches(fetched));
  return ReadRecords(fetched.records, from, [&](const auto& batch, const auto& record) {
    if (!batch.control() && !aborted.contains(batch.base_offset)) on_record(batch, record);
  });
}

std::map<std::int32_t, FetchCall> TopicReader::ByLeader() const {
  std::map<std::int32_t, FetchCall> calls;
  for (const auto& [index, offset] : positions_) {
    const auto* partition = info_.Find(index);
    if (partition == nullptr || partition->leader < 0) continue;
    auto [call, is_new] = calls.try_emplace(partition->leader, limits);
    call->second.topic = topic_;
    call->second.topic_id = info_.id;
    call->second.partitions.push_back({.partition = index, .offset = offset});
  }
  return calls;
}

Status TopicReader::Round(const OnPartitionRecord& on_record) {
  if (stale_) {
    auto info = cluster_.DescribeTopic(topic_);
    if (!info) return NobodyTells(std::move(info).error());
    info_ = std::move(*info);
    stale_ = false;
  }
  trouble_.reset();
  const auto calls = ByLeader();
  std::vector<std::int32_t> asked;
  for (const auto& [leader, call] : calls) {
    auto connection = cluster_.To(leader);
    if (!connection && connection.error().code == ErrorCode::kUnsupported) {
      return std::unexpected(std::move(connection).error());
    }
    Status sent = connection ? SendFetch(**connection, call, cluster_.RequestDeadline())
                             : std::unexpected(connection.error());
    if (sent) {
      asked.push_back(leader);
    } else {
      LoseLeader(leader, sent.error());
    }
  }
  // Every answer is received, also after an error: the next request would find it in its own place.
  Status taken;
  for (const auto leader : asked) {
    auto connection = cluster_.To(leader);
    if (!connection) continue;
    auto answer = ReceiveFetch(**connection, cluster_.RequestDeadline());
    if (!answer) {
      LoseLeader(leader, answer.error());
      continue;
    }
    for (const auto& fetched : *answer) {
      if (taken) taken = Take(fetched, on_record);
    }
  }
  if (!taken) return taken;
  if (trouble_ && trouble_->code == ErrorCode::kDenied) return std::unexpected(*trouble_);
  if (asked.empty()) stale_ = true;
  EndRound();
  return {};
}

// Brokers that are away for a moment are trouble of this round; an answer is final.
Status TopicReader::NobodyTells(Error why) {
  switch (why.code) {
    case ErrorCode::kIo:
    case ErrorCode::kTimedOut:
    case ErrorCode::kUnavailable:
      trouble_ = std::move(why);
      AskAgainLater();
      return {};
    default:
      return std::unexpected(std::move(why));
  }
}

void TopicReader::LoseLeader(std::int32_t leader, const Error& why) {
  cluster_.Drop(leader);
  stale_ = true;
  if (why.code == ErrorCode::kDenied) trouble_ = why;
  Trouble({why.code,
           "its leader, broker " + std::to_string(leader) + ", does not respond: " + why.Describe(),
           "topic " + topic_});
}

void TopicReader::Trouble(Error why) {
  if (!trouble_) trouble_ = std::move(why);
}

void TopicReader::EndRound() {
  for (const auto& [index, offset] : positions_) {
    const auto* partition = info_.Find(index);
    if (partition != nullptr && partition->leader >= 0) continue;
    stale_ = true;
    Trouble({ErrorCode::kUnavailable, "the partition has no leader",
             topic_ + "-" + std::to_string(index)});
  }
  if (!trouble_) {
    stuck_since_.reset();
    if (stale_) Pause(cluster_.options().retry_pause);
    return;
  }
  AskAgainLater();
}

void TopicReader::AskAgainLater() {
  if (!stuck_since_) stuck_since_ = Now();
  cluster_.PauseAfter(*trouble_);
}

std::optional<Error> TopicReader::StuckFor(Milliseconds patience) const {
  if (!stuck_since_ || Now() - *stuck_since_ < patience) return std::nullopt;
  return trouble_;
}

Status TopicReader::Take(const Fetched& fetched, const OnPartitionRecord& on_record) {
  const std::string where = topic_ + "-" + std::to_string(fetched.partition);
  if (HealedByNewMetadata(fetched.error)) {
    stale_ = true;
    Trouble(FromKafka(fetched.error, where));
    return {};
  }
  if (fetched.error == KafkaError::kOffsetOutOfRange) {
    return Fail(
        ErrorCode::kNotFound,
        "the partition has no record at offset " + std::to_string(positions_[fetched.partition]) +
            " (deleted, or not written yet); `kronika topic describe` shows the valid offsets",
        where);
  }
  if (fetched.error != KafkaError::kNone) return std::unexpected(FromKafka(fetched.error, where));
  bytes_ += fetched.records.size();
  std::int64_t& position = positions_[fetched.partition];
  auto read = ReadVisibleRecords(fetched, position, [&](const auto& header, const auto& record) {
    on_record(fetched.partition, header, record);
  });
  if (!read) {
    Error error = std::move(read).error();
    error.where = where + " " + error.where;
    return std::unexpected(std::move(error));
  }
  position = read->next_offset;
  return {};
}

}  // namespace kronika::client
