// See committed_reader.h.
#include "cmd/verify/committed_reader.h"

#include <algorithm>
#include <set>

#include "client/admin/admin.h"
#include "client/consumer_groups.h"
#include "cmd/verify/value.h"
#include "wal/marker.h"

namespace kronika::verify {
namespace {

constexpr std::int32_t kScanBytes = 1 << 20;
constexpr client::Milliseconds kMarkerPause{5};

class FinalScan {
 public:
  FinalScan(client::Cluster& cluster, const ScanOptions& options, TransactionHistory& history)
      : cluster_(cluster), options_(options), history_(history) {}

  Result<FinalState> Run() {
    for (const Role role : kRoles) KRONIKA_TRY(ReadTopic(role));
    KRONIKA_TRY(ReadOffsets());
    for (const auto& [transaction, epochs] : coordinators_) {
      if (epochs.size() > 1) ++state_.cut_off;
    }
    return std::move(state_);
  }

 private:
  // After one wait in vain the verdict stands, and nothing else is waited for as long.
  client::Moment Deadline() const {
    return client::Now() + (state_.findings.empty() ? options_.settle : client::Milliseconds(0));
  }

  Status ReadTopic(Role role) {
    const std::string name = history_.run.TopicOf(role);
    KRONIKA_ASSIGN(const auto ends, client::ListOffsets(cluster_, name, client::kEndOfLog,
                                                        client::Now() + options_.settle));
    KRONIKA_ASSIGN(const auto topic, cluster_.AwaitLeaders(name, client::Now() + options_.settle));
    for (const auto& [place, start] : history_.run.starts) {
      if (place.role != role) continue;
      const auto* partition = topic.Find(place.partition);
      if (partition == nullptr || !ends.contains(place.partition))
        return Fail(ErrorCode::kNotFound,
                    "the topic has fewer partitions than the history file of the run records; "
                    "check that this is the same cluster",
                    "topic " + name);
      for (const auto broker : partition->replicas) {
        if (options_.leaders_only && broker != partition->leader) continue;
        KRONIKA_TRY(ReadReplica(topic, {.place = place, .broker = broker, .from = start},
                                ends.at(place.partition)));
      }
    }
    return {};
  }

  Status ReadReplica(const client::TopicInfo& topic, Reading next, std::int64_t end) {
    open_.clear();
    for (client::Moment deadline = Deadline(); next.from < end;) {
      Reading reading = next;
      const auto fetched = ReadCommitted(cluster_, topic, kScanBytes, reading);
      if (client::IsDenied(fetched)) return std::unexpected(fetched.error());
      if (fetched && reading.to > reading.from) {
        KRONIKA_TRY(NoteCoordinators(*fetched));
        next.from = reading.to;
        history_.readings.push_back(std::move(reading));
        deadline = Deadline();
      } else if (!PassExpired(topic, next)) {
        const Finding why = WhyStuck(fetched, next);
        if (client::Now() >= deadline) {
          state_.findings.Add(why);
          return {};
        }
        cluster_.PauseAfter({ErrorCode::kUnavailable, why.text, "topic " + topic.name});
        IgnoreError(cluster_.DescribeTopic(topic.name), "it only learns of brokers that come back");
      }
    }
    next.to = INT64_MAX;  // a committed record behind the end is lost
    history_.readings.push_back(std::move(next));
    return {};
  }

  bool PassExpired(const client::TopicInfo& topic, Reading& next) {
    if (next.place.role != Role::kExpiring) return false;
    auto starts =
        client::ListKnownOffsets(cluster_, topic.name, client::kStartOfLog, client::Now());
    const std::int64_t start = starts.offsets[next.place.partition];
    if (start <= next.from) return false;
    next.from = start;
    open_.clear();
    return true;
  }

  Finding WhyStuck(const Result<client::Fetched>& fetched, const Reading& at) const {
    Finding out{.kind = FindingKind::kBehind,
                .broker = at.broker,
                .partition = at.place.partition,
                .offset = at.from,
                .text = "the replica ends before its leader does",
                .topic = history_.run.TopicOf(at.place.role)};
    if (!fetched) {
      out.kind = fetched.error().code == ErrorCode::kCorruption ? FindingKind::kDamaged
                                                                : FindingKind::kUnreadable;
      out.text = fetched.error().Describe();
    } else if (fetched->high_watermark > at.from) {
      out.kind = FindingKind::kHanging;
      out.text = "a transaction is still open";
    }
    return out;
  }

  Status NoteCoordinators(const client::Fetched& fetched) {
    KRONIKA_ASSIGN(const auto batches, client::BatchesOf(fetched.records));
    const auto open = [&](const wal::BatchHeader& header, const wal::RecordView& record) {
      open_[header.producer_id] = SeenOf(record).transaction;
    };
    for (const auto& [header, batch] : batches) {
      if (!header.control()) {
        KRONIKA_TRY(client::ReadRecords(batch, 0, open));
        continue;
      }
      const auto ended = open_.extract(header.producer_id);
      const auto marker = wal::ParseMarker(batch.bytes(), header);
      if (ended && marker) coordinators_[ended.mapped()].insert(marker->coordinator_epoch);
    }
    return {};
  }

  Status ReadOffsets() {
    client::Coordinator group(cluster_, history_.run.Group());
    for (std::int32_t partition = 0; partition < history_.run.partitions(); ++partition) {
      const auto offset = StableOffset(group, history_.run, partition, Deadline());
      if (client::IsDenied(offset)) return std::unexpected(offset.error());
      if (offset) {
        state_.offsets[partition] = *offset;
        continue;
      }
      const std::string& why = offset.error().text;
      const bool pending =
          client::KafkaErrorOf(offset.error()) == kafka::KafkaError::kUnstableOffsetCommit;
      state_.findings.Add({.kind = pending ? FindingKind::kHanging : FindingKind::kUnreadable,
                           .partition = partition,
                           .text = "the group's offset: " + why,
                           .topic = history_.run.TopicOf(Role::kInput)});
    }
    return {};
  }

  client::Cluster& cluster_;
  const ScanOptions& options_;
  TransactionHistory& history_;
  FinalState state_;
  std::map<std::int64_t, std::int64_t> open_;  // transactions by producer, in the present replica
  std::map<std::int64_t, std::set<std::int32_t>> coordinators_;  // their epochs by transaction
};

}  // namespace

Seen SeenOf(const wal::RecordView& record) {
  const auto id = ParseValue(AsText(record.value.value_or(Bytes{})));
  if (id) return {record.offset, static_cast<std::int64_t>(id->run), id->sequence};
  return {record.offset, id.error().code == ErrorCode::kCorruption ? kDamagedValue : kForeignValue};
}

Result<client::Fetched> ReadCommitted(client::Cluster& cluster, const client::TopicInfo& topic,
                                      std::int32_t bytes_max, Reading& reading) {
  KRONIKA_ASSIGN(const auto connection, cluster.To(reading.broker));
  const client::FetchCall call{
      .topic = topic.name,
      .topic_id = topic.id,
      .partitions = {{.partition = reading.place.partition, .offset = reading.from}},
      .partition_bytes_max = bytes_max,
      .wait_max = client::Milliseconds(0),
      .committed_only = true};
  const auto deadline = cluster.RequestDeadline();
  const Status sent = client::SendFetch(*connection, call, deadline);
  auto answer = sent ? client::ReceiveFetch(*connection, deadline) : std::unexpected(sent.error());
  if (!answer) {
    cluster.Drop(reading.broker);
    return std::unexpected(answer.error());
  }
  const std::string where = topic.name + "-" + std::to_string(reading.place.partition);
  if (answer->empty())
    return Fail(ErrorCode::kUnavailable, "missing from the broker's response", where);
  client::Fetched& fetched = answer->front();
  if (fetched.error != kafka::KafkaError::kNone)
    return std::unexpected(client::FromKafka(fetched.error, where));
  const auto read = client::ReadVisibleRecords(
      fetched, reading.from,
      [&](const auto&, const auto& record) { reading.records.push_back(SeenOf(record)); });
  if (!read) return std::unexpected(read.error());
  reading.to = read->next_offset;
  return std::move(fetched);
}

Result<std::int64_t> StableOffset(client::Coordinator& group, const TransactionRun& run,
                                  std::int32_t partition, client::Moment deadline) {
  const client::TopicPartition where{run.TopicOf(Role::kInput), partition};
  const client::ClientOptions& options = group.cluster().options();
  for (auto pause = kMarkerPause;; pause = std::min(pause * 2, options.retry_pause)) {
    const auto found =
        client::FetchCommitted(group, {.partitions = std::vector{where}, .require_stable = true},
                               client::Now() + options.request_timeout);
    if (found)
      return found->contains(where) ? found->at(where).offset
                                    : run.starts.at({Role::kInput, partition});
    if (client::IsDenied(found) || client::Now() >= deadline) return std::unexpected(found.error());
    client::Pause(pause);
  }
}

Result<FinalState> ReadFinalState(client::Cluster& cluster, const ScanOptions& options,
                                  TransactionHistory& history) {
  return FinalScan(cluster, options, history).Run();
}

}  // namespace kronika::verify
