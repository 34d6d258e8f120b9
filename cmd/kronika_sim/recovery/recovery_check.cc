// The end of a round: every replica is level, and has what was promised; see recovery_world.h.
#include <fmt/format.h>

#include <algorithm>

#include "cmd/kronika_sim/oracles/cluster_records.h"
#include "cmd/kronika_sim/recovery/recovery_world.h"
#include "metadata/image/losses.h"

namespace kronika::sim {

using std::chrono::seconds;

namespace {

bool HasAllReplicas(const metadata::Image& image, const SimBroker& broker) {
  const metadata::Broker& known = *image.FindBroker(broker.id());
  return known.directory == broker.directory() &&
         std::ranges::none_of(AllGroups(image), [&](GroupId group) {
           const raft::ReplicaId replica = image.FindMembers(group)->ReplicaOf(known.id);
           return replica.valid() && metadata::IsLost(known, replica);
         });
}

}  // namespace

// None: it has no such replica, or that one cannot be read.
std::optional<std::vector<OracleRecord>> RecoveryWorld::Read(SimBroker& broker, const LogId& log) {
  std::vector<OracleRecord> out;
  for (;;) {
    auto* replica =
        broker.running() ? broker.broker().replicas().Find(log.topic, log.partition) : nullptr;
    if (!replica) return std::nullopt;
    const std::int64_t offset = out.empty() ? 0 : out.back().offset + 1;
    if (offset >= replica->Status().high_watermark) return out;
    auto read = std::make_shared<std::optional<broker::ReadResult>>();
    replica->Read({.offset = offset, .bytes_max = 1 << 20, .first_batch_whole = true},
                  [read](broker::ReadResult result) { *read = std::move(result); });
    scheduler_.RunUntilTrue([&] { return read->has_value(); }, seconds(10));
    const Slices batches = read->value_or(broker::ReadResult{}).records;
    if (batches.empty() || !ParseRecords(batches, offset, out)) return std::nullopt;
  }
}

bool RecoveryWorld::Well() {
  if (!EveryReplicaLevel(members_)) return false;
  const auto image = members_.front()->broker().Image();
  return Whole(*image) && std::ranges::all_of(members_, [&](const auto& each) {
           return each->broker().NotReadyReason().empty() &&
                  each->broker().Image()->applied == image->applied &&
                  HasAllReplicas(*image, *each);
         });
}

void RecoveryWorld::CheckEverything() {
  const auto well = [this] { return Well(); };
  if (!Await(well, seconds(120)))
    return Violation("the cluster is not well within 120 s:" + DescribeGroups(members_));
  const std::uint64_t before = oracle_.acknowledged();
  Pass(seconds(1));
  if (oracle_.acknowledged() == before) return Violation("no record is taken");
  writes_ = false;
  Pass(seconds(2));
  if (!Await(well, seconds(30))) return Violation("no rest:" + DescribeGroups(members_));
  const auto image = members_.front()->broker().Image();
  for (auto& broker : members_) {
    if (!broker->broker().Image()->SameContent(*image))
      return Violation(fmt::format("broker {} has other metadata", broker->id().value));
  }
  image->groups.ForEach([&](GroupId group, const metadata::GroupPlace& place) {
    if (!Failed()) CheckLog({place.topic, place.partition}, *image->FindMembers(group));
  });
  writes_ = true;
}

void RecoveryWorld::CheckLog(const LogId& log, const metadata::GroupMembers& members) {
  std::optional<std::vector<OracleRecord>> first;
  for (auto& broker : members_) {
    if (!members.ReplicaOf(broker->id()).valid()) continue;
    const std::string name =
        fmt::format("{}-{} on broker {}", broker->broker().Image()->FindTopic(log.topic)->name,
                    log.partition, broker->id().value);
    const auto records = Read(*broker, log);
    if (!records) return Violation(name + " cannot be read:" + DescribeGroups(members_));
    if (const auto wrong = oracle_.CheckReplica(log, *records); !wrong.empty())
      return Violation(fmt::format("{}: {}", name, wrong));
    if (first && records != first) return Violation(name + " differs from another replica");
    first = records;
  }
}

}  // namespace kronika::sim
