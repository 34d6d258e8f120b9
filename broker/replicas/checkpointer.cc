#include "broker/replicas/checkpointer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/plural.h"
#include "base/steps.h"
#include "broker/partition/log_failure.h"
#include "broker/replicas/repeat_records.h"
#include "raft/group_walk.h"

namespace kronika::broker {
namespace {

constexpr Duration kLook = std::chrono::milliseconds(50);
constexpr Duration kLookAtRest = std::chrono::milliseconds(150);  // with the slowed tick
constexpr Duration kPauseAfterFailure = std::chrono::milliseconds(200);
constexpr Duration kBusyGroupPause = std::chrono::milliseconds(5);
constexpr int kBusyGroupTries = 200;
constexpr Duration kPacePeriod = std::chrono::milliseconds(10);
constexpr Duration kProgressPatience = std::chrono::seconds(2);
constexpr Duration kBlockingPatience = std::chrono::seconds(10);
constexpr Duration kFailingPatience = std::chrono::seconds(2);
constexpr Duration kCapturePatience = std::chrono::milliseconds(500);
constexpr std::size_t kGroupsAtOnceMax = 2048;
// Even if OpenFiles is full, the spare descriptors (cmd/daemon/process/descriptors.h) let each
// flush hold one file while it waits for another.
constexpr std::size_t kDescriptorsPerFlush = 6;
constexpr Duration kRewritePatience = std::chrono::milliseconds(500);

std::unexpected<Error> CreationIsPending() {
  return Fail(ErrorCode::kUnavailable,
              "a replica is being created or removed; checkpoint postponed");
}

}  // namespace

struct Checkpointer::Pass {
  Instant began;
  wal::JournalPosition start;
  wal::JournalUsage journal_at_start;
  std::size_t groups_at_start = 0;
  std::vector<GroupId> groups;  // to be flushed
  bool found_all = false;
  std::size_t started = 0;
  std::size_t ended = 0;
  std::set<GroupId> capturing;
  Instant slow_check_at;
  std::set<GroupId> slow;         // those that were capturing at the last check
  std::set<GroupId> passed_over;  // until their records are repeated
  TimerId pace_timer;
  Status status;
  bool closing = false;   // the last one of this life: recorded in any case
  bool periodic = false;  // only if some group wrote
  bool rewrite_over = false;
  TimerId patience;
  int mark_tries = kBusyGroupTries;
  std::vector<std::pair<GroupId, Index>> applied;
  std::size_t released = 0;  // of these
  std::vector<Thunk> when_durable;
  Done<void> done;
};

Checkpointer::Checkpointer(Environment environment, wal::CheckpointMark last)
    : environment_(std::move(environment)), last_(last) {
  environment_.groups.hooks().group_added = [this](GroupId id) {
    if (running_) added_.insert(id);
  };
}

Checkpointer::~Checkpointer() {
  environment_.groups.hooks().group_added = nullptr;
  environment_.loop.Cancel(timer_);
}

void Checkpointer::Start() {
  due_ = environment_.loop.Now() + kPeriodMax;
  timer_ = environment_.loop.RunAfterPeriod(kLook, [this] { OnTimer(); });
}

void Checkpointer::Stop() {
  environment_.loop.Cancel(timer_);
  environment_.journal.LimitRate(std::nullopt);
  scope_.End();
}

void Checkpointer::OnTimer() {
  timer_ = environment_.loop.RunAfterPeriod(environment_.groups.is_at_rest() ? kLookAtRest : kLook,
                                            [this] { OnTimer(); });
  // A seal or the record of a checkpoint may be what failed: no group waits for those, and a broker
  // whose journal takes nothing more must not go on leading (SAFETY D-7).
  if (auto failure = environment_.journal.status().failure) {
    return environment_.groups.StoreFailed(*failure);
  }
  if (running_ || environment_.loop.Now() < not_before_) return;
  const bool wanted = environment_.journal.WantsCheckpoint();
  if (!wanted) failures_.reset();
  const bool due =
      environment_.loop.Now() + CheckpointPace::TimeToSpread(environment_.groups.size()) >= due_;
  if (!wanted && !due) return;
  auto pass = std::make_shared<Pass>();
  pass->periodic = !wanted;
  pass->done = [this](const Status& status) { OnOutcome(status); };
  Begin(pass);
}

bool Checkpointer::BlocksJournal() const {
  const auto has_refused = [this](std::uint64_t before) {
    return environment_.journal.usage().refusals > before;
  };
  if (Stalled() > kBlockingPatience && has_refused(running_->journal_at_start.refusals))
    return true;
  return failures_ && environment_.loop.Now() - failures_->since > kFailingPatience &&
         has_refused(failures_->refusals_before);
}

std::string Checkpointer::DescribeBlock() const {
  if (!failures_ || Stalled() > kBlockingPatience) return "its checkpoint makes no progress";
  return "its checkpoints fail (" + failures_->last + ")";
}

// Damage is the business of its partition, which fences itself.
void Checkpointer::OnOutcome(const Status& status) {
  if (status) return;
  environment_.log.Debug("checkpoint aborted: {}", status.error().Describe());
  if (JudgeLogFailure(status.error()) == LogFailure::kFinal)
    environment_.groups.StoreFailed(status.error());
}

void Checkpointer::Run(Purpose purpose, Done<void> done) {
  auto pass = std::make_shared<Pass>();
  pass->closing = purpose == Purpose::kClosing;
  pass->done = std::move(done);
  is_urgent_ = true;
  if (running_ && !waiting_) return BeginAfterRunning(pass);
  Begin(pass);
}

void Checkpointer::BeginAfterRunning(const std::shared_ptr<Pass>& pass) {
  waiting_ = pass;
  scope_.RunAfter(kProgressPatience, [this, pass, flushed = counters_.groups] {
    if (waiting_ != pass) return;
    if (counters_.groups > flushed) return BeginAfterRunning(pass);
    Begin(std::exchange(waiting_, nullptr));
  });
}

void Checkpointer::Begin(const std::shared_ptr<Pass>& pass) {
  const bool busy = running();
  if (!busy) {
    running_ = pass;
    step_at_ = environment_.loop.Now();
  }
  if (busy || environment_.creations_pending()) {
    scope_.Post([this, pass, busy] {
      if (!busy) return End(pass, CreationIsPending());
      pass->done(Fail(ErrorCode::kBusy, "a checkpoint is already in progress"));
    });
    return;
  }
  if (environment_.journal.status().checkpoint_id < last_.id) return RecordAgain(pass);
  pass->start = environment_.journal.CheckpointStart();  // 1
  pass->began = environment_.loop.Now();
  pass->journal_at_start = environment_.journal.usage();
  pass->groups_at_start = environment_.groups.size();
  added_.clear();
  // In the turn that found no creation pending: a later image may have one (SAFETY A3).
  const raft::Group* metadata = environment_.groups.Find(kMetadataGroup);
  if (metadata != nullptr && metadata->applied().wrote_since_checkpoint()) {
    pass->groups.push_back(kMetadataGroup);
    ++pass->started;
    StartGroup(pass, kMetadataGroup, kBusyGroupTries);
  }
  FindGroups(pass);
}

// The last life ended between the store's word and the journal's. The journal has to know before
// the next checkpoint, or the store could run two ahead, which means a journal that was rolled back
// (SAFETY A5).
void Checkpointer::RecordAgain(const std::shared_ptr<Pass>& pass) {
  environment_.journal.Checkpoint(last_, scope_.Guard([this, pass](Status recorded) {
    if (!recorded) return End(pass, std::move(recorded));
    End(pass, Fail(ErrorCode::kUnavailable,
                   "the checkpoint from before the restart had to be recorded first; no action is "
                   "needed"));
  }));
}

// A group that wrote before the pass's start still says so when the walk comes to it.
void Checkpointer::FindGroups(const std::shared_ptr<Pass>& pass) {
  RunInSteps(scope_, "starting a checkpoint", [this, pass, walk = raft::GroupWalk()]() mutable {
    const bool is_last = walk.Step(environment_.groups, [&](const raft::Group& group) {
      if (group.id() != kMetadataGroup && group.applied().wrote_since_checkpoint())
        pass->groups.push_back(group.id());
    });
    pass->found_all = is_last;
    if (is_last) StartDueGroups(pass);
    return is_last;
  });
}

// Runs at least every kPacePeriod, until the last group has ended.
void Checkpointer::StartDueGroups(const std::shared_ptr<Pass>& pass) {
  PassOverSlowGroups(pass);
  if (!pass->status) pass->groups.resize(pass->started);
  if (pass->ended == pass->groups.size()) return Release(pass);
  const wal::JournalUsage journal = environment_.journal.usage();
  const CheckpointPace pace{
      .replicas = pass->groups.size(),
      .replicas_flushed = pass->ended,
      .elapsed = environment_.loop.Now() - pass->began,
      .journal_bytes_used = journal.bytes_used - pass->journal_at_start.bytes_used,
      .journal_bytes_left = journal.bytes_admissible,
      .memory_bytes = environment_.tail_cache_bytes};
  environment_.journal.LimitRate(pace.JournalRateLimit());
  if (journal.refusals > pass->journal_at_start.refusals) is_urgent_ = true;
  const std::size_t at_once = std::clamp(environment_.segment_descriptors / kDescriptorsPerFlush,
                                         CheckpointPace::kFirstReplicas, kGroupsAtOnceMax);
  const std::size_t due = is_urgent_ ? pace.replicas : pace.ReplicasDue();
  for (; pass->started < std::min(due, pass->ended + at_once); ++pass->started) {
    scope_.Post([this, pass, id = pass->groups[pass->started]] {
      environment_.loop.NameTurn("capturing a checkpoint");
      StartGroup(pass, id, kBusyGroupTries);
    });
  }
  pass->pace_timer = scope_.RunAfter(kPacePeriod, [this, pass] { StartDueGroups(pass); });
}

void Checkpointer::StartGroup(const std::shared_ptr<Pass>& pass, GroupId id, int tries) {
  raft::Group* group = environment_.groups.Find(id);
  if (group == nullptr || added_.contains(id)) return GroupDone(pass, {});
  const bool is_busy = !group->applied().may_checkpoint();
  if ((is_busy || id == kMetadataGroup) && MayPassOver(id)) {
    PassOver(pass, id);
    return GroupDone(pass, {});
  }
  // While a broker catches up some group is always swapping an install in, and no pass would end.
  if (is_busy && tries > 0) {
    scope_.RunAfter(kBusyGroupPause, [this, pass, id, tries] { StartGroup(pass, id, tries - 1); });
    return;
  }
  // Since Begin, after a pause; or it is blocked and has an install.
  if (id == kMetadataGroup && (environment_.creations_pending() || environment_.is_blocked(id)))
    return GroupDone(pass, CreationIsPending());
  Capture(pass, *group);
}

void Checkpointer::Capture(const std::shared_ptr<Pass>& pass, raft::Group& group) {
  const GroupId id = group.id();
  Thunk when_durable = environment_.on_capture ? environment_.on_capture(id) : Thunk();
  auto store = [this, pass, id, when_durable = std::move(when_durable)](
                   Result<raft::Checkpointed> captured) mutable {  // 2
    if (pass->capturing.erase(id) == 0) return;                    // it was passed over meanwhile
    if (!captured) return CaptureFailed(pass, id, std::move(captured).error());
    pass->applied.emplace_back(id, captured->applied);
    if (when_durable) pass->when_durable.push_back(std::move(when_durable));
    environment_.kv.Apply(std::move(captured->batch), Durability::kBuffered,
                          scope_.Guard([this, pass, id](Status status) {
                            if (!status) return GroupFailed(pass, id, std::move(status).error());
                            GroupDone(pass, {});
                          }));
  };
  pass->capturing.insert(id);
  group.applied().Checkpoint(scope_.Guard(std::move(store)));
}

bool Checkpointer::MayPassOver(GroupId id) const {
  const raft::Group* group = environment_.groups.Find(id);
  return group != nullptr && !added_.contains(id) && group->applied().may_be_passed_over() &&
         environment_.is_blocked(id);
}

void Checkpointer::PassOver(const std::shared_ptr<Pass>& pass, GroupId id) {
  environment_.groups.Find(id)->applied().CheckpointAgain();
  pass->passed_over.insert(id);
  ++counters_.passed_over;
}

// Their captures go on, and the results are dropped.
void Checkpointer::PassOverSlowGroups(const std::shared_ptr<Pass>& pass) {
  if (environment_.loop.Now() < pass->slow_check_at) return;
  pass->slow_check_at = environment_.loop.Now() + kCapturePatience;
  for (const GroupId id : std::exchange(pass->slow, pass->capturing)) {
    if (id == kMetadataGroup || !pass->capturing.contains(id) || !MayPassOver(id)) continue;
    pass->capturing.erase(id);
    environment_.groups.Find(id)->applied().CheckpointFailed();
    PassOver(pass, id);
    ++pass->ended;
    step_at_ = environment_.loop.Now();
  }
}

void Checkpointer::CaptureFailed(const std::shared_ptr<Pass>& pass, GroupId id, Error error) {
  if (id == kMetadataGroup || error.code != ErrorCode::kUnavailable || !MayPassOver(id))
    return GroupFailed(pass, id, std::move(error));
  environment_.groups.Find(id)->applied().CheckpointFailed();
  PassOver(pass, id);
  GroupDone(pass, {});
}

void Checkpointer::GroupFailed(const std::shared_ptr<Pass>& pass, GroupId id, Error error) {
  if (raft::Group* group = environment_.groups.Find(id)) group->applied().CheckpointFailed();
  GroupDone(pass, std::unexpected(std::move(error)));
}

void Checkpointer::GroupDone(const std::shared_ptr<Pass>& pass, Status status) {
  ++pass->ended;
  ++counters_.groups;
  // A replica that is deleted while its sync hangs fails here, which says nothing of the disk.
  if (status) step_at_ = environment_.loop.Now();
  if (!status && pass->status) pass->status = std::move(status);
  if (!pass->found_all || pass->ended < pass->started) return;
  if (!is_urgent_ && pass->ended < pass->groups.size()) return;
  environment_.loop.Cancel(pass->pace_timer);
  scope_.Post([this, pass] { StartDueGroups(pass); });
}

void Checkpointer::Release(const std::shared_ptr<Pass>& pass) {
  if (pass->status) passed_over_ = pass->passed_over;
  if (!pass->passed_over.empty()) environment_.on_passed_over(pass->passed_over);
  if (pass->periodic && pass->status && pass->applied.empty()) {
    due_ = pass->began + kPeriodMax;
    return BecomeIdle();
  }
  RunInSteps(scope_, "releasing journal space after a checkpoint", [this, pass] {
    if (!ReleaseSome(*pass)) return false;
    pass->status ? Rewrite(pass) : End(pass, pass->status);
    return true;
  });
}

bool Checkpointer::ReleaseSome(Pass& pass) {
  const std::size_t end = std::min(pass.applied.size(), pass.released + raft::GroupWalk::kPerStep);
  for (; pass.released < end; ++pass.released) {
    const auto [id, applied] = pass.applied[pass.released];
    raft::Group* group = environment_.groups.Find(id);
    if (!pass.status) {
      // What it captured lies in the store; nobody has released it.
      if (group != nullptr) group->applied().CheckpointAgain();
    } else if (!added_.contains(id)) {
      environment_.journal.ReleaseTo(id, applied);  // 3
      if (group != nullptr) group->applied().OnStored(applied);
    }
  }
  return pass.released == pass.applied.size();
}

void Checkpointer::Rewrite(const std::shared_ptr<Pass>& pass) {
  if (!environment_.journal.OldestIsPinned()) return Mark(pass);
  ++counters_.rewrites;
  // The rewritten entries may have to wait for room that only this checkpoint frees, so it does not
  // wait for them for long; what they pin then stays for the next one.
  auto go_on = scope_.Guard([this, pass](Status rewritten) {
    if (std::exchange(pass->rewrite_over, true)) return;
    environment_.loop.Cancel(pass->patience);
    // Too much to rewrite now is no failure: the checkpoint then frees what lies before it.
    if (!rewritten && rewritten.error().code != ErrorCode::kBusy)
      return End(pass, std::move(rewritten));
    Mark(pass);
  });
  pass->patience = scope_.RunAfter(kRewritePatience, [go_on]() mutable { go_on(Status()); });
  environment_.journal.RewriteForward(go_on);  // 4
}

void Checkpointer::Mark(const std::shared_ptr<Pass>& pass) {
  // A group that was removed during the pass may not have been captured. Until the removal is
  // durable, a restart needs its term and vote from the journal (SAFETY A5).
  const bool lost_a_group = environment_.groups.size() < pass->groups_at_start + added_.size();
  if (lost_a_group && environment_.creations_pending()) {
    if (pass->mark_tries-- > 0) {
      scope_.RunAfter(kBusyGroupPause, [this, pass] { Mark(pass); });
      return;
    }
    // In a full journal the removal may be waiting for this checkpoint.
    if (environment_.journal.usage().bytes_admissible > 0) return End(pass, CreationIsPending());
  }
  wal::CheckpointMark mark{last_.id + 1, environment_.journal.CheckpointPosition(pass->start)};
  // A record that frees nothing would only eat the room that is kept for the next one.
  const bool moves = mark.position != last_.position;
  if (!moves && !environment_.journal.Frees(mark.position) && !pass->closing) {
    return End(pass, Fail(ErrorCode::kUnavailable,
                          "the oldest journal file still has entries that are not applied; a later "
                          "checkpoint frees it"));
  }
  if (!pass->passed_over.empty()) return RepeatThenMark(pass);
  KvBatch batch;
  batch.Put(environment_.key, EncodeMark(mark));
  auto on_stored = [this, pass, mark](Status stored) {  // 5
    if (!stored) return End(pass, std::move(stored));
    last_ = mark;
    step_at_ = environment_.loop.Now();
    for (Thunk& tell : pass->when_durable) tell();
    auto recorded = [this, pass](Status status) { End(pass, std::move(status)); };  // 6
    environment_.journal.Checkpoint(mark, scope_.Guard(recorded));
  };
  environment_.kv.Apply(std::move(batch), Durability::kSynced, scope_.Guard(on_stored));
}

void Checkpointer::RepeatThenMark(const std::shared_ptr<Pass>& pass) {
  std::vector<raft::Group*> groups;
  for (const GroupId id : std::exchange(pass->passed_over, {})) {
    raft::Group* group = environment_.groups.Find(id);
    if (group != nullptr && !added_.contains(id)) groups.push_back(group);
  }
  RepeatRecords(scope_, groups, [this, pass](Status written) {
    written ? Mark(pass) : End(pass, std::move(written));
  });
}

void Checkpointer::BecomeIdle() {
  running_.reset();
  environment_.journal.LimitRate(std::nullopt);
  if (!waiting_) return;
  is_urgent_ = true;
  Begin(std::exchange(waiting_, nullptr));
}

void Checkpointer::End(const std::shared_ptr<Pass>& pass, Status status) {
  const Instant now = environment_.loop.Now();
  if (status) due_ = pass->began + kPeriodMax;
  if (!status) not_before_ = now + kPauseAfterFailure;
  if (status) {
    failures_.reset();
  } else if (!pass->periodic) {
    if (!failures_) failures_ = {now, environment_.journal.usage().refusals};
    failures_->last = status.error().text;
  }
  // The longer a pass takes, the likelier it fails again, for example over a topic's deletion.
  is_urgent_ = !status && pass->started > 0;
  BecomeIdle();
  ++(status ? counters_.completed : counters_.given_up);
  if (status) {
    const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(now - pass->began);
    environment_.log.Debug("a checkpoint of {} took {} ms", Plural(pass->applied.size(), "replica"),
                           took.count());
  }
  pass->done(std::move(status));
}

}  // namespace kronika::broker
