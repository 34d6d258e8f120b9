// See shard_checkpoints.h.
#include "broker/shard/shard_checkpoints.h"

#include <algorithm>
#include <ranges>
#include <vector>

#include "base/planted.h"
#include "broker/shard/shard.h"

namespace kronika::broker {

ShardCheckpoints::ShardCheckpoints(const Environment& environment, wal::CheckpointMark last)
    : environment_(environment),
      checkpointer_(
          {.loop = environment.seams.loop,
           .kv = environment.seams.kv,
           .journal = environment.journal,
           .groups = environment.groups,
           .log = environment.seams.log,
           .creations_pending = std::bind_front(&ShardCheckpoints::CreationsPending, this),
           .on_capture = std::bind_front(&ShardCheckpoints::OnCapture, this),
           .segment_descriptors = environment.config.segment_descriptors,
           .tail_cache_bytes = environment.config.tail_cache_bytes,
           .key = environment.config.checkpoint_key,
           .is_blocked = std::bind_front(&ShardCheckpoints::IsBlocked, this),
           .on_passed_over = std::bind_front(&ShardCheckpoints::MakeRoomBeside, this)},
          last),
      segment_sink_(environment.seams.loop, environment.journal, environment.replicas) {
  MakeRoomBeside({});
}

bool ShardCheckpoints::is_main() const {
  return environment_.groups.options().shard == kMainShard;
}

void ShardCheckpoints::OnImage(const metadata::Image& image, const metadata::Delta& delta) {
  const auto is_internal = [](const metadata::GroupChange& change) {
    return (change.after ? change.after : change.before).topic->internal();
  };
  if (is_main() && std::ranges::any_of(delta.groups, is_internal))
    own_groups_changed_at_ = image.applied;
}

bool ShardCheckpoints::CreationsPending() const {
  if (environment_.replicas.CreationsPending()) return true;
  if (!is_main()) return false;
  const raft::Group* metadata = environment_.groups.Find(kMetadataGroup);
  return metadata == nullptr || !metadata->active() ||
         (environment_.hooks.shards_are_behind() && !IsBlocked(kMetadataGroup));
}

// Each log learns when a checkpoint has made its manifest durable, and the main loop of the image.
Thunk ShardCheckpoints::OnCapture(GroupId group) const {
  if (group == kMetadataGroup) return environment_.hooks.on_image_captured();
  Replica* replica = environment_.replicas.FindGroup(group);
  wal::PartitionLog* log = replica != nullptr ? replica->log().open_log() : nullptr;
  return log != nullptr ? log->OnManifestStored() : Thunk();
}

// The main shard keeps no notes of its creations and removals, so its journal may pass those only
// with an image that has them (replicas/start/start_plan.h).
bool ShardCheckpoints::IsBlocked(GroupId group) const {
  if (KRONIKA_PLANTED("checkpoint-awaits-blocked-group")) return false;
  const MainState& state = environment_.state;
  if (group == kMetadataGroup) {
    return state.is_registered && state.stored_image >= own_groups_changed_at_ &&
           environment_.hooks.silent_shard_is_behind();
  }
  const Replica* replica = environment_.replicas.FindGroup(group);
  if (replica == nullptr) return false;
  const ReplicaLog& log = replica->log();
  return log.state() == ReplicaState::kWaitsForFolder ||
         (log.open_log() != nullptr && log.disk()->IsExhausted());
}

bool ShardCheckpoints::RefusesEntries(GroupId group) const {
  const bool is_passed_over = checkpointer_.HasPassedOver(group);
  if (!is_passed_over && !environment_.state.disk.low()) return false;
  const Replica* replica = environment_.replicas.FindGroup(group);
  return replica != nullptr && (replica->log().disk()->nearly_full() ||
                                (is_passed_over && WaitsForFolder(replica->log().state())));
}

// Further journal files would take what a full first directory frees.
void ShardCheckpoints::MakeRoomBeside(const std::set<GroupId>& passed_over) const {
  const wal::JournalOptions& journal = environment_.config.journal;
  if (!passed_over.empty() && environment_.state.data_dirs.at(kFirstDataDir).usable_bytes() <
                                  2 * journal.files * journal.file_bytes)
    return;
  std::vector<GroupId> groups(passed_over.begin(), passed_over.end());
  groups.append_range(std::views::keys(environment_.replicas.fences().offline()));
  environment_.journal.MakeRoomBeside(groups);
}

}  // namespace kronika::broker
