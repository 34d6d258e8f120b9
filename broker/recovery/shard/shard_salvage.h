// Keeps the files of the replicas that a recovery replaces (disks/salvage.h). Fenced ones are moved
// aside here. Open ones write out their committed records, and are moved when they are closed, by
// replicas/folders/folder_table.h, or after a crash by the next start (replicas/start/recovery.h).
//
// On a frozen shard's loop, before the generation's first image is installed. So no crash lets a
// successor clear such a folder.
#pragma once

#include "base/disk/files.h"
#include "base/disk/kv.h"
#include "base/log.h"
#include "metadata/image/image.h"

namespace kronika::broker {

class FolderOwners;
class Replicas;

struct ShardStorage {
  BrokerId broker;
  Files& files;  // of the segments
  Kv& kv;
  FolderOwners& folders;
  Log& log;
};

// Durable when `done` runs, which is inside the call if there is nothing to keep.
void SalvageReplicas(Replicas& replicas, const ShardStorage& storage, const metadata::Image& first,
                     Callback<void> done);

}  // namespace kronika::broker
