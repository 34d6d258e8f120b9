// See shard_uplink.h.
#include "broker/shard/shard_uplink.h"

namespace kronika::broker {

ShardUplink::ShardUplink(const ShardSeams& own, const BrokerSeams& broker, Mailbox& main,
                         std::function<void(const Error&)> stop)
    : store_(own.loop, main, broker.kv),
      disk_({own.loop, broker.log, own.journal_files, own.segment_files, store_,
             CallAcross(main, std::move(stop)), nullptr, own.further_segment_files,
             broker.routed_files ? broker.routed_files->placements() : nullptr}),
      seams_{.loop = own.loop,
             .journal_files = disk_.journal(),
             .segment_files = disk_.segments(),
             .kv = disk_.store(),
             .transport = own.transport,
             .rng = own.rng,
             .log = broker.log,
             .checkers = own.checkers,
             .objects = own.objects,
             .validators = own.validators,
             .routed_files = disk_.routed()} {}

void ShardUplink::Connect(raft::GroupManager& groups, const MainState& state,
                          Remote<raft::GroupManager> main_groups) {
  groups_ = &groups;
  main_groups_ = std::move(main_groups);
  groups.leader_states().SetUpstream([this](auto change) {
    main_groups_->Send([change = std::move(change)](raft::GroupManager& main) mutable {
      change(main.leader_states());
      main.turns().ScheduleTurnEnd();  // which sends the change to the peers
    });
  });
  raft::ManagerHooks& hooks = groups.hooks();
  hooks.peer_durable = [this](BrokerId peer, std::size_t shard, const raft::Life& reported) {
    // The lanes of a link overtake each other.
    raft::Life& known = peer_journals_[{peer, shard}];
    if (known.process_nonce != reported.process_nonce || known.journal_end < reported.journal_end)
      known = reported;
  };
  // Before the main loop judges the peer's next hello.
  hooks.peer_lost = [this](BrokerId) { ReportPeerJournals(); };
  hooks.peer_entry_bytes_max = [&state](BrokerId peer) -> std::optional<std::size_t> {
    const auto found = state.batch_limits.find(peer);
    return found != state.batch_limits.end() ? std::optional(found->second) : std::nullopt;
  };
}

void ShardUplink::OnState(const MainState& state) {
  store_.SetObstacle(state.store_obstacle);
  groups_->peers().clock().Follow(state.agreed_clock);
  groups_->OnMainLoopHeard();
}

void ShardUplink::Report(ShardSymptoms& symptoms) {
  disk_.Observe({symptoms.segment_write_hangs, symptoms.checkpoint_stalled}, symptoms.disk);
  symptoms.room_refusals = disk_.room_refusals();
  ReportPeerJournals();
}

void ShardUplink::ReportPeerJournals() {
  if (peer_journals_.empty()) return;
  main_groups_->Send([journals = std::exchange(peer_journals_, {})](raft::GroupManager& main) {
    for (const auto& [of, reported] : journals)
      main.hooks().peer_durable(of.first, of.second, reported);
  });
}

}  // namespace kronika::broker
