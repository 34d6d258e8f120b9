// See segment_repairs.h.
#include "broker/scrub/shard/segment_repairs.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/partition/log_upkeep.h"
#include "broker/replicas/replicas.h"
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {
namespace {

constexpr Duration kFetchPatience = std::chrono::seconds(10);
constexpr Duration kRetryMin = std::chrono::milliseconds(250);
constexpr Duration kRetryMax = std::chrono::seconds(30);

}  // namespace

SegmentRepairs::SegmentRepairs(const ScrubEnvironment& environment)
    : environment_(environment),
      fence_check_(environment.loop, environment.calls,
                   [&environment](GroupId group) { return environment.IsOpenVoter(group); }) {}

void SegmentRepairs::ReadForPeer(const RangeQuestion& question, Callback<RangeAnswer> answer) {
  ReplicaLog* replica = environment_.FindOpen(question.partition);
  if (replica == nullptr)
    return answer(Fail(ErrorCode::kUnavailable,
                       "the broker's replica is not open (it is starting, fenced or being "
                       "reassigned); check again when it is in sync"));
  wal::LogRepair(*replica->open_log())
      .ReadForPeer(question.range,
                   [this, owner = scope_.watch(), group = replica->group_id(),
                    answer = std::move(answer)](Result<wal::FetchedRange> read) mutable {
                     if (read) return answer(RangeAnswer{std::move(*read)});
                     const bool damaged = read.error().code == ErrorCode::kCorruption;
                     if (damaged && !owner.ended() && !damaged_.contains(group))
                       Repair(group, FoundBy::kScrubber);
                     answer(std::unexpected(std::move(read).error()));
                   });
}

void SegmentRepairs::Repair(GroupId group, FoundBy found_by, Done<void> done) {
  const auto [place, is_new] = damaged_.try_emplace(group);
  Damaged& damaged = place->second;
  // Readers come back at once, and are no reason to try more often.
  const bool urgent = done || found_by > damaged.found_by;
  damaged.found_by = std::max(damaged.found_by, found_by);
  if (done) damaged.waiting.push_back(std::move(done));
  if (!is_new && (damaged.retry.value == 0 || !urgent)) return;
  scope_.Cancel(std::exchange(damaged.retry, {}));
  queued_.push_back(group);
  StartQueued();
}

void SegmentRepairs::StartQueued() {
  for (; running_ < kAtOnceMax && !queued_.empty(); queued_.pop_front()) {
    ++running_;
    scope_.Post([this, group = queued_.front()] { NextDamage(group); });
  }
}

void SegmentRepairs::NextDamage(GroupId group) {
  Damaged& damaged = damaged_.at(group);
  ReplicaLog* replica = environment_.FindOpen(group);
  const auto damage = replica != nullptr
                          ? wal::LogRepair::FindDamage(*replica->open_log(), damaged.from)
                          : std::nullopt;
  if (!damage && replica != nullptr && damaged.unrepaired)
    return TryLater(group, *damaged.unrepaired);
  if (!damage) return EndAttempt(group, {}, false);
  damaged.log = replica->open_log()->InUse();
  damaged.offset = damage->offset;
  if (damaged.finding.text.empty()) {
    damaged.finding = environment_.FindingOf(group, Finding::Kind::kDamaged);
    damaged.finding.offset = damage->offset;
    damaged.finding.text = damage->error.where + ": " + damage->error.text;
    environment_.log.Warn(
        "{}-{} is corrupt at offset {}; the corrupt data is not served until it is repaired (see "
        "`kronika cluster check`): {}",
        damaged.finding.topic, damaged.finding.partition, damage->offset, damaged.finding.text);
  }
  if (environment_.held()) return EndAttempt(group, std::unexpected(damage->error), true);
  damaged.untried = environment_.PeersOf(group);
  std::erase_if(damaged.untried, [this](BrokerId peer) { return !environment_.IsLive(peer); });
  if (damaged.untried.empty()) damaged.untried.push_back(kNoBroker);  // side files need none
  damaged.needs_new_copy = true;
  TryNextPeer(group);
}

void SegmentRepairs::TryNextPeer(GroupId group) {
  ReplicaLog* replica = environment_.FindOpen(group);
  if (replica == nullptr) return EndAttempt(group, {}, false);
  std::vector<BrokerId>& untried = damaged_.at(group).untried;
  const BrokerId peer = untried.front();
  untried.erase(untried.begin());
  wal::LogRepair(*replica->open_log())
      .Repair(damaged_.at(group).from, SourcesOf(group, peer),
              scope_.Guard(
                  [this, group, peer](const Status& outcome) { OnTried(group, peer, outcome); }));
}

wal::RepairSources SegmentRepairs::SourcesOf(GroupId group, BrokerId peer) {
  auto fetch = [this, owner = scope_.watch(), group, peer](wal::OffsetRange range,
                                                           Done<wal::FetchedRange> done) {
    const auto partition = !owner.ended() ? environment_.PartitionOf(group) : std::nullopt;
    if (!partition || peer == kNoBroker)
      return done(Fail(ErrorCode::kUnavailable, "no other replica is available to repair from"));
    damaged_.at(group).finding.peer = peer;
    rpc::FetchRange::Send(environment_.calls, peer, {*partition, range}, kFetchPatience,
                          std::move(done));
  };
  auto make_durable = [this, owner = scope_.watch(), group](Done<void> done) {
    ReplicaLog* replica = !owner.ended() ? environment_.FindOpen(group) : nullptr;
    if (replica == nullptr) return done(Fail(ErrorCode::kShutdown, "the partition was closed"));
    MakeManifestDurable(*replica, std::move(done));
  };
  return {std::move(fetch), std::move(make_durable)};
}

void SegmentRepairs::OnTried(GroupId group, BrokerId peer, const Status& outcome) {
  Damaged& damaged = damaged_.at(group);
  if (outcome) {
    ++repaired_;
    ++damaged.repaired;
    return NextDamage(group);
  }
  // While a peer is damaged, too, this replica may have the last sound copy of another range.
  if (outcome.error().code != ErrorCode::kUnsupported || peer == kNoBroker)
    damaged.needs_new_copy = false;
  else if (std::ranges::count(environment_.PeersInSync(group), peer) > 0)
    damaged.sound_peer = peer;
  if (!damaged.untried.empty()) return TryNextPeer(group);
  if (damaged.needs_new_copy) return FenceOrSkip(group, outcome.error());
  SkipDamage(group, outcome.error());
}

// Whether the replica is open, with the log in which the damage was found.
bool SegmentRepairs::HasSameLog(GroupId group) const {
  const ReplicaLog* replica = environment_.FindOpen(group);
  return replica != nullptr && replica->open_log()->InUse().lock() == damaged_.at(group).log.lock();
}

void SegmentRepairs::FenceOrSkip(GroupId group, const Error& why) {
  const FenceCheck::Peers peers{environment_.PeersInSync(group),
                                environment_.PeersOf(group).size() + 1};
  fence_check_.Start(group, peers, [this, group, why](bool may_fence) {
    if (!may_fence || !HasSameLog(group) || environment_.held()) return SkipDamage(group, why);
    const Error left = Unrepaired(group, why);
    environment_.FindOpen(group)->Fence(left);
    EndAttempt(group, std::unexpected(left), false);
  });
}

// What lies behind it may be within reach.
void SegmentRepairs::SkipDamage(GroupId group, const Error& why) {
  Damaged& damaged = damaged_.at(group);
  damaged.unrepaired = why;
  damaged.from = damaged.offset + 1;
  NextDamage(group);
}

Error SegmentRepairs::Unrepaired(GroupId group, const Error& why) const {
  return {ErrorCode::kCorruption,
          fmt::format("{}; it cannot be repaired: {}", damaged_.at(group).finding.text, why.text)};
}

void SegmentRepairs::TryLater(GroupId group, const Error& why) {
  Damaged& damaged = damaged_.at(group);
  const Error left = Unrepaired(group, why);
  // It is told once, when it is clear that a moment's patience does not help.
  if (damaged.pause == 8 * kRetryMin)
    environment_.log.Error(
        "{}-{}: {}. The repair is retried with all replicas: start any that are offline "
        "(docs/operate/check.md)",
        damaged.finding.topic, damaged.finding.partition, left.text);
  // Installs from here end at the damage. So a follower that needs one would never be in sync, and
  // this replica never be fenced.
  raft::Group* own = environment_.groups.Find(group);
  const BrokerId successor = std::exchange(damaged.sound_peer, kNoBroker);
  if (own != nullptr && own->status().serving && damaged.pause >= 4 * kRetryMin &&
      std::ranges::count(environment_.PeersInSync(group), successor) > 0)
    IgnoreError(own->TransferLeadership(successor), "the next attempt asks again");
  EndAttempt(group, std::unexpected(left), true);
}

void SegmentRepairs::EndAttempt(GroupId group, const Status& outcome, bool again) {
  Damaged& damaged = damaged_.at(group);
  auto waiting = std::exchange(damaged.waiting, {});
  damaged.from = 0;
  damaged.unrepaired.reset();
  if (std::exchange(damaged.repaired, 0) > 0 && outcome) {
    Finding& finding = damaged.finding;
    finding.kind = Finding::Kind::kRepaired;
    environment_.log.Warn(
        "{}-{}: repaired the corrupt segment{}", finding.topic, finding.partition,
        finding.peer == kNoBroker ? "" : fmt::format(" from broker {}", finding.peer.value));
    last_repairs_.emplace_back(repaired_, finding);
    if (last_repairs_.size() > CheckReport::kFindingsMax) last_repairs_.pop_front();
  }
  if (again) {
    damaged.pause = std::clamp(damaged.pause * 2, kRetryMin, kRetryMax);
    damaged.retry = scope_.RunAfter(damaged.pause, [this, group] {
      damaged_.at(group).retry = {};
      queued_.push_back(group);
      StartQueued();
    });
  } else {
    // An install keeps the files of the log that it replaces, but not what was known of them.
    const bool unsettled = !HasSameLog(group) && !damaged.finding.text.empty();
    damaged_.erase(group);
    if (unsettled && on_unsettled_) on_unsettled_(group);
  }
  --running_;
  StartQueued();
  for (Done<void>& done : waiting) done(outcome);
}

std::vector<GroupId> SegmentRepairs::DamagedGroups(std::size_t limit) const {
  std::vector<GroupId> out;
  for (auto at = damaged_.begin(); at != damaged_.end() && out.size() < limit; ++at)
    out.push_back(at->first);
  return out;
}

std::vector<Finding> SegmentRepairs::Findings(std::uint64_t known) const {
  std::vector<Finding> out;
  for (const auto& [group, damaged] : damaged_) {
    if (out.size() == CheckReport::kFindingsMax) break;
    if (!damaged.finding.text.empty()) out.push_back(damaged.finding);
  }
  for (const auto& [number, finding] : last_repairs_) {
    if (number > known) out.push_back(finding);
  }
  return out;
}

}  // namespace kronika::broker
