// See further_disks.h.
#include "tests/sim/brokers/further_disks.h"

#include <utility>

namespace kronika::sim {

FurtherDisks::FurtherDisks(std::size_t count, std::uint64_t seed) : rng_(seed), disks_(count) {
  EmptyAll();
}

void FurtherDisks::EmptyAll() {
  for (Disk& each : disks_) each = {.disk = std::make_unique<FakeDisk>(rng_)};
}

bool FurtherDisks::MountAll() {
  bool any = false;
  for (Disk& each : disks_) any = !std::exchange(each.offline, "").empty() || any;
  return any;
}

broker::DataDirSpecs FurtherDisks::Specs() const {
  broker::DataDirSpecs out{{.path = "/disk0"}};
  for (const Disk& each : disks_)
    out.push_back({"/disk" + std::to_string(out.size()), each.offline});
  return out;
}

FurtherDisks::LoopFiles FurtherDisks::OpenFor(SimLoop& loop, bool groups_syncs) {
  LoopFiles out;
  for (Disk& each : disks_) {
    auto& files = out.owned.emplace_back();
    if (each.offline.empty()) files = std::make_unique<FakeFiles>(*each.disk, loop);
    if (files && groups_syncs) files->GroupSyncs();
    out.seams.push_back(files.get());
  }
  return out;
}

}  // namespace kronika::sim
