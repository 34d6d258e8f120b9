// `kronika cluster hold`: marks a data directory that was put back from a copy, so that its broker
// forms no majority with other old states before `kronika cluster recover` has seen them all.
//
// Main thread; the broker is stopped. Only the store is written: the directory gets no new life.
#include <fmt/format.h>

#include <filesystem>

#include "broker/recovery/hold.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/daemon/data_directory.h"
#include "cmd/daemon/disks/private_files.h"
#include "cmd/daemon/folder_owner.h"
#include "cmd/daemon/node_file.h"
#include "metadata/identity/identity_file.h"

namespace kronika::cmd {
namespace {

Result<KvBatch> ChangeOf(std::optional<broker::Hold> stored, bool undo) {
  const broker::Hold hold = stored.value_or(broker::Hold{});
  KvBatch batch;
  if (!undo) {
    // A copy is doubted anyway, and a hold that has begun may have ended.
    batch.Put(std::string(broker::kHoldKey),
              broker::EncodeHold({.generation = hold.generation, .copy = true}));
  } else if (hold.generation == Generation{0}) {
    batch.Delete(std::string(broker::kHoldKey));
  } else {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("this broker is quarantined by the recovery to generation {}; run "
                            "`kronika cluster recover` to finish it",
                            hold.generation.value));
  }
  return batch;
}

Status Mark(const std::string& root, bool undo) {
  std::error_code error;
  if (!std::filesystem::exists(std::filesystem::path(root) / metadata::kIdentityFile, error) ||
      !std::filesystem::exists(root + "/store/CURRENT", error)) {
    return Fail(ErrorCode::kNotFound,
                "no broker has run on this data directory: restore the copy of the broker's data "
                "into it first",
                root);
  }
  KRONIKA_TRY(BecomeOwnerOf(root));
  RestrictUmask();
  const auto lock = LockFile::Acquire(fmt::format("{}/{}", root, metadata::kDirectoryLock));
  if (!lock) return Fail(lock.error().code, lock.error().text + "; stop the broker first", root);
  AsioLoop loop;
  KRONIKA_ASSIGN(const auto store, RocksKv::Open({.path = root + "/store"}, loop));
  KRONIKA_ASSIGN(const auto stored, broker::LoadHold(*store));
  KRONIKA_ASSIGN(auto change, ChangeOf(stored, undo));
  return Await<void>(loop, [&](auto done) {
    store->Apply(std::move(change), Durability::kSynced, std::move(done));
  });
}

int HoldDirectory(const Arguments& arguments) {
  const auto options = LoadNodeFile(arguments);
  if (!options) {
    PrintError(options.error());
    return kExitUsage;
  }
  const bool undo = arguments.Has("--undo");
  if (const Status marked = Mark(options->data_dir, undo); !marked)
    return PrintError(marked.error());
  PrintLine(undo ? options->data_dir + " is not quarantined"
                 : options->data_dir +
                       " is quarantined as a restored copy. Start all surviving brokers, then run "
                       "`kronika cluster recover --admin HOST:PORT,...`");
  return kExitOk;
}

}  // namespace

CommandList HoldCommands() {
  std::vector<Option> options = NodeFileOptions();
  options.push_back(
      {.name = "--undo",
       .help = "Remove the quarantine marker, unless a recovery has already used it"});
  return {{.noun = "cluster",
           .verb = "hold",
           .help = "Quarantine a stopped broker's data directory that was restored from a copy, "
                   "before `cluster recover`",
           .options = std::move(options),
           .run = &HoldDirectory}};
}

}  // namespace kronika::cmd
