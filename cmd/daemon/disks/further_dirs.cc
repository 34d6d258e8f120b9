// See further_dirs.h.
#include "cmd/daemon/disks/further_dirs.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>

#include "cmd/daemon/disks/dir_access.h"
#include "config/data_dirs.h"
#include "metadata/identity/identity_file.h"

namespace kronika::cmd {
namespace {

using broker::DataDirId;

std::optional<std::uint64_t> DeviceOf(const std::string& path) {
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0) return std::nullopt;
  return info.st_dev;
}

// Side by side. `examine` is copied to each thread.
template <class Examine>
std::vector<DirFinding> ExamineEach(const std::vector<std::string>& paths, const Examine& examine) {
  std::vector<DiskJob<DirFinding>> jobs;
  for (const std::string& path : paths)
    jobs.emplace_back([examine, path](const auto& progress) { return examine(path, progress); });
  std::vector<DirFinding> out;
  for (std::size_t i = 0; i < paths.size(); ++i)
    out.push_back(jobs[i].Wait().value_or(HangingDir(paths[i])));
  return out;
}

std::vector<DirFinding> ExamineWithoutWriting(const std::vector<std::string>& paths) {
  return ExamineEach(paths, [](const std::string& path, const auto&) { return ExamineDir(path); });
}

// The cause and the next step. Empty if the directory has no data.
std::string WhyDirIsNotEmpty(const DirFinding& found) {
  std::error_code ignored;
  switch (found.kind) {
    case DirFinding::Kind::kFree:
    case DirFinding::Kind::kNoParent:
      return "";
    case DirFinding::Kind::kStamped:
      return fmt::format(
          "it is a further data directory of broker {}, whose first directory is missing. Mount "
          "that disk, and list it as data_dir or first in log.dirs. If it is lost, move the "
          "contents of all this broker's directories aside",
          found.stamp.broker);
    case DirFinding::Kind::kOccupied:
      if (std::filesystem::exists(std::filesystem::path(found.path) / metadata::kIdentityFile,
                                  ignored))
        return "it has a broker's identity. List it as data_dir or first in log.dirs";
      return "it contains the data of a broker. Move that aside, or remove the path from the list";
    case DirFinding::Kind::kUnusable:
      return "it is damaged or cannot be read, and may hold data. Check its disk and permissions, "
             "or remove the path from the list";
  }
  std::unreachable();
}

// Returns the paths that are not taken without the explicit step. Those may overlap others.
Result<std::set<std::string>> CheckListedDirs(const config::Options& options, const DirOwner& owner,
                                              std::vector<DirFinding> findings) {
  const config::FurtherDataDirs& listed = options.data_dirs;
  auto skipped =
      SkippedPaths(owner, listed.are_from_log_dirs ? listed.paths : std::vector<std::string>());
  std::erase_if(findings, [&](const DirFinding& found) {
    return skipped.contains(found.path) && found.kind != DirFinding::Kind::kStamped;
  });
  KRONIKA_TRY(CheckDirsAreSeparate(options, findings));
  return skipped;
}

}  // namespace

Status CheckDirsAreSeparate(const config::Options& options, const std::vector<DirFinding>& found) {
  std::vector<DirFinding> others;
  for (const std::string& path : {options.data_dir, options.journal_device.dir}) {
    std::error_code error;
    const std::string real = std::filesystem::weakly_canonical(path, error);
    if (!real.empty()) others.push_back({.path = path, .real_path = config::NormalDirectory(real)});
  }
  for (const DirFinding& dir : found) {
    if (dir.real_path.empty()) continue;
    for (const DirFinding& other : others) {
      const auto overlap = config::DescribeOverlap(dir.real_path, other.real_path);
      if (overlap.empty()) continue;
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("{} {} {}, through a symbolic link; list each further disk once, "
                              "with a directory of its own",
                              dir.path, overlap, other.path),
                  options.data_dirs.are_from_log_dirs ? "log.dirs" : "data_dirs");
    }
    others.push_back(dir);
  }
  return {};
}

Result<DirPlan> PreviewDataDirs(const config::Options& options) {
  KRONIKA_ASSIGN(const auto owner, ReadDirOwner(options.data_dir));
  auto findings = ExamineWithoutWriting(options.data_dirs.paths);
  KRONIKA_ASSIGN(const auto skipped, CheckListedDirs(options, owner, findings));
  for (DirFinding& found : findings) {
    if (!IsTakenAsNew(owner, skipped, found)) continue;
    found.kind = DirFinding::Kind::kStamped;
    found.stamp = DirStamp::Prepared(owner.identity);
  }
  return PlanDataDirs(owner, skipped, findings);
}

std::string DescribeNotTaken(const std::string& path) {
  return fmt::format(
      "data directory {} is listed but not used, because this broker has run without it; to use "
      "it, check that its disk is mounted and run `{}`",
      path, AddDataDirCommand(path));
}

Status CheckOtherDirsAreEmpty(const std::vector<std::string>& paths) {
  for (const DirFinding& found : ExamineWithoutWriting(paths)) {
    const std::string why = WhyDirIsNotEmpty(found);
    if (why.empty()) continue;
    return Fail(ErrorCode::kAlreadyExists, "no cluster was created, because " + why, found.path);
  }
  return {};
}

Result<FurtherDirs> FurtherDirs::Open(const config::Options& options,
                                      const metadata::Identity& identity, DirHistory& history,
                                      Log& log) {
  KRONIKA_ASSIGN(auto known, ReadDirRegister(options.data_dir));
  FurtherDirs out({identity, std::move(known)}, history);
  out.Examine(options.data_dirs.paths);
  KRONIKA_ASSIGN(const auto skipped, CheckListedDirs(options, out.owner_, out.findings_));
  out.PrepareNew(skipped);
  out.plan_ = PlanDataDirs(out.owner_, skipped, out.findings_);
  out.plan_.specs[broker::kFirstDataDir].path = config::NormalDirectory(options.data_dir);
  for (const std::string& note : out.plan_.notes) log.Info("{}", note);
  for (const std::string& path : out.plan_.not_taken) log.Warn("{}", DescribeNotTaken(path));
  for (const broker::DataDirSpec& spec : out.specs()) {
    if (spec.is_listed && !spec.is_online())
      log.Warn("data directory {} is offline: {}", spec.path, spec.offline_because);
  }
  out.GroupByFileSystem(options, log);
  history.OnStart(out.specs());
  return out;
}

void FurtherDirs::Examine(const std::vector<std::string>& paths) {
  std::map<std::string, std::string> problems;
  for (const std::string& path : paths) problems[path] = history_->ProblemOf(path);
  findings_ =
      ExamineEach(paths, [owner = owner_, problems](const auto& path, const auto& progress) {
        if (problems.at(path).empty()) return ExamineDirForUse(owner, path, progress);
        return DirFinding{
            .path = path, .kind = DirFinding::Kind::kUnusable, .problem = problems.at(path)};
      });
}

void FurtherDirs::PrepareNew(const std::set<std::string>& skipped) {
  std::vector<std::string> paths;
  for (const DirFinding& found : findings_) {
    if (IsTakenAsNew(owner_, skipped, found)) paths.push_back(found.path);
  }
  const auto prepare = [identity = owner_.identity](const std::string& path, const auto&) {
    const Status prepared = PrepareDir(path, identity);
    if (prepared) return ExamineDir(path);
    return DirFinding{.path = path,
                      .kind = DirFinding::Kind::kUnusable,
                      .problem = DescribeWriteFailure(prepared.error())};
  };
  for (const DirFinding& found : ExamineEach(paths, prepare))
    *std::ranges::find(findings_, found.path, &DirFinding::path) = found;
}

void FurtherDirs::GroupByFileSystem(const config::Options& options, Log& log) {
  const std::string& journal_dir = options.journal_device.dir;
  journal_device_ = DeviceOf(journal_dir.empty() ? options.data_dir : journal_dir);
  devices_ = {DeviceOf(options.data_dir)};
  broker::DataDirSpecs& specs = plan_.specs;
  for (DataDirId id = 1; id < specs.size(); ++id) {
    const auto device = specs[id].is_online() ? FindingOf(id).device : std::nullopt;
    devices_.push_back(device);
    const auto lowest =
        static_cast<DataDirId>(std::ranges::find(devices_, device) - devices_.begin());
    if (!device || lowest == id) continue;
    specs[id].file_system = specs[lowest].file_system = lowest;
    log.Warn("data directory {} is on the same file system as {}; check that its disk is mounted",
             specs[id].path, specs[lowest].path);
  }
}

const DirFinding& FurtherDirs::FindingOf(DataDirId id) const {
  return *std::ranges::find(findings_, specs()[id].path, &DirFinding::path);
}

std::vector<std::string> FurtherDirs::UnusedPaths() const {
  std::vector<std::string> out = plan_.not_taken;
  for (const broker::DataDirSpec& spec : specs()) {
    if (spec.is_listed && !spec.is_online()) out.push_back(spec.path);
  }
  return out;
}

bool FurtherDirs::IsOnJournalFileSystem(DataDirId id) const {
  return devices_[id] && devices_[id] == journal_device_;
}

Status FurtherDirs::Stamp(Log& log) const {
  std::map<DataDirId, DiskJob<Status>> jobs;
  for (DataDirId id = 1; id < specs().size(); ++id) {
    if (!specs()[id].is_online()) continue;
    jobs.try_emplace(id, [found = FindingOf(id), stamp = DirStamp::Of(owner_.identity, id)](
                             const auto&) { return RestampDir(found, stamp); });
  }
  Status stamped;
  for (const auto& [id, job] : jobs) {
    const std::optional<Status> done = job.Wait();
    if (done && *done) continue;
    const broker::DataDirSpec& spec = specs()[id];
    const auto problem = done ? DescribeWriteFailure(done->error()) : HangingDir(spec.path).problem;
    history_->NoteUnusable(spec.path, problem);
    stamped = Fail(ErrorCode::kIo, problem, spec.segments_root());
  }
  KRONIKA_TRY(stamped);
  if (plan_.next == owner_.known) return {};
  const Status written = WriteDirRegister(specs()[broker::kFirstDataDir].path, plan_.next);
  if (written || !jobs.empty()) return written;
  // Nothing depends on it, so a broker with one directory starts without the room for it.
  log.Warn("{}", written.error().Describe());
  return {};
}

}  // namespace kronika::cmd
