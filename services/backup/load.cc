// See load.h.
#include "services/backup/load.h"

#include <fmt/format.h>

#include <deque>
#include <utility>

#include "proto/kafka/produce.h"
#include "services/backup/formats/remote_log.h"

namespace kronika::backup {
namespace {

constexpr kafka::VersionRange kWithRestore{9, 12};
// The leader checks and proposes a request in one turn of its loop.
constexpr std::size_t kRequestBytes = 2 << 20;
constexpr std::size_t kRequestBatches = 2048;

// Gives where the partition ends afterwards.
Result<std::int64_t> Send(Leaders& leaders, const LoadTask& task,
                          const std::deque<Batch>& batches) {
  Slices records;
  for (const Batch& batch : batches) records.push_back(batch.bytes);
  kafka::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms =
      static_cast<std::int32_t>(leaders.cluster().options().request_timeout.count() * 9 / 10);
  const std::string topic = leaders.topic().name;
  request.topic_data.emplace_back().name = topic;
  auto& data = request.topic_data.back().partition_data.emplace_back();
  data.index = task.partition;
  data.records = Flatten(records);
  data.restore = {.mark = task.mark, .log_start = task.log.start, .log_end = task.facts.end};
  if (IsAdopted(task.log)) {
    data.restore->log_start = task.log.end;
    data.restore->catalog = task.log.remote->catalog;
  }
  const std::string where = fmt::format("{}-{}", topic, task.partition);
  std::int64_t end = -1;
  const auto ask = [&](client::Connection& leader, client::Moment deadline) -> Status {
    KRONIKA_ASSIGN(const auto answer, leader.Call(request, deadline, kWithRestore));
    if (answer.responses.size() != 1 || answer.responses[0].partition_responses.size() != 1)
      return Fail(ErrorCode::kCorruption, "missing from the broker's response", where);
    const auto& told = answer.responses[0].partition_responses[0];
    end = told.base_offset;
    if (told.error_code == kafka::KafkaError::kNone) return {};
    return std::unexpected(
        client::FromKafka(told.error_code, where, told.error_message.value_or("")));
  };
  KRONIKA_TRY(leaders.Call(task.partition, ask));
  return end;
}

// Makes `window` the batches of the next request to a partition that ends at `end`.
Status Slide(DenseReader& reader, std::int64_t end, std::deque<Batch>& window, Watcher& watcher) {
  std::erase_if(window, [&](const Batch& batch) { return batch.header.base_offset < end; });
  std::size_t bytes = 0;
  for (const Batch& batch : window) bytes += batch.bytes.size();
  while (bytes < kRequestBytes && window.size() < kRequestBatches) {
    KRONIKA_ASSIGN(auto batch, reader.Next());
    if (!batch) break;
    if (batch->header.base_offset < end) {
      KRONIKA_TRY(watcher.Passed(0, 0));
      continue;
    }
    bytes += batch->bytes.size();
    window.push_back(std::move(*batch));
  }
  return {};
}

// The leader passes over the markers that it has.
Status Adopt(Leaders& leaders, const LoadTask& task) {
  for (std::int64_t end = task.log.start;;) {
    KRONIKA_ASSIGN(const auto now, Send(leaders, task, task.log.remote->markers));
    KRONIKA_TRY(leaders.watcher().Passed(0, now - end));
    if (now == task.facts.end) return {};
    if (std::exchange(end, now) == now)
      return Fail(
          ErrorCode::kCorruption,
          "the partition already contains a different log; restore under another topic name",
          task.log.folder);
  }
}

}  // namespace

Status LoadPartition(Leaders& leaders, const LoadTask& task) {
  if (IsAdopted(task.log)) return Adopt(leaders, task);
  DenseReader reader(task.log);
  std::deque<Batch> window;
  // The first request has no batches, and learns where the partition ends.
  for (std::int64_t end = task.log.start;;) {
    KRONIKA_ASSIGN(const auto now, Send(leaders, task, window));
    std::uint64_t bytes = 0;
    for (const Batch& batch : window)
      bytes += batch.header.base_offset < now ? batch.bytes.size() : 0;
    KRONIKA_TRY(leaders.watcher().Passed(bytes, now - end));
    end = now;
    if (end == task.facts.end) return {};
    KRONIKA_TRY(Slide(reader, end, window, leaders.watcher()));
    if (window.empty() || window.front().header.base_offset != end) {
      return Fail(ErrorCode::kCorruption,
                  fmt::format("no batch begins at offset {}, where the partition ends: the files "
                              "have changed",
                              end),
                  task.log.folder);
    }
  }
}

}  // namespace kronika::backup
