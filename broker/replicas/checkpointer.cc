#include "broker/replicas/checkpointer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/plural.h"
#include "base/steps.h"
#include "broker/model/store_keys.h"
#include "broker/partition/log_failure.h"
#include "raft/group_walk.h"

namespace kronika::broker {
namespace {

constexpr Duration kLook = std::chrono::milliseconds(50);
constexpr Duration kPauseAfterFailure = std::chrono::milliseconds(200);
constexpr Duration kBusyGroupPause = std::chrono::milliseconds(5);
constexpr int kBusyGroupTries = 200;
constexpr Duration kRewritePatience = std::chrono::milliseconds(500);

}  // namespace

struct Checkpointer::Pass {
  Instant began;
  wal::JournalPosition start;
  raft::GroupWalk walk;
  bool walked = false;
  bool next_posted = false;
  std::size_t running = 0;
  Status status;
  bool closing = false;   // the last one of this life: recorded in any case
  bool periodic = false;  // only if some group wrote
  bool rewrite_over = false;
  TimerId patience;
  std::vector<std::pair<GroupId, Index>> applied;
  std::size_t released = 0;  // of these
  std::vector<Thunk> when_durable;
  Done<void> done;
};

std::string EncodeMark(const wal::CheckpointMark& mark) {
  LeWriter out;
  out.Int(mark.id).Int(mark.position.sequence);
  return out.Take();
}

Result<wal::CheckpointMark> DecodeMark(const std::optional<std::string>& value) {
  wal::CheckpointMark out;
  if (!value) return out;
  LeReader in(AsBytes(*value));
  out.id = in.Int<std::uint64_t>();
  out.position.sequence = in.Int<std::uint64_t>();
  if (!in.ok() || in.left() != 0)
    return Fail(ErrorCode::kCorruption, "the checkpoint record is malformed", "store");
  return out;
}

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
  scope_.End();
}

void Checkpointer::OnTimer() {
  timer_ = environment_.loop.RunAfterPeriod(kLook, [this] { OnTimer(); });
  // A seal or the record of a checkpoint may be what failed: no group waits for those, and a broker
  // whose journal takes nothing more must not go on leading (SAFETY D-7).
  if (auto failure = environment_.journal.status().failure) {
    return environment_.groups.StoreFailed(*failure);
  }
  if (running_ || environment_.loop.Now() < not_before_) return;
  const bool wanted = environment_.journal.WantsCheckpoint();
  const bool due = environment_.loop.Now() >= due_;
  if (!wanted && !due) return;
  auto pass = std::make_shared<Pass>();
  pass->periodic = !wanted;
  pass->done = [this](const Status& status) { OnOutcome(status); };
  Begin(pass);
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
  Begin(pass);
}

void Checkpointer::Begin(const std::shared_ptr<Pass>& pass) {
  bool busy = running_;
  running_ = true;
  if (busy || environment_.creations_pending()) {
    scope_.Post([this, pass, busy] {
      if (!busy)
        return End(pass, Fail(ErrorCode::kUnavailable,
                              "a replica is being created; checkpoint postponed"));
      pass->done(Fail(ErrorCode::kBusy, "a checkpoint is already in progress"));
    });
    return;
  }
  if (environment_.journal.status().checkpoint_id < last_.id) return RecordAgain(pass);
  pass->start = environment_.journal.CheckpointStart();  // 1
  pass->began = environment_.loop.Now();
  added_.clear();
  NextGroup(pass);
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
void Checkpointer::NextGroup(const std::shared_ptr<Pass>& pass) {
  const auto has_more = [&] { return pass->status && !pass->walked; };
  for (std::size_t left = raft::GroupWalk::kPerStep; left > 0 && has_more(); --left) {
    if (pass->running == kAtOnce) return;
    raft::Group* group = pass->walk.Next(environment_.groups);
    pass->walked = group == nullptr;
    if (!group || !group->wrote_since_checkpoint() || added_.contains(group->id())) continue;
    ++pass->running;
    StartGroup(pass, *group, kBusyGroupTries);
    break;
  }
  if (has_more()) return NextGroupLater(pass);
  if (pass->running == 0 && !pass->next_posted) Release(pass);
}

void Checkpointer::NextGroupLater(const std::shared_ptr<Pass>& pass) {
  if (std::exchange(pass->next_posted, true)) return;
  scope_.Post([this, pass] {
    pass->next_posted = false;
    environment_.loop.NameTurn("capturing a checkpoint");
    NextGroup(pass);
  });
}

void Checkpointer::StartGroup(const std::shared_ptr<Pass>& pass, raft::Group& group, int tries) {
  const GroupId id = group.id();
  // While a broker catches up some group is always swapping an install in, and no pass would end.
  if (!group.may_checkpoint() && tries > 0) {
    scope_.RunAfter(kBusyGroupPause, [this, pass, id, tries] {
      raft::Group* again = environment_.groups.Find(id);
      if (again == nullptr || added_.contains(id)) return GroupDone(pass, {});
      StartGroup(pass, *again, tries - 1);
    });
    return;
  }
  auto applied = [this, pass, id](Status status) {
    if (!status) return GroupFailed(pass, id, std::move(status).error());
    GroupDone(pass, {});
  };
  auto store = scope_.Guard([this, pass, id,
                             applied](Result<raft::Group::Checkpointed> captured) {  // 2
    if (!captured) return GroupFailed(pass, id, std::move(captured).error());
    pass->applied.emplace_back(id, captured->applied);
    environment_.kv.Apply(std::move(captured->batch), Durability::kBuffered, scope_.Guard(applied));
  });
  if (Thunk tell = environment_.on_capture ? environment_.on_capture(id) : Thunk())
    pass->when_durable.push_back(std::move(tell));
  group.Checkpoint(watchdog_.Watch<raft::Group::Checkpointed>(std::move(store)));
}

void Checkpointer::GroupFailed(const std::shared_ptr<Pass>& pass, GroupId id, Error error) {
  if (raft::Group* group = environment_.groups.Find(id)) group->CheckpointFailed();
  GroupDone(pass, std::unexpected(std::move(error)));
}

void Checkpointer::GroupDone(const std::shared_ptr<Pass>& pass, Status status) {
  --pass->running;
  ++counters_.groups;
  if (!status && pass->status) pass->status = std::move(status);
  NextGroupLater(pass);
}

void Checkpointer::Release(const std::shared_ptr<Pass>& pass) {
  if (pass->periodic && pass->status && pass->applied.empty()) {
    running_ = false;
    due_ = environment_.loop.Now() + kPeriodMax;
    return;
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
    if (!pass.status) {
      // What it captured lies in the store; nobody has released it.
      raft::Group* group = environment_.groups.Find(id);
      if (group) group->CheckpointAgain();
    } else if (!added_.contains(id)) {
      environment_.journal.ReleaseTo(id, applied);  // 3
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
  wal::CheckpointMark mark{last_.id + 1, environment_.journal.CheckpointPosition(pass->start)};
  // A record that frees nothing would only eat the room that is kept for the next one.
  const bool moves = mark.position != last_.position;
  if (!moves && !environment_.journal.Frees(mark.position) && !pass->closing) {
    return End(pass, Fail(ErrorCode::kUnavailable,
                          "the oldest journal file still has entries that are not applied; a later "
                          "checkpoint frees it"));
  }
  KvBatch batch;
  batch.Put(std::string(kCheckpointKey), EncodeMark(mark));
  auto on_stored = [this, pass, mark](Status stored) {  // 5
    if (!stored) return End(pass, std::move(stored));
    last_ = mark;
    for (Thunk& tell : pass->when_durable) tell();
    auto recorded = [this, pass](Status status) { End(pass, std::move(status)); };  // 6
    environment_.journal.Checkpoint(mark, scope_.Guard(recorded));
  };
  environment_.kv.Apply(std::move(batch), Durability::kSynced, scope_.Guard(on_stored));
}

void Checkpointer::End(const std::shared_ptr<Pass>& pass, Status status) {
  running_ = false;
  const Instant now = environment_.loop.Now();
  (status ? due_ : not_before_) = now + (status ? kPeriodMax : kPauseAfterFailure);
  ++(status ? counters_.completed : counters_.given_up);
  if (status) {
    const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(now - pass->began);
    environment_.log.Debug("a checkpoint of {} took {} ms", Plural(pass->applied.size(), "replica"),
                           took.count());
  }
  pass->done(std::move(status));
}

}  // namespace kronika::broker
