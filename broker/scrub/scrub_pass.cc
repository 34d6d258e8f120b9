// See scrub_pass.h.
#include "broker/scrub/scrub_pass.h"

#include <algorithm>
#include <utility>

#include "broker/replicas/replicas.h"

namespace kronika::broker {

ScrubPass::ScrubPass(const ScrubEnvironment& environment, Digests& digests, Plan plan)
    : environment_(environment), digests_(digests), plan_(std::move(plan)), next_(plan_.from) {
  replicas_ = plan_.groups ? plan_.groups->size() : environment_.replicas.count() + 1;
  scope_.Post([this] { GoOn(); });
}

std::optional<GroupId> ScrubPass::TakeNext() {
  if (plan_.groups)
    return taken_ < plan_.groups->size() ? std::optional((*plan_.groups)[taken_++]) : std::nullopt;
  const auto found =
      next_ == kMetadataGroup ? WalkedReplica{next_} : environment_.replicas.WalkFrom(next_);
  if (!found) return std::nullopt;
  next_ = GroupId{found->group.value + 1};
  return found->group;
}

void ScrubPass::GoOn() {
  while (running_ < plan_.at_once) {
    const auto group = TakeNext();
    if (!group) break;
    if (const auto partition = environment_.PartitionOf(*group)) Compare(*group, *partition);
  }
  if (running_ == 0) std::function(plan_.on_end)();
}

void ScrubPass::Compare(GroupId group, const PartitionId& partition) {
  ++running_;
  const std::vector<BrokerId> peers = environment_.PeersOf(group);
  const auto live =
      std::ranges::find_if(peers, [this](BrokerId peer) { return environment_.IsLive(peer); });
  const BrokerId peer = live == peers.end() ? kNoBroker : *live;
  auto ask = [this](BrokerId at, DigestQuestion question, Done<DigestAnswer> done) {
    question.bytes_per_second = plan_.bytes_per_second();
    digests_.Ask(at, question, scope_.watch(), std::move(done));
  };
  auto ended = [this, group, peer, has_peers = !peers.empty()](ReplicaComparison::Outcome outcome) {
    if (has_peers && peer == kNoBroker) outcome.not_compared = "no other replica's broker is live";
    --running_;
    ++replicas_done_;
    if (environment_.PartitionOf(group)) plan_.on_replica(group, peer, outcome);
    GoOn();
  };
  ReplicaComparison::Run(environment_.loop,
                         {.partition = partition,
                          .self = environment_.self,
                          .peer = peer,
                          .ask = scope_.Guard(ask),
                          .on_read = [this](std::uint64_t bytes) { bytes_read_ += bytes; }},
                         scope_.Guard(ended));
}

}  // namespace kronika::broker
