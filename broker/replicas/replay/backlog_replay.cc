// See backlog_replay.h.
#include "broker/replicas/replay/backlog_replay.h"

#include <algorithm>
#include <utility>

#include "base/plural.h"
#include "broker/partition/machine/replica_machine.h"
#include "raft/group/journal_log_store.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kStepBytesMax = 16 << 20;  // of memory; a step is applied in one turn
constexpr Duration kOpenLogPoll = std::chrono::milliseconds(20);
constexpr Duration kWritePatience = std::chrono::seconds(10);

std::size_t StepBytes(const wal::JournalOptions& options) {
  return std::min(options.replay_memory_bytes / 4, kStepBytesMax);
}

}  // namespace

void BacklogReplay::Add(ReplicaMachine& replica, wal::GroupRange entries) {
  if (backlogs_.empty()) {
    began_ = scope_.Now();
    scope_.Post([this] { Step(); });
  }
  backlogs_.push_back({.replica = &replica, .watch = replica.log().watch(), .left = entries});
}

bool BacklogReplay::IsWorking() const {
  return writes_awaited_ > 0 ||
         std::ranges::any_of(backlogs_, [this](const Backlog& each) { return MayRead(each); });
}

bool BacklogReplay::MayRead(const Backlog& backlog) const {
  if (backlog.gone() || backlog.left.first > backlog.left.last) return false;
  const ReplicaState state = backlog.replica->log().state();
  return state == ReplicaState::kReplaying || environment_.is_held();
}

void BacklogReplay::Step() {
  std::vector<std::size_t> readable;
  for (std::size_t i = 0; i < backlogs_.size(); ++i) {
    if (MayRead(backlogs_[i])) readable.push_back(i);
  }
  const wal::JournalOptions& options = environment_.journal.options();
  const bool is_full = unwritten_bytes_ + StepBytes(options) > options.replay_memory_bytes;
  if (unwritten_bytes_ > 0 && (is_full || readable.empty())) return WriteToSegments();
  if (!readable.empty()) return Read(std::move(readable));
  environment_.on_idle();
  if (!std::ranges::all_of(backlogs_, &Backlog::gone)) {
    scope_.RunAfter(kOpenLogPoll, [this] { Step(); });
    return;
  }
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(scope_.Now() - began_);
  environment_.log.Info(
      "replayed the journal of {} in steps to stay within the memory budget; entries: {}, time: {} "
      "ms",
      Plural(backlogs_.size(), "replica"), entries_, took.count());
  backlogs_ = std::vector<Backlog>();
}

void BacklogReplay::Read(std::vector<std::size_t> backlogs) {
  std::vector<wal::GroupRange> ranges;
  ranges.reserve(backlogs.size());
  for (const std::size_t i : backlogs) ranges.push_back(backlogs_[i].left);
  auto apply = [this, backlogs = std::move(backlogs)](Result<wal::RangeEntries> read) {
    scope_.NameTurn("replaying the journal");
    reading_since_.reset();
    Status status = read ? Status() : std::unexpected(read.error());
    for (std::size_t i = 0; status && i < backlogs.size(); ++i)
      status = Apply(backlogs_[backlogs[i]], std::move((*read)[i]));
    // The open has just read these bytes. The next start judges what has become of them.
    if (!status) return environment_.groups.StoreFailed(status.error());
    Step();
  };
  reading_since_ = scope_.Now();
  environment_.journal.ReadRanges(std::move(ranges), StepBytes(environment_.journal.options()),
                                  scope_.Guard(std::move(apply)));
}

Status BacklogReplay::Apply(Backlog& backlog, Result<std::vector<wal::JournalEntry>> entries) {
  if (backlog.gone()) return {};
  if (!entries) return std::unexpected(std::move(entries).error());
  KRONIKA_ASSIGN(const auto committed, raft::FromJournal(std::move(*entries)));
  ReplicaLog& log = backlog.replica->log();
  if (log.state() == ReplicaState::kReplaying) log.local()->SetDurable(backlog.left.last);
  for (const raft::Entry& entry : committed) {
    backlog.replica->Apply(entry);
    backlog.unwritten = true;
    unwritten_bytes_ += entry.payload.size() + wal::JournalOptions::kReplayedEntryBytes;
  }
  backlog.left.first = backlog.left.first + committed.size();
  entries_ += committed.size();
  return {};
}

void BacklogReplay::WriteToSegments() {
  unwritten_bytes_ = 0;
  for (std::size_t i = 0; i < backlogs_.size(); ++i) {
    Backlog& backlog = backlogs_[i];
    if (!std::exchange(backlog.unwritten, false) || backlog.gone() || backlog.writing) continue;
    const ReplicaLog& log = backlog.replica->log();
    if (log.state() != ReplicaState::kReplaying) continue;
    backlog.writing = true;
    ++writes_awaited_;
    log.local()->SetDurable(backlog.left.last);
    // The replica itself deals with a failure of its log.
    log.local()->WhenPendingBelow(
        0, scope_.Guard([this, i, round = round_](const Status&) { OnWritten(i, round); }));
  }
  WatchWrites(AwaitedBytes());
}

void BacklogReplay::OnWritten(std::size_t backlog, std::uint64_t round) {
  if (backlog < backlogs_.size()) backlogs_[backlog].writing = false;
  if (round != round_) return;
  --writes_awaited_;
  scope_.Cancel(patience_);
  WatchWrites();
}

std::size_t BacklogReplay::AwaitedBytes() const {
  std::size_t out = 0;
  for (const Backlog& backlog : backlogs_) {
    if (!backlog.writing || backlog.gone()) continue;
    if (const auto* log = backlog.replica->log().local()) out += log->pending_bytes();
  }
  return out;
}

// Goes on when all writes of the round have ended, or they have made no progress for too long.
void BacklogReplay::WatchWrites(std::size_t awaited_bytes) {
  const Duration patience = writes_awaited_ > 0 ? kWritePatience : Duration::zero();
  patience_ = scope_.RunAfter(patience, [this, awaited_bytes] {
    if (writes_awaited_ > 0) {
      if (const std::size_t left = AwaitedBytes(); left < awaited_bytes) return WatchWrites(left);
      environment_.log.Warn(
          "the segments of {} take no writes, so the replay goes on in memory and may exceed the "
          "memory budget; check the disk and its free space",
          Plural(writes_awaited_, "replica"));
    }
    ++round_;
    writes_awaited_ = 0;
    StartGroups();
    Step();
  });
}

void BacklogReplay::StartGroups() {
  for (Backlog& backlog : backlogs_) {
    if (backlog.gone() || backlog.left.first <= backlog.left.last) continue;
    backlog.finished = true;
    ReplicaLog& log = backlog.replica->log();
    if (log.state() == ReplicaState::kReplaying) log.set_state(ReplicaState::kOpen);
    raft::Group& group = *log.group();
    group.Start();
    // As it would have done when the broker released its partitions.
    if (environment_.groups.turns().IsFirstLive(group)) group.Campaign();
  }
}

}  // namespace kronika::broker
