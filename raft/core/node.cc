// The public calls, each of which goes to the roles that it concerns, and the transitions between
// the roles.
#include "raft/core/node.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/prefetch.h"
#include "raft/core/membership.h"
#include "raft/core/node_impl.h"

namespace kronika::raft {

void Node::Impl::Step(Message&& message, bool refuse) {
  const MessageType type = message.type;
  if (message.to != self || message.from == self || message.term >= kTermEnd) return;
  if (IsElection(type) && !leading) follower.LearnCommit(message);
  if (message.term < term()) {
    // Every refusal carries this replica's term, so that a sender that fell behind learns it
    // (SAFETY B6).
    if (type == MessageType::kPreVote || type == MessageType::kVote) election.Reject(message);
    if (!IsOfLeader(type)) return;
    return Send({.type = MessageType::kAppendResponse,
                 .to = message.from,
                 .log_index = message.log_index,
                 .reject = true});
  }
  // A pre-vote and its grant name a term that does not exist yet.
  const bool hypothetical =
      type == MessageType::kPreVote || (type == MessageType::kPreVoteResponse && !message.reject);
  if (message.term > term() && !hypothetical) {
    // A replica that hears its leader does not help to depose it (§6, thesis §4.2.3).
    if (type == MessageType::kVote && !message.transfer && LeaderAlive()) return;
    BecomeFollower(message.term, IsOfLeader(type) ? message.from : ReplicaId{});
  }
  Dispatch(std::move(message), refuse);
}

void Node::Impl::Dispatch(Message&& message, bool refuse) {
  switch (message.type) {
    case MessageType::kPreVote:
      return election.HandlePreVote(message, LeaderAlive());
    case MessageType::kVote:
      return election.HandleVote(message);
    case MessageType::kPreVoteResponse:
    case MessageType::kVoteResponse:
      return election.HandleVoteAnswer(message);
    case MessageType::kTimeoutNow:
      return election.HandleTimeoutNow(message);
    case MessageType::kAppend:
      if (leading || !follower.Accepts(message)) return;
      FollowLeader(message.from);
      return follower.HandleAppend(std::move(message), refuse);
    case MessageType::kHeartbeat:
      if (leading) return;
      FollowLeader(message.from);
      return follower.HandleHeartbeat(message);
    case MessageType::kAppendResponse:
    case MessageType::kInstallDone:
      if (leading) leading->HandleAppendAnswer(message);
      return;
    case MessageType::kHeartbeatResponse:
      if (leading) leading->HandleHeartbeatAnswer(message);
      return;
  }
}

// Any message of the current term's leader, refused or not, is its sign of life (SAFETY B6).
void Node::Impl::FollowLeader(ReplicaId from) {
  if (role != Role::kFollower || leader != from) BecomeFollower(term(), from);
  election.OnLeaderHeard();
}

bool Node::Impl::LeaderAlive() const {
  return leading ? leading->confirmed() : election.HearsLeader();
}

void Node::Impl::SetTerm(Term next) {
  if (next == term()) return;
  KRONIKA_CHECK(next > term(), "the term would go back");
  hard_state.term = next;
  hard_state.vote = {};
  lost_quorum = false;
  follower.OnNewTerm();
  election.OnNewTerm();
}

void Node::Impl::BecomeFollower(Term next, ReplicaId new_leader) {
  if (leading) {
    const std::vector<ReadGrant> refused = leading->reads().Refuse();
    out.reads.insert(out.reads.end(), refused.begin(), refused.end());
    // What a leader asked of its driver is void; an answer to it is ignored.
    out.entries_wanted.clear();
    out.installs_wanted.clear();
    leading.reset();
  }
  SetTerm(next);
  role = Role::kFollower;
  leader = new_leader;
  if (leader.valid()) lost_quorum = false;
  election.OnBecameFollower();
}

void Node::Impl::BecomeLeader(bool by_transfer) {
  role = Role::kLeader;
  leader = self;
  const TermIdentity identity = rng.Next() | 1;  // never kNoIdentity
  leading = std::make_unique<Leader>(*this, identity, by_transfer);
}

void Node::Impl::StepDown() {
  if (!leading) return;
  leading->HandOver();
  BecomeFollower(term(), {});
}

void Node::Impl::Adopt(Membership next) {
  SetMembership(std::move(next));
  // Votes were asked of another electorate.
  if (!leading) return election.Abandon();
  leading->OnMembershipApplied();
  if (!membership.IsVoter(self)) StepDown();
}

bool Node::Impl::RoleChanged() const {
  return role != reported_role || term() != reported_term || leader != reported_leader;
}

Node::Node(ReplicaId self, Options options, Recovered recovered, Rng& rng)
    : impl_(std::make_unique<Impl>(self, options, std::move(recovered), rng)) {}
Node::~Node() = default;

void Node::Tick(std::optional<std::uint64_t> shared) {
  ++impl_->now_ticks;
  if (!impl_->leading) return impl_->election.Tick();
  if (impl_->leading->Tick(shared)) return;
  impl_->BecomeFollower(term(), {});
  impl_->lost_quorum = true;
}

bool Node::AtRest() const {
  const Impl& node = *impl_;
  const Index last = node.log.last();
  return node.log.applied() == last && node.writes.durable_index() == last &&
         !node.writes.Pending(node.log, node.hard_state) && node.election.AtRest() &&
         (!node.leading || node.leading->AtRest());
}

void Node::Pass(std::int64_t ticks, const std::function<std::int64_t(BrokerId)>& silence) {
  impl_->now_ticks += ticks;
  if (impl_->leading) return impl_->leading->Pass(ticks, silence);
  impl_->election.Pass(ticks, silence(leader().broker));
}

void Node::Miss(BrokerId broker, int ticks) {
  if (impl_->leading) return impl_->leading->replication().Miss(broker, ticks);
  if (leader().broker == broker) impl_->election.Miss(ticks);
}

std::optional<Index> Node::DivergenceFrom(const Message& message) const {
  return impl_->follower.DivergenceFrom(message);
}

std::optional<Index> Node::DivergenceFrom(const LogStart& start) const {
  return impl_->follower.DivergenceFrom(start);
}

void Node::Step(Message message, Entries entries) {
  impl_->Step(std::move(message), entries == Entries::kRefuse);
}

Result<Index> Node::Propose(EntryType type, Slice payload, std::int64_t append_time_ms,
                            std::uint32_t crc) {
  if (!impl_->leading) return Fail(ErrorCode::kNotLeader, "this replica is not the leader");
  return impl_->leading->Propose(type, std::move(payload), append_time_ms, crc);
}

Result<Index> Node::ProposeMembership(Membership target, std::int64_t append_time_ms) {
  if (!impl_->leading) return Fail(ErrorCode::kNotLeader, "this replica is not the leader");
  return impl_->leading->ProposeMembership(target, append_time_ms);
}

Status Node::TransferLeadership(ReplicaId to) {
  if (!impl_->leading) return Fail(ErrorCode::kNotLeader, "this replica is not the leader");
  return impl_->leading->TransferLeadership(to);
}

void Node::StandAside(bool holds) {
  impl_->election.StandAside(holds);
}

void Node::StepDown() {
  impl_->StepDown();
}

// To the voters this is a transfer: the leader whose lease they respect has given it up itself.
void Node::CampaignAbove(Term floor) {
  if (!impl_->leading || term() > floor) return;
  if (floor + 1 >= kTermEnd || !impl_->election.CanCampaign()) return;
  impl_->BecomeFollower(floor, {});
  impl_->election.Campaign(true);
}

void Node::ReadIndex(std::uint64_t context) {
  if (!impl_->leading) return impl_->out.reads.push_back({context, {}, false});
  impl_->leading->reads().Add(context);
}

void Node::Campaign() {
  impl_->election.MaybePreVote();
}

void Node::SetElectionRank(int rank) {
  impl_->election.SetRank(rank);
}

void Node::OnPeerSilent(BrokerId peer) {
  if (role() == Role::kFollower && leader().broker == peer) impl_->election.OnLeaderSilent();
}

void Node::ResetLeases() {
  impl_->election.ResetLease();
  if (impl_->leading) impl_->leading->ResetLease();
}

void Node::ResetProgress(BrokerId peer) {
  if (impl_->leading) impl_->leading->replication().ResetProgress(peer);
}

bool Node::HasReady() const {
  const Impl& node = *impl_;
  return (node.leading && node.leading->HasReady()) ||
         node.writes.Pending(node.log, node.hard_state) ||
         node.log.delivered() < node.log.commit() || !node.out.messages.empty() ||
         !node.out.reads.empty() || !node.out.entries_wanted.empty() ||
         !node.out.installs_wanted.empty() || node.RoleChanged();
}

Ready Node::TakeReady() {
  Impl& node = *impl_;
  if (node.leading) node.leading->Flush();
  Ready ready = std::exchange(node.out, {});
  ready.write = node.writes.Take(node.log, node.hard_state);
  ready.committed = node.log.Deliver();
  ready.role_changed = node.RoleChanged();
  node.reported_role = node.role;
  node.reported_term = node.term();
  node.reported_leader = node.leader;
  return ready;
}

void Node::OnWritten(std::uint64_t write_id) {
  if (!impl_->writes.OnWritten(write_id, term())) return;
  impl_->election.ReleaseHeld();
  if (impl_->leading) return impl_->leading->OnMatchRose();
  impl_->follower.OnWritten();
}

void Node::OnApplied(Index applied) {
  Log& log = impl_->log;
  const Index before = log.applied();
  if (applied <= before) return;
  log.ApplyTo(applied);
  for (auto at = log.ConfigIn(before, applied); at; at = log.ConfigIn(*at, applied)) {
    const Result<Membership> next = DecodeMembership(log.At(*at).payload.bytes());
    // Committed bytes that do not decode are void on every replica alike.
    if (next && TakesEffect(impl_->membership, *next)) impl_->Adopt(*next);
  }
  if (impl_->leading) impl_->leading->OnApplied();
  impl_->election.OnApplied();
}

void Node::ProvideEntries(ReplicaId to, Index first, std::vector<Entry> entries) {
  if (impl_->leading) impl_->leading->replication().ProvideEntries(to, first, std::move(entries));
}

void Node::OnInstallSent(ReplicaId to, Index index) {
  if (impl_->leading) impl_->leading->replication().OnInstallSent(to, index);
}

void Node::OnInstalled(LogStart start) {
  if (start.index <= impl_->log.applied()) return;
  // The installing leader's messages may still be on their way: its term is known by what it
  // committed.
  if (start.term > term()) impl_->BecomeFollower(start.term, {});
  impl_->follower.OnInstalled(std::move(start));
}

void Node::Compact(Index index, std::size_t tail_bytes) {
  impl_->log.Forget(std::min(index, impl_->writes.durable_index()),
                    std::min(tail_bytes, impl_->options.tail_bytes_max));
}

NodeStatus Node::status() const {
  NodeStatus out;
  ReadStatus(out);
  return out;
}

void Node::ReadStatus(NodeStatus& out) const {
  const Impl& node = *impl_;
  out.self = node.self;
  out.role = node.role;
  out.term = node.term();
  out.leader = node.leader;
  out.last = node.log.last();
  out.commit = node.log.commit();
  out.applied = node.log.applied();
  out.durable = node.writes.durable_index();
  out.first = node.log.start();
  if (out.membership_version != node.membership_version) out.membership = node.membership;
  out.membership_version = node.membership_version;
  out.leader_epoch = node.log.TermAt(node.log.applied()).value_or(Term{});
  out.lost_quorum = node.lost_quorum;
  out.transfer_to = {};
  out.by_transfer = out.confirmed = out.serving = false;
  out.replicas.clear();
  if (node.leading) node.leading->ReadStatus(out);
}

void Node::Prefetch(int depth) const {
  const Impl& node = *impl_;
  if (depth == 1) return kronika::Prefetch(node);
  if (depth == 2) {
    node.log.PrefetchEntries();
    node.writes.Prefetch();
    if (!node.leading) return;
    kronika::Prefetch(*node.leading);
    return PrefetchEnds(node.membership.voters);
  }
  node.log.PrefetchPayloads();
  if (!node.leading) return;
  PrefetchEnds(node.leading->replication().replicas());
  for (const auto& peer : node.leading->replication().peers()) kronika::Prefetch(peer);
}

Term Node::term() const {
  return impl_->term();
}
ReplicaId Node::leader() const {
  return impl_->leader;
}
Role Node::role() const {
  return impl_->role;
}
Index Node::commit() const {
  return impl_->log.commit();
}
std::optional<Term> Node::TermAt(Index index) const {
  return impl_->log.TermAt(index);
}
const TermHistory& Node::terms() const {
  return impl_->log.terms();
}

}  // namespace kronika::raft
