// See queue_load.h.
#include "cmd/verify/queue_load.h"

#include <fmt/core.h>

#include <algorithm>
#include <deque>
#include <optional>

#include "base/rng.h"
#include "client/admin/admin.h"
#include "client/admin/configs.h"
#include "client/transactional_producer.h"
#include "cmd/verify/committed_reader.h"
#include "cmd/verify/value.h"

namespace kronika::verify {
namespace {

using client::AcknowledgeType;
using client::Milliseconds;

// Short times, so that all of them pass many times within a run.
constexpr Milliseconds kLockDuration{1'000};
constexpr Milliseconds kQueueTransactionTimeout{3'000};
constexpr std::int64_t kQueueRetentionMs = 2'000;
constexpr std::uint64_t kDelayMsMax = 1'500;

constexpr std::size_t kQueuedValueBytes = 128;
constexpr std::uint64_t kTransactionRecordsMax = 40;
// Of so many records one is never accepted, and so uses up its deliveries.
constexpr std::uint64_t kPoisonEvery = 50;

std::int64_t NewNumber(Rng& rng) {
  return static_cast<std::int64_t>(rng.Below(1'000'000'000'000));
}

std::vector<client::ConfigEdit> QueueGroupConfigs(const QueueRun& run) {
  return {{"share.auto.offset.reset", "earliest"},
          {"share.isolation.level", "read_committed"},
          {"share.delivery.count.limit", std::to_string(kDeliveryLimit)},
          {"share.heartbeat.interval.ms", "500"},
          {"share.session.timeout.ms", "3000"},
          {"share.record.lock.duration.ms", std::to_string(kLockDuration.count())},
          {"kronika.share.retry.backoff.ms", std::to_string(kBackoffMs)},
          {"kronika.share.retry.backoff.max.ms", std::to_string(kBackoffMaxMs)},
          {"errors.deadletterqueue.topic.name", run.DeadLetterTopic()},
          {"errors.deadletterqueue.copy.record.enable", "true"}};
}

class QueueProducer {
 public:
  QueueProducer(QueueLoad& load, std::int32_t index, bool second_version)
      : load_(load),
        index_(index),
        cluster_(load.client),
        producer_(cluster_, {.id = fmt::format("{}-{}", load.run.name, index),
                             .second_version = second_version,
                             .timeout = kQueueTransactionTimeout}) {}

  Status RunTransaction() {
    const client::Moment began = client::Now();
    KRONIKA_TRY(producer_.Begin());
    const std::int64_t number = NewNumber(rng_);
    QueueTransaction transaction{.records = DrawRecords()};
    const auto reach = [&](Outcome outcome) {
      transaction.outcome = outcome;
      load_.history.Add(TransactionLine(number, transaction));
    };
    reach(Outcome::kUnfinished);
    KRONIKA_TRY(Write(number, transaction.records));
    // The wait that keeps the rate lies here, so that fetches and faults meet open transactions.
    const client::Moment due =
        began + Milliseconds(1000 * std::ssize(transaction.records) / load_.rate);
    client::Pause(client::Left(std::min(due, began + kQueueTransactionTimeout / 3)));
    const bool commit = !rng_.Chance(static_cast<double>(load_.abort_percent) / 100);
    if (commit) reach(Outcome::kCommitAsked);
    KRONIKA_TRY(producer_.End(commit));
    reach(commit ? Outcome::kCommitted : Outcome::kAborted);
    if (commit) load_.committed += transaction.records.size();
    client::Pause(client::Left(std::min(due, load_.end)));
    return {};
  }

 private:
  std::vector<Queued> DrawRecords() {
    std::vector<Queued> out(1 + rng_.Below(kTransactionRecordsMax));
    for (Queued& each : out) {
      each.place.role = rng_.Chance(0.25) ? Role::kExpiring : Role::kInput;
      each.place.partition =
          static_cast<std::int32_t>(rng_.Below(static_cast<std::uint64_t>(load_.run.partitions)));
      if (!rng_.Chance(0.2)) continue;
      each.deliver_at_ms =
          client::WallMilliseconds() + static_cast<std::int64_t>(rng_.Below(kDelayMsMax));
    }
    return out;
  }

  // Fills in the offsets.
  Status Write(std::int64_t number, std::vector<Queued>& queued) {
    const auto where = [this](Place place) {
      return client::TopicPartition{TopicOf(load_.run.name, place.role), place.partition};
    };
    std::deque<std::string> texts;  // which the records point to
    client::TransactionalProducer::Records records;
    ValueId id{.run = static_cast<std::uint64_t>(number), .producer = index_};
    for (const Queued& each : queued) {
      id.partition = each.place.partition;
      wal::NewRecord& record = records[where(each.place)].emplace_back();
      record.timestamp = client::WallMilliseconds();
      record.value = texts.emplace_back(MakeValue(id, kQueuedValueBytes));
      if (each.deliver_at_ms > 0) {
        record.headers.emplace_back("kronika-deliver-at",
                                    texts.emplace_back(std::to_string(each.deliver_at_ms)));
      }
      ++id.sequence;
    }
    KRONIKA_ASSIGN(auto offsets, producer_.Send(records));
    for (Queued& each : queued) each.offset = offsets.at(where(each.place))++;
    return {};
  }

  QueueLoad& load_;
  const std::int32_t index_;
  SeededRng rng_{SystemEntropy()};
  client::Cluster cluster_;
  client::TransactionalProducer producer_;
};

// None: the worker forgets the record, and its lock expires.
std::optional<AcknowledgeType> DrawAcknowledgement(const Seen& seen, Rng& rng) {
  const auto id =
      static_cast<std::uint64_t>(seen.transaction) + static_cast<std::uint64_t>(seen.index);
  if (id % kPoisonEvery == 0 || rng.Chance(0.1)) return AcknowledgeType::kRelease;
  if (rng.Chance(0.03)) return AcknowledgeType::kReject;
  if (rng.Chance(0.01)) return std::nullopt;
  return AcknowledgeType::kAccept;
}

Status LiveOnce(QueueLoad& load, Role role, Rng& rng) {
  QueueWorker worker(load.client, load.run, role, load.history);
  const client::ShareLimits limits{.records_max = 1 << rng.Below(8), .exact = rng.Chance(0.5)};
  while (!load.Ended()) {
    KRONIKA_ASSIGN(const auto held, worker.Poll(limits));
    if (held.empty()) continue;
    load.delivered += held.size();
    if (rng.Chance(0.01)) return {};
    if (rng.Chance(0.01)) client::Pause(kLockDuration * 5 / 4);
    for (const auto& each : held) {
      if (const auto type = DrawAcknowledgement(each.seen, rng)) worker.Acknowledge(each, *type);
    }
    if (rng.Chance(0.005)) break;
    if (rng.Chance(0.5)) worker.Commit();  // else a fetch carries them
  }
  worker.Close();
  return {};
}

}  // namespace

Status PrepareQueue(client::Cluster& cluster, const QueueRun& run) {
  const auto create = [&](const std::string& name, const char* allowed, std::int64_t retention_ms) {
    client::NewTopic topic{.name = name,
                           .partitions = run.partitions,
                           .configs = {{allowed, "true"},
                                       {"cleanup.policy", "delete"},
                                       {"retention.bytes", "-1"},
                                       {"retention.ms", std::to_string(retention_ms)}}};
    if (retention_ms > 0) topic.configs.emplace_back("segment.ms", "1000");
    Status made = client::CreateTopic(cluster, topic);
    if (made || made.error().code != ErrorCode::kAlreadyExists) return made;
    made.error().text =
        "a run needs new topics; delete those of the last one, or specify another --name";
    return made;
  };
  // In this order, a broker that knows a topic of the queue has the group's configs.
  KRONIKA_TRY(create(run.DeadLetterTopic(), "errors.deadletterqueue.group.enable", -1));
  KRONIKA_TRY(client::AlterConfigs(cluster, client::ConfigOwner::Group(run.Group()),
                                   QueueGroupConfigs(run), false));
  for (const Role role : kQueueRoles) {
    const std::string topic = TopicOf(run.name, role);
    KRONIKA_TRY(create(topic, "kronika.delivery.headers",
                       role == Role::kExpiring ? kQueueRetentionMs : -1));
    KRONIKA_TRY(cluster.AwaitLeaders(topic, client::Now() + cluster.options().missing_patience));
  }
  return {};
}

QueueWorker::QueueWorker(const client::ClientOptions& options, const QueueRun& run, Role role,
                         HistoryFile& history)
    : lines_{.worker = static_cast<std::int64_t>(SystemEntropy() >> 24), .role = role},
      history_(history),
      cluster_(options),
      consumer_(cluster_, run.Group(), TopicOf(run.name, role),
                [this](const client::Acknowledged& told) { Note(told); }) {}

Result<std::vector<QueueWorker::Held>> QueueWorker::Poll(const client::ShareLimits& limits) {
  std::vector<Held> held;
  std::string lines;
  history_.Add(lines_.Fetch());
  const Status polled = consumer_.Poll(limits, [&](const client::ShareRecord& each) {
    held.push_back({each.partition, SeenOf(each.record)});
    lines += lines_.Got(each.partition, held.back().seen, each.delivery_count,
                        client::WallMilliseconds());
  });
  history_.Add(lines);
  if (polled) return held;
  Note(polled.error());
  // A broker that has just started may not know the topic yet.
  if (!client::ShareConsumer::MayHeal(polled.error()) &&
      polled.error().code != ErrorCode::kNotFound)
    return std::unexpected(polled.error());
  if (held.empty()) cluster_.PauseAfter(polled.error());
  return held;
}

void QueueWorker::Acknowledge(const Held& held, AcknowledgeType type) {
  history_.Add(lines_.Ask(held.partition, held.seen.offset, type, client::WallMilliseconds()));
  consumer_.Acknowledge(held.partition, held.seen.offset, type);
}

void QueueWorker::Note(const client::Acknowledged& told) {
  if (told.outcome ||
      client::KafkaErrorOf(told.outcome.error()) == kafka::KafkaError::kInvalidRecordState)
    return history_.Add(lines_.Answer(told.partition, told.offsets, told.outcome.has_value()));
  Note(told.outcome.error());
}

void QueueWorker::Note(const Error& error) {
  history_.Add(NoteLine(
      fmt::format("{} {} {}", client::WallMilliseconds(), lines_.worker, error.Describe())));
}

Status ProduceToQueue(QueueLoad& load, std::int32_t producer, bool second_version) {
  QueueProducer writer(load, producer, second_version);
  while (!load.Ended()) {
    const Status written = writer.RunTransaction();
    if (written) continue;
    if (client::IsDenied(written)) return written;
    load.history.Add(NoteLine(
        fmt::format("{} {} {}", client::WallMilliseconds(), producer, written.error().Describe())));
    client::Pause(load.client.retry_pause);
  }
  return {};
}

Status WorkOnQueue(QueueLoad& load, Role role) {
  SeededRng rng(SystemEntropy());
  while (!load.Ended()) KRONIKA_TRY(LiveOnce(load, role, rng));
  return {};
}

}  // namespace kronika::verify
