// See install_sender.h.
#include "raft/snapshot/install_sender.h"

#include <algorithm>
#include <optional>
#include <vector>

namespace kronika::raft {
namespace {

constexpr Duration kLookForAwaited = std::chrono::milliseconds(250);
// The operator may raise the rate of moves while one waits for the old.
constexpr Duration kLookAtMoveRate = std::chrono::seconds(5);
// For what other shards hold.
constexpr Duration kRetryInstallStart = std::chrono::milliseconds(20);
constexpr Duration kRetryInstallChunk = std::chrono::milliseconds(5);
constexpr Duration kUsualPriorityLasts = std::chrono::seconds(1);
constexpr std::size_t kLookedAtOnce = 2'000;
constexpr std::size_t kAwaitedInstallsMax = 32;  // beyond kInstallsPerPeerMax
// A broker that starts refuses installs for some seconds.
constexpr Duration kFailingAfter = std::chrono::seconds(20);
constexpr int kFailingRunsMin = 3;
// The core asks again far sooner, if it still wants the install.
constexpr Duration kFailuresForgotten = std::chrono::seconds(15);
constexpr const char* kNotConnected = "the peer is not connected";

std::size_t BytesOf(const InstallSource::Chunk& chunk) {
  return chunk.header.size() + TotalSize(chunk.payload);
}

struct ChunkInFlight {
  std::size_t bytes = 0;
  std::size_t payload_bytes = 0;
  Instant since;
};

}  // namespace

struct InstallSender::Run {
  GroupId group;
  Incarnation from;
  ReplicaId to;
  std::uint64_t install = 0;
  Instant started = {};
  bool ended = false;  // another run may have its key by now
  std::unique_ptr<InstallSource> source = nullptr;
  bool reading = false;  // or waiting to, or waiting with `chunk`
  std::optional<InstallSource::Chunk> chunk = std::nullopt;
  bool all_sent = false;
  std::uint32_t window = 1;
  std::uint64_t answered = 0;           // chunks
  Queue<ChunkInFlight> in_flight = {};  // those behind them
  std::uint64_t sent_bytes = 0;
  TimerId patience = {};
  TimerId pause = {};
};

InstallSender::InstallSender(Loop& loop, Log& log, std::uint64_t first, InstallCounters& counters,
                             Hooks hooks)
    : loop_(loop),
      report_(loop, log),
      counters_(counters),
      hooks_(std::move(hooks)),
      next_install_(first) {}

InstallSender::~InstallSender() {
  for (auto& [key, run] : runs_) {
    loop_.Cancel(run->patience);
    loop_.Cancel(run->pause);
  }
  for (auto& [id, peer] : peers_) {
    loop_.Cancel(peer.pause);
    loop_.Cancel(peer.look);
  }
}

InstallSender::Peer& InstallSender::PeerOf(BrokerId peer) {
  if (const auto found = peers_.find(peer); found != peers_.end()) return found->second;
  const auto shared = limits_.WithPeer(peer, [](const auto& of_peer, auto&) { return of_peer; });
  return peers_.try_emplace(peer, loop_, shared).first->second;
}

void InstallSender::PublishWrites() {
  const std::uint64_t written = hooks_.written();
  const std::uint64_t grown = written - std::exchange(published_writes_, written);
  if (grown > 0) limits_.state->With([grown](InstallLimits::State& all) { all.written += grown; });
}

void InstallSender::Begin(Group& group, ReplicaId to) {
  const Key key{group.id(), to};
  if (runs_.contains(key)) return;
  if (const auto old = failures_.find(key);
      old != failures_.end() && loop_.Now() - old->second.last > kFailuresForgotten)
    failures_.erase(old);
  runs_.emplace(key, std::make_shared<Run>(Run{.group = group.id(),
                                               .from = group.self().incarnation,
                                               .to = to,
                                               .install = next_install_++}));
  Peer& peer = PeerOf(to.broker);
  // A new catch-up: what was measured of an earlier one may be of any age.
  if (!report_.IsUnderWay(to.broker) && peer.runs.Total().jobs == peer.runs.own().jobs)
    limits_.WithPeer(to.broker, [](auto& shared, auto&) { shared.pace = {}; });
  peer.queued.insert(key);
  report_.OnQueued(to.broker);
  StartSoon(to.broker);
}

// Through the loop: in the middle of an Apply a state machine is ahead of its group.
void InstallSender::StartSoon(BrokerId peer) {
  if (std::exchange(PeerOf(peer).starts_soon, true)) return;
  scope_.Post([this, peer] { StartQueued(peer); });
}

void InstallSender::StartQueued(BrokerId peer) {
  Peer& state = PeerOf(peer);
  state.starts_soon = false;
  SendWaiting(peer);
  while (!state.queued.empty()) {
    if (state.queued.begin()->first == kMetadataGroup) {
      state.runs.Take({.jobs = 1});
    } else if (state.running.size() >= kInstallsPerPeerMax) {
      break;
    } else if (!state.runs.TryTake({.jobs = 1}, {.jobs = kInstallsPerPeerMax})) {
      state.runs.RetryAfter(kRetryInstallStart, [this, peer] { StartSoon(peer); });
      break;
    }
    Start(state, *state.queued.begin());
  }
  if (!state.queued.empty() && state.look.value == 0)
    state.look = loop_.RunAfter(kLookForAwaited, [this, peer] { StartAwaited(peer); });
}

// Paced runs keep their places for long, and a partition may lose its majority while it waits.
void InstallSender::StartAwaited(BrokerId peer) {
  Peer& state = PeerOf(peer);
  state.look = {};
  const std::size_t most = kInstallsPerPeerMax + kAwaitedInstallsMax;
  for (std::size_t left = std::min(state.queued.size(), kLookedAtOnce);
       left > 0 && !state.queued.empty() && state.running.size() < most; --left) {
    const auto next = state.queued.upper_bound(state.looked_to);
    state.looked_to = next == state.queued.end() ? *state.queued.begin() : *next;
    Group* group = hooks_.find(state.looked_to.first);
    if (!group || !hooks_.awaited(*group, state.looked_to.second)) continue;
    if (state.runs.IsReached({.jobs = most})) break;
    state.runs.Take({.jobs = 1});
    Start(state, state.looked_to);
  }
  StartQueued(peer);
}

void InstallSender::Start(Peer& peer, Key key) {
  const RunPtr run = runs_.at(key);
  peer.queued.erase(key);
  peer.running.insert(key);
  run->started = loop_.Now();
  Group* group = hooks_.find(run->group);
  if (!group)
    return End(run, Fail(ErrorCode::kUnavailable, "the replica was closed on this broker"));
  ++counters_.started;
  ExpectAnswer(run);
  auto opened = scope_.Guard([this, run](Result<std::unique_ptr<InstallSource>> source) {
    if (run->ended) return;
    if (!source) return End(run, std::unexpected(std::move(source).error()));
    run->source = std::move(*source);
    ReadNext(run);
  });
  group->applied().machine().OpenInstallSource(group->applied().start(), std::move(opened));
}

void InstallSender::ReadNext(const RunPtr& run) {
  if (run->reading || run->all_sent || run->in_flight.size() >= run->window) return;
  run->reading = true;
  auto read = scope_.Guard([this, run](Result<InstallSource::Chunk> chunk) {
    if (run->ended) return;
    if (!chunk) return End(run, std::unexpected(std::move(chunk).error()));
    run->chunk = std::move(*chunk);
    if (run->in_flight.empty()) loop_.Cancel(run->patience);  // nobody owes an answer
    Peer& peer = PeerOf(run->to.broker);
    (IsPaced(*run) ? peer.paced : peer.with_chunk).push_back(run);
    SendWaiting(run->to.broker);
  });
  run->source->Next(kInstallChunkBytes, std::move(read));
}

void InstallSender::SendWaiting(BrokerId peer) {
  Peer& state = PeerOf(peer);
  while (!state.with_chunk.empty() || ReleasePaced(peer)) {
    const RunPtr run = state.with_chunk.front();
    if (run->ended) {
      state.with_chunk.pop_front();
      continue;
    }
    const Usage chunk{.bytes = BytesOf(*run->chunk)};
    if (!state.in_flight.TryTake(chunk, {.bytes = kInstallBytesInFlightMax}))
      return state.in_flight.RetryAfter(kRetryInstallChunk, [this, peer] { SendWaiting(peer); });
    state.with_chunk.pop_front();
    if (!Send(run)) state.in_flight.Release(chunk);
  }
}

void InstallSender::SetLowPriority(GroupId group, bool low) {
  if (low) {
    low_priority_.insert(group);
  } else {
    low_priority_.erase(group);
  }
}

bool InstallSender::IsPaced(const Run& run) const {
  Group* group = hooks_.find(run.group);
  return group && !run.chunk->payload.empty() && !hooks_.awaited(*group, run.to);
}

// False: no chunk's time has come.
bool InstallSender::ReleasePaced(BrokerId peer) {
  Peer& state = PeerOf(peer);
  if (state.paced.empty()) return false;
  loop_.Cancel(state.pause);
  const bool low_priority = std::ranges::all_of(state.paced, [this](const RunPtr& run) {
    const Group* group = hooks_.find(run->group);
    return group && low_priority_.contains(run->group) &&
           !group->status().membership.IsVoter(run->to);
  });
  const Duration wait = WaitForPace(peer, low_priority);
  if (wait > Duration::zero() && IsPaced(*state.paced.front())) {
    state.pause = loop_.RunAfter(wait, [this, peer] { SendWaiting(peer); });
    return false;
  }
  const std::size_t bytes = BytesOf(*state.paced.front()->chunk);
  limits_.WithPeer(peer, [bytes](auto& shared, auto&) { shared.pace.OnSent(bytes); });
  state.pace_waiter.OnSpent();
  state.with_chunk.push_back(state.paced.front());
  state.paced.pop_front();
  return true;
}

// The priority is low only if it is so in the other shards as well.
Duration InstallSender::WaitForPace(BrokerId peer, bool low_priority) {
  PublishWrites();
  Peer& state = PeerOf(peer);
  const Instant now = loop_.Now();
  return limits_.WithPeer(peer, [&](InstallLimits::OfPeer& shared, InstallLimits::State& all) {
    if (!low_priority) shared.usual_priority_at = state.usual_priority_at = now;
    const bool is_usual_elsewhere = shared.usual_priority_at != state.usual_priority_at &&
                                    now - shared.usual_priority_at < kUsualPriorityLasts;
    shared.now = std::max(shared.now, now);
    const Duration wait = shared.pace.Wait({.rate = rate_,
                                            .written = all.written,
                                            .low_priority = low_priority && !is_usual_elsewhere},
                                           shared.now);
    return state.pace_waiter.Wait(wait, shared.round);
  });
}

bool InstallSender::Send(const RunPtr& run) {
  const Group* group = hooks_.find(run->group);
  if (!group) {
    End(run, Fail(ErrorCode::kUnavailable, "the replica was closed on this broker"));
    return false;
  }
  if (const Duration wait = hooks_.wait(*group, run->to); wait > Duration::zero()) {
    run->pause = loop_.RunAfter(std::min(wait, kLookAtMoveRate), [this, run] {
      PeerOf(run->to.broker).with_chunk.push_back(run);
      SendWaiting(run->to.broker);
    });
    return false;
  }
  InstallSource::Chunk chunk = *std::exchange(run->chunk, std::nullopt);
  const std::size_t bytes = BytesOf(chunk);
  run->reading = false;
  run->all_sent = chunk.header.empty();
  InstallChunk out{.group = run->group,
                   .from = run->from,
                   .to = run->to.incarnation,
                   .term = group->status().term,
                   .install = run->install,
                   .sequence = run->answered + run->in_flight.size(),
                   .header = std::move(chunk.header),
                   .payload = Flatten(chunk.payload),
                   .last = run->all_sent};
  if (out.sequence == 0) out.start = run->source->start();
  if (!hooks_.send(run->to.broker, std::move(out))) {
    End(run, Fail(ErrorCode::kUnavailable, kNotConnected));
    return false;
  }
  if (run->in_flight.empty()) ExpectAnswer(run);
  run->in_flight.push_back({bytes, TotalSize(chunk.payload), loop_.Now()});
  run->sent_bytes += bytes;
  counters_.sent_bytes += bytes;
  report_.OnSent(run->to.broker, bytes);
  ReadNext(run);
  return true;
}

void InstallSender::ExpectAnswer(const RunPtr& run) {
  loop_.Cancel(run->patience);
  run->patience = loop_.RunAfter(kInstallPatience, [this, run] {
    End(run, Fail(ErrorCode::kTimedOut, "timed out waiting for the receiving broker"));
  });
}

void InstallSender::OnAnswer(BrokerId from, const InstallAnswer& answer) {
  const auto found = runs_.find({answer.group, ReplicaId{from, answer.to}});
  if (found == runs_.end() || found->second->install != answer.install) return;
  const RunPtr run = found->second;
  if (!answer.ok) return End(run, Fail(ErrorCode::kUnavailable, answer.error));
  if (answer.sequence != run->answered || run->in_flight.empty()) return;
  if (answer.done) return End(run, {});
  Peer& peer = PeerOf(from);
  if (run->answered++ == 0) {
    run->window = std::clamp<std::uint32_t>(answer.window, 1, kInstallWindowChunks);
    run->source->TakeOffer(answer.offer);
  }
  const ChunkInFlight& answered = run->in_flight.front();
  const Duration took = loop_.Now() - answered.since;
  limits_.WithPeer(
      from, [&](auto& shared, auto&) { shared.pace.OnAnswered(answered.payload_bytes, took); });
  peer.in_flight.Release({.bytes = answered.bytes});
  run->in_flight.pop_front();
  ExpectAnswer(run);
  if (run->in_flight.empty() && run->chunk) loop_.Cancel(run->patience);
  ReadNext(run);
  SendWaiting(from);
}

// By value: the map or a timer may hold the only other pointer.
void InstallSender::End(RunPtr run,
                        const Status& outcome) {  // NOLINT(performance-unnecessary-value-param)
  if (std::exchange(run->ended, true)) return;
  const Key key{run->group, run->to};
  runs_.erase(key);
  loop_.Cancel(run->patience);
  loop_.Cancel(run->pause);
  Peer& peer = PeerOf(run->to.broker);
  peer.queued.erase(key);
  peer.runs.Release({.jobs = peer.running.erase(key)});
  if (run->chunk) peer.paced.EraseIf([&](const RunPtr& other) { return other == run; });
  for (const ChunkInFlight& chunk : run->in_flight) peer.in_flight.Release({.bytes = chunk.bytes});
  if (outcome) {
    const std::string why_full = run->source->WhyFull();
    failures_.erase(key);
    ++counters_.sent;
    counters_.sent_partial += why_full.empty() ? 1 : 0;
    report_.OnDone(hooks_.name(run->group), run->to.broker, why_full, run->sent_bytes);
  } else {
    ++counters_.failed;
    // A peer that is away says nothing about the install.
    if (outcome.error().text != kNotConnected) NoteFailure(*run, outcome.error());
    report_.OnFailed(hooks_.name(run->group), run->to.broker, outcome.error());
  }
  if (Group* group = hooks_.find(run->group)) {
    group->AwakeNode().OnInstallSent(run->to, outcome ? run->source->start().index : Index{});
    hooks_.mark_dirty(*group);
  }
  StartSoon(run->to.broker);
}

void InstallSender::NoteFailure(const Run& run, const Error& error) {
  Failures& failures = failures_[{run.group, run.to}];
  if (failures.count++ == 0) failures.first = loop_.Now();
  failures.last = loop_.Now();
  failures.sent_bytes_max = std::max(failures.sent_bytes_max, run.sent_bytes);
  failures.error = error.text;
}

std::string InstallSender::WhyFailing(GroupId group, ReplicaId to) const {
  const auto found = failures_.find({group, to});
  if (found == failures_.end()) return "";
  const Failures& failures = found->second;
  if (failures.count < kFailingRunsMin || failures.last - failures.first < kFailingAfter) return "";
  // A run that has got further than all before it may well succeed.
  const auto run = runs_.find(found->first);
  const bool over = run == runs_.end() ? loop_.Now() - failures.last > kFailuresForgotten
                                       : run->second->sent_bytes > failures.sent_bytes_max;
  return over ? "" : failures.error;
}

std::vector<CatchUp> InstallSender::CatchUps() const {
  std::vector<CatchUp> out;
  for (const auto& [id, peer] : peers_) {
    InstallReport::Open open{.installs = peer.queued.size() + peer.running.size()};
    for (const Key& key : peer.running) {
      const Run& run = *runs_.at(key);
      if (run.group == kMetadataGroup) --open.installs;
      const auto left = run.source ? run.source->Left() : std::nullopt;
      if (!left) continue;
      const std::chrono::duration<double> age = loop_.Now() - run.started;
      ++open.measured;
      open.sent_bytes += run.sent_bytes;
      open.bytes_left += left->bytes + left->grown + (run.chunk ? BytesOf(*run.chunk) : 0);
      open.growth_per_second += static_cast<double>(left->grown) / std::max(age.count(), 1.0);
    }
    if (open.installs > 0) out.push_back(report_.Estimate(id, open));
  }
  return out;
}

void InstallSender::OnPeerLost(BrokerId peer, const std::function<bool(GroupId)>& concerns) {
  std::vector<RunPtr> lost;
  for (const auto& [key, run] : runs_) {
    if (key.second.broker == peer && (!concerns || concerns(key.first))) lost.push_back(run);
  }
  for (const RunPtr& run : lost) End(run, Fail(ErrorCode::kUnavailable, "the connection was lost"));
  std::erase_if(failures_, [peer](const auto& each) { return each.first.second.broker == peer; });
}

void InstallSender::OnGroupGone(GroupId group) {
  low_priority_.erase(group);
  for (auto at = runs_.lower_bound({group, {}}); at != runs_.end() && at->first.first == group;)
    End((at++)->second, Fail(ErrorCode::kUnavailable, "the replica was closed on this broker"));
  for (auto at = failures_.lower_bound({group, {}});
       at != failures_.end() && at->first.first == group;)
    at = failures_.erase(at);
}

}  // namespace kronika::raft
