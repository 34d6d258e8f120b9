#include "tests/sim/recovery/recovery_cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/rpc/operations.h"
#include "tests/sim/oracles/cluster_records.h"
#include "wal/record_builder.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr Duration kBetweenRecords = milliseconds(100);
constexpr Duration kHeardOfLate = seconds(1);

}  // namespace

RecoveryCluster::RecoveryCluster(std::uint64_t seed, SeedArguments::Log log)
    : SimEnvironment(seed, log, /*with_clients=*/false),
      plan_(SmallPlan(rng_.Chance(0.5) ? 3 : 5)) {
  plan_.log = &log_;
  plan_.has_shards = HasShards(seed);
  plan_.groups_syncs = GroupsSyncs(seed);
  plan_.journal.run_bytes_min = RunBytesMin(seed);
  plan_.journal.replay_memory_bytes = ReplayMemoryBytes(seed);
  plan_.journal.forced_run_mode_period = ForcedRunModePeriod(seed);
  plan_.violate = [this](const std::string& what) { Violation(what); };
  for (std::size_t i = 0; i < plan_.founders.size(); ++i)
    members_.push_back(std::make_unique<SimBroker>(scheduler_, network_, rng_, plan_, i));
}

RecoveryCluster::~RecoveryCluster() {
  old_.clear();
  members_.clear();
}

void RecoveryCluster::Pass(Duration duration) {
  Await([] { return false; }, duration);
}

bool RecoveryCluster::Await(const std::function<bool()>& condition, Duration limit) {
  for (const Instant end = scheduler_.Now() + limit; scheduler_.Now() < end && !Failed();) {
    for (auto& broker : members_) Write(*broker, true);
    for (auto& broker : old_) Write(*broker, false);
    scheduler_.RunFor(std::min(kBetweenRecords, end - scheduler_.Now()));
    CheckApart();
    if (condition()) return true;
  }
  return Failed();
}

void RecoveryCluster::Write(SimBroker& broker, bool is_member) {
  if (!writes_ || !broker.running() || broker.paused()) return;
  const auto image = broker.broker().Image();
  image->groups.ForEach([&](GroupId, const metadata::GroupPlace& place) {
    auto* partition = broker.FindReplica(place.topic, place.partition);
    if (!partition || !partition->Status().leads) return;
    const LogId log{place.topic, place.partition};
    OracleRecord record{.epoch = partition->Status().leader_epoch, .value = oracle_.NextValue()};
    wal::RecordBuilder batch({});
    batch.Add({.timestamp = 1, .key = {}, .value = record.value, .headers = {}});
    partition->Append({.batch = batch.Build()},
                      [this, log, record, is_member](auto result) mutable {
                        if (result.error != broker::KafkaError::kNone) return;
                        record.offset = result.base_offset;
                        Violation(oracle_.Acknowledged(log, record, is_member));
                      });
  });
}

void RecoveryCluster::Ask(broker::CallKind kind, const std::string& payload) {
  SimBroker& asked = Any(members_);
  if (!asked.running()) return;
  asked.broker().controller().Ask(kind, Slice::CopyOf(payload), scheduler_.Now() + seconds(5),
                                  [](const Result<Slice>&) {});
}

void RecoveryCluster::CreateTopic(std::int32_t partitions, std::int16_t replicas) {
  Ask(broker::CallKind::kCreateTopics, broker::EncodePayload(broker::op::CreateTopics::Request{
                                           .topics = {{.name = fmt::format("t{}", ++topics_),
                                                       .partitions = partitions,
                                                       .replication_factor = replicas}}}));
}

void RecoveryCluster::Restart(SimBroker& broker) {
  rng_.Chance(0.5) ? broker.Kill() : broker.Crash({});
  broker.Start();
}

SimBroker* RecoveryCluster::FindMember(BrokerId id) const {
  const auto found = std::ranges::find(members_, id, &SimBroker::id);
  return found == members_.end() ? nullptr : found->get();
}

void RecoveryCluster::LoseMember(BrokerId id) {
  const auto lost = std::ranges::find(members_, id, &SimBroker::id);
  (*lost)->Crash({});
  old_.push_back(std::move(*lost));
  members_.erase(lost);
}

void RecoveryCluster::StartReplacement(BrokerId id, const Uuid& directory) {
  members_.push_back(
      std::make_unique<SimBroker>(scheduler_, network_, rng_, plan_,
                                  metadata::JoinerIdentity(plan_.FoundingText(), id, directory)));
  members_.back()->Start();
}

void RecoveryCluster::CheckApart() {
  for (auto& old : old_) {
    for (auto& member : members_) {
      if (!old->running() || !member->running()) continue;
      const Generation earlier = old->broker().Image()->generation;
      if (member->broker().Image()->generation == earlier || !begun_) continue;
      if (member->broker().Image()->applied == Index{}) continue;  // it is being let in
      const auto hears_old = [&](broker::Shard* shard) {
        return shard->groups().peers().HeardWithin(old->id(), kHeardOfLate);
      };
      if (std::ranges::any_of(member->shards(), hears_old) && !FindMember(old->id()))
        Violation(
            fmt::format("broker {} hears the old broker {}", member->id().value, old->id().value));
    }
  }
}

std::optional<std::vector<OracleRecord>> RecoveryCluster::Read(SimBroker& broker,
                                                               const LogId& log) {
  std::vector<OracleRecord> out;
  for (;;) {
    auto* replica = broker.FindReplica(log.topic, log.partition);
    if (!replica) return std::nullopt;
    const std::int64_t offset = out.empty() ? 0 : out.back().offset + 1;
    if (offset >= replica->Status().high_watermark) return out;
    const auto read = AwaitRead(
        scheduler_, *replica, {.offset = offset, .bytes_max = 1 << 20, .first_batch_whole = true});
    const Slices batches = read.value_or(broker::ReadResult{}).records;
    if (batches.empty() || !ParseRecords(batches, offset, out)) return std::nullopt;
  }
}

SeedReport RecoveryCluster::TakeReport() {
  report_.events = scheduler_.events_run();
  report_.hash = scheduler_.Digest() ^ network_.digest();
  report_.counts["records acknowledged"] += oracle_.acknowledged();
  return std::move(report_);
}

}  // namespace kronika::sim
