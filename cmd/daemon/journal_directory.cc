// See journal_directory.h.
#include "cmd/daemon/journal_directory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <system_error>

#include "base/descriptor.h"
#include "base/disk/error_policy.h"
#include "base/disk/read_file.h"
#include "cmd/daemon/journal_pairing.h"
#include "metadata/identity/identity_file.h"
#include "metadata/image/directory_claim.h"
#include "wal/journal/journal_files.h"

namespace kronika::cmd {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kJournalEntry = "journal";
constexpr std::string_view kJournalDevicePage =
    "docs/reference/hosts.md#the-journal-on-its-own-device";

std::unexpected<Error> StampWriteError(const fs::path& path) {
  return std::unexpected(ErrnoIoError(errno, "cannot write", path));
}

Status SyncStampFolder(const fs::path& folder) {
  const Descriptor opened(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (opened.get() < 0 || ::fsync(opened.get()) != 0) return StampWriteError(folder);
  return {};
}

Status WriteStampFile(const fs::path& path, std::string_view text, int flags) {
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC | flags, 0640));
  if (file.get() < 0 || ::write(file.get(), text.data(), text.size()) != std::ssize(text) ||
      ::fsync(file.get()) != 0)
    return StampWriteError(path);
  return {};
}

Status ReplaceStampFile(const fs::path& path, std::string_view text) {
  const fs::path temporary = path.string() + ".tmp";
  KRONIKA_TRY(WriteStampFile(temporary, text, O_CREAT | O_TRUNC));
  if (std::rename(temporary.c_str(), path.c_str()) != 0) return StampWriteError(path);
  return SyncStampFolder(path.parent_path());
}

// None: there is no such file.
Result<std::optional<JournalStamp>> ReadStampFile(const fs::path& path) {
  const auto text = ReadFileBytes(path, {.regular_file_only = true});
  if (!text && text.error().code == ErrorCode::kNotFound) return std::nullopt;
  if (!text) return std::unexpected(text.error());
  if (auto stamp = JournalStamp::Decode(*text)) return stamp;
  return Fail(ErrorCode::kCorruption,
              fmt::format("this file pairs the journal with its data directory, and is corrupt; "
                          "{} describes how to pair them again",
                          kJournalDevicePage),
              path);
}

// Empty if `link` is not the file that replaces DATA/journal.
std::string LinkedJournalDir(const fs::path& link) {
  const auto text = ReadFileBytes(link, {.regular_file_only = true});
  if (!text || !JournalStamp::Decode(*text)) return {};
  std::string path = text->substr(text->find('\n') + 1);
  if (path.ends_with('\n')) path.pop_back();
  return path;
}

struct JournalInventory {
  std::uint32_t files = 0;
  std::uint32_t files_of_configured_size = 0;
  std::uint64_t leftover_bytes = 0;  // of unfinished files, which the journal removes
};

Result<JournalInventory> ListJournalFolder(const fs::path& folder, std::uint64_t file_bytes) {
  JournalInventory out;
  std::error_code error;
  for (fs::directory_iterator at(folder, error); !error && at != end(at); at.increment(error)) {
    const std::string name = at->path().filename();
    if (const auto file = wal::ParseJournalFileName(name)) {
      ++out.files;
      if (file->bytes == file_bytes) ++out.files_of_configured_size;
    } else if (wal::IsFillingName(name) && at->is_regular_file(error)) {
      out.leftover_bytes += at->file_size(error);
    } else if (wal::ParseJournalFolderName(name)) {
      KRONIKA_ASSIGN(const auto of_shard, ListJournalFolder(at->path(), file_bytes));
      out.files += of_shard.files;
      out.files_of_configured_size += of_shard.files_of_configured_size;
      out.leftover_bytes += of_shard.leftover_bytes;
    }
  }
  if (!error || error == std::errc::no_such_file_or_directory) return out;
  return std::unexpected(ErrnoIoError(error.value(), "journal_dir cannot be read", folder));
}

// A complete journal is only overwritten, and so needs no free space.
Status CheckJournalFits(const config::Options& options, const JournalInventory& found) {
  // A change of the number of shards checks the room by itself.
  const std::uint32_t files =
      options.journal_files * (found.files == 0 ? options.shards.value_or(0) + 1 : 1);
  const std::uint32_t missing = files - std::min(files, found.files_of_configured_size);
  std::uint64_t needed = missing * options.journal_file_bytes;
  const std::uint64_t first_bytes = wal::JournalOptions().first_file_bytes;
  if (found.files == 0 && first_bytes < options.journal_file_bytes) needed += 2 * first_bytes;
  std::error_code error;
  const auto space = fs::space(options.journal_device.dir, error);
  if (error || space.available + found.leftover_bytes >= needed) return {};
  return Fail(ErrorCode::kIo,
              fmt::format("the journal needs {} MiB more, but the device of journal_dir has only "
                          "{} MiB free; free or add space, or lower journal_files",
                          needed >> 20, space.available >> 20),
              options.journal_device.dir);
}

Status RefuseUnlessPaired(JournalPairing pairing, const config::Options& options, bool has_run) {
  const std::string& dir = options.journal_device.dir;
  std::string text;
  switch (pairing) {
    case JournalPairing::kNew:
    case JournalPairing::kAccepted:
      return {};
    case JournalPairing::kMissing:
      text = "the journal is missing. Mount its device (see /etc/fstab), or correct journal_dir";
      break;
    case JournalPairing::kForeign:
      text = fmt::format(
          "this journal does not belong to the data directory {}. Mount the right device, or "
          "correct journal_dir; if it is left from a replaced data directory, move {}/journal "
          "aside",
          options.data_dir, dir);
      break;
    case JournalPairing::kJournalOlder:
      text = fmt::format(
          "the journal is older than the data directory {}: it is a copy from before the broker's "
          "last start. Put the current journal back",
          options.data_dir);
      break;
    case JournalPairing::kDataOlder:
      text = fmt::format(
          "the data directory {} is older than this journal, or another copy of it has used the "
          "journal. Put the current data directory back",
          options.data_dir);
      break;
  }
  const std::string last = LinkedJournalDir(fs::path(options.data_dir) / kJournalEntry);
  if (!last.empty() && last != dir) text += fmt::format(". The last journal_dir was {}", last);
  text += ". Nothing was changed";
  if (has_run) {
    text += fmt::format(
        ". If the journal or the data directory is permanently lost, move the other aside too and "
        "run `{}`",
        metadata::ReplaceCommand(options.node_id));
  } else if (pairing == JournalPairing::kMissing) {
    text += fmt::format(
        ". If the device was not mounted during `kronika format` and this broker has never run, "
        "move {} aside and format again",
        options.data_dir);
  }
  return Fail(ErrorCode::kFenced, std::move(text), dir);
}

Status CheckNoJournalInDataDir(const fs::path& inner, const fs::path& outer, bool outer_has_files) {
  std::error_code ignored;
  if (!fs::is_directory(inner, ignored)) return {};
  const std::string text =
      outer_has_files
          ? fmt::format(
                "there is a journal directory both in {} and in {}. Move aside the one that the "
                "broker did not use last, and set journal_dir only if the second remains",
                inner.string(), outer.string())
          : fmt::format("the journal is still in {}. Move it to {}, or remove journal_dir",
                        inner.string(), outer.string());
  return Fail(ErrorCode::kFenced,
              fmt::format("{}; see {}. Nothing was changed", text, kJournalDevicePage),
              "journal_dir");
}

// Whether the journal is new.
Result<bool> InspectJournalDir(const config::Options& options, const metadata::Identity& identity) {
  const fs::path link = fs::path(options.data_dir) / kJournalEntry;
  const fs::path folder = fs::path(options.journal_device.dir) / kJournalEntry;
  KRONIKA_ASSIGN(const auto inventory, ListJournalFolder(folder, options.journal_file_bytes));
  JournalEvidence found{.has_files = inventory.files > 0};
  KRONIKA_TRY(CheckNoJournalInDataDir(link, folder, found.has_files));
  KRONIKA_ASSIGN(found.in_data_dir, ReadStampFile(link));
  KRONIKA_ASSIGN(found.in_journal, ReadStampFile(folder / wal::kJournalOwnerFile));
  const JournalPairing pairing = DecideJournalPairing(identity, found);
  KRONIKA_TRY(RefuseUnlessPaired(pairing, options, identity.boot_epoch > 0));
  KRONIKA_TRY(CheckJournalFits(options, inventory));
  return pairing == JournalPairing::kNew;
}

}  // namespace

Result<JournalDirectory> JournalDirectory::Open(const config::Options& options,
                                                const metadata::Identity& identity) {
  const fs::path root = options.journal_device.dir;
  std::error_code error;
  if (fs::exists(root / metadata::kIdentityFile, error)) {
    return Fail(ErrorCode::kFenced,
                "journal_dir names a data directory; give the journal a directory of its own",
                root);
  }
  if (!fs::exists(root / metadata::kDirectoryLock, error)) {
    // Before the lock file is created in what may be an empty mount point.
    KRONIKA_TRY(InspectJournalDir(options, identity));
    if (fs::create_directories(root, error)) KRONIKA_TRY(SyncStampFolder(root / ".."));
    if (error)
      return std::unexpected(ErrnoIoError(error.value(), "cannot create journal_dir", root));
  }
  auto lock = LockFile::Acquire(root / metadata::kDirectoryLock);
  if (!lock) {
    lock.error().text +=
        lock.error().code == ErrorCode::kBusy
            ? "; each broker needs a journal_dir of its own"
            : "; check that the device of journal_dir works, and that the broker's user can write "
              "to it (systemd: ReadWritePaths=)";
    return std::unexpected(std::move(lock).error());
  }
  KRONIKA_ASSIGN(const bool is_new, InspectJournalDir(options, identity));
  return JournalDirectory(std::move(*lock), options, is_new);
}

bool JournalDirectory::SharesFileSystemWithData() const {
  struct stat data{};
  struct stat journal{};
  return ::stat(data_dir_.c_str(), &data) == 0 && ::stat(journal_dir_.c_str(), &journal) == 0 &&
         data.st_dev == journal.st_dev;
}

Status JournalDirectory::Stamp(const metadata::Identity& identity) const {
  const std::string stamp = JournalStamp::Of(identity).Encode();
  const fs::path folder = journal_dir_ / kJournalEntry;
  const fs::path owner = folder / wal::kJournalOwnerFile;
  std::error_code ignored;
  if (fs::exists(owner, ignored)) {
    // In place, so that a broker starts on a full device. A stamp lies within one sector.
    KRONIKA_TRY(WriteStampFile(owner, stamp, 0));
    KRONIKA_TRY(SyncStampFolder(folder));
  } else {
    if (::mkdir(folder.c_str(), 0750) != 0 && errno != EEXIST) return StampWriteError(folder);
    KRONIKA_TRY(SyncStampFolder(journal_dir_));
    KRONIKA_TRY(ReplaceStampFile(owner, stamp));
  }
  return ReplaceStampFile(data_dir_ / kJournalEntry,
                          stamp + fs::absolute(journal_dir_, ignored).string() + "\n");
}

Status CheckJournalIsInDataDir(const fs::path& data_dir) {
  const std::string dir = LinkedJournalDir(data_dir / kJournalEntry);
  if (dir.empty()) return {};
  return Fail(ErrorCode::kFenced,
              fmt::format("this broker's journal is in {0}, but journal_dir is not set. Set "
                          "`journal_dir: {0}`, or move the journal back as {1} describes. Nothing "
                          "was changed",
                          dir, kJournalDevicePage),
              data_dir);
}

fs::path ResolveJournalFolder(const fs::path& path) {
  if (const fs::path dir = LinkedJournalDir(path); !dir.empty()) return dir / kJournalEntry;
  std::error_code ignored;
  const bool is_journal_dir = fs::exists(path / kJournalEntry / wal::kJournalOwnerFile, ignored);
  return is_journal_dir ? path / kJournalEntry : path;
}

}  // namespace kronika::cmd
