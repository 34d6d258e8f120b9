// A broker's replicas when it starts: what recovery.h decides is carried out; see replicas.h.
#include <utility>

#include "broker/replicas/replicas.h"
#include "wal/log/segment/directory.h"

namespace kronika::broker {

void Replicas::Recover(RecoveredReplicas recovered, const metadata::ImagePtr& image) {
  image_ = image;
  TakeConfigs(*image);
  metadata_last_ = recovered.metadata_last;
  TakeStates(std::move(recovered.states));
  Recovery recovery = broker::Recover(recovered, *image, environment_.self, environment_.directory);
  for (const GroupId id : recovery.forget_fences) ForgetFence(id);
  for (const auto& [id, folder] : recovery.forget) ForgetData({.group = id, .directory = folder});
  fenced_ = std::move(recovery.fence);
  for (auto& [id, restart] : recovery.restart) Restart(std::move(restart), image->FindGroup(id));
  ForgetStaged();
  ForgetUnknownStates();
  RemoveUnplaced(*image);
  for (const auto& [id, self] : recovery.create) {
    if (!fenced_.contains(id)) Create(image->FindGroup(id), self, false);
  }
  // Remembered: what showed the damage may be gone at the next start.
  for (const auto& [id, fenced] : std::map(fenced_)) Fence(id, fenced);
  std::set<GroupId> here;
  for (const auto& [id, partition] : partitions_) here.insert(id);
  for (const auto& [id, fenced] : fenced_) here.insert(id);
  wal::RemoveLeftovers(environment_.files, std::move(here),
                       scope_.Guard([this](const Result<std::set<std::string>>& folders) {
                         if (folders) return LookForFolders(*folders);
                         environment_.log.Warn("folders put aside stay: {}",
                                               folders.error().Describe());
                       }));
}

// An install that the journal names, and no checkpoint has passed, has its manifest in the store.
void Replicas::Restart(Recovery::Restart restart, const metadata::PartitionRef& place) {
  const GroupId id = restart.spec.id;
  std::shared_ptr<StagedInstalls> staged;
  if (restart.install) {
    staged = std::make_shared<StagedInstalls>(environment_.kv, id);
    auto manifest = staged->Take(restart.install->start.index, AsBytes(restart.install->manifest));
    if (!manifest) {
      fenced_[id] = {restart.spec.self.incarnation, manifest.error().Describe()};
      return;
    }
    manifest->generation = restart.spec.generation;
    manifest->incarnation = restart.spec.self.incarnation;
    restart.manifest = std::move(*manifest);
  }
  Add({std::move(restart.spec), std::move(restart.manifest), std::move(staged)}, place);
}

// Staged for installs that a crash ended, or that a checkpoint has passed.
void Replicas::ForgetStaged() {
  std::set<std::string> named;
  for (const auto& [id, partition] : partitions_)
    named.merge(partition->snapshots().staged()->keys());
  std::set<GroupId> fenced;
  for (const auto& [id, replica] : fenced_) fenced.insert(id);
  if (auto status = ForgetUnnamed(environment_.kv, named, fenced); !status)
    environment_.log.Warn("staged manifests stay: {}", status.error().Describe());
}

}  // namespace kronika::broker
