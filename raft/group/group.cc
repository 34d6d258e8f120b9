#include "raft/group/group.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/check.h"
#include "raft/group/prefetch_groups.h"

namespace kronika::raft {
namespace {

// Until the first voter waits like everybody else: within its first election timeout.
constexpr int kPreVoteRepeatsMax = 10;
constexpr std::uint64_t kPreVoteRepeatTicks = 2;
// Heartbeats for which a group stays awake if something other than an entry woke it.
constexpr int kRestedTimes = 4;

bool LeavesOut(Silence silence, MessageType type) {
  if (silence == Silence::kNone) return false;
  return type == MessageType::kPreVote || type == MessageType::kVote ||
         type == MessageType::kTimeoutNow;
}

// With its entries a write says what is committed, so that after a restart only the last entries
// wait for a leader's word: all others are applied at once and pin no file of the journal. Only
// what earlier writes hold counts: of this one a crash may leave a part.
void NoteCommit(Write& write, HardState& stored, Index committed) {
  if (write.hard_state) {
    write.hard_state->commit = std::max(write.hard_state->commit, stored.commit);
    stored = *write.hard_state;
  }
  if (write.entries.empty()) return;
  const Index first = std::min(write.entries.front().index,
                               write.truncate_from.value_or(write.entries.front().index));
  const Index commit = std::min(committed, first - 1);
  if (commit <= stored.commit) return;
  stored.commit = commit;
  write.hard_state = stored;
}

}  // namespace

Group::Group(const GroupEnvironment& environment, GroupSpec spec,
             std::unique_ptr<StateMachine> state_machine)
    : host_(environment.host),
      loop_(environment.loop),
      store_(environment.store),
      id_(spec.id),
      generation_(spec.generation),
      self_(spec.self),
      first_life_(spec.created.has_value()),
      succeeds_(spec.succeeds),
      hard_state_(spec.recovered.hard_state),
      account_(environment.admission, spec.id, spec.recovered.entries),
      node_(spec.self, environment.options, std::move(spec.recovered), environment.rng),
      status_(node_.status()),
      applied_(environment, *this, node_, hard_state_, std::move(state_machine)) {
  account_.CountCommitted(node_.commit());
  applied_.SetOnlyLogged(std::move(first_life_ ? spec.created : spec.logged_creation),
                         spec.logged_install);
}

Group::~Group() {
  account_.CountCommitted(Index{UINT64_MAX});
  account_.ReleaseAdmitted();
  reads_.Close();
}

void Group::Start() {
  CheckOnLoop(loop_);
  if (!first_life_) return Activate();
  store_.Append({.group = id_, .created = applied_.logged_creation(), .removed = succeeds_},
                [self = weak_from_this()](Status written) {
                  auto group = self.lock();
                  if (!group) return;
                  if (!written) return group->host_.StoreFailed(written.error());
                  group->Activate();
                });
}

void Group::Activate() {
  active_ = true;
  applied_.machine().OnStatus(status_);
  host_.StatusChanged(*this);
  if (first_life_) CampaignIfFirst();
  host_.MarkDirty(*this);
}

// The first live voter campaigns at once: whoever creates a topic or starts a cluster waits for its
// leaders. The others ignore it until their own record is durable and they are released, so it
// repeats its pre-vote.
void Group::CampaignIfFirst() {
  if (silence_ != Silence::kNone || !host_.IsFirstLive(*this)) return;
  pre_vote_repeats_left_ = kPreVoteRepeatsMax;
  AwakeNode().Campaign();
}

void Group::RepeatPreVote(std::uint64_t shared) {
  if (pre_vote_repeats_left_ == 0 || shared % kPreVoteRepeatTicks != 0) return;
  // A candidate has pre-votes of a majority, and waits for its own record and votes.
  if (node_.role() != Role::kPreCandidate) return;
  --pre_vote_repeats_left_;
  node_.Campaign();
}

void Group::SetAside() {
  CheckOnLoop(loop_);
  aside_ = true;
  silence_ = Silence::kAll;
  if (!active_) return;
  AwakeNode().StepDown();
  host_.MarkDirty(*this);
}

void Group::Freeze() {
  silence_ = Silence::kAll;
  if (!active_) return;
  AwakeNode().Retreat();
  host_.MarkDirty(*this);
}

bool Group::Settled() const {
  return active_ && !applied_.adopting() && !queued_ && status_.durable == status_.last &&
         status_.applied == status_.commit;
}

void Group::GoOnAlone(Term term, std::uint64_t number) {
  CheckOnLoop(loop_);
  KRONIKA_CHECK(silent() && Settled());
  AwakeNode().GoOnAlone(term, number, applied_.NextAppendTime());
  host_.MarkDirty(*this);
}

void Group::Release() {
  if (aside_) return;
  if (std::exchange(silence_, Silence::kNone) == Silence::kNone || !active_) return;
  const bool leaderless = !status_.leader.valid() && status_.membership.IsVoter(self_);
  if (first_life_ || leaderless) CampaignIfFirst();
  host_.MarkDirty(*this);
}

void Group::Tick(std::uint64_t shared) {
  if (!active_ || silence_ != Silence::kNone || applied_.adopting()) return;
  node_.Tick(shared);
  RepeatPreVote(shared);
  if (node_.HasReady()) host_.MarkDirty(*this);
}

bool Group::AtRest() const {
  return active_ && silence_ == Silence::kNone && !applied_.adopting() &&
         !applied_.has_held_back() && reads_.empty() && node_.AtRest();
}

// The ages with which a group wakes are those of its peers' brokers, and it must not sleep again on
// them alone (SAFETY B6). So its followers answer first: to an entry, or else to heartbeats.
bool Group::Rested() {
  rested_ = !queued_ && AtRest() ? rested_ + 1 : 0;
  return rested_ >= (status_.last == slept_at_ ? kRestedTimes : 1);
}

void Group::Age(std::uint64_t now, const std::function<std::int64_t(BrokerId)>& silence) {
  const std::uint64_t before = std::exchange(*asleep_since_, now);
  if (now != before) node_.Pass(static_cast<std::int64_t>(now - before), silence);
}

void Group::Step(Message message) {
  if (!active_ || silent() || LeavesOut(silence_, message.type))
    return;  // as if lost: the sender tries again
  if (const auto from = node_.DivergenceFrom(message))
    return host_.Diverged({id_, message.from.broker, *from, !IsElection(message.type)});
  // A leader is alive. Each further refusal would double the pause before the next campaign (B8).
  if (message.type == MessageType::kPreVoteResponse && message.busy) pre_vote_repeats_left_ = 0;
  if (message.type == MessageType::kAppend &&
      (applied_.adopting() || !account_.AdmitAppend(message))) {
    AwakeNode().Step(std::move(message), Node::Entries::kRefuse);
  } else {
    AwakeNode().Step(std::move(message));
  }
  host_.MarkDirty(*this);
}

Result<Index> Group::Propose(EntryType type, Slice payload, std::uint32_t crc) {
  CheckOnLoop(loop_);
  PrefetchGroups(std::array{this});
  if (!active_ || applied_.adopting())
    return Fail(ErrorCode::kNotLeader, "the replica is starting or applying a snapshot; retry");
  const bool metadata = id_ == kMetadataGroup;
  if (payload.size() > (metadata ? store_.SmallEntryBytesMax() : store_.EntryBytesMax())) {
    return Fail(ErrorCode::kInvalidArgument,
                "the entry exceeds the journal's maximum entry size (see journal_file_bytes)");
  }
  const std::size_t bytes = account_.BytesOf(payload);
  if (type == EntryType::kData && account_.HasToCommitFirst(bytes))
    return Fail(ErrorCode::kBusy, "the remaining journal space is reserved for other partitions");
  KRONIKA_TRY(account_.Admit(bytes, EntriesOf::kOwnProposal));
  auto index = AwakeNode().Propose(type, std::move(payload), applied_.NextAppendTime(), crc);
  if (!index) return index;
  if (type == EntryType::kControl) proposed_control_ = *index;
  account_.CountAdmitted(bytes);
  host_.MarkDirty(*this);
  return index;
}

Result<Index> Group::ProposeMembership(Membership target) {
  CheckOnLoop(loop_);
  if (!active_ || applied_.adopting())
    return Fail(ErrorCode::kNotLeader, "the replica is starting or applying a snapshot; retry");
  if (!target.IsVoter(self_) && !applied_.machine().PrepareTransfer())
    return Fail(ErrorCode::kBusy,
                "the leadership transfer is waiting for the leader's clients; retry");
  auto index = AwakeNode().ProposeMembership(std::move(target), applied_.NextAppendTime());
  if (index) host_.MarkDirty(*this);
  return index;
}

void Group::ReadIndex(Done<Index> done) {
  CheckOnLoop(loop_);
  if (!active_ || applied_.adopting()) {
    return loop_.Post([done = std::move(done)]() mutable {
      done(Fail(ErrorCode::kNotLeader, "the replica is starting or applying a snapshot; retry"));
    });
  }
  const std::uint64_t context = reads_.Add(std::move(done));
  AwakeNode().ReadIndex(context);
  host_.MarkDirty(*this);
}

void Group::Campaign(std::optional<Term> above) {
  CheckOnLoop(loop_);
  if (!active_ || silence_ != Silence::kNone || applied_.adopting()) return;
  above ? AwakeNode().CampaignAbove(*above) : AwakeNode().Campaign();
  host_.MarkDirty(*this);
}

Status Group::TransferLeadership(BrokerId to) {
  CheckOnLoop(loop_);
  if (!active_ || applied_.adopting())
    return Fail(ErrorCode::kNotLeader, "the replica is starting or applying a snapshot; retry");
  const auto& voters = status_.membership.voters;
  const auto voter = std::ranges::find(voters, to, &ReplicaId::broker);
  if (voter == voters.end())
    return Fail(ErrorCode::kInvalidArgument,
                "leadership can be transferred only to a voting replica");
  if (!applied_.machine().PrepareTransfer())
    return Fail(ErrorCode::kBusy,
                "the leadership transfer is waiting for the leader's clients; retry");
  KRONIKA_TRY(AwakeNode().TransferLeadership(*voter));
  host_.MarkDirty(*this);
  return {};
}

void Group::StandAside(AsideFor reason, bool holds) {
  const std::uint8_t bit = std::to_underlying(reason);
  if (holds == ((aside_for_ & bit) != 0)) return;
  aside_for_ ^= bit;
  node_.StandAside(aside_for_ != 0);  // which says nothing new to a replica at rest
  if (aside_for_ == 0 && active_ && !status_.leader.valid()) CampaignIfFirst();
  if (!asleep()) host_.MarkDirty(*this);
}

void Group::Process() {
  queued_ = false;
  if (!active_) return;
  account_.ReleaseAdmitted();
  if (written_ != 0) node_.OnWritten(std::exchange(written_, 0));
  bool changed = false;
  const bool served = status_.serving, lost = status_.lost_quorum;
  const Term epoch = status_.leader_epoch;
  const std::uint32_t membership_version = status_.membership_version;
  do {
    while (node_.HasReady()) {
      Ready ready = node_.TakeReady();
      if (ready.write.id != 0) Persist(std::move(ready.write));  // 1
      for (auto& message : ready.messages) {                     // 2
        if (message.type == MessageType::kAppend)
          message.hint_index = std::max(proposed_control_, applied_.last_control());
        host_.Send(*this, std::move(message));
      }
      if (!ready.committed.empty()) {  // 3
        account_.CountCommitted(ready.committed.back().index);
        applied_.OnCommitted(ready.committed);
      }
      for (const ReadGrant& grant : ready.reads) reads_.OnGrant(grant);           // 4
      for (const auto& wanted : ready.entries_wanted) ReadForFollower(wanted);    // 5
      for (ReplicaId to : ready.installs_wanted) host_.InstallWanted(*this, to);  // 6
      changed = changed || ready.role_changed;
    }
    ReadStatus();
    if (applied_.ApplyUpTo(status_.durable)) ReadStatus();  // 7
  } while (node_.HasReady());
  changed = changed || served != status_.serving || lost != status_.lost_quorum ||
            epoch != status_.leader_epoch || membership_version != status_.membership_version;
  if (status_.role == Role::kLeader && status_.term != std::exchange(led_term_, status_.term)) {
    host_.LeadershipGained(*this);
  }
  if (changed) {  // 8
    applied_.machine().OnStatus(status_);
    host_.StatusChanged(*this);
  }
  reads_.OnApplied(applied_.index());
  applied_.machine().OnAdvance(status_);
}

void Group::ReadStatus() {
  node_.ReadStatus(status_);
  if (status_.leader.valid()) pre_vote_repeats_left_ = 0;
}

void Group::Persist(Write write) {
  applied_.OnWritten();
  account_.CountAppended(write);
  NoteCommit(write, hard_state_, node_.commit());
  std::uint64_t id = write.id;
  store_.Append({.group = id_, .raft = std::move(write)},
                [self = weak_from_this(), id](Status written) {
                  auto group = self.lock();
                  if (!group) return;
                  if (!written) return group->host_.StoreFailed(written.error());
                  group->written_ = std::max(group->written_, id);
                  group->host_.MarkDirty(*group);
                });
}

void Group::ReadForFollower(const EntriesWanted& wanted) {
  auto given = [self = weak_from_this(), to = wanted.to,
                first = wanted.first](Result<std::vector<Entry>> entries) {
    auto group = self.lock();
    if (!group) return;
    // Nothing readable: the core finds the follower below the log's start and asks for an install.
    if (!entries) entries = std::vector<Entry>{};
    group->node_.ProvideEntries(to, first, std::move(*entries));
    group->host_.MarkDirty(*group);
  };
  store_.Read(id_, wanted.first, wanted.last, wanted.bytes_max, std::move(given));
}

}  // namespace kronika::raft
