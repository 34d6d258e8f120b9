// See directory.h.
#include "wal/log/segment/directory.h"

#include <algorithm>
#include <utility>

#include "wal/log/segment/in_order.h"
#include "wal/log/segment/names.h"
#include "wal/log/segment/small_file.h"

namespace kronika::wal {
namespace {

// A rename whose source may be missing.
Step RenameIfThere(Files& files, std::string from, std::string to) {
  return [&files, from = std::move(from), to = std::move(to)](Done<void> next) {
    files.Rename(from, to, UnlessMissing(std::move(next)));
  };
}

Step SyncParent(Files& files, std::string folder) {
  return [&files, folder = std::move(folder)](Done<void> next) {
    files.SyncParentOf(folder, std::move(next));
  };
}

std::vector<Step> RetireSteps(Files& files, const std::string& directory, GroupId group) {
  const std::string aside = DeletedDirectory(directory, group);
  std::vector<Step> steps;
  // An earlier removal of the same group may have been cut short.
  steps.push_back([&files, aside](Done<void> next) { files.RemoveAll(aside, std::move(next)); });
  steps.push_back(RenameIfThere(files, directory, aside));
  steps.push_back(SyncParent(files, directory));
  return steps;
}

// `done`, and then the folder `aside` goes.
Done<void> RemovingAfter(Files& files, std::string aside, Done<void> done) {
  return [&files, aside = std::move(aside), done = std::move(done)](Status status) mutable {
    const bool well = status.has_value();
    done(std::move(status));
    if (!well) return;
    files.RemoveAll(
        aside, [](Status removed) { IgnoreError(removed, "the next start removes what is left"); });
  };
}

// Whether the folder was staged to its end and is what `installed` describes. A later install that
// was staged, or only begun, and never recorded is not.
void IsStaged(Files& files, const SmallFile& file, Manifest installed, Done<bool> done) {
  ReadSmallFile(
      files, file,
      [installed = std::move(installed), done = std::move(done)](Result<Slice> read) mutable {
        if (!read && read.error().code == ErrorCode::kNotFound) return done(false);
        if (!read) return done(std::unexpected(std::move(read).error()));
        const auto found = DecodeManifest(read->bytes());
        done(found && found->group == installed.group && found->applied == installed.applied &&
             found->end_offset == installed.end_offset && found->segments == installed.segments);
      });
}

Step CutAndSync(Files& files, std::string path, std::uint64_t size) {
  return [&files, path = std::move(path), size](Done<void> next) {
    files.Open(path, {},
               [size, next = std::move(next)](Result<std::unique_ptr<File>> opened) mutable {
                 if (!opened) return next(std::unexpected(std::move(opened).error()));
                 TruncateAndSync(std::move(*opened), size, std::move(next));
               });
  };
}

// What was written ahead behind the own last segment had to stay until the install was recorded.
void CutOwnSegments(Files& files, const Manifest& installed, Done<void> done) {
  auto listed = [&files, installed,
                 done = std::move(done)](Result<std::vector<DirEntry>> entries) mutable {
    if (!entries) return done(std::unexpected(std::move(entries).error()));
    std::vector<Step> steps;
    for (const SegmentManifest& segment : installed.segments) {
      const std::string name = SegmentFileName(segment.base_offset, SegmentFile::kLog);
      const auto found = std::ranges::lower_bound(*entries, name, {}, &DirEntry::name);
      if (segment.compaction != 0 || found == entries->end() || found->name != name) continue;
      if (found->size > segment.bytes)
        steps.push_back(
            CutAndSync(files, SmallFile{installed.directory, name}.path(), segment.bytes));
    }
    steps.empty() ? done({}) : InOrder::Run(std::move(steps), std::move(done));
  };
  files.List(installed.directory, std::move(listed));
}

// The manifest in the staged folder goes last, so a crash before that leads here again.
void MoveSegments(Files& files, const std::string& staged, const Manifest& installed,
                  Done<void> done) {
  auto listed = [&files, staged, installed,
                 done = std::move(done)](Result<std::vector<DirEntry>> entries) mutable {
    if (!entries) return done(std::unexpected(std::move(entries).error()));
    const std::string& directory = installed.directory;
    std::vector<Step> steps;
    steps.emplace_back([&files, installed](Done<void> next) {
      CutOwnSegments(files, installed, std::move(next));
    });
    for (const DirEntry& entry : *entries) {
      if (!ParseSegmentFileName(entry.name)) continue;
      steps.push_back(RenameIfThere(files, SmallFile{staged, entry.name}.path(),
                                    SmallFile{directory, entry.name}.path()));
    }
    for (const std::string& folder : {directory, staged}) {
      steps.emplace_back(
          [&files, folder](Done<void> next) { files.SyncDir(folder, std::move(next)); });
    }
    steps.emplace_back(
        [&files, staged](Done<void> next) { files.RemoveAll(staged, std::move(next)); });
    InOrder::Run(std::move(steps), std::move(done));
  };
  files.List(staged, std::move(listed));
}

void SwapIfStaged(Files& files, const Manifest& installed, Done<void> done) {
  const std::string staged = StagedDirectory(installed.directory, installed.group);
  auto steps = RetireSteps(files, installed.directory, installed.group);
  const std::string aside = DeletedDirectory(installed.directory, installed.group);
  if (installed.segments.empty())
    return InOrder::Run(std::move(steps), RemovingAfter(files, aside, std::move(done)));
  steps.push_back(RenameIfThere(files, staged, installed.directory));
  steps.push_back(SyncParent(files, installed.directory));
  auto known = [steps = std::move(steps), done = RemovingAfter(files, aside, std::move(done))](
                   Result<bool> is_staged) mutable {
    if (!is_staged) return done(std::unexpected(std::move(is_staged).error()));
    // Not there: the swap was made before a crash, and the name holds the installed one.
    if (!*is_staged) return done({});
    InOrder::Run(std::move(steps), std::move(done));
  };
  IsStaged(files, {staged, kStagedManifestName}, installed, std::move(known));
}

}  // namespace

void RetireDirectory(Files& files, std::string directory, GroupId group, Done<void> done) {
  // An install that was given up has left it.
  std::string staged = StagedDirectory(directory, group);
  auto steps = RetireSteps(files, directory, group);
  // A successor of the replica must not resume what is being removed.
  steps.emplace_back([&files, staged](Done<void> next) {
    RemoveFileIfThere(files, SmallFile{staged, kProgressName}.path(), std::move(next));
  });
  InOrder::Run(std::move(steps),
               RemovingAfter(files, DeletedDirectory(directory, group),
                             RemovingAfter(files, std::move(staged), std::move(done))));
}

void RetireStaged(Files& files, const std::string& directory, GroupId group, Done<void> done) {
  const std::string staged = StagedDirectory(directory, group);
  const std::string aside = DeletedDirectory(staged, group);
  // The rename begins at once: later the name may belong to a successor of the replica.
  std::vector<Step> steps;
  steps.push_back(RenameIfThere(files, staged, aside));
  steps.push_back(SyncParent(files, directory));
  InOrder::Run(std::move(steps), RemovingAfter(files, aside, std::move(done)));
}

void AdoptStaged(Files& files, const Manifest& installed, Done<void> done) {
  const std::string staged = StagedDirectory(installed.directory, installed.group);
  auto known = [&files, staged, installed, done = std::move(done)](Result<bool> appends) mutable {
    if (!appends) return done(std::unexpected(std::move(appends).error()));
    if (*appends) return MoveSegments(files, staged, installed, std::move(done));
    SwapIfStaged(files, installed, std::move(done));
  };
  IsStaged(files, {staged, kAppendedManifestName}, installed, std::move(known));
}

void RemoveLeftovers(Files& files, Leftovers chosen, Done<std::set<std::string>> done) {
  auto listed = [&files, chosen = std::move(chosen), done = std::move(done)](auto entries) mutable {
    if (!entries) return done(std::unexpected(std::move(entries).error()));
    std::vector<Step> steps;
    std::set<std::string> stay;
    for (const DirEntry& entry : *entries) {
      const auto staged_for = ParseStagedDirectory(entry.name);
      const bool staged = staged_for && chosen.is_stale(*staged_for);
      if (!entry.is_directory) continue;
      if (!staged && !(chosen.includes_deleted && IsDeletedDirectory(entry.name))) {
        stay.insert(entry.name);
        continue;
      }
      steps.push_back(
          [&files, name = entry.name](Done<void> next) { files.RemoveAll(name, std::move(next)); });
    }
    if (steps.empty()) return done(std::move(stay));
    InOrder::Run(std::move(steps),
                 [stay = std::move(stay), done = std::move(done)](Status removed) mutable {
                   if (!removed) return done(std::unexpected(std::move(removed).error()));
                   done(std::move(stay));
                 });
  };
  files.List("", std::move(listed));
}

}  // namespace kronika::wal
