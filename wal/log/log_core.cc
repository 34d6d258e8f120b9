// See log_core.h.
#include "wal/log/log_core.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "wal/log/log_recovery.h"

namespace kronika::wal {
namespace {

// Unlike clear(), it frees their memory.
template <class... Container>
void FreeAll(Container&... containers) {
  (Container().swap(containers), ...);
}

}  // namespace

LogCore::LogCore(LogEnvironment e, LogOptions o, Manifest manifest)
    : LocalLog(e, o, std::move(manifest)),
      epochs(identity.epochs),
      end_offset(identity.end_offset),
      last_index(identity.applied),
      last_append_time_ms(identity.append_time_ms),
      tail(e.tail_cache) {
  if (WasCompacted(identity) && !segments.empty()) {
    // A pass ends before the last segment. One that is sparse came with an install.
    compacted_to = segments.back()->sparse() ? end_offset : segments.back()->base_offset();
    const auto sparse = std::find_if(segments.rbegin(), segments.rend(),
                                     [](const auto& segment) { return segment->sparse(); });
    dense_from = sparse == segments.rend() ? FirstOffset(identity) : EndOfSegment(**sparse);
  }
  if (!segments.empty()) {
    segments.back()->removal().ends_a_manifest = true;
    stored_last_base = segments.back()->base_offset();
  }
  // Each checkpoint makes these anew. As opened they would take memory, and be copied by each.
  FreeAll(identity.segments, identity.epochs, identity.replica, identity.producers, identity.shares,
          identity.catalog, identity.mirror);
}

void LogCore::Fail(Error error) {
  failure = std::move(error);
  if (ahead) ahead->Refuse(*failure);
  while (flusher.current()) flusher.Finish(std::unexpected(*failure));
  WakeDrained();
  Idle();
}

void LogCore::Idle() {
  busy = false;
  if (close && !compacting && !replacing_index && !removing_early && !replaced.settling())
    return StartClose();
  Pump();
}

void LogCore::WakeDrained() {
  std::vector<DrainWaiter> over;
  for (auto& waiter : std::exchange(drain_waiters, {})) {
    const bool waits = !closed && !failure && pending.bytes() > waiter.bytes;
    (waits ? drain_waiters : over).push_back(std::move(waiter));
  }
  Status status;
  if (failure) status = std::unexpected(*failure);
  if (closed) status = ShutDown();
  for (auto& waiter : over) waiter.done(status);
}

void LogCore::Pump() {
  if (busy || closed || failure || close) return;
  if (ahead && prepared) ChunkWrittenAhead();
  const bool cuts = ahead && ahead->has_stale();
  if (CheckpointIsWritten() && !cuts) {
    busy = true;
    return SyncCheckpoint();
  }
  const bool writes_ahead = ahead && ahead->requested();
  if (!cuts && !writes_ahead && !pending.ChunkDue()) return;
  busy = true;
  if (!prepared) {
    return PrepareNow([self = Self()](const Status& status) {
      if (status) self->ahead ? self->Idle() : self->WriteChunk();
    });
  }
  if (cuts) return ahead->CutStale(ThenIdle());
  writes_ahead ? ahead->Write(ThenIdle()) : WriteChunk();
}

bool LogCore::CheckpointIsWritten() const {
  return flusher.current() != nullptr && written_offset >= flusher.current()->end_offset;
}

Done<void> LogCore::ThenIdle() {
  return [self = Self()](Status status) {
    if (self->closed) return;
    if (!status) return self->Fail(std::move(status).error());
    self->Idle();
  };
}

WriteAhead& LogCore::MakeAhead() {
  if (!ahead) ahead = std::make_unique<WriteAhead>(*this, pending);
  return *ahead;
}

// The file is synced up to their end.
void LogCore::ChunkWrittenAhead() {
  while (ahead->applied() > 0 && pending.ChunkDue() && !CheckpointIsWritten()) {
    std::int64_t end = pending.batches()[ahead->applied() - 1].header.next_offset();
    if (flusher.current() != nullptr) end = std::min(end, flusher.current()->end_offset);
    const Slices batches = pending.NextChunk(*segments.back(), end);
    ahead->PopApplied(batches.size());
    AddChunk(*segments.back(), batches, nullptr);
    if (!drain_waiters.empty()) environment.loop.Post([self = Self()] { self->WakeDrained(); });
  }
}

void LogCore::AddChunk(Segment& segment, const Slices& batches,
                       const std::shared_ptr<File>& unsynced) {
  segment.Appended(batches, unsynced);
  written_offset = pending.PopWritten(batches.size(), segment);
  // Offsets may have been skipped behind the last batch.
  if (pending.empty()) written_offset = end_offset;
  // Most followers are never read. Memory that is freed at once is still in the processor's cache.
  if (!expects_reads && !tail.was_read()) return tail.DropWritten(written_offset);
  tail.Unpin(written_offset);
}

void LogCore::PrepareNow(Done<void> done) {
  busy = true;
  RecoverFolder(Self(), replaced, ahead ? ahead->bytes() : 0,
                [self = Self(), done = std::move(done)](Status status) mutable {
                  if (self->closed) return done(ShutDown());
                  self->prepared = status.has_value();
                  if (!status) self->Fail(status.error());
                  done(std::move(status));
                });
}

void LogCore::WriteChunk() {
  auto opened = [self = Self()](std::shared_ptr<Segment> segment, auto file) {
    if (self->closed) return;
    if (!file) return self->Fail(std::move(file).error());
    self->WriteTo(std::move(segment), std::move(*file));
  };
  if (!pending.MustRoll()) {
    auto segment = segments.back();
    return environment.open_files.Get(
        segment->Path(SegmentFile::kLog),
        [segment, opened](auto file) { opened(segment, std::move(file)); });
  }
  if (!segments.empty()) segments.back()->FinishTimeIndex();
  const PendingBatch& next = pending.batches().front();
  auto segment = NewSegment(next.header.base_offset, next.append_time_ms);
  if (sparse_appends) segment->MarkSparse();
  environment.open_files.Create(segment->Path(SegmentFile::kLog),
                                [this, self = Self(), segment, opened](auto file) {
                                  if (file && !closed) {
                                    segments.push_back(segment);
                                    names_changed = true;
                                  }
                                  opened(segment, std::move(file));
                                });
}

void LogCore::WriteTo(std::shared_ptr<Segment> segment, std::shared_ptr<File> file) {
  Slices batches =
      pending.NextChunk(*segment, flusher.current() ? flusher.current()->end_offset : INT64_MAX);
  batches_being_written = batches.size();
  auto written = [self = Self(), segment, batches, file](Status status) {
    if (self->closed) return;
    if (!status) return self->Fail(std::move(status).error());
    self->ChunkWritten(segment, batches, file);
  };
  file->ExpectReads(KeepsPageCache());
  file->Write(segment->bytes(), std::move(batches), Durability::kBuffered, std::move(written));
}

void LogCore::ChunkWritten(const std::shared_ptr<Segment>& segment, const Slices& batches,
                           const std::shared_ptr<File>& file) {
  batches_being_written = 0;
  AddChunk(*segment, batches, file);
  WakeDrained();
  if (!environment.open_files.Crowded()) return Idle();
  segment->Sync(environment.open_files, false, ThenIdle());
}

void LogCore::Checkpoint(CheckpointState state, LastSegment last, Done<Manifest> done) {
  KRONIKA_CHECK(state.applied >= last_index, "the state is that of the last entry appended");
  auto refuse = [&](Error error) {
    environment.loop.Post([done = std::move(done), error = std::move(error)]() mutable {
      done(std::unexpected(std::move(error)));
    });
  };
  if (failure) return refuse(*failure);
  if (state.applied > pending.durable()) {
    return refuse({ErrorCode::kUnavailable, "applied entries are not durable in the journal yet"});
  }
  if (last == LastSegment::kEnds) joined = {log_start_offset, end_offset};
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
  run.manifest.shares = std::move(state.shares);
  run.manifest.catalog = std::move(state.catalog);
  run.manifest.mirror = std::move(state.mirror);
  run.done = std::move(done);
  flusher.Add(std::move(run));
  pending.FlushTo(end_offset);
  environment.loop.Post([self = Self()] { self->Pump(); });
}

void LogCore::SyncCheckpoint() {
  if (flusher.EndsLastSegment() && !prepared) {
    return PrepareNow([self = Self()](const Status& status) {
      if (status) self->Idle();
    });
  }
  flusher.Sync([self = Self()](Result<Manifest> manifest) {
    if (self->closed) return;
    if (!manifest) return self->Fail(std::move(manifest).error());
    self->flusher.Finish(std::move(manifest));
    self->Idle();
  });
}

void LogCore::Shut() {
  closed = true;
  tail.Clear();
  if (ahead) ahead->Refuse(ShutDown().error());
  auto end = [runs = flusher.TakeAll(), waiters = std::exchange(drain_waiters, {}),
              closing = std::exchange(close, nullptr)]() mutable {
    for (auto& run : runs) run.done(ShutDown());
    for (auto& waiter : waiters) waiter.done(ShutDown());
    if (closing) closing(ShutDown());
  };
  environment.loop.Post(std::move(end));
}

void LogCore::StartClose() {
  busy = true;
  auto ended = [self = Self(), done = std::exchange(close, nullptr)](Status status) mutable {
    if (self->closed) return done(ShutDown());  // the log was destroyed meanwhile
    self->environment.open_files.ForgetFolder(self->identity.directory);
    self->busy = false;
    self->Shut();
    done(std::move(status));
  };
  RunSteps(failure ? std::vector<Step>{} : flusher.CloseSteps(prepared), std::move(ended));
}

void LogCore::Swap(Replaced run, std::int64_t tombstone_removed) {
  auto first = std::ranges::find(segments, run.old.front());
  const auto count = static_cast<std::ptrdiff_t>(run.old.size());
  KRONIKA_CHECK(segments.end() - first > count || (AllIsDeleted() && !run.fresh),
                "the segment that is written to is not replaced");
  KRONIKA_CHECK(std::equal(run.old.begin(), run.old.end(), first));
  const std::int64_t end = EndOfSegment(*run.old.back());
  tail.Forget(run.old.front()->base_offset(), end);
  for (std::size_t i = run.old.size(); i-- > 0;) {
    run.old[i]->SetReplaced(i + 1 < run.old.size() ? run.old[i + 1]->base_offset() : end);
  }
  first = segments.erase(first, first + count);
  if (run.fresh) {
    segments.insert(first, run.fresh);
  } else if (first != segments.begin()) {
    (*std::prev(first))->MarkSparse();  // it reaches to the next one now
  }
  identity.removal_horizon = std::max(identity.removal_horizon, tombstone_removed);
  if (tombstone_removed != kNothingRemoved) ++removals;
  for (const auto& stream : OpenStreams())
    stream->removed = std::max(stream->removed, tombstone_removed);
  replaced.Add(std::move(run));
  SettleReplaced();
}

bool LogCore::AllIsDeleted() const {
  const bool goes_on = ahead && (!ahead->empty() || ahead->has_stale());
  if (goes_on) return false;
  return log_start_offset == end_offset && pending.empty() && !busy;
}

// A checkpoint under way has the earlier start; a compaction needs the segments, and the stream of
// an install those that it has not sent.
void LogCore::TrimFront() {
  if (flusher.current() || compacting || closed || close || failure) return;
  std::int64_t needed_from = log_start_offset;
  for (const auto& stream : OpenStreams()) needed_from = std::min(needed_from, stream->next_offset);
  if (identity.aborted.KeepMarkersIn(log_start_offset, end_offset)) ++aborted_removals;
  Replaced run;
  for (std::size_t i = 0; i + 1 < segments.size(); ++i) {
    if (segments[i + 1]->base_offset() > needed_from) break;
    run.old.push_back(segments[i]);
  }
  if (!StreamsOpen() && AllIsDeleted()) run.old = segments;
  if (!run.old.empty()) Swap(std::move(run), -1);
}

std::vector<std::shared_ptr<LogCore::Stream>> LogCore::OpenStreams() {
  std::erase_if(streams, [](const auto& stream) { return stream.expired(); });
  return {streams.begin(), streams.end()};
}

bool LogCore::StreamsOpen() const {
  return std::ranges::any_of(streams, [](const auto& stream) { return !stream.expired(); });
}

void LogCore::ReplacedAreDurable(std::uint64_t last) {
  replaced.MarkDurable(last);
  SettleReplaced();
}

void LogCore::SettleReplaced() {
  if (closed || close || !replaced.OldestMayGo()) return;
  replaced.RemoveOldest(*this, [self = Self()](const Status& status) {
    if (self->closed) return;
    if (self->close && !self->busy) return self->Idle();
    if (status) self->SettleReplaced();
  });
}

}  // namespace kronika::wal
