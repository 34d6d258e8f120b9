#include "tests/scripts/raft/script_storage.h"

namespace kronika::raft {

void ScriptStorage::HoldDisk(const Words& words) {
  held_disks_.insert(ParseId(words[1]));
}

void ScriptStorage::HoldApply(const Words& words) {
  held_applies_.insert(ParseId(words[1]));
}

void ScriptStorage::HoldReads(const Words& words) {
  replicas_.At(ParseId(words[1])).SlowReads(true);
}

void ScriptStorage::Let(const Words& words) {
  replicas_.At(ParseId(words[1])).SlowReads(false);
  held_disks_.erase(ParseId(words[1]));
  held_applies_.erase(ParseId(words[1]));
}

void ScriptStorage::Written(const Words& words) {
  replicas_.At(ParseId(words[1])).FinishWrites(static_cast<std::size_t>(Count(words[2], 1000)));
}

void ScriptStorage::ApplySome(const Words& words) {
  replicas_.At(ParseId(words[1])).Apply(static_cast<std::size_t>(Count(words[2], 1000)));
}

void ScriptStorage::Checkpoint(const Words& words) {
  for (const ReplicaId& id : replicas_.Ids(words[1])) replicas_.At(id).Checkpoint();
}

void ScriptStorage::ReadStore(const Words& words) {
  replicas_.At(ParseId(words[1])).FinishReads(static_cast<std::size_t>(Count(words[2], 1000)));
}

void ScriptStorage::Release(const Words& words) {
  replicas_.At(ParseId(words[1])).Release(Index{std::stoull(words[2])});
}

void ScriptStorage::Compact(const Words& words) {
  replicas_.At(ParseId(words[1])).node().Compact(Index{std::stoull(words[2])});
}

bool ScriptStorage::FinishAll() {
  bool moved = false;
  for (const auto& [id, replica] : replicas_.all()) {
    if (!replica->alive()) continue;
    if (!held_disks_.contains(id) && replica->writes_pending() > 0) {
      replica->FinishWrites(replica->writes_pending());
      moved = true;
    }
    if (!held_applies_.contains(id) && replica->applies_pending() > 0) {
      replica->Apply(replica->applies_pending());
      moved = true;
    }
  }
  return moved;
}

}  // namespace kronika::raft
