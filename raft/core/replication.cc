#include "raft/core/replication.h"

#include <algorithm>

#include "base/check.h"
#include "base/crc32c.h"
#include "raft/core/membership.h"

namespace kronika::raft {
namespace {

// A frame with an altered entry resets the lane of all groups, each time it is sent. Probes follow
// each reset, so that is where the sender looks. Stepping down would leave the entry to be applied.
void CheckUnaltered(const Entry& entry) {
  if (entry.crc == crc32c::kUnknown) return;
  KRONIKA_CHECK(crc32c::Value(entry.payload.bytes()) == entry.crc,
                "records have changed in this broker's memory; no other broker has taken the "
                "changed bytes. Test this machine's memory before you start the broker again");
}

}  // namespace

void Replication::AlignPeers() {
  const Membership& membership = state_.membership;
  const std::int64_t now = state_.now_ticks;
  std::erase_if(peers_, [&](const auto& peer) { return !membership.Contains(peer.first); });
  replicas_ = AllReplicas(membership);
  for (const ReplicaId& id : replicas_) {
    if (id == state_.self || Find(id) != nullptr) continue;
    const auto place = std::ranges::lower_bound(peers_, id, {}, &Peer::first);
    Progress& peer = peers_.emplace(place, id, Progress{})->second;
    peer.next = state_.log.last() + 1;
    peer.last_answer_tick = now;
    peer.mark = peer.next;
    // A new leader gives voters the benefit of the doubt; a learner has to show that it has caught
    // up.
    peer.caught_up_tick = membership.IsVoter(id) ? now : now - kNeverCaughtUpTicks;
  }
}

Progress* Replication::Find(ReplicaId id) {
  const auto at = std::ranges::find(peers_, id, &Peer::first);
  return at == peers_.end() ? nullptr : &at->second;
}

const Progress* Replication::ProgressOf(ReplicaId id) const {
  const auto at = std::ranges::find(peers_, id, &Peer::first);
  return at == peers_.end() ? nullptr : &at->second;
}

Index Replication::MatchOf(ReplicaId id) const {
  if (id == state_.self) return state_.writes.durable_index();
  const Progress* peer = ProgressOf(id);
  return peer == nullptr ? Index{} : peer->match;
}

bool Replication::IsActive(const Progress& peer) const {
  return state_.now_ticks - peer.last_answer_tick < state_.options.election_timeout_ticks;
}

void Replication::SendAppends() {
  send_wanted_ = false;
  for (auto& [to, peer] : peers_) SendAppendsTo(to, peer);
}

void Replication::SendAppendsTo(ReplicaId to, Progress& peer) {
  const Log& log = state_.log;
  while (peer.CanSend(state_.options)) {
    const bool probe = peer.state == ProgressState::kProbe;
    if (!probe && peer.next > log.last()) return;
    const auto term = PreviousTerm(peer);
    if (!term || peer.next <= log.start()) return WantEntries(to, peer);
    SendAppend(to, peer, *term, log.Range(peer.next, log.last(), state_.options.append_bytes_max));
  }
}

std::optional<Term> Replication::PreviousTerm(const Progress& peer) const {
  const Index previous = peer.next - 1;
  if (previous == Index{}) return Term{};
  if (const auto term = state_.log.TermAt(previous)) return term;
  if (peer.known_previous && peer.known_previous->index == previous) {
    return peer.known_previous->term;
  }
  return std::nullopt;
}

// `entries` begin at peer.next.
void Replication::SendAppend(ReplicaId to, Progress& peer, Term previous_term,
                             std::vector<Entry> entries) {
  const Log& log = state_.log;
  const Index previous = peer.next - 1;
  const Index last = previous + entries.size();
  if (!entries.empty()) {
    std::size_t bytes = 0;
    for (const Entry& entry : entries) bytes += entry.payload.size();
    peer.known_previous = {last, entries.back().term};
    if (peer.state == ProgressState::kReplicate) {
      peer.window.Add(last, bytes);
      peer.next = last + 1;
    }
  }
  peer.probe_sent = peer.state == ProgressState::kProbe;
  if (peer.probe_sent) std::ranges::for_each(entries, CheckUnaltered);
  peer.told_commit = std::max(peer.told_commit, std::min(log.commit(), last));
  const bool own_term = previous_term == state_.term();
  state_.Send({.type = MessageType::kAppend,
               .to = to,
               .log_index = previous,
               .log_term = previous_term,
               .commit = log.commit(),
               .entries = std::move(entries),
               .identity = identity_,
               .log_identity = own_term ? kNoIdentity : log.terms().IdentityOf(previous_term)});
}

// The entry before the first one is read along if its term is not known.
void Replication::WantEntries(ReplicaId to, Progress& peer) {
  const Index first = PreviousTerm(peer) ? peer.next : peer.next - 1;
  const Index last = state_.log.start();
  peer.wanted = first;
  state_.out.entries_wanted.push_back(
      {.to = to, .first = first, .last = last, .bytes_max = state_.options.append_bytes_max});
}

void Replication::ProvideEntries(ReplicaId to, Index first, std::vector<Entry> entries) {
  Progress* peer = Find(to);
  if (peer == nullptr || peer->wanted != first) return;
  peer->wanted.reset();
  if (entries.empty()) {
    peer->BecomeInstall();
    return state_.out.installs_wanted.push_back(to);
  }
  KRONIKA_CHECK(entries.front().index == first, "entries of another place");
  send_wanted_ = true;
  if (first + 1 == peer->next) {
    peer->known_previous = {first, entries.front().term};
    entries.erase(entries.begin());
    if (entries.empty()) return;
  }
  // The follower's answers may have moved on, or back, while the log store read.
  if (entries.front().index != peer->next) return;
  const auto term = PreviousTerm(*peer);
  if (term && peer->CanSend(state_.options)) SendAppend(to, *peer, *term, std::move(entries));
}

void Replication::OnInstallSent(ReplicaId to, Index index) {
  Progress* peer = Find(to);
  if (peer == nullptr || peer->state != ProgressState::kInstall) return;
  const bool failed = index == Index{};
  peer->BecomeProbe(failed ? peer->next : index + 1);
  if (failed) peer->paused_ticks = state_.options.election_timeout_ticks;
  send_wanted_ = true;
}

// Followers learn of a commit at once, in an append if one goes out, else in a heartbeat.
void Replication::SendCommit() {
  for (auto& [to, peer] : peers_) {
    const Index commit = std::min(state_.log.commit(), peer.match);
    if (commit <= peer.told_commit) continue;
    peer.told_commit = commit;
    SendHeartbeat(to, peer, 0);
  }
}

void Replication::SendHeartbeat(ReplicaId to, const Progress& peer, std::uint64_t read_context) {
  state_.Send({.type = MessageType::kHeartbeat,
               .to = to,
               .commit = std::min(state_.log.commit(), peer.match),
               .read_context = read_context,
               .identity = identity_});
}

void Replication::SendHeartbeats(std::uint64_t read_context) {
  for (const auto& [to, peer] : peers_) SendHeartbeat(to, peer, read_context);
}

Progress* Replication::NoteAnswer(ReplicaId from) {
  Progress* peer = Find(from);
  if (peer == nullptr) return nullptr;
  peer->last_answer_tick = state_.now_ticks;
  peer->answered = true;
  return peer;
}

void Replication::ForgetAnswers() {
  for (auto& [id, peer] : peers_) {
    peer.answered = false;
    peer.last_answer_tick = state_.now_ticks;
  }
}

// It is no sign of the follower's life.
void Replication::HandleTooLarge(ReplicaId follower) {
  Progress* peer = Find(follower);
  if (peer == nullptr || peer->state == ProgressState::kInstall) return;
  peer->BecomeInstall();
  state_.out.installs_wanted.push_back(follower);
}

void Replication::HandleRefusal(const Message& message, Progress& peer) {
  const Index refused = message.log_index;
  if (peer.state == ProgressState::kInstall) return;
  if (message.busy) {
    peer.BecomeProbe(std::min(peer.next, refused + 1));
    peer.paused_ticks = state_.options.busy_pause_ticks;
    return;
  }
  // A late answer: what it refuses was accepted since, or is not what is being asked.
  if (refused <= peer.match) return;
  if (peer.state == ProgressState::kProbe && refused + 1 != peer.next) return;
  const Index agreed = state_.log.LastNotAbove(message.hint_index, message.hint_term);
  peer.received = std::min(peer.received, agreed);
  peer.BecomeProbe(std::min(refused, agreed + 1));
  send_wanted_ = true;
}

bool Replication::HandleAccepted(const Message& message, Progress& peer) {
  const Log& log = state_.log;
  if (message.log_index > log.last() || message.hint_index > log.last()) return false;
  peer.received = std::max(peer.received, message.hint_index);
  peer.committed = std::max(peer.committed, message.commit);
  const bool news = peer.Acknowledge(message.log_index);
  switch (peer.state) {
    case ProgressState::kProbe:
      if (peer.paused_ticks == 0 && peer.received + 1 >= peer.next) peer.BecomeReplicate();
      break;
    case ProgressState::kReplicate:
      break;
    case ProgressState::kInstall:
      if (peer.match >= log.start()) peer.BecomeReplicate();
      break;
  }
  peer.NoteCaughtUp(log.last(), state_.now_ticks);
  send_wanted_ = true;
  return news;
}

// Whatever was lost on the way shows in the answer to an empty append.
void Replication::Probe(ReplicaId to, Progress& peer) {
  const bool waits = peer.state == ProgressState::kProbe && peer.probe_sent;
  const bool lags = peer.state == ProgressState::kReplicate && peer.received + 1 < peer.next;
  if (peer.paused_ticks > 0 || !(waits || lags)) return;
  if (const auto term = PreviousTerm(peer)) return SendAppend(to, peer, *term, {});
  peer.probe_sent = false;
  send_wanted_ = true;
}

void Replication::ResetProgress(BrokerId broker) {
  for (auto& [id, peer] : peers_) {
    if (id.broker != broker) continue;
    // The peer may be another process: what it has it says again. The first question goes to where
    // it was known to be, or, if it said nothing yet, to where it was asked last: below that it
    // would be asked for entries that no log store keeps, and be given a full install in vain.
    const bool said = peer.match != Index{};
    const Index next = said ? peer.match + 1 : peer.next;
    peer.match = {};
    peer.received = {};
    peer.committed = {};
    peer.told_commit = {};
    peer.paused_ticks = 0;
    peer.BecomeProbe(next);
  }
  send_wanted_ = true;
}

void Replication::Tick() {
  for (auto& [id, peer] : peers_) {
    if (peer.paused_ticks > 0 && --peer.paused_ticks == 0) {
      peer.BecomeProbe(peer.next);
      send_wanted_ = true;
    }
    // Silence is no sign of having caught up, however idle the log is: a stopped follower has to
    // leave the ISR.
    if (IsActive(peer)) peer.NoteCaughtUp(state_.log.last(), state_.now_ticks);
  }
}

// Silence counts as it does in Tick.
void Replication::Pass(const std::function<std::int64_t(BrokerId)>& silence) {
  for (auto& [id, peer] : peers_) {
    peer.last_answer_tick = std::max(peer.last_answer_tick, state_.now_ticks - silence(id.broker));
    const std::int64_t heard = peer.last_answer_tick + state_.options.election_timeout_ticks - 1;
    peer.NoteCaughtUp(state_.log.last(), std::min(state_.now_ticks, heard));
  }
}

void Replication::Miss(BrokerId broker, int ticks) {
  for (auto& [id, peer] : peers_) {
    if (id.broker != broker) continue;
    peer.last_answer_tick -= ticks;
    peer.caught_up_tick -= ticks;
    peer.mark_tick -= ticks;
  }
}

// Each has everything, says that it knows so, and answered one of the last two heartbeats; or
// nobody waits for it any more.
bool Replication::AtRest() const {
  // Of election timeouts: a minute. Whoever is missed for so long is in sync nowhere.
  constexpr int kGivenUpAfter = 60;
  const Index last = state_.log.last();
  return std::ranges::all_of(peers_, [&](const auto& entry) {
    const Progress& peer = entry.second;
    const std::int64_t silence = state_.now_ticks - peer.last_answer_tick;
    if (silence >= kGivenUpAfter * state_.options.election_timeout_ticks) return true;
    return peer.state == ProgressState::kReplicate && peer.match == last &&
           peer.committed == last && !peer.wanted && peer.paused_ticks == 0 &&
           silence <= 2 * state_.options.heartbeat_ticks;
  });
}

}  // namespace kronika::raft
