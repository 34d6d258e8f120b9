// The half of a Produce request that runs in a shard: it hands the request's batches for that shard
// to their partitions, and answers once for all of them.
//
// On the shard's loop.
// 1. The batches reach their partitions inside the call, so appends keep the order of arrival.
// 2. The shard keeps the time limit. A batch that is late has REQUEST_TIMED_OUT, though it may
//    still be committed, and the others keep their results.
// 3. Each refusal is noted in the shard's RefusedBatches, also after the answer.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/kafka/quota/throttle.h"
#include "broker/kafka/request/shard/shard_services.h"

namespace kronika::broker {

struct BatchToAppend {
  SentBatch sent;
  Slice batch;
  bool is_transactional = false;
  std::optional<std::int64_t> expected_end = std::nullopt;
  // Not null: in place of `batch`, and not an append.
  std::unique_ptr<RestoreRequest> restore = nullptr;
  // Not null: the result, if the shard has the partition at all.
  std::unique_ptr<AppendResult> refusal = nullptr;
};

// What the batches of a request have in common.
struct AppendRules {
  Acks acks = Acks::kAll;
  std::int16_t version = 0;
  std::int32_t timeout_ms = 0;
  std::optional<Duration> time_limit = std::nullopt;
  std::uint64_t connection = 0;
  std::string transactional_id = {};
  RemoteWork work = RemoteWork();
};

// The results are in the order of `batches`, which is not empty.
void AppendInShard(ShardServices& shard, std::vector<BatchToAppend> batches, AppendRules rules,
                   Callback<std::vector<AppendResult>> done);

}  // namespace kronika::broker
