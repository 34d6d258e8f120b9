// See dir_access.h.
#include "cmd/daemon/disks/dir_access.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cctype>
#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "base/descriptor.h"
#include "base/disk/error_policy.h"
#include "base/disk/read_file.h"
#include "cmd/daemon/disks/private_files.h"
#include "metadata/identity/identity_file.h"

namespace kronika::cmd {
namespace {

namespace fs = std::filesystem;

std::unexpected<Error> CannotWrite(const fs::path& path) {
  return std::unexpected(ErrnoIoError(errno, "cannot write", path));
}

Status SyncDataFolder(const fs::path& folder) {
  const Descriptor opened(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!opened.valid() || ::fsync(opened.get()) != 0) return CannotWrite(folder);
  return {};
}

Status WriteAndSync(const Descriptor& file, std::string_view text, const fs::path& path) {
  // Only the write after a short one reports the cause.
  for (std::size_t done = 0; done < text.size();) {
    const std::string_view rest = text.substr(done);
    errno = ENOSPC;
    const ssize_t written =
        ::pwrite(file.get(), rest.data(), rest.size(), static_cast<off_t>(done));
    if (written <= 0) return CannotWrite(path);
    done += static_cast<std::size_t>(written);
  }
  if (::fsync(file.get()) != 0) return CannotWrite(path);
  return {};
}

// Returns the file's path.
Result<fs::path> WriteTemporary(const fs::path& final_path, std::string_view text) {
  const fs::path path = final_path.string() + ".tmp";
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0640));
  if (!file.valid()) return CannotWrite(path);
  KRONIKA_TRY(WriteAndSync(file, text, path));
  return path;
}

bool EndsInDigit(std::string_view name) {
  return std::isdigit(static_cast<unsigned char>(name.back())) != 0;
}

// What a directory without a stamp holds of somebody's data, or nothing.
Result<std::string> DescribeOccupant(const fs::path& root) {
  std::error_code error;
  if (fs::exists(root / "meta.properties", error)) return "Apache Kafka's data (meta.properties)";
  if (fs::exists(root / metadata::kIdentityFile, error)) return "the data_dir of a broker";
  if (fs::exists(root / "journal", error)) return "the journal of a broker";
  for (const fs::path& folder : {root / "topics", root}) {
    for (fs::directory_iterator at(folder, error); !error && at != end(at); at.increment(error)) {
      const std::string name = at->path().filename();
      if ((folder != root || (name.contains('-') && EndsInDigit(name))) && at->is_directory(error))
        return fmt::format("partition folders of unknown origin, such as {}", name);
    }
    if (error && error != std::errc::no_such_file_or_directory)
      return std::unexpected(ErrnoIoError(error.value(), "cannot read", folder));
  }
  return "";
}

DirFinding Unusable(DirFinding found, std::string problem) {
  found.kind = DirFinding::Kind::kUnusable;
  found.problem = std::move(problem);
  return found;
}

DirFinding Unreadable(DirFinding found, const Error& error) {
  return Unusable(
      std::move(found),
      fmt::format("it cannot be read ({}); check its disk and the permissions", error.Describe()));
}

DirFinding ExamineUnstamped(DirFinding found) {
  const auto occupant = DescribeOccupant(found.path);
  if (!occupant) return Unreadable(std::move(found), occupant.error());
  std::error_code ignored;
  if (!occupant->empty()) {
    found.kind = DirFinding::Kind::kOccupied;
    found.problem =
        fmt::format("it holds {}; mount the right disk, or move that data away and run `{}`",
                    *occupant, AddDataDirCommand(found.path));
  } else if (!fs::is_directory(fs::path(found.path).parent_path(), ignored)) {
    found.kind = DirFinding::Kind::kNoParent;
  }
  return found;
}

}  // namespace

DirFinding ExamineDir(const std::string& path) {
  DirFinding found{.path = path};
  std::error_code error;
  found.real_path = fs::weakly_canonical(path, error);
  if (struct stat info{}; ::stat(path.c_str(), &info) == 0) found.device = info.st_dev;
  const auto text = ReadFileBytes(fs::path(path) / kDirStampFile, {.regular_file_only = true});
  if (!text && text.error().code == ErrorCode::kNotFound) return ExamineUnstamped(std::move(found));
  if (!text) return Unreadable(std::move(found), text.error());
  const auto stamp = DirStamp::Decode(*text);
  if (!stamp || !fs::is_directory(fs::path(path) / "topics", error)) {
    const std::string damage = stamp ? "its folder 'topics' is missing"
                                     : fmt::format("its file '{}' is corrupt", kDirStampFile);
    return Unusable(std::move(found),
                    fmt::format("{}; check its file system. To discard its contents instead, empty "
                                "it and run `{}`",
                                damage, AddDataDirCommand(path)));
  }
  found.kind = DirFinding::Kind::kStamped;
  found.stamp = *stamp;
  return found;
}

DirFinding ExamineDirForUse(const DirOwner& owner, const std::string& path,
                            const ReportProgress& progress) {
  DirFinding found = ExamineDir(path);
  if (found.kind != DirFinding::Kind::kStamped || !WhyStampIsRefused(owner, found).empty())
    return found;
  if (const Status written = RestampDir(found, found.stamp); !written)
    return Unusable(std::move(found), DescribeWriteFailure(written.error()));
  if (const Status accessible = CheckRights(path, progress); !accessible)
    return Unusable(std::move(found), accessible.error().Describe());
  TightenOtherDir(path);
  return found;
}

DirFinding HangingDir(const std::string& path) {
  return Unusable({.path = path},
                  fmt::format("its disk did not answer within {} s; check the device and the "
                              "kernel's log. The broker takes it back when it answers",
                              kDiskPatience.count()));
}

Status PrepareDir(const std::string& path, const metadata::Identity& identity) {
  const fs::path root = path;
  if (::mkdir(root.c_str(), 0750) == 0) {
    KRONIKA_TRY(SyncDataFolder(root.parent_path()));
  } else if (errno != EEXIST) {
    return CannotWrite(root);
  }
  // Against another broker or command that prepares it at the same time.
  const Descriptor lock(::open(root.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!lock.valid() || ::flock(lock.get(), LOCK_EX) != 0) return CannotWrite(root);
  const fs::path stamp = root / kDirStampFile;
  if (::access(stamp.c_str(), F_OK) == 0)
    return Fail(ErrorCode::kAlreadyExists, "it is in use as another data directory", path);
  if (::mkdir((root / "topics").c_str(), 0750) != 0 && errno != EEXIST) return CannotWrite(root);
  KRONIKA_ASSIGN(const auto written, WriteTemporary(stamp, DirStamp::Prepared(identity).Encode()));
  KRONIKA_TRY(SyncDataFolder(root));
  if (std::rename(written.c_str(), stamp.c_str()) != 0) return CannotWrite(stamp);
  Status synced = SyncDataFolder(root);
  // A later sync would succeed without making the name durable (SAFETY F1).
  if (!synced) ::unlink(stamp.c_str());
  if (synced) TightenOtherDir(root);
  return synced;
}

Status RestampDir(const DirFinding& found, const DirStamp& stamp) {
  const fs::path path = fs::path(found.path) / kDirStampFile;
  const Descriptor file(::open(path.c_str(), O_RDWR | O_CLOEXEC));
  if (!file.valid() || ::flock(file.get(), LOCK_EX) != 0) return CannotWrite(path);
  const std::string expected = found.stamp.Encode();
  std::string present(expected.size(), '\0');
  if (::pread(file.get(), present.data(), present.size(), 0) < 0) return CannotWrite(path);
  if (present != expected) return Fail(ErrorCode::kIo, "the file has changed meanwhile", path);
  return WriteAndSync(file, stamp.Encode(), path);
}

std::string DescribeWriteFailure(const Error& error) {
  return fmt::format(
      "it cannot be written ({}); check its disk, and that the broker's user may write to it "
      "(systemd: ReadWritePaths=), then restart the broker",
      error.Describe());
}

Result<std::optional<DirRegister>> ReadDirRegister(const std::string& data_dir) {
  const fs::path path = fs::path(data_dir) / kDirRegisterFile;
  const auto text = ReadFileBytes(path, {.regular_file_only = true});
  if (!text && text.error().code == ErrorCode::kNotFound) return std::nullopt;
  if (!text) return std::unexpected(text.error());
  if (auto known = DirRegister::Decode(*text)) return known;
  return Fail(ErrorCode::kCorruption,
              "this file lists the broker's further data directories, and is corrupt; check that "
              "the current disk of each is mounted, then remove the file and start the broker",
              path);
}

Status ReplaceDataFile(const std::string& path, std::string_view text) {
  KRONIKA_ASSIGN(const auto written, WriteTemporary(path, text));
  if (std::rename(written.c_str(), path.c_str()) != 0) return CannotWrite(path);
  return SyncDataFolder(fs::path(path).parent_path());
}

Status WriteDirRegister(const std::string& data_dir, const DirRegister& known) {
  return ReplaceDataFile(fs::path(data_dir) / kDirRegisterFile, known.Encode());
}

Result<DirOwner> ReadDirOwner(const std::string& data_dir) {
  KRONIKA_ASSIGN(const auto text, ReadFileBytes(fs::path(data_dir) / metadata::kIdentityFile));
  DirOwner out;
  KRONIKA_ASSIGN(out.identity, metadata::DecodeIdentity(text));
  KRONIKA_ASSIGN(out.known, ReadDirRegister(data_dir));
  return out;
}

Status CheckRights(const std::string& root, const ReportProgress& progress) {
  if (::geteuid() == 0) return {};
  const auto check = [&](const fs::path& path) -> Status {
    progress();
    if (::access(path.c_str(), R_OK | W_OK) == 0 || errno != EACCES) return {};
    return Fail(ErrorCode::kIo,
                fmt::format("the broker's user lacks read or write permission for this path; run "
                            "as root: `chown -R {0} {1} && chmod -R u+rwX {1}`",
                            ::geteuid(), root),
                path);
  };
  KRONIKA_TRY(check(fs::path(root) / metadata::kIdentityFile));
  for (const std::string_view part : {"journal", "store", "topics"}) {
    KRONIKA_TRY(check(fs::path(root) / part));
    std::error_code error;  // reported by whoever opens the folder
    fs::recursive_directory_iterator at(fs::path(root) / part, error);
    for (; !error && at != end(at); at.increment(error)) {
      const std::string name = at->path().filename();
      if (name == "lost+found" || (part == "topics" && at.depth() == 0 && !EndsInDigit(name))) {
        at.disable_recursion_pending();  // not a partition's folder
        continue;
      }
      KRONIKA_TRY(check(at->path()));
    }
  }
  return {};
}

}  // namespace kronika::cmd
