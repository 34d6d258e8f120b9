#include "raft/group/applied_state.h"

#include <algorithm>

#include "base/check.h"
#include "base/prefetch.h"
#include "raft/core/log_start_bytes.h"
#include "raft/group/group.h"
#include "raft/group/replica_record.h"

namespace kronika::raft {

AppliedState::AppliedState(const GroupEnvironment& environment, Group& group, Node& node,
                           const HardState& stored, std::unique_ptr<StateMachine> machine)
    : group_(group),
      host_(environment.host),
      loop_(environment.loop),
      store_(environment.store),
      node_(node),
      stored_(stored),
      machine_(std::move(machine)),
      applied_(group.status().applied),
      applied_term_(node.TermAt(applied_).value()) {}

LogStart AppliedState::start() const {
  return {applied_, applied_term_, group_.status().membership, node_.terms().UpTo(applied_)};
}

std::vector<Entry> AppliedState::DurableUnapplied() const {
  std::vector<Entry> out = node_.Unapplied();
  std::erase_if(out, [this](const Entry& entry) { return entry.index > group_.status().durable; });
  return out;
}

std::int64_t AppliedState::NextAppendTime() {
  last_append_time_ms_ = std::max(last_append_time_ms_, host_.AgreedWallMs());
  return last_append_time_ms_;
}

void AppliedState::Prefetch() const {
  PrefetchEnds(held_back_);
}

void AppliedState::OnCommitted(std::vector<Entry>& committed) {
  for (const Entry& entry : committed) entry.payload.Prefetch();
  held_back_.Append(std::move(committed));
}

bool AppliedState::ApplyUpTo(Index durable) {
  Index before = applied_;
  while (!held_back_.empty() && !adopting_ && held_back_.front().index <= durable) {
    Entry entry = std::move(held_back_.front());
    held_back_.pop_front();
    KRONIKA_CHECK(entry.index == applied_ + 1, "entries are applied in order");
    last_append_time_ms_ = std::max(last_append_time_ms_, entry.append_time_ms);
    if (entry.type == EntryType::kControl) last_control_ = entry.index;
    machine_->Apply(entry);
    applied_ = entry.index;
    applied_term_ = entry.term;
  }
  if (applied_ == before) return false;
  // A checkpoint that captured less has not released these.
  wrote_since_checkpoint_ = true;
  node_.OnApplied(applied_);
  node_.Compact(applied_, host_.TailBytes());
  return true;
}

void AppliedState::Checkpoint(Done<Checkpointed> done) {
  CheckOnLoop(loop_);
  const bool refused = swapping_ || capturing_;
  captured_ = !refused;
  if (refused) {
    return loop_.Post([done = std::move(done)]() mutable {
      done(Fail(ErrorCode::kUnavailable,
                "the replica is busy applying a snapshot or taking a checkpoint"));
    });
  }
  wrote_since_checkpoint_ = false;
  // The store may be durable before the journal: of the log it knows only what is applied.
  HardState hard_state = stored_;
  hard_state.commit = std::min(hard_state.commit, applied_);
  CheckpointPoint point{
      applied_, applied_term_, last_append_time_ms_,
      EncodeReplicaRecord({group_.generation(), group_.self(), hard_state, start()})};
  capturing_ = true;
  machine_->Checkpoint(std::move(point), [this, self = group_.weak_from_this(), applied = applied_,
                                          done = std::move(done)](Result<KvBatch> batch) mutable {
    if (batch) {
      done(Checkpointed{std::move(*batch), applied});
    } else {
      done(std::unexpected(batch.error()));
    }
    const auto held = self.lock();
    if (!held) return;
    capturing_ = false;
    if (swap_) std::exchange(swap_, nullptr)();
  });
}

void AppliedState::CheckpointBetween(Done<Checkpointed> done) {
  const bool captured = captured_;
  const bool takes = !swapping_ && !capturing_;
  auto made = [this, self = group_.weak_from_this(), takes,
               done = std::move(done)](Result<Checkpointed> batch) mutable {
    // Nobody else captures meanwhile, so what was taken last is this one's.
    if (const auto held = self.lock(); held && !batch && takes) machine_->CheckpointFailed();
    done(std::move(batch));
  };
  Checkpoint(std::move(made));
  captured_ = captured;
  wrote_since_checkpoint_ = true;
}

void AppliedState::OnStored(Index applied) {
  logged_creation_.reset();
  if (applied >= logged_install_) logged_install_ = {};
}

void AppliedState::RepeatRecords(Done<void> done) {
  GroupWrite write{.group = group_.id(), .created = logged_creation_, .repeats = true};
  write.raft.hard_state = stored_;
  store_.Append(std::move(write), std::move(done));
}

bool AppliedState::MayInstall(BrokerId leader, const LogStart& start) {
  const auto from = node_.DivergenceFrom(start);
  if (from) host_.Diverged({group_.id(), leader, *from, true});
  return !from;
}

void AppliedState::OnOtherRecords(BrokerId leader) {
  host_.Diverged({group_.id(), leader, applied_, true});
}

void AppliedState::AdoptInstall(LogStart start, std::string manifest, Done<void> done) {
  CheckOnLoop(loop_);
  // What was taken before is written before: behind the install it would be a log of its own.
  if (group_.asleep()) host_.Wake(group_);
  group_.Process();
  // A log that has the install's last entry needs no install, and could lose the entries behind it:
  // the swap removes their payloads, and a replay that begins after that entry drops them.
  const bool keeps_own = node_.TermAt(start.index) == start.term;
  if (start.index <= applied_ || keeps_own) {  // caught up by other means meanwhile
    return loop_.Post([done = std::move(done)]() mutable { done({}); });
  }
  if (manifest.size() + EncodeLogStart(start).size() + kEntryOverhead >
      store_.SmallEntryBytesMax()) {
    return loop_.Post([done = std::move(done)]() mutable {
      done(Fail(
          ErrorCode::kInvalidArgument,
          "the snapshot record exceeds the journal's maximum entry size (journal_file_bytes)"));
    });
  }
  adopting_ = true;
  logged_install_ = start.index;
  wrote_since_checkpoint_ = true;
  GroupWrite write{.group = group_.id(), .installed = Installed{start, manifest}};
  store_.Append(std::move(write), [this, self = group_.weak_from_this(), start, manifest,
                                   done = std::move(done)](Status written) mutable {
    const auto held = self.lock();
    if (!held) return;
    if (!written) return host_.StoreFailed(written.error());
    // A checkpoint from here on has to have the group, or it would pass the record.
    wrote_since_checkpoint_ = true;
    swapping_ = true;
    auto swap = [this, self, start, manifest = std::move(manifest),
                 done = std::move(done)]() mutable {
      if (const auto alive = self.lock()) Swap(start, std::move(manifest), std::move(done));
    };
    if (!capturing_) return swap();
    swap_ = std::move(swap);
  });
}

void AppliedState::Swap(LogStart start, std::string manifest, Done<void> done) {
  auto take = [this, self = group_.weak_from_this(), start,
               done = std::move(done)](Status adopted) mutable {
    const auto held = self.lock();
    if (!held) return;
    // The journal says that it is installed: the next start carries it out.
    if (!adopted) {
      host_.StoreFailed(adopted.error());
      return done(std::move(adopted));
    }
    adopting_ = false;
    swapping_ = false;
    // The install covers what was committed while it was adopted.
    held_back_.EraseIf([&](const Entry& entry) { return entry.index <= start.index; });
    node_.OnInstalled(start);
    wrote_since_checkpoint_ = true;
    applied_ = start.index;
    applied_term_ = start.term;
    host_.MarkDirty(group_);
    done({});
  };
  machine_->AdoptInstall(std::move(start), std::move(manifest), std::move(take));
}

}  // namespace kronika::raft
