// See log_flusher.h.
#include "wal/log/log_flusher.h"

#include <utility>

#include "wal/log/segment/side_by_side.h"
#include "wal/log/segment/small_file.h"

namespace kronika::wal {
namespace {

// Thousands of small segments, synced one after the other, take so long that the journal fills.
constexpr std::size_t kSyncQueuesMax = 32;
constexpr std::size_t kSegmentsPerQueueMin = 16;

}  // namespace

// What writes and syncs the segments' files. The steps of one queue run in order; none is empty.
std::vector<std::vector<Step>> LogFlusher::SegmentSteps(bool last_ends) {
  std::vector<std::vector<Step>> queues;
  OpenFiles& files = log_.environment.open_files;
  std::size_t count = 0;
  for (const auto& segment : log_.segments) {
    const bool last = segment == log_.segments.back() && !last_ends;
    const std::size_t index_bytes_min = last ? log_.options.index_bytes_min : 0;
    const bool writes = segment->side_files_due(index_bytes_min);
    const bool indexes = !last && (segment->indexes_unsynced() || writes);
    if (!writes && !indexes && !segment->dirty()) continue;
    const std::size_t queue = count++ / kSegmentsPerQueueMin % kSyncQueuesMax;
    if (queue == queues.size()) queues.emplace_back();
    if (writes) {
      queues[queue].emplace_back([segment, index_bytes_min, &files](Done<void> next) {
        segment->WriteSideFiles(files, std::move(next), index_bytes_min);
      });
    }
    queues[queue].emplace_back([segment, indexes, &files](Done<void> next) {
      segment->Sync(files, indexes, std::move(next));
    });
  }
  return queues;
}

void LogFlusher::RunQueues(std::vector<std::vector<Step>> queues, Done<void> done) {
  std::vector<Step> runs;
  runs.reserve(queues.size());
  for (std::vector<Step>& queue : queues) {
    runs.emplace_back([this, steps = std::move(queue)](Done<void> next) mutable {
      log_.RunSteps(std::move(steps), std::move(next));
    });
  }
  RunSideBySide(std::move(runs), std::move(done));
}

void LogFlusher::Sync(Done<Manifest> done) {
  const bool ends = EndsLastSegment();
  if (!log_.segments.empty()) log_.segments.back()->removal().ends_a_manifest = true;
  if (ends) log_.segments.back()->FinishTimeIndex();
  std::vector<Step> steps;
  // Never inside Append or SetDurable, whose caller the completion may destroy.
  steps.emplace_back([this](Done<void> next) {
    log_.environment.loop.Post([next = std::move(next)]() mutable { next({}); });
  });
  // Before the segments' syncs, whose commit of the file system then includes the new name.
  bool new_names = log_.names_changed;
  if (epochs_on_disk_ != runs_.front().manifest.epochs && !log_.segments.empty()) {
    steps.emplace_back([this](Done<void> next) { WriteEpochs(std::move(next)); });
    new_names = true;
  }
  if (auto queues = SegmentSteps(ends); !queues.empty()) {
    steps.emplace_back([this, queues = std::move(queues)](Done<void> next) mutable {
      RunQueues(std::move(queues), std::move(next));
    });
  }
  if (new_names) {
    steps.emplace_back([this](Done<void> next) {
      log_.environment.files.SyncDir(log_.identity.directory, std::move(next));
    });
  }
  if (new_names && !directory_synced_) {
    steps.emplace_back([this](Done<void> next) {
      log_.environment.files.SyncParentOf(log_.identity.directory, std::move(next));
    });
  }
  auto synced = [this, done = std::move(done)](Status status) mutable {
    if (log_.closed) return done(ShutDown());
    if (!status) return done(std::unexpected(std::move(status).error()));
    log_.names_changed = false;
    directory_synced_ = directory_synced_ || !log_.segments.empty();
    Manifest manifest = std::move(runs_.front().manifest);
    manifest.segments.clear();
    for (const auto& segment : log_.segments) manifest.segments.push_back(segment->Describe());
    // Of now, like the segments: a compaction puts both in force at once.
    manifest.removal_horizon = log_.identity.removal_horizon;
    manifest.cleaned_to = log_.identity.cleaned_to;
    manifest.compactions = log_.identity.compactions;
    manifest.aborted = log_.identity.aborted;
    manifest.aborted.KeepMarkersIn(manifest.log_start_offset, manifest.end_offset);
    done(std::move(manifest));
  };
  log_.RunSteps(std::move(steps), std::move(synced));
}

void LogFlusher::Finish(Result<Manifest> result) {
  auto done = std::move(runs_.front().done);
  runs_.pop_front();
  done(std::move(result));
}

// Derived and for Kafka's tools only (SAFETY D-4), so it is not synced.
void LogFlusher::WriteEpochs(Done<void> done) {
  const std::string path = log_.identity.directory + "/" + std::string(kEpochCheckpointName);
  const auto& epochs = runs_.front().manifest.epochs;
  const Slice text = Slice::CopyOf(LeaderEpochs(epochs).ToCheckpointText());
  Files& files = log_.environment.files;
  std::vector<Step> steps;
  // A temporary file may be left from a crash.
  steps.emplace_back([&files, path](Done<void> next) {
    files.Remove(path + ".tmp", [next = std::move(next)](const Status&) mutable { next({}); });
  });
  steps.emplace_back([&files, path, text](Done<void> next) {
    CreateSmallFile(files, path + ".tmp", text, Durability::kBuffered, std::move(next));
  });
  steps.emplace_back(
      [&files, path](Done<void> next) { files.Rename(path + ".tmp", path, std::move(next)); });
  log_.RunSteps(std::move(steps), [this, epochs, done = std::move(done)](Status status) mutable {
    if (status) epochs_on_disk_ = epochs;
    done(std::move(status));
  });
}

std::vector<Step> LogFlusher::CloseSteps(bool written) {
  std::vector<Step> steps;
  for (const auto& segment : log_.segments) {
    // What a run did not write to is as the manifest says, end entry included.
    if (!segment->side_files_due() && !written) continue;
    segment->FinishTimeIndex();
    if (!segment->side_files_due() && !segment->indexes_unsynced()) continue;
    if (segment->side_files_due()) {
      steps.emplace_back([this, segment](Done<void> next) {
        segment->WriteSideFiles(log_.environment.open_files, std::move(next));
      });
    }
    steps.emplace_back([this, segment](Done<void> next) {
      segment->Sync(log_.environment.open_files, true, std::move(next));
    });
  }
  return steps;
}

}  // namespace kronika::wal
