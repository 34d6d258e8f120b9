// See state_comparison.h.
#include "broker/scrub/shard/state_comparison.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "base/crc32c.h"
#include "broker/partition/machine/replica_machine.h"
#include "broker/replicas/replicas.h"
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {
namespace {

constexpr Duration kIndexPatience = std::chrono::milliseconds(500);
// How many entries ahead of the further replica each attempt aims.
constexpr std::array<std::uint64_t, 7> kIndexLeads = {0, 4, 16, 64, 256, 1024, 4096};

// A follower with a full disk moves its catalog ahead of its entries (safety rule B11). That is
// over when it is in sync again.
bool MayHaveCatalogAhead(const ScrubEnvironment& environment, const ReplicaLog& log) {
  const raft::LeaderState* state = environment.groups.leader_states().Find(log.group_id());
  return log.catalog() && (environment.replicas.disk_low() || state == nullptr ||
                           std::ranges::count(state->isr, environment.self) == 0);
}

// A trailer's CRC stands for all extents before it.
std::uint32_t CrcOfState(const ReplicaLog& log) {
  LeWriter out;
  out.Blob(log.shares().Encode());
  const wal::Catalog catalog = CopyCatalog(log);
  for (const wal::Span& span : catalog.spans)
    out.Blob(catalog.KeyOf(span)).Int(span.last.trailer_crc);
  out.Raw(AsBytes(log.mirror().Encode()));
  return crc32c::Value(AsBytes(out.out()));
}

void DigestOwnState(const ScrubEnvironment& environment, Scope& scope, GroupId group, Index at,
                    Callback<StateDigest> done) {
  auto answer = [&environment, group,
                 waiting = std::make_shared<Done<StateDigest>>(std::move(done)),
                 &scope](std::optional<Index> applied) {
    if (!*waiting) return;
    const ReplicaLog* log = environment.FindOpen(group);
    Result<StateDigest> digest = Fail(ErrorCode::kUnavailable,
                                      "the broker's replica is not open (it is starting, fenced or "
                                      "being reassigned); check again when it is in sync");
    if (log != nullptr && MayHaveCatalogAhead(environment, *log)) {
      digest =
          Fail(ErrorCode::kUnavailable, "the broker's replica is out of sync or low on disk space");
    } else if (log != nullptr) {
      digest =
          StateDigest{applied.value_or(log->group()->applied().start().index), CrcOfState(*log)};
    }
    scope.Post([done = std::exchange(*waiting, nullptr), digest]() mutable { done(digest); });
  };
  const ReplicaLog* log = environment.FindOpen(group);
  if (log == nullptr || log->group()->applied().start().index >= at) return answer(std::nullopt);
  environment.replicas.FindMachine(group)->AfterEntry(at, scope.Guard(answer));
  scope.RunAfter(kIndexPatience, [answer] { answer(std::nullopt); });
}

struct StateRounds : std::enable_shared_from_this<StateRounds> {
  void Ask(Index at) {
    awaited = sides.size();
    for (std::size_t i = 0; i < sides.size(); ++i) {
      sides.at(i)(at, [self = shared_from_this(), i](Result<StateDigest> digest) {
        self->digests.at(i) = std::move(digest);
        if (--self->awaited == 0) self->Judge();
      });
    }
  }

  void Judge() {
    const auto& [own, peer] = digests;
    if (!own || !peer) return done(std::unexpected((own ? peer : own).error()));
    if (own->applied == peer->applied) return done(own->crc == peer->crc);
    if (attempts == kIndexLeads.size())
      return done(
          Fail(ErrorCode::kBusy, "the two replicas could not be read at the same Raft index"));
    Ask(std::max(own->applied, peer->applied) + kIndexLeads.at(attempts++));
  }

  std::array<AskForState, 2> sides;
  Done<bool> done;
  std::array<Result<StateDigest>, 2> digests;
  std::size_t awaited = 0;
  std::size_t attempts = 0;
};

}  // namespace

void CompareStates(AskForState own, AskForState peer, Callback<bool> done) {
  const auto rounds = std::make_shared<StateRounds>();
  rounds->sides = {std::move(own), std::move(peer)};
  rounds->done = std::move(done);
  rounds->Ask(Index());
}

AskForState StateOn(const ScrubEnvironment& environment, Scope& scope, BrokerId broker,
                    GroupId group) {
  return [&environment, &scope, broker, group](Index at, Done<StateDigest> done) {
    if (broker == environment.self)
      return DigestOwnState(environment, scope, group, at, std::move(done));
    rpc::DigestState::Send(environment.calls, broker, {group, at}, 10 * kIndexPatience,
                           scope.Guard(std::move(done)));
  };
}

}  // namespace kronika::broker
