// See staged_folder.h.
#include "wal/log/snapshot/staged_folder.h"

#include <algorithm>
#include <utility>

#include "wal/log/log_core.h"
#include "wal/log/segment/small_file.h"

namespace kronika::wal {
namespace {

constexpr Duration kWaitForWrites = std::chrono::milliseconds(10);
constexpr Duration kEarlierWriteOverdue = std::chrono::seconds(2);
constexpr std::uint64_t kStagingFullBelowBytes = 64 << 20;

// A crash may have cut the folder's removal short. `entries` are sorted by name.
Status CheckFiles(const std::vector<DirEntry>& entries, const Manifest& manifest) {
  for (const SegmentManifest& segment : manifest.segments) {
    for (const auto& [file, bytes] : {std::pair(SegmentFile::kLog, segment.bytes),
                                      {SegmentFile::kSums, segment.sums.bytes},
                                      {SegmentFile::kIndex, 0},
                                      {SegmentFile::kTimeIndex, 0}}) {
      const std::string name = SegmentFileName(segment.base_offset, file);
      const auto found = std::ranges::lower_bound(entries, name, {}, &DirEntry::name);
      if (found == entries.end() || found->name != name || found->size < bytes)
        return Fail(ErrorCode::kCorruption,
                    "a file of the received snapshot is missing or truncated", name);
    }
  }
  return {};
}

// Frees its room although a write holds it open. The name goes first and durably: that write leaves
// a file of the right size with a hole, which must never be resumed.
void DiscardStagedFile(Files& files, const SmallFile& file, Done<void> done) {
  auto opened = [&files, folder = file.folder, path = file.path(),
                 done = std::move(done)](Result<std::unique_ptr<File>> found) mutable {
    if (!found) return done(std::unexpected(std::move(found).error()));
    const std::shared_ptr<File> held = std::move(*found);
    std::vector<Step> steps;
    steps.emplace_back([&files, path](Done<void> next) { files.Remove(path, std::move(next)); });
    steps.emplace_back(
        [&files, folder](Done<void> next) { files.SyncDir(folder, std::move(next)); });
    steps.emplace_back([held](Done<void> next) { held->Truncate(0, std::move(next)); });
    InOrder::Run(std::move(steps), std::move(done));
  };
  files.Open(file.path(), {}, std::move(opened));
}

}  // namespace

// The last write of an abandoned install may wait for the room that its own files take. The next
// install would wait for it for ever, even if the leader has deleted those records by now.
void DiscardStagedIfFull(Files& files, const std::string& path, StagingUsers& users) {
  const auto folder = std::make_shared<const std::string>(path);
  users.push_back(folder);  // no install begins meanwhile
  auto discard = [&files, folder](const Result<std::vector<DirEntry>>& entries) {
    if (!entries || entries->empty()) return;
    std::vector<Step> steps;
    for (const DirEntry& entry : *entries) {
      steps.emplace_back([&files, folder, name = entry.name](Done<void> next) {
        DiscardStagedFile(files, {*folder, name}, UnlessMissing(std::move(next)));
      });
    }
    InOrder::Run(std::move(steps),
                 [](const Status& status) { IgnoreError(status, "the next install tries again"); });
  };
  files.SpaceFor(*folder, [&files, folder, discard](const Result<SpaceInfo>& space) {
    if (space && space->writable_bytes() < kStagingFullBelowBytes) files.List(*folder, discard);
  });
}

void StagedFolder::Abandon() {
  abandoned_ = true;
  log_.reset();
}

void StagedFolder::WhenAlone(Callback<void> done) {
  if (abandoned_) return done(ShutDown());
  std::erase_if(*place_.users, [](const auto& user) { return user.expired(); });
  if (place_.users->empty()) {
    place_.users->push_back(shared_from_this());
    return done({});
  }
  environment_.loop.RunAfter(kWaitForWrites,
                             [self = shared_from_this(), done = std::move(done)]() mutable {
                               self->WhenAlone(std::move(done));
                             });
}

// Its batches are numbered from 1 on, in every install.
void StagedFolder::Open(Manifest manifest) {
  manifest.applied = {};
  manifest.directory = place_.path;
  environment_.open_files.ForgetFolder(place_.path);
  log_ = std::make_unique<PartitionLog>(environment_, options_, std::move(manifest));
  place_.users->push_back(log_->InUse());
}

void StagedFolder::Examine(Callback<Found> done) {
  auto read = [self = shared_from_this(),
               done = std::move(done)](Result<InstallProgress> progress) mutable {
    if (self->abandoned_) return done(ShutDown());
    if (!progress) return done(std::unexpected(std::move(progress).error()));
    self->Open(progress->manifest);
    const auto core = self->log_->core_;
    core->ReadLastBatch(core->end_offset,
                        [self, progress = std::move(*progress),
                         done = std::move(done)](Result<std::optional<LastBatch>> last) mutable {
                          self->log_.reset();
                          if (!last) return done(std::unexpected(std::move(last).error()));
                          done(Found{std::move(progress), *last});
                        });
  };
  const auto waits = std::make_shared<bool>(true);
  WhenAlone([self = shared_from_this(), waits, read = std::move(read)](Status alone) mutable {
    *waits = false;
    if (!alone) return read(std::unexpected(std::move(alone).error()));
    ReadProgress(self->environment_.files, self->place_.path, std::move(read));
  });
  if (*waits) WatchForFullDisk(waits);
}

// It keeps looking, since a quota shows only after writes have been refused for a while.
void StagedFolder::WatchForFullDisk(const std::shared_ptr<const bool>& waits) {
  environment_.loop.RunAfter(kEarlierWriteOverdue, [weak = weak_from_this(), waits] {
    const auto self = weak.lock();
    if (!self || !*waits || self->abandoned_) return;
    DiscardStagedIfFull(self->environment_.files, self->place_.path, *self->place_.users);
    self->WatchForFullDisk(waits);
  });
}

void StagedFolder::BeginAt(std::int64_t offset, Done<void> done) {
  environment_.open_files.ForgetFolder(place_.path);
  auto removed = [self = shared_from_this(), offset,
                  done = std::move(done)](Status status) mutable {
    if (self->abandoned_) return done(ShutDown());
    if (status)
      self->Open({.group = self->place_.group, .log_start_offset = offset, .end_offset = offset});
    done(std::move(status));
  };
  environment_.files.RemoveAll(place_.path, std::move(removed));
}

void StagedFolder::Resume(Manifest manifest, Done<void> done) {
  std::vector<Step> steps;
  for (const std::string_view name : {kStagedManifestName, kAppendedManifestName}) {
    steps.emplace_back([self = shared_from_this(), name](Done<void> next) {
      if (self->abandoned_) return next(ShutDown());
      RemoveFileIfThere(self->environment_.files, SmallFile{self->place_.path, name}.path(),
                        std::move(next));
    });
  }
  steps.emplace_back([self = shared_from_this(), manifest](Done<void> next) {
    self->environment_.files.List(
        self->place_.path,
        [manifest, next = std::move(next)](const Result<std::vector<DirEntry>>& entries) mutable {
          next(entries ? CheckFiles(*entries, manifest) : std::unexpected(entries.error()));
        });
  });
  // Cuts the last segment to the manifest.
  steps.emplace_back(
      [self = shared_from_this(), manifest = std::move(manifest)](Done<void> next) mutable {
        if (self->abandoned_) return next(ShutDown());
        self->Open(std::move(manifest));
        self->log_->core_->Checkpoint(
            {}, LastSegment::kEnds, [next = std::move(next)](const Result<Manifest>& cut) mutable {
              next(cut ? Status() : std::unexpected(cut.error()));
            });
      });
  InOrder::Run(std::move(steps), [self = shared_from_this(),
                                  done = std::move(done)](Status status) mutable {
    if (status || self->abandoned_) return done(std::move(status));
    RemoveFileIfThere(self->environment_.files, SmallFile{self->place_.path, kProgressName}.path(),
                      [self, status = std::move(status),
                       done = std::move(done)](const Status&) mutable { done(std::move(status)); });
  });
}

void StagedFolder::KeepProgress(InstallProgress progress, Done<void> done) {
  const auto core = log_->core_;
  auto synced = [self = shared_from_this(), progress = std::move(progress),
                 done = std::move(done)](Result<Manifest> staged) mutable {
    if (!staged) return done(std::unexpected(std::move(staged).error()));
    Manifest& manifest = progress.manifest;
    manifest.directory = self->place_.path;
    manifest.end_offset = staged->end_offset;
    manifest.segments = std::move(staged->segments);
    manifest.aborted.KeepMarkersIn(manifest.log_start_offset, manifest.end_offset);
    WriteProgress(
        self->environment_.files, progress,
        [self, done = std::move(done)](Status written) mutable { done(std::move(written)); });
  };
  log_->Checkpoint({.applied = core->last_index}, std::move(synced));
}

void StagedFolder::Close(Done<std::vector<SegmentManifest>> done) {
  const auto core = log_->core_;
  auto synced = [self = shared_from_this(),
                 done = std::move(done)](Result<Manifest> staged) mutable {
    if (!staged) return done(std::unexpected(std::move(staged).error()));
    self->log_->Close([self, segments = std::move(staged->segments),
                       done = std::move(done)](Status closed) mutable {
      if (!closed) return done(std::unexpected(std::move(closed).error()));
      self->log_.reset();
      done(std::move(segments));
    });
  };
  core->Checkpoint({.applied = core->last_index}, LastSegment::kEnds, std::move(synced));
}

void StagedFolder::Conclude(std::string_view name, Manifest manifest, Callback<Manifest> done) {
  if (abandoned_) return done(ShutDown());
  if (manifest.segments.empty()) return done(std::move(manifest));
  Slice text = Slice::CopyOf(EncodeManifest(manifest));
  auto written = [self = shared_from_this(), manifest = std::move(manifest),
                  done = std::move(done)](Status status) mutable {
    if (!status) return done(std::unexpected(std::move(status).error()));
    done(std::move(manifest));
  };
  ReplaceSmallFile(environment_.files, {place_.path, name}, std::move(text), std::move(written));
}

}  // namespace kronika::wal
