// TopicClient: the registry's Kafka requests about the topic _schemas, which go to its leader.
//
// Blocking; one thread at a time. After an error it looks for the leader again.
#pragma once

#include <optional>
#include <vector>

#include "client/fetcher.h"
#include "services/registry/state/records.h"

namespace kronika::registry {

inline constexpr client::Milliseconds kTopicRequestTimeout{4000};

struct ConditionalAppend {
  Uuid topic_id;
  std::int64_t expected_end = 0;
  std::vector<Record> records;
};

class TopicClient {
 public:
  // `options` has a relay in the cluster's name.
  explicit TopicClient(client::ClientOptions options) : cluster_(std::move(options)) {}

  // Waits up to a second for a record. The partition's error is in the result only if it is
  // OFFSET_OUT_OF_RANGE.
  Result<client::Fetched> Fetch(const Uuid& topic_id, std::int64_t offset);
  Result<std::int64_t> LogStart();
  // A quorum confirms the leader after the request has arrived (C1).
  Result<std::int64_t> ConfirmedEnd();

  // True: the records are committed at the expected end. False: another write came first, and these
  // will never be appended. kTimedOut: unknown. After any other error they were not appended.
  Result<bool> Append(const ConditionalAppend& append, client::Moment deadline);

  // Both leave the topic marked as the registry's. It is no error if the topic exists.
  // `brokers` is the number of those that may get replicas, whether they are live or not.
  Status CreateTopic(std::size_t brokers);
  Status AdoptTopic();

 private:
  Result<std::int32_t> Leader();
  Result<std::int64_t> ListOffset(std::int64_t timestamp);
  Status Produce(const ConditionalAppend& append, const Slice& batch);
  Result<bool> IsInLog(const ConditionalAppend& append, const Slice& batch);
  std::unexpected<Error> ForgetLeader(Error why);

  client::Cluster cluster_;
  std::optional<std::int32_t> leader_;
};

}  // namespace kronika::registry
