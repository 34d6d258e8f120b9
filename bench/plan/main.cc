// What a plan of the balancer costs, for 100 brokers in three zones: the time in the background,
// and the loop's turn that begins the first moves. One thread; no broker runs.
#include <fmt/format.h>

#include <chrono>
#include <memory>

#include "base/rng.h"
#include "metadata/balance/schedule.h"
#include "metadata/controller/candidates.h"
#include "metadata/identity/identity.h"

namespace kronika::metadata {
namespace {

constexpr std::int32_t kBrokers = 100;

// The first `filled` brokers have topics of 100 partitions, each of up to 2 GiB.
BalanceFacts MakeCluster(std::int32_t partitions, std::int32_t filled) {
  SeededRng rng(1);
  BalanceFacts facts{.image = nullptr, .steady_ms = INT32_MAX};
  Records records = {FormatVersionSet{kFormatVersion}};
  std::vector<PlacementBroker> brokers;
  for (std::int32_t id = 1; id <= kBrokers; ++id) {
    const std::string rack = fmt::format("{}/{}", id % 3, id);
    records.emplace_back(
        BrokerRegistered{.broker = {id}, .directory = DrawUuid(rng), .rack = rack});
    facts.disks[{id}] = {.total_bytes = 1ULL << 44, .usable_bytes = 1ULL << 44};
    if (id <= filled) brokers.push_back({.id = {id}, .rack = rack, .live = true});
  }
  PlacementLoad load;
  GroupId next{1};
  for (std::int32_t topic = 0; topic < partitions / 100; ++topic) {
    TopicCreated created{.name = std::to_string(topic),
                         .topic = DrawUuid(rng),
                         .partitions = PlacedOn(Place(brokers, 100, 3, load), false)};
    for (PartitionPlaced& partition : created.partitions) partition.group = {next.value++};
    records.emplace_back(std::move(created));
  }
  for (GroupId group{1}; group < next; ++group.value) facts.bytes[group] = rng.Below(1ULL << 31);
  facts.image = *Apply(Image(), Index{1}, records);
  return facts;
}

void Measure(std::string_view what, const BalanceFacts& facts) {
  using Clock = std::chrono::steady_clock;
  using Ms = std::chrono::duration<double, std::milli>;
  const auto began = Clock::now();
  const auto plan = std::make_shared<BalancePlan>(PlanBalance(facts));
  const auto planned = Clock::now();
  const ControllerView view{.image = *facts.image, .live = facts.image->RegisteredBrokers()};
  const std::size_t begun = MoveSchedule(plan).Next(view).size();
  fmt::print("{} partitions, {}: {} moves planned in {:.0f} ms, {} begun in {:.2f} ms\n",
             facts.bytes.size(), what, plan->moves.size(), Ms(planned - began).count(), begun,
             Ms(Clock::now() - planned).count());
}

void MeasureAll() {
  for (const std::int32_t partitions : {10'000, 100'000}) {
    BalanceFacts facts = MakeCluster(partitions, kBrokers);
    Measure("as created", facts);
    facts.away_ms[{1}] = INT32_MAX;
    Measure("one broker is dead", facts);
    Measure("20 brokers are new", MakeCluster(partitions, kBrokers - 20));
  }
}

}  // namespace
}  // namespace kronika::metadata

int main() {
  kronika::metadata::MeasureAll();
  return 0;
}
