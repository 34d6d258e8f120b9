// See placement_start.h.
#include "broker/disks/placement_start.h"

#include <memory>

#include "wal/log/segment/directory.h"
#include "wal/log/segment/names.h"
#include "wal/log/segment/side_by_side.h"

namespace kronika::broker {
namespace {

using Listings = decltype(FoundFolders::listings);

// With the online directories that have each.
std::map<std::string, std::set<DataDirId>> FindCopies(const FoundFolders& found,
                                                      PlacementPlan& plan) {
  std::map<std::string, std::set<DataDirId>> out;
  for (const auto& [folder, record] : found.records) {
    if (!Salvage::FromRecordKey(folder)) out[folder];
  }
  for (const auto& [folder, manifest] : found.manifests) out[folder];
  for (const std::string& folder : found.installing) out[folder];
  for (DataDirId dir = 0; dir < found.listings.size(); ++dir) {
    if (!found.listings[dir]) continue;
    for (const std::string& name : *found.listings[dir]) {
      if (wal::IsFutureDirectory(name)) plan.to_remove.emplace_back(dir, name);
      if (!wal::GroupOfSideDirectory(name) && !IsSalvageFolder(name)) out[name].insert(dir);
    }
  }
  return out;
}

// Takes the copies that are moved aside out of `copies`.
void PlanSalvages(const FoundFolders& found, std::map<std::string, std::set<DataDirId>>& copies,
                  PlacementPlan& plan) {
  for (const auto& [key, record] : found.records) {
    const std::optional<Salvage> salvage = Salvage::FromRecordKey(key);
    if (!salvage || !found.listings[record.dir]) continue;
    PutPlacement(key, {}, plan.records);
    const auto own = found.records.find(salvage->folder);
    if (own != found.records.end() && own->second.dir == record.dir && !own->second.is_retired)
      continue;
    if (copies[salvage->folder].erase(record.dir) > 0)
      plan.to_salvage.emplace_back(record.dir, *salvage);
  }
}

void PlanFolder(const std::string& folder, std::set<DataDirId> copies, const FoundFolders& found,
                PlacementPlan& plan) {
  const auto record = found.records.find(folder);
  const Placement before = record == found.records.end() ? Placement() : record->second;
  if (!found.listings[before.dir]) {
    plan.placements[folder] = before;
    return;
  }
  if (before.is_retired && copies.erase(before.dir) > 0)
    plan.to_remove.emplace_back(before.dir, folder);
  Placement after = before.is_retired ? Placement() : before;
  const bool has_record = after != Placement();
  const auto stored = found.manifests.find(folder);
  const wal::Manifest* manifest = stored == found.manifests.end() ? nullptr : stored->second;
  const bool is_installing = after.swap_is_pending || found.installing.contains(folder);
  if (std::exchange(after.swap_is_pending, false) && manifest != nullptr)
    plan.to_swap.emplace_back(after.dir, *manifest);

  const bool needs_files = manifest != nullptr && !manifest->segments.empty();
  if (!copies.empty() && !copies.contains(after.dir) && !is_installing &&
      (needs_files || !has_record))
    after.dir = after.wanted = *copies.begin();
  if (!found.listings[after.wanted]) after.wanted = after.dir;
  const bool is_used = manifest != nullptr || is_installing;
  for (const DataDirId dir : copies) {
    if (dir != after.dir && (is_used || has_record)) plan.to_remove.emplace_back(dir, folder);
  }
  if (is_used || copies.contains(after.dir)) {
    plan.placements[folder] = after;
  } else {
    after = {};
  }
  if (after != before) PutPlacement(folder, after, plan.records);
}

}  // namespace

PlacementPlan PlanPlacements(const FoundFolders& found) {
  PlacementPlan plan;
  auto all_copies = FindCopies(found, plan);
  PlanSalvages(found, all_copies, plan);
  for (auto& [folder, copies] : all_copies) PlanFolder(folder, std::move(copies), found, plan);
  return plan;
}

void ListFolders(const std::vector<Files*>& dirs, Callback<Listings> done) {
  const auto listings = std::make_shared<Listings>(dirs.size());
  std::vector<wal::Step> steps;
  for (DataDirId dir = 0; dir < dirs.size(); ++dir) {
    if (dirs[dir] == nullptr) continue;
    steps.emplace_back([files = dirs[dir], listings, dir](Done<void> next) {
      files->List("", [listings, dir, next = std::move(next)](auto entries) mutable {
        if (!entries) return next(std::unexpected(std::move(entries).error()));
        std::set<std::string>& names = (*listings)[dir].emplace();
        for (DirEntry& entry : *entries) {
          if (entry.is_directory) names.insert(std::move(entry.name));
        }
        next({});
      });
    });
  }
  wal::RunSideBySide(std::move(steps), [listings, done = std::move(done)](Status listed) mutable {
    if (!listed) return done(std::unexpected(std::move(listed).error()));
    done(std::move(*listings));
  });
}

void CarryOut(PlacementPlan plan, const std::vector<Files*>& dirs, Kv& kv, Callback<void> done) {
  std::vector<wal::Step> steps;
  steps.emplace_back([](Callback<void> next) { next({}); });
  // No group has these ids. They keep apart the names that long folders get while they are removed.
  GroupId unused{UINT32_MAX};
  for (auto& [dir, folder] : plan.to_remove) {
    steps.emplace_back([files = dirs[dir], folder = std::move(folder), unused](Done<void> next) {
      wal::RetireDirectory(*files, folder, unused, std::move(next));
    });
    --unused.value;
  }
  for (auto& [dir, salvage] : plan.to_salvage) {
    steps.emplace_back([files = dirs[dir], salvage = std::move(salvage)](Done<void> next) {
      MoveAside(*files, salvage, std::move(next));
    });
  }
  for (auto& [dir, manifest] : plan.to_swap) {
    steps.emplace_back([files = dirs[dir], manifest = std::move(manifest)](Done<void> next) {
      wal::AdoptStaged(*files, manifest, std::move(next));
    });
  }
  wal::RunSideBySide(std::move(steps), [&kv, batch = std::move(plan.records),
                                        done = std::move(done)](Status carried_out) mutable {
    if (!carried_out || batch.empty()) return done(std::move(carried_out));
    kv.Apply(std::move(batch), Durability::kSynced, std::move(done));
  });
}

}  // namespace kronika::broker
