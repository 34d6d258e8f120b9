// See audited_queue.h.
#include "tests/sim/mixed/audited_queue.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text/parse_number.h"
#include "metadata/configs/group_configs.h"
#include "proto/kafka/share_group_heartbeat.h"
#include "tests/sim/cluster/tier_check.h"
#include "tests/sim/mixed/deletion_check.h"
#include "tests/sim/queues/queue_oracle.h"

namespace kronika::sim {

namespace {

// Adds the offsets that the letters name, and moves `next` behind the batches.
void ParseLetters(const Slices& batches, std::int64_t& next, std::set<std::int64_t>& out) {
  const Slice bytes = Flatten(batches);
  for (Bytes rest = bytes.bytes(); !rest.empty();) {
    const auto header = wal::ParseCheckedBatch(rest);
    if (!header) return;
    wal::RecordReader reader(rest.first(header->total_bytes), *header);
    for (auto record = reader.Next(); record && *record; record = reader.Next()) {
      for (const auto& [key, value] : wal::ParseHeaders(**record)) {
        if (key == "__dlq.errors.offset")
          out.insert(ParseWhole<std::int64_t>(AsText(value.value_or(Bytes{}))).value_or(-1));
      }
    }
    rest = rest.subspan(header->total_bytes);
    next = header->next_offset();
  }
}

}  // namespace

void AuditedQueue::Start() {
  load_.CreateTopic(kJobsTopic, {});
  for (const char* topic : kLetterTopics)
    load_.CreateTopic(topic, {{"errors.deadletterqueue.group.enable", "true"}});
  load_.AwaitConfigs(ConfigOwner::kGroup, kJobsGroup,
                     {{kLetterTopicConfig, kLetterTopics[0]},
                      {"share.auto.offset.reset", "earliest"},
                      {"share.delivery.count.limit", "100"},
                      {"share.record.lock.duration.ms", "1000"}});
  cluster_.RunFor(std::chrono::milliseconds(200));  // until every broker has them
  if (cluster_.Failed()) return;
  topic_ = FindNewestImage(cluster_)->FindTopic(kJobsTopic);
  load_.StartWriter(kJobsTopic);
  WatchBrokers();
  Heartbeat(0);
  Fetch();
}

void AuditedQueue::Heartbeat(std::int32_t epoch) {
  if (is_stopped_) return;
  kafka::ShareGroupHeartbeatRequest request{
      .group_id = kJobsGroup, .member_id = member_.name(), .member_epoch = epoch};
  request.subscribed_topic_names.emplace().emplace_back(kJobsTopic);
  member_.Send<kafka::ShareGroupHeartbeatRequest>(
      {{Target::kGroup, kJobsGroup}, request, 1}, [this](Outcome outcome, const auto& answer) {
        load_.world().After(
            300, 1000, [this, next = outcome.ok() ? answer.member_epoch : 0] { Heartbeat(next); });
      });
}

std::int8_t AuditedQueue::Decide(std::int64_t offset) {
  if (is_paused_) return std::to_underlying(AckType::kRelease);
  Job& job = jobs_[offset];
  job.is_accepted = offset % 2 == 0;
  if (!job.is_accepted && !job.rejected_ms) job.rejected_ms = load_.world().loop.WallNowMs();
  return std::to_underlying(job.is_accepted ? AckType::kAccept : AckType::kReject);
}

void AuditedQueue::Fetch() {
  if (is_stopped_) return;
  if (is_paused_ && held_.empty()) return load_.world().After(100, 100, [this] { Fetch(); });
  kafka::ShareFetchRequest request{.group_id = kJobsGroup, .member_id = member_.name()};
  request.share_session_epoch = is_paused_ ? -1 : session_epoch_;
  request.max_wait_ms = 400;
  request.min_bytes = 1;
  request.max_bytes = 1 << 20;
  request.max_records = request.batch_size = 50;
  request.topics.push_back({.topic_id = topic_->id});
  auto& acks = request.topics[0].partitions.emplace_back().acknowledgement_batches;
  for (const std::int64_t offset : std::exchange(held_, {}))
    acks.push_back(
        {.first_offset = offset, .last_offset = offset, .acknowledge_types = {Decide(offset)}});

  const Target leader{Target::kLeader, kJobsTopic};
  const auto answered = [this, leader, epoch = request.share_session_epoch](
                            Outcome outcome, const kafka::ShareFetchResponse& answer) {
    load_.world().After(20, 150, [this] { Fetch(); });
    session_epoch_ = outcome.ok() ? epoch + 1 : 0;
    if (session_epoch_ == 0 || answer.responses.empty()) return;
    const auto& partition = answer.responses[0].partitions.at(0);
    if (partition.error_code != kafka::KafkaError::kNone) {
      session_epoch_ = 0;
      return consumer_.Forget(leader);
    }
    for (const auto& [first, last, deliveries] : partition.acquired_records) {
      for (std::int64_t offset = first; offset <= last; ++offset) held_.push_back(offset);
      delivered_end_ = std::max(delivered_end_, last + 1);
    }
  };
  consumer_.Send<kafka::ShareFetchRequest>({leader, request, 1}, answered);
}

void AuditedQueue::WatchBrokers() {
  if (is_stopped_) return;
  load_.world().After(10, 10, [this] { WatchBrokers(); });
  const std::int64_t now_ms = load_.world().loop.WallNowMs();
  if (const auto image = FindNewestImage(cluster_); image && image->applied > observed_) {
    observed_ = image->applied;
    configs_.Observe(metadata::OwnGroupConfigs(*image, kJobsGroup), now_ms);
  }
  for (SimBroker* each : cluster_.Responsive()) {
    broker::Replica* replica = each->FindReplica(topic_->partitions[0]->group);
    const auto* state =
        replica && replica->log().is_open() ? replica->log().shares().Find(kJobsGroup) : nullptr;
    if (!state) continue;
    for (std::int64_t offset = ended_below_; offset < state->cursor; ++offset) {
      if (state->unfinished.NextOr(offset, -1) != offset && !jobs_[offset].ended_ms)
        jobs_[offset].ended_ms = now_ms;
    }
    ended_below_ = std::max(ended_below_, state->start_offset());
  }
}

std::set<std::int64_t> AuditedQueue::ReadLetters() {
  std::set<std::int64_t> out;
  for (const char* topic : kLetterTopics) {
    std::int64_t next = 0;
    for (const auto& each : cluster_.brokers()) {
      for (std::int64_t from = -1; std::exchange(from, next) < next;) {
        broker::Partition* replica = each->FindReplica(topic, 0);
        if (!replica || !replica->Status().readable) break;
        const auto read =
            AwaitRead(cluster_.scheduler(), *replica,
                      {.offset = from, .bytes_max = 1 << 20, .first_batch_whole = true});
        if (read) ParseLetters(read->records, next, out);
      }
    }
  }
  return out;
}

bool AuditedQueue::MayEndWithoutLetter(const Job& job) const {
  const auto wanted_none = [&](const ConfigHistory::Period& period) {
    return period.Value(kLetterTopicConfig).empty() && period.from_ms <= job.ended_ms &&
           period.until_ms >= *job.rejected_ms - kConfirmationCountsMs;
  };
  return job.is_accepted || (job.rejected_ms && std::ranges::any_of(configs_.periods, wanted_none));
}

void AuditedQueue::Finish() {
  const std::int64_t end = load_.ledgers()[kJobsTopic].end_offset();
  if (!PollUntil(cluster_, [&] { return ended_below_ >= end; }, std::chrono::seconds(60))) {
    cluster_.Violation(
        fmt::format("{}-0: offset {} of {} does not end; the consumer's last failure: {}",
                    kJobsTopic, ended_below_, end, consumer_.last_failure()));
  }
  is_stopped_ = true;
  if (cluster_.Failed()) return;
  const std::set<std::int64_t> letters = ReadLetters();
  cluster_.Count("dead letters audited", letters.size());
  for (const auto& [offset, job] : jobs_) {
    if (!job.ended_ms || letters.contains(offset) || MayEndWithoutLetter(job)) continue;
    const std::int64_t since_ms = job.rejected_ms.value_or(*job.ended_ms);
    return cluster_.Violation(fmt::format(
        "{}-0: offset {} has ended without a dead letter, {}:{}", kJobsTopic, offset,
        job.rejected_ms ? fmt::format("{} ms after its rejection", *job.ended_ms - since_ms)
                        : "unacknowledged",
        configs_.DescribeSince(since_ms)));
  }
}

}  // namespace kronika::sim
