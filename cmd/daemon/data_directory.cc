// Opening a data directory; see data_directory.h.
#include "cmd/daemon/data_directory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include "base/descriptor.h"
#include "base/disk/copy_on_write.h"
#include "base/disk/error_policy.h"
#include "base/disk/read_file.h"
#include "base/disk/thread_files.h"
#include "base/fake/faulty_files.h"
#include "broker/replicas/ballast.h"
#include "cmd/daemon/disks/dir_access.h"
#include "cmd/daemon/disks/private_files.h"
#include "metadata/identity/identity_file.h"
#include "metadata/image/directory_claim.h"
#include "wal/journal/journal_files.h"

namespace kronika::cmd {
namespace {

constexpr std::size_t kSegmentThreads = 8;  // for reads, removals and large unsynced writes
// In a further directory, since their number grows with the shards times the directories.
constexpr std::size_t kSegmentThreadsOfShard = 4;
constexpr std::string_view kSpareInodesFolder = "inodes.reserved";
constexpr int kSpareInodes = 24;
constexpr off_t kBytesForAStart = off_t{4} << 20;

constexpr broker::admin::MetricFamily kSegmentSyncs{
    "kronika_disk_syncs_total", broker::admin::MetricType::kCounter,
    "Syncs of segment files and their directories."};
constexpr broker::admin::MetricFamily kSegmentSyncGroups{
    "kronika_disk_sync_groups_total", broker::admin::MetricType::kCounter,
    "Groups in which segment files and their directories were synced."};
constexpr broker::admin::MetricFamily kReadsPaused{
    "kronika_disk_read_pause_seconds_total", broker::admin::MetricType::kCounter,
    "Time that consumers' disk reads were paused to give priority to journal writes."};

JournalIo IoOf(config::JournalIo io) {
  switch (io) {
    case config::JournalIo::kAuto:
      return JournalIo::kAuto;
    case config::JournalIo::kUring:
      return JournalIo::kUring;
    case config::JournalIo::kThread:
      return JournalIo::kThread;
  }
  std::unreachable();
}

Status CheckFormatted(const std::string& data_dir, BrokerId broker) {
  std::error_code error;
  const auto path = std::filesystem::path(data_dir) / metadata::kIdentityFile;
  if (std::filesystem::exists(path, error)) return {};
  if (error)
    return std::unexpected(
        ErrnoIoError(error.value(), "the data directory cannot be read", data_dir));
  return Fail(
      ErrorCode::kNotFound,
      fmt::format("the data directory was never formatted for broker {0}, or its disk is "
                  "not mounted: mount it, or create a new cluster with `kronika start "
                  "--bootstrap` or `kronika format`. If the broker lost its disk, run `{1}`",
                  broker.value, metadata::ReplaceCommand(broker)),
      data_dir);
}

// A broker that has had a journal finds all three folders, and the first two with something in
// them. An empty one is where a disk should be mounted: to go on there is to vote with an empty
// log. For topics, which may be empty, the store knows better (StoredState::CheckSegments).
Status CheckFolders(const std::string& root, const std::string& journal_root,
                    const metadata::Identity& identity) {
  if (!identity.journal_begun) return {};
  for (const char* name : {"journal", "store", "topics"}) {
    std::error_code error;
    const auto path =
        std::filesystem::path(std::string_view(name) == "journal" ? journal_root : root) / name;
    const bool there = std::filesystem::is_directory(path, error);
    const bool may_be_empty = std::string_view(name) == "topics";
    if (there && (may_be_empty || !std::filesystem::is_empty(path, error)) && !error) continue;
    if (error && error != std::errc::no_such_file_or_directory &&
        error != std::errc::not_a_directory)
      return std::unexpected(ErrnoIoError(error.value(), "the directory cannot be read", path));
    return Fail(ErrorCode::kFenced,
                metadata::MissingPart(
                    fmt::format("{} {}", path.string(), there ? "is empty" : "is missing"),
                    identity.broker),
                "data directory");
  }
  return {};
}

#if KRONIKA_TEST_BUILD
// Test builds only: KRONIKA_FAULTS makes the journal's disk slow or fail. Its `while_exists` is
// relative to the data directory.
Status PlantFaults(ChosenFiles& chosen, const std::string& root, Loop& loop) {
  const char* text = std::getenv("KRONIKA_FAULTS");
  if (text == nullptr) return {};
  KRONIKA_ASSIGN(auto faults, ParseFaultOptions(text));
  if (!faults.while_exists.empty()) faults.while_exists.insert(0, root + "/");
  chosen.files = MakeFaultyFiles(std::move(chosen.files), faults, loop);
  chosen.why += fmt::format("; with planted faults {}", text);
  return {};
}
#else
Status PlantFaults(ChosenFiles&, const std::string&, Loop&) {
  return {};
}
#endif

// The free space that the file system reports does not include a user's quota.
bool HasRoomForAStart(const std::filesystem::path& data_dir) {
  std::error_code error;
  const auto space = std::filesystem::space(data_dir, error);
  if (!error && std::cmp_less(space.available, kBytesForAStart)) return false;
  const Descriptor probe(::open(data_dir.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600));
  return (probe.valid() && ::fallocate(probe.get(), 0, 0, kBytesForAStart) == 0) || errno != EDQUOT;
}

// A start creates a few files. If it failed on a full disk, nobody could delete a topic to free it.
// The inodes are freed every time, because no statistics show how many a quota still allows.
void ReleaseStartReserve(const std::filesystem::path& data_dir, Log& log) {
  std::error_code ignored;
  for (int i = 0; i < kSpareInodes; ++i)
    std::filesystem::remove(data_dir / kSpareInodesFolder / std::to_string(i), ignored);
  if (HasRoomForAStart(data_dir)) return;
  if (!std::filesystem::remove(data_dir / broker::kBallastFile, ignored)) return;
  log.Warn(
      "the data directory's disk is full: released the emergency reserve so that the broker can "
      "start; free or add disk space");
}

// For files of an earlier release, and for those that were copied here.
Status DisableCopyOnWriteOfJournal(const std::filesystem::path& folder, Log& log) {
  std::error_code error;  // told by whoever opens the folder
  for (std::filesystem::directory_iterator at(folder, error); !error && at != end(at);
       at.increment(error)) {
    if (wal::ParseJournalFolderName(at->path().filename().string()))
      KRONIKA_TRY(DisableCopyOnWriteOfJournal(at->path(), log));
    if (at->path().extension() != ".wal") continue;
    // The journal removes what a crash leaves under such a name.
    const auto rewritten = RewriteWithoutCopyOnWrite(at->path(), folder / "fill-copy.tmp");
    if (rewritten) {
      if (*rewritten) log.Info("disabled copy on write for {}", at->path().string());
      continue;
    }
    if (rewritten.error().code != ErrorCode::kUnavailable)
      return std::unexpected(rewritten.error());
    log.Warn(
        "the journal still uses copy on write, so a full disk can stop this broker; free enough "
        "disk space for one journal file and restart: {}",
        rewritten.error().Describe());
    break;
  }
  return {};
}

// Before the boot epoch is raised, so that a refusal changes nothing.
Result<std::optional<JournalDirectory>> OpenJournalDir(const config::Options& options, Log& log) {
  if (options.journal_device.dir.empty()) {
    KRONIKA_TRY(CheckJournalIsInDataDir(options.data_dir));
    return std::nullopt;
  }
  KRONIKA_ASSIGN(const auto text,
                 ReadFileBytes(fmt::format("{}/{}", options.data_dir, metadata::kIdentityFile)));
  KRONIKA_ASSIGN(const auto identity, metadata::DecodeIdentity(text));
  KRONIKA_TRY(metadata::CheckOwner(identity, options.node_id));
  KRONIKA_ASSIGN(auto opened, JournalDirectory::Open(options, identity));
  if (opened.is_new()) KRONIKA_TRY(opened.Stamp(identity));
  log.Info("the journal is in {}", options.journal_device.dir);
  if (opened.SharesFileSystemWithData())
    log.Warn(
        "journal_dir is on the same file system as data_dir; check that its device is mounted");
  return std::optional(std::move(opened));
}

// Not an error, because the shared folders of some virtual machines have no modes.
void WarnIfOpen(const std::string& path, Log& log) {
  if (path.empty()) return;
  log.Warn(
      "other users can read {}, and the broker cannot change its mode; make the broker's user the "
      "owner of the directory, or run `chmod o-rwx` on it",
      path);
}

RocksKvOptions StoreOptions(const std::string& root, const metadata::Identity& identity) {
  return {.path = root + "/store",
          .must_exist = identity.journal_begun,
          .damage_advice =
              ". The broker's local state store is corrupt" + AdviceOnDamage(identity.broker)};
}

// Takes `lock` only if it succeeds.
Result<std::unique_ptr<DataDirectory>> OpenLocked(LockFile& lock, const config::Options& options,
                                                  const DirectoryStart& start, AsioLoop& loop,
                                                  Log& log) {
  const std::string& root = options.data_dir;
  KRONIKA_TRY(CheckRights(root));
  KRONIKA_ASSIGN(auto journal_dir, OpenJournalDir(options, log));
  const std::string& journal_root = journal_dir ? options.journal_device.dir : root;
  ReleaseStartReserve(root, log);
  WarnIfOpen(TightenDataDir(root), log);
  if (journal_dir) WarnIfOpen(TightenOtherDir(journal_root), log);
  KRONIKA_TRY(start.protective_settings.Record());
  KRONIKA_ASSIGN(auto data, ThreadFiles::Make({.root = root, .threads = 2}, loop));
  auto identity = Await<metadata::Identity>(loop, [&](auto done) {
    metadata::OpenIdentity(
        *data, {.node_id = options.node_id, .process_nonce = start.process_nonce}, std::move(done));
  });
  if (!identity) return std::unexpected(std::move(identity).error());
  KRONIKA_TRY(CheckFolders(root, journal_root, *identity));
  KRONIKA_TRY(DisableCopyOnWriteOfJournal(journal_root + "/journal", log));
  KRONIKA_ASSIGN(auto further, FurtherDirs::Open(options, *identity, start.history, log));
  auto out = std::make_unique<DataDirectory>(DataDirectory{.lock = {},
                                                           .identity = std::move(*identity),
                                                           .journal_dir = std::move(journal_dir),
                                                           .further = std::move(further),
                                                           .data = std::move(data)});
  for (broker::DataDirId id = 0; id < out->further.specs().size(); ++id) {
    if (out->further.specs()[id].is_online()) out->online.try_emplace(id);
  }
  KRONIKA_ASSIGN(out->files, out->OpenFor(loop, options, log));
  KRONIKA_ASSIGN(out->store, RocksKv::Open(StoreOptions(root, out->identity), loop));
  log.Info("broker {} of cluster {}, directory {}, boot epoch {}; journal through {} ({})",
           out->identity.broker.value, out->identity.cluster.ToString(),
           out->identity.directory.ToString(), out->identity.boot_epoch,
           Name(out->files.journal.io), out->files.journal.why);
  out->lock = std::move(lock);
  return out;
}

}  // namespace

std::vector<Files*> LoopFiles::FurtherSegments() const {
  std::vector<Files*> out;
  for (std::size_t id = 1; id < segments.size(); ++id) out.push_back(segments[id].get());
  return out;
}

std::string AdviceOnDamage(BrokerId broker) {
  return fmt::format(
      ". Put back any files that were moved or replaced. Otherwise, if the other brokers are "
      "serving clients, "
      "move the whole data directory aside and bring this broker back with `{}`; "
      "docs/operate/check.md describes the other cases",
      metadata::ReplaceCommand(broker));
}

std::string AdviceOnNoRoom(const std::string& data_dir) {
  return fmt::format(
      ". The disk is full, out of inodes or over a quota; check `df {0}` and `df -i {0}`, free a "
      "few MiB and inodes outside the data directory, and start the broker again",
      data_dir);
}

// They are empty files. A failure shows at the start that needs them.
void RefillSpareInodes(const std::filesystem::path& data_dir) {
  for (int i = 0; i < kSpareInodes; ++i) {
    const auto path = data_dir / kSpareInodesFolder / std::to_string(i);
    const Descriptor empty(::open(path.c_str(), O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0640));
  }
}

Result<std::unique_ptr<DataDirectory>> DataDirectory::Open(const config::Options& options,
                                                           const DirectoryStart& start,
                                                           AsioLoop& loop, Log& log) {
  const std::string& root = options.data_dir;
  KRONIKA_TRY(CheckFormatted(root, options.node_id));
  KRONIKA_ASSIGN(auto lock,
                 LockFile::Acquire(fmt::format("{}/{}", root, metadata::kDirectoryLock)));
  auto opened = OpenLocked(lock, options, start, loop, log);
  if (!opened) RefillSpareInodes(root);
  return opened;
}

Result<LoopFiles> DataDirectory::OpenFor(AsioLoop& loop, const config::Options& options,
                                         Log& log) const {
  const std::string& root = options.data_dir;
  const bool is_main_loop = files.segments.empty();
  const auto make_pacer = [&](DiskPacer* of_main_loop) -> std::shared_ptr<DiskPacer> {
    if (options.slow_sync_ms == 0) return nullptr;
    if (of_main_loop != nullptr) return std::make_shared<DiskPacer>(loop, *of_main_loop);
    return std::make_shared<DiskPacer>(loop, log, std::chrono::milliseconds(options.slow_sync_ms));
  };
  LoopFiles out;
  out.pacers.resize(further.specs().size());
  out.segments.resize(further.specs().size());
  for (const auto& [id, shared] : online) {
    if (further.IsOnJournalFileSystem(id)) {
      if (!out.journal_pacer) out.journal_pacer = make_pacer(files.journal_pacer.get());
      out.pacers[id] = out.journal_pacer;
    } else {
      out.pacers[id] = make_pacer(is_main_loop ? nullptr : files.pacers[id].get());
    }
    const bool is_first = id == broker::kFirstDataDir;
    const broker::DataDirSpec& spec = further.specs()[id];
    auto made = ThreadFiles::Make(
        {.root = (is_first ? root : spec.path) + "/topics",
         .threads = is_first || is_main_loop ? kSegmentThreads : kSegmentThreadsOfShard,
         .pacer = out.pacers[id],
         .reclaimer = shared.reclaimer,
         .batching = segment_syncs,
         .root_syncs = shared.topics_syncs},
        loop);
    if (!made && !is_first) made.error().where = spec.segments_root();
    KRONIKA_ASSIGN(out.segments[id], std::move(made));
  }
  KRONIKA_ASSIGN(out.journal, MakeFiles(IoOf(options.journal_device.io),
                                        {.root = journal_dir ? options.journal_device.dir : root,
                                         .pacer = out.journal_pacer},
                                        loop));
  KRONIKA_TRY(PlantFaults(out.journal, root, loop));
  return out;
}

void DataDirectory::Collect(broker::admin::MetricsText& out) const {
  // The other pacers never pause a read.
  const Duration paused = files.journal_pacer ? files.journal_pacer->paused() : Duration::zero();
  out.Single(kReadsPaused, std::chrono::duration<double>(paused).count());
  out.Single(kSegmentSyncs, static_cast<double>(segment_syncs->syncs));
  out.Single(kSegmentSyncGroups, static_cast<double>(segment_syncs->groups));
}

Status DataDirectory::OnAccepted(const config::Options& options, Log& log) const {
  if (journal_dir) KRONIKA_TRY(journal_dir->Stamp(identity));
  KRONIKA_TRY(further.Stamp(log));
  // Now, before partitions can use them up.
  if (options.disk_reserve_bytes == 0) return {};
  std::error_code ignored;
  std::filesystem::create_directory(std::filesystem::path(options.data_dir) / kSpareInodesFolder,
                                    ignored);
  RefillSpareInodes(options.data_dir);
  return {};
}

}  // namespace kronika::cmd
