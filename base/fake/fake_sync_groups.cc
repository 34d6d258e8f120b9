#include "base/fake/fake_sync_groups.h"

#include <utility>

namespace kronika {

void FakeSyncGroups::Join(Kind kind, FakeSync sync) {
  auto& newest = newest_[std::to_underlying(kind)];
  if (const auto open = newest.lock(); open && loop_.Now() < open->begins)
    return open->syncs.push_back(std::move(sync));
  const Duration gathering = disk_.RandomDelay();
  const auto group =
      std::make_shared<Group>(Group{.kind = kind, .begins = loop_.Now() + gathering});
  group->syncs.push_back(std::move(sync));
  newest = group;
  loop_.RunAfter(gathering + disk_.sync_delay_, [this, group, life = disk_.life_] {
    if (!life->alive) return;
    std::vector<Status> results = Apply(*group);
    // A completion may end the process.
    for (std::size_t i = 0; i < results.size() && life->alive; ++i)
      std::exchange(group->syncs[i], {}).done(std::move(results[i]));
  });
}

std::vector<Status> FakeSyncGroups::Apply(const Group& group) {
  std::vector<Status> results;
  for (const FakeSync& sync : group.syncs) {
    const std::uint64_t faults_before = disk_.counters_.sync_faults;
    const Status result = sync.apply();
    if (disk_.counters_.sync_faults > faults_before && disk_.rng_.Chance(0.5)) {
      for (const FakeSync& each : group.syncs) each.fail(result.error());
      results.assign(group.syncs.size(), result);
      return results;
    }
    results.push_back(result);
  }
  // The real minimum is higher, but simulated brokers have few partitions.
  if (group.kind == Kind::kSync && results.size() > 1 && disk_.rng_.Chance(0.25)) SyncFileSystem();
  return results;
}

void FakeSyncGroups::SyncFileSystem() {
  for (auto& [id, inode] : disk_.inodes_) inode.content.MakeDurable(disk_.write_sequence_);
  for (const auto& change : std::exchange(disk_.changes_, {})) disk_.MakeDurable(change);
}

}  // namespace kronika
