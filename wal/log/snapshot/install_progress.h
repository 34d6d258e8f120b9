// InstallProgress: how far an install's staged folder is durable; the next one goes on there.
//
// Used from the owner's loop. The file `install-progress` in that folder, replaced by a rename:
//
//   u32 'KPS1'   u32 CRC-32C of all that follows   u8 continues   blob origin   blob manifest
//
// It is written after what it names was synced. Only installs read it: without it, or with a
// damaged one, they begin anew.
#pragma once

#include <optional>
#include <string>

#include "base/disk/files.h"
#include "wal/log/segment/manifest.h"

namespace kronika::wal {

struct InstallProgress {
  bool continues = false;  // the replica's own log, which ended at the manifest's log start
  std::string origin;      // the owner's words for the leader's state that it was copied from
  Manifest manifest;       // of the staged folder; `applied` is that state's
  bool operator==(const InstallProgress&) const = default;
};

std::string EncodeProgress(const InstallProgress& progress);
// kCorruption.
Result<InstallProgress> DecodeProgress(Bytes bytes);

// Into the manifest's folder; durable when `done` runs.
void WriteProgress(Files& files, const InstallProgress& progress, Done<void> done);
// kNotFound, kCorruption.
void ReadProgress(Files& files, const std::string& folder, Done<InstallProgress> done);

}  // namespace kronika::wal
