// See scrub_pass.h.
#include "broker/scrub/shard/scrub_pass.h"

#include <algorithm>
#include <utility>

#include "broker/replicas/replicas.h"
#include "broker/scrub/shard/state_comparison.h"
#include "broker/tiering/object_watch.h"

namespace kronika::broker {

ScrubPass::ScrubPass(const ScrubEnvironment& environment, Digests& digests, Plan plan)
    : environment_(environment), digests_(digests), plan_(std::move(plan)), next_(plan_.from) {
  replicas_ = plan_.groups ? plan_.groups->size()
                           : environment_.replicas.count() + (environment_.has_metadata ? 1 : 0);
  scope_.Post([this] { GoOn(); });
}

ScrubPass::~ScrubPass() = default;

std::optional<GroupId> ScrubPass::TakeNext() {
  if (plan_.groups)
    return taken_ < plan_.groups->size() ? std::optional((*plan_.groups)[taken_++]) : std::nullopt;
  const auto found = next_ == kMetadataGroup && environment_.has_metadata
                         ? WalkedReplica{next_}
                         : environment_.replicas.WalkFrom(next_);
  if (!found) return std::nullopt;
  next_ = GroupId{found->group.value + 1};
  return found->group;
}

void ScrubPass::GoOn() {
  static constexpr Duration kRetry = std::chrono::milliseconds(50);
  while (running_.own().jobs < plan_.at_once) {
    if (!running_.TryTake({.jobs = 1}, {.jobs = plan_.at_once}))
      return running_.RetryAfter(kRetry, [this] { GoOn(); });
    const auto group = TakeNext();
    if (const auto partition = group ? environment_.PartitionOf(*group) : std::nullopt) {
      Compare(*group, *partition);
      continue;
    }
    running_.Release({.jobs = 1});
    if (!group) break;
  }
  if (running_.own().jobs == 0) std::function(plan_.on_end)();
}

void ScrubPass::Compare(GroupId group, const PartitionId& partition) {
  const std::vector<BrokerId> peers = environment_.PeersOf(group);
  const auto live =
      std::ranges::find_if(peers, [this](BrokerId peer) { return environment_.IsLive(peer); });
  const BrokerId peer = live == peers.end() ? kNoBroker : *live;
  auto ask = [this](BrokerId at, DigestQuestion question, Done<DigestAnswer> done) {
    question.bytes_per_second = plan_.bytes_per_second();
    digests_.Ask(at, question, scope_.watch(), std::move(done));
  };
  auto ended = [this, group, peer, has_peers = !peers.empty()](ReplicaComparison::Outcome outcome) {
    if (has_peers && peer == kNoBroker) outcome.not_compared = "all other replicas are offline";
    CompareState(group, peer, std::move(outcome));
  };
  ReplicaComparison::Run(environment_.loop,
                         {.partition = partition,
                          .self = environment_.self,
                          .peer = peer,
                          .ask = scope_.Guard(ask),
                          .on_read = [this](std::uint64_t bytes) { bytes_read_ += bytes; }},
                         scope_.Guard(ended));
}

// A replica that wrongly has no state is found by the peer that compares itself with it.
void ScrubPass::CompareState(GroupId group, BrokerId peer, ReplicaComparison::Outcome outcome) {
  const ReplicaLog* log = environment_.FindOpen(group);
  const bool has_state =
      log != nullptr && (log->catalog() || log->mirror().last() || !log->shares().groups().empty());
  if (!has_state || peer == kNoBroker || outcome.differs_from || !outcome.not_compared.empty())
    return EndReplica(group, peer, std::move(outcome));
  auto compared = [this, group, peer, outcome,
                   start = log->start_offset()](Result<bool> equal) mutable {
    if (!equal) outcome.not_compared = "share state and catalog: " + equal.error().Describe();
    outcome.state_differs = !equal.value_or(true);
    if (outcome.state_differs) outcome.differs_from = start;
    EndReplica(group, peer, std::move(outcome));
  };
  CompareStates(StateOn(environment_, scope_, environment_.self, group),
                StateOn(environment_, scope_, peer, group), std::move(compared));
}

void ScrubPass::EndReplica(GroupId group, BrokerId peer, ReplicaComparison::Outcome outcome) {
  CompareWithBucket(
      group, [this, group, peer, outcome = std::move(outcome)](const Status& audited) mutable {
        if (!audited)
          outcome.not_compared = "the bucket cannot be checked: " + audited.error().Describe();
        if (ObjectWatch* watch = audited ? nullptr : environment_.ObjectsOf(group))
          watch->CompareLater();
        running_.Release({.jobs = 1});
        ++replicas_done_;
        if (environment_.PartitionOf(group)) plan_.on_replica(group, peer, outcome);
        GoOn();
      });
}

void ScrubPass::CompareWithBucket(GroupId group, Callback<void> done) {
  const ReplicaLog* log = environment_.FindOpen(group);
  if (log == nullptr || !log->catalog() || log->catalog()->spans.empty()) return done({});
  const ObjectWatch* watch = environment_.ObjectsOf(group);
  if (watch == nullptr)
    return done(Fail(ErrorCode::kUnavailable, "this broker has no storage_url"));
  // The catalog of a replica that is behind may name objects that retention has deleted since.
  if (environment_.groups.leader_states().IsOutOfSync(group, environment_.self)) return done({});
  if (scope_.Now() < store_skipped_until_) return done(std::unexpected(store_failure_));
  auto audited = [this, group, version = watch->CurrentVersion(), began = scope_.Now(),
                  done = std::move(done)](const CatalogAudit::Outcome& outcome) mutable {
    audits_.erase(group);
    if (ObjectWatch* same = environment_.ObjectsOf(group)) same->Note(version, outcome);
    if (!outcome.failure) return done({});
    store_failure_ = *outcome.failure;
    store_skipped_until_ = scope_.Now() + (scope_.Now() - began);
    done(std::unexpected(store_failure_));
  };
  audits_[group] = std::make_unique<CatalogAudit>(
      watch->tiering(), CatalogAudit::Query{log->catalog().get()}, std::move(audited));
}

}  // namespace kronika::broker
