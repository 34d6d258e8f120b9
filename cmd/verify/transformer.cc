// See transformer.h.
#include "cmd/verify/transformer.h"

#include <fmt/core.h>

#include <algorithm>
#include <deque>

#include "base/rng.h"
#include "client/transactional_producer.h"
#include "cmd/verify/committed_reader.h"
#include "cmd/verify/value.h"

namespace kronika::verify {
namespace {

constexpr std::size_t kValueBytes = 128;
constexpr std::int32_t kInputBytes = 2 << 10;  // of one transaction
constexpr std::int32_t kSampleBytes = 8 << 10;
constexpr std::int64_t kTailOffsets = 30;
constexpr std::int64_t kKeys = 32;  // of one partition

template <class Number>
Number Below(Rng& rng, Number limit) {
  return static_cast<Number>(rng.Below(static_cast<std::uint64_t>(limit)));
}

class Transformer {
 public:
  Transformer(const TransformOptions& options, std::int32_t partition, HistoryFile& history)
      : options_(options),
        run_(options.run),
        partition_(partition),
        history_(history),
        cluster_(options.client),
        group_(cluster_, run_.Group()),
        producer_(cluster_, {.id = fmt::format("{}-{}", run_.name, partition),
                             .second_version = options.has_second_version && partition % 2 == 0,
                             .timeout = options.transaction_timeout}) {}

  // Whether it was committed.
  Result<bool> RunTransaction() {
    const client::Moment began = client::Now();
    // First, so that no earlier owner of the partition can commit after the offset was read.
    KRONIKA_TRY(producer_.Begin());
    KRONIKA_ASSIGN(const auto input, ReadInput());
    const auto number = Below<std::int64_t>(rng_, INT64_MAX);
    Transaction transaction{.consumed = {partition_, input.from, input.to},
                            .written = RecordsFor(input)};
    const auto reach = [&](Outcome outcome) {
      transaction.outcome = outcome;
      history_.Add(TransactionLine(number, transaction));
    };
    reach(Outcome::kUnfinished);
    KRONIKA_TRY(Write(number, transaction.written));
    if (input.to > input.from)
      KRONIKA_TRY(producer_.SendOffset(group_, Where(input.place), input.to));
    if (options_.rate > 0) {
      const std::int64_t mean_ms = std::int64_t{1000} * run_.partitions() / options_.rate;
      client::Pause(client::Left(
          std::min(options_.end, began + client::Milliseconds(Below(rng_, 2 * mean_ms + 1)))));
    }
    const bool commit = Below(rng_, 100) >= options_.abort_percent;
    if (commit) reach(Outcome::kCommitAsked);
    KRONIKA_TRY(producer_.End(commit));
    reach(commit ? Outcome::kCommitted : Outcome::kAborted);
    return commit;
  }

 private:
  client::TopicPartition Where(Place place) const {
    return {run_.TopicOf(place.role), place.partition};
  }

  Result<Reading> ReadInput() {
    KRONIKA_ASSIGN(const auto from, StableOffset(group_, run_, partition_,
                                                 client::Now() + options_.transaction_timeout));
    KRONIKA_ASSIGN(const auto topic, cluster_.DescribeTopic(run_.TopicOf(Role::kInput)));
    const auto* partition = topic.Find(partition_);
    Reading reading{.place = {Role::kInput, partition_},
                    .broker = partition == nullptr ? -1 : partition->leader,
                    .from = from};
    KRONIKA_TRY(ReadCommitted(cluster_, topic, kInputBytes, reading));
    if (reading.to > reading.from) history_.Add(ReadingLine(reading));
    return reading;
  }

  std::vector<Written> RecordsFor(const Reading& input) {
    std::vector<Written> out;
    for (const Role role : kRoles) {
      const std::size_t count = role == Role::kInput ? 1 + rng_.Below(2) : input.records.size();
      for (std::size_t i = 0; i < count; ++i)
        out.push_back({.place = {role, Below(rng_, run_.partitions())}, .key = Below(rng_, kKeys)});
    }
    return out;
  }

  // Fills in the offsets.
  Status Write(std::int64_t number, std::vector<Written>& written) {
    std::deque<std::string> texts;  // which the records point to
    client::TransactionalProducer::Records records;
    ValueId id{.run = static_cast<std::uint64_t>(number), .producer = partition_};
    for (const Written& each : written) {
      id.partition = each.place.partition;
      records[Where(each.place)].push_back(
          {.timestamp = client::WallMilliseconds(),
           .key = texts.emplace_back(std::to_string(each.key)),
           .value = texts.emplace_back(MakeValue(id, kValueBytes))});
      ++id.sequence;
    }
    KRONIKA_ASSIGN(auto offsets, producer_.Send(records));
    for (Written& each : written) each.offset = offsets.at(Where(each.place))++;
    return {};
  }

  const TransformOptions& options_;
  const TransactionRun& run_;
  const std::int32_t partition_;
  HistoryFile& history_;
  SeededRng rng_{SystemEntropy()};
  client::Cluster cluster_;
  client::Coordinator group_;
  client::TransactionalProducer producer_;
};

}  // namespace

Status Transform(const TransformOptions& options, std::int32_t partition, HistoryFile& history,
                 TransformCounters& counters) {
  Transformer transformer(options, partition, history);
  Status last;
  while (client::Now() < options.end && !counters.denied && !history.failed()) {
    const auto committed = transformer.RunTransaction();
    if (committed) {
      ++(*committed ? counters.committed : counters.aborted);
      continue;
    }
    ++counters.failed;
    if (client::IsDenied(committed)) counters.denied = true;
    last = std::unexpected(committed.error());
    history.Add(NoteLine(
        fmt::format("{} {} {}", client::WallMilliseconds(), partition, last.error().Describe())));
    client::Pause(options.client.retry_pause);
  }
  return last;
}

void SampleReplicas(client::Cluster& cluster, const TransactionRun& run, HistoryFile& history) {
  SeededRng rng(SystemEntropy());
  const Role role = kRoles[rng.Below(std::size(kRoles))];
  const auto topic = cluster.DescribeTopic(run.TopicOf(role));
  if (!topic) return;
  auto starts = client::ListKnownOffsets(cluster, topic->name, client::kStartOfLog, client::Now());
  auto ends = client::ListKnownOffsets(cluster, topic->name, client::kEndOfLog, client::Now());
  for (const auto& partition : topic->partitions) {
    const Place place{role, partition.index};
    if (!run.starts.contains(place) || partition.replicas.empty()) continue;
    std::int64_t start = std::max(run.starts.at(place), starts.offsets[partition.index]);
    const std::int64_t end = ends.offsets[partition.index];
    if (start >= end) continue;
    if (rng.Chance(0.5))
      start = std::max(start, end - kTailOffsets);  // where transactions are open
    Reading reading{.place = place,
                    .broker = partition.replicas[rng.Below(partition.replicas.size())],
                    .from = start + Below(rng, end - start)};
    if (ReadCommitted(cluster, *topic, kSampleBytes, reading) && reading.to > reading.from)
      history.Add(ReadingLine(reading));
  }
}

}  // namespace kronika::verify
