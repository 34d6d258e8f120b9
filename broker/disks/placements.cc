// See placements.h.
#include "broker/disks/placements.h"

#include <algorithm>
#include <ranges>

namespace kronika::broker {

Placements::Placements(DataDirSpecs dirs) : dirs_(std::move(dirs)) {
  table_.With([this](Table& table) {
    table.replicas.resize(dirs_.size());
    table.ordinary.resize(dirs_.size());
  });
}

void Placements::Table::Set(const std::string& folder, const Entry& entry) {
  Entry& known = entries[folder];
  if (known.has_replica) --replicas[known.placement.dir];
  if (known.has_replica && !known.is_internal) --ordinary[known.placement.dir];
  known = entry;
  if (known.has_replica) ++replicas[known.placement.dir];
  if (known.has_replica && !known.is_internal) ++ordinary[known.placement.dir];
}

DataDirId Placements::Table::Choose(const std::string& folder, bool is_internal,
                                    const std::vector<DirSuitability>& suitability) {
  const auto chosen = preferred.extract(folder);
  if (chosen && suitability[chosen.mapped()] < DirSuitability::kLow) return chosen.mapped();
  if (is_internal && suitability[kFirstDataDir] < DirSuitability::kLow) return kFirstDataDir;
  return std::ranges::min(std::views::iota(kFirstDataDir, static_cast<DataDirId>(ordinary.size())),
                          {}, [&](DataDirId id) {
                            return std::pair(suitability[id],
                                             is_internal ? replicas[id] : ordinary[id]);
                          });
}

void Placements::Load(const PlacementMap& all, const std::set<std::string>& of_replicas) {
  table_.With([&](Table& table) {
    for (const auto& [folder, placement] : all)
      table.Set(folder, {placement, of_replicas.contains(folder) && !placement.is_retired});
  });
}

Placement Placements::Find(const std::string& folder) const {
  return table_.With([&](const Table& table) {
    const auto found = table.entries.find(folder);
    return found == table.entries.end() ? Placement() : found->second.placement;
  });
}

std::vector<std::size_t> Placements::CountReplicas() const {
  return table_.With([](const Table& table) { return table.replicas; });
}

Placement Placements::Assign(const std::string& folder, bool is_internal,
                             const std::vector<DirSuitability>& suitability, KvBatch& batch) {
  return table_.With([&](Table& table) {
    const auto found = table.entries.find(folder);
    const Placement before = found == table.entries.end() ? Placement() : found->second.placement;
    Placement after = before;
    if (found == table.entries.end() || !dirs_[before.dir].is_online()) {
      const DataDirId chosen = table.Choose(folder, is_internal, suitability);
      after = {.dir = chosen, .wanted = chosen};
    }
    table.Set(folder, {after, true, is_internal});
    if (after != before) PutPlacement(folder, after, batch);
    return after;
  });
}

void Placements::Prefer(const std::string& folder, DataDirId dir) {
  table_.With([&](Table& table) { table.preferred[folder] = dir; });
}

void Placements::Update(const std::string& folder, const std::function<void(Placement&)>& change,
                        KvBatch& batch) {
  table_.With([&](Table& table) {
    Entry entry = table.entries[folder];
    entry.has_replica = true;
    change(entry.placement);
    table.Set(folder, entry);
    PutPlacement(folder, entry.placement, batch);
  });
}

void Placements::Release(const std::string& folder, KvBatch& batch) {
  table_.With([&](Table& table) {
    const Placement before = table.entries[folder].placement;
    Placement after;
    if (!dirs_[before.dir].is_online())
      after = {.dir = before.dir, .wanted = before.dir, .is_retired = true};
    table.Set(folder, {.placement = after});
    if (!after.is_retired) table.entries.erase(folder);
    if (after != before) PutPlacement(folder, after, batch);
  });
}

}  // namespace kronika::broker
