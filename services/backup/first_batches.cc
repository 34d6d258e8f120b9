// See first_batches.h.
#include "services/backup/first_batches.h"

#include <fmt/format.h>

#include <utility>

#include "client/admin/admin.h"
#include "client/fetcher.h"
#include "metadata/configs/topic_configs.h"
#include "services/backup/leaders.h"

namespace kronika::backup {
namespace {

// A broker sends a fetch's first batch whatever its size, so each partition needs a request.
Status CheckBatchAt(Leaders& leaders, const client::FetchFrom& from) {
  const client::FetchCall call{.topic = leaders.topic().name,
                               .topic_id = leaders.topic().id,
                               .partitions = {from},
                               .partition_bytes_max = 1,
                               .wait_max = client::Milliseconds(0)};
  const std::string name = fmt::format("{}-{}", call.topic, from.partition);
  const auto ask = [&](client::Connection& leader, client::Moment deadline) -> Status {
    KRONIKA_TRY(client::SendFetch(leader, call, deadline));
    KRONIKA_ASSIGN(const auto answer, client::ReceiveFetch(leader, deadline));
    for (const client::Fetched& fetched : answer) {
      if (fetched.error == kafka::KafkaError::kOffsetOutOfRange) continue;  // deleted meanwhile
      if (fetched.error != kafka::KafkaError::kNone)
        return std::unexpected(client::FromKafka(fetched.error, name));
      if (const Status known = client::CheckMessageFormat(fetched.records.bytes()); !known)
        return Fail(ErrorCode::kUnsupported, known.error().text, name);
    }
    return {};
  };
  return leaders.Call(from.partition, ask);
}

}  // namespace

Status CheckFirstBatches(client::Cluster& cluster, const StoredTopic& topic, Watcher& watcher) {
  // Tiered storage takes no old formats, and a fetch at the start would cost a download.
  const bool is_tiered = topic.InForce(metadata::kRemoteStorageConfig) == "true";
  KRONIKA_ASSIGN(auto info, cluster.DescribeTopic(topic.name));
  KRONIKA_ASSIGN(
      const auto offsets,
      client::ListOffsets(cluster, topic.name, is_tiered ? client::kEndOfLog : client::kStartOfLog,
                          cluster.RequestDeadline()));
  Leaders leaders(cluster, std::move(info), watcher);
  for (const auto& [partition, offset] : offsets) {
    KRONIKA_TRY(watcher.Passed(0, 0));
    KRONIKA_TRY(CheckBatchAt(leaders, {partition, offset}));
  }
  return {};
}

Differences CheckMessageFormats(client::Cluster& cluster, const Contents& contents,
                                Watcher& watcher) {
  Differences out;
  for (const StoredTopic& topic : contents.topics) {
    const Status checked = CheckFirstBatches(cluster, topic, watcher);
    if (checked) continue;
    const std::string& why = checked.error().text;
    if (checked.error().code == ErrorCode::kUnsupported) {
      out[{Severity::kError, "message-format", "topic", why}].insert(topic.name);
    } else {
      out[{Severity::kWarning, "unchecked", "topic", "the message format was not checked: " + why}]
          .insert(topic.name);
    }
  }
  return out;
}

}  // namespace kronika::backup
