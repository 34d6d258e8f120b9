// Checkpoint and close.
//
// Order (SAFETY A5): everything below the checkpoint's offset is written; side files are written;
// files are synced, then the folder and its parent; only then is the manifest given to the caller,
// who makes it durable in the Kv store. No chunk is written meanwhile, so the lengths are those of
// the checkpoint's offset.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/planted.h"
#include "wal/log/log_core.h"

namespace kronika::wal {
namespace {

// Thousands of small segments, synced one after the other, take so long that the journal fills.
constexpr std::size_t kSyncQueuesMax = 32;
constexpr std::size_t kSegmentsPerQueueMin = 16;

// What writes and syncs the segments' files. The steps of one queue run in order; none is empty.
std::vector<std::vector<Step>> SegmentSteps(LogCore& core, bool last_ends) {
  std::vector<std::vector<Step>> queues;
  OpenFiles& files = core.environment.open_files;
  std::size_t count = 0;
  for (const auto& segment : core.segments) {
    const bool last = segment == core.segments.back() && !last_ends;
    const bool indexes = !last && (segment->indexes_unsynced() || segment->side_files_due());
    const bool syncs =
        (segment->dirty() || indexes) && !KRONIKA_PLANTED("manifest-before-segment-sync");
    if (!syncs && !segment->side_files_due()) continue;
    const std::size_t queue = count++ / kSegmentsPerQueueMin % kSyncQueuesMax;
    if (queue == queues.size()) queues.emplace_back();
    if (segment->side_files_due()) {
      queues[queue].emplace_back(
          [segment, &files](Done<void> next) { segment->WriteSideFiles(files, std::move(next)); });
    }
    if (!syncs) continue;
    queues[queue].emplace_back([segment, indexes, &files](Done<void> next) {
      segment->Sync(files, indexes, std::move(next));
    });
  }
  for (std::vector<Step>& queue : queues) core.Guard(queue);
  return queues;
}

// `done` runs when all queues have ended, with the first error.
void RunSideBySide(std::vector<std::vector<Step>> queues, Done<void> done) {
  struct Running {
    std::size_t queues = 0;
    Status status;
    Done<void> done;
  };
  const auto running = std::make_shared<Running>(Running{queues.size(), {}, std::move(done)});
  for (std::vector<Step>& queue : queues) {
    InOrder::Run(std::move(queue), [running](Status status) {
      if (running->status) running->status = std::move(status);
      if (--running->queues == 0) running->done(std::move(running->status));
    });
  }
}

}  // namespace

void PartitionLog::Checkpoint(CheckpointState state, Done<Manifest> done) {
  core_->Checkpoint(std::move(state), LastSegment::kGrows, std::move(done));
}

void LogCore::Checkpoint(CheckpointState state, LastSegment last, Done<Manifest> done) {
  KRONIKA_CHECK(state.applied >= last_index, "the state is that of the last entry appended");
  auto refuse = [&](Error error) {
    environment.loop.Post([done = std::move(done), error = std::move(error)]() mutable {
      done(std::unexpected(std::move(error)));
    });
  };
  if (failure) return refuse(*failure);
  if (state.applied > durable) {
    return refuse({ErrorCode::kUnavailable, "applied entries are not durable in the journal yet"});
  }
  CheckpointRun run;
  run.last = last;
  run.end_offset = end_offset;
  run.manifest = identity;
  run.manifest.applied = state.applied;
  run.manifest.applied_term = state.applied_term;
  // The owner knows only what was applied since its start.
  run.manifest.append_time_ms = std::max(state.append_time_ms, last_append_time_ms);
  run.manifest.log_start_offset = log_start_offset;
  run.manifest.end_offset = end_offset;
  run.manifest.epochs = epochs.starts();
  run.manifest.replica = std::move(state.replica);
  run.manifest.producers = std::move(state.producers);
  run.done = std::move(done);
  if (checkpoint) {
    later_checkpoints.push_back(std::move(run));
  } else {
    checkpoint = std::move(run);
  }
  flush_to = std::max(flush_to, end_offset);
  environment.loop.Post([self = shared_from_this()] { self->Pump(); });
}

void LogCore::SyncCheckpoint() {
  auto self = shared_from_this();
  const bool ends = checkpoint->last == LastSegment::kEnds && !segments.empty();
  if (ends && !prepared && !KRONIKA_PLANTED("joined-segment-not-cut")) {
    return PrepareNow([self](const Status& status) {
      if (status) self->Idle();
    });
  }
  if (ends) segments.back()->FinishTimeIndex();
  std::vector<Step> steps;
  // Never inside Append or SetDurable, whose caller the completion may destroy.
  steps.emplace_back([self](Done<void> next) {
    self->environment.loop.Post([next = std::move(next)]() mutable { next({}); });
  });
  if (auto queues = SegmentSteps(*this, ends); !queues.empty()) {
    steps.emplace_back([queues = std::move(queues)](Done<void> next) mutable {
      RunSideBySide(std::move(queues), std::move(next));
    });
  }
  bool new_names = names_changed;
  if (epochs_on_disk != checkpoint->manifest.epochs && !segments.empty()) {
    steps.push_back([self](Done<void> next) { self->WriteEpochs(std::move(next)); });
    new_names = true;
  }
  if (new_names) {
    steps.push_back([self](Done<void> next) {
      self->environment.files.SyncDir(self->identity.directory, std::move(next));
    });
  }
  if (new_names && !directory_synced) {
    steps.push_back(
        [self](Done<void> next) { self->environment.files.SyncDir("", std::move(next)); });
  }
  Guard(steps);
  auto synced = [self](Status status) {
    if (self->closed) return;
    if (!status) return self->Fail(std::move(status).error());
    self->names_changed = false;
    self->directory_synced = self->directory_synced || !self->segments.empty();
    Manifest manifest = std::move(self->checkpoint->manifest);
    manifest.segments.clear();
    for (const auto& segment : self->segments) manifest.segments.push_back(segment->Describe());
    // Of now, like the segments: a compaction puts both in force at once.
    manifest.removal_horizon = self->identity.removal_horizon;
    manifest.cleaned_to = self->identity.cleaned_to;
    manifest.compactions = self->identity.compactions;
    manifest.aborted = self->identity.aborted;
    manifest.aborted.KeepMarkersIn(manifest.log_start_offset, manifest.end_offset);
    self->FinishCheckpoint(std::move(manifest));
    self->Idle();
  };
  InOrder::Run(std::move(steps), std::move(synced));
}

void LogCore::FinishCheckpoint(Result<Manifest> result) {
  auto done = std::move(checkpoint->done);
  checkpoint.reset();
  if (!later_checkpoints.empty()) {
    checkpoint = std::move(later_checkpoints.front());
    later_checkpoints.pop_front();
  }
  done(std::move(result));
}

void LogCore::WriteEpochs(Done<void> done) {
  // Derived and for Kafka's tools only (SAFETY D-4), so it is not synced.
  const std::string path = identity.directory + "/" + std::string(kEpochCheckpointName);
  auto epochs_now = checkpoint->manifest.epochs;
  const Slice text = Slice::CopyOf(LeaderEpochs(epochs_now).ToCheckpointText());
  auto renamed = [self = shared_from_this(), epochs_now,
                  done = std::move(done)](Status status) mutable {
    if (status) self->epochs_on_disk = std::move(epochs_now);
    done(std::move(status));
  };
  auto create = [self = shared_from_this(), path, text,
                 renamed = std::move(renamed)](auto) mutable {
    if (self->closed) return renamed(ShutDown());
    self->environment.files.Create(
        path + ".tmp", {}, [self, path, text, renamed = std::move(renamed)](auto file) mutable {
          if (!file) return renamed(std::unexpected(std::move(file).error()));
          std::shared_ptr<File> held = std::move(*file);
          held->Write(0, {text}, Durability::kBuffered,
                      [self, held, path, renamed = std::move(renamed)](Status status) mutable {
                        if (!status) return renamed(std::move(status));
                        if (self->closed) return renamed(ShutDown());
                        self->environment.files.Rename(path + ".tmp", path, std::move(renamed));
                      });
        });
  };
  // A temporary file may be left from a crash.
  environment.files.Remove(path + ".tmp", std::move(create));
}

std::vector<Step> LogCore::CloseSteps() {
  std::vector<Step> steps;
  for (const auto& segment : segments) {
    // What a run did not write to is as the manifest says, end entry included.
    if (!segment->side_files_due() && !prepared) continue;
    segment->FinishTimeIndex();
    if (!segment->side_files_due() && !segment->indexes_unsynced()) continue;
    if (segment->side_files_due()) {
      steps.push_back([self = shared_from_this(), segment](Done<void> next) {
        segment->WriteSideFiles(self->environment.open_files, std::move(next));
      });
    }
    steps.push_back([self = shared_from_this(), segment](Done<void> next) {
      segment->Sync(self->environment.open_files, true, std::move(next));
    });
  }
  return steps;
}

void LogCore::Guard(std::vector<Step>& steps) {
  for (auto& step : steps) {
    step = [self = shared_from_this(), step = std::move(step)](Done<void> next) mutable {
      if (self->closed) return next(ShutDown());
      step(std::move(next));
    };
  }
}

void LogCore::Shut() {
  closed = true;
  tail.Clear();
  if (KRONIKA_PLANTED("closed-log-keeps-who-waits")) return;
  auto end = [run = std::exchange(checkpoint, std::nullopt),
              later = std::exchange(later_checkpoints, {}),
              waiters = std::exchange(drain_waiters, {}),
              closing = std::exchange(close, nullptr)]() mutable {
    if (run) run->done(ShutDown());
    for (auto& each : later) each.done(ShutDown());
    for (auto& waiter : waiters) waiter.done(ShutDown());
    if (closing) closing(ShutDown());
  };
  environment.loop.Post(std::move(end));
}

void LogCore::StartClose() {
  auto steps = failure ? std::vector<Step>{} : CloseSteps();
  auto ended = [self = shared_from_this(),
                done = std::exchange(close, nullptr)](Status status) mutable {
    self->FinishClose(std::move(status), std::move(done));
  };
  if (steps.empty()) return ended({});
  busy = true;
  Guard(steps);
  InOrder::Run(std::move(steps), std::move(ended));
}

void LogCore::FinishClose(Status status, Done<void> done) {
  if (closed) return done(ShutDown());  // the log was destroyed meanwhile
  environment.open_files.ForgetFolder(identity.directory);
  busy = false;
  Shut();
  done(std::move(status));
}

void PartitionLog::Close(Done<void> done) {
  core_->close = std::move(done);
  // Operations under way end first (invariant of Close).
  core_->environment.loop.Post([core = core_] {
    if (!core->busy && !core->closed) core->Idle();
  });
}

}  // namespace kronika::wal
