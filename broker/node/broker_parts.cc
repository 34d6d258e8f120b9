// The parts of a broker and who may ask whom: made once, when its metadata is loaded; see broker.h.
#include <algorithm>
#include <utility>

#include "broker/bucket/bucket_parts.h"
#include "broker/controller/change_trace.h"
#include "broker/controller/policy_trace.h"
#include "broker/controller/testimony.h"
#include "broker/coordinator/share/shard/shard_shares.h"
#include "broker/coordinator/share/share_parts.h"
#include "broker/coordinator/transaction/transaction_parts.h"
#include "broker/membership/peer_batch_limits.h"
#include "broker/mirror/mirrors.h"
#include "broker/node/broker.h"
#include "broker/node/broker_wiring.h"
#include "broker/node/controller_parts.h"
#include "broker/node/leader_parts.h"
#include "broker/node/repair_parts.h"
#include "broker/recovery/survivor.h"
#include "broker/replicas/deletion_guard.h"
#include "broker/replicas/discards.h"
#include "broker/replicas/peer_clocks.h"
#include "broker/scrub/scrub_service.h"
#include "metadata/configs/live_configs.h"
#include "metadata/controller/broker_states.h"
#include "metadata/identity/additions.h"
#include "metadata/image/migration.h"
#include "metadata/store/codec.h"

namespace kronika::broker {
namespace {

// A broker that lives beats every 150 ms.
constexpr Duration kSilence = std::chrono::seconds(2);

std::unique_ptr<PeerBatchLimits> AskForBatchLimits(const BrokerSeams& seams,
                                                   raft::GroupManager& groups,
                                                   const PeerMemory& memory) {
  auto connected = [&groups, &memory] {
    std::map<BrokerId, std::uint64_t> out;
    for (const auto& peer : groups.peers().All()) {
      const RememberedPeer* known = memory.Find(peer.id);
      if (peer.connected) out[peer.id] = known ? known->claim.process_nonce : 0;
    }
    return out;
  };
  auto limits = std::make_unique<PeerBatchLimits>(PeerBatchLimits::Environment{
      seams.loop, seams.kv, seams.log, groups.calls(), std::move(connected)});
  groups.hooks().peer_entry_bytes_max = std::bind_front(&PeerBatchLimits::Of, limits.get());
  return limits;
}

// Succeeds when the image has all that was committed before the call.
void CatchUpWithController(Admin& admin, const Loop& loop, Callback<void> done) {
  const Instant deadline = loop.Now() + kSilence;
  admin.Call<op::ConfirmedIndex>(
      metadata::TheCluster(), {}, deadline,
      [&loop, deadline, done = std::move(done)](const Result<Nothing>& confirmed) mutable {
        if (!confirmed) return done(std::unexpected(confirmed.error()));
        // At its deadline the call succeeds although the index is not applied.
        done(loop.Now() < deadline
                 ? Status()
                 : Fail(ErrorCode::kTimedOut, "this broker's metadata is not up to date"));
      });
}

// A broker that began empty cannot tell an old cluster from the old part of a migrated one's log.
// Its registration with a leader of release 0.5.0 shows which it is (decision 0107).
BrokerId OlderRegistrar(Broker& broker, const MetadataReplica& replica) {
  const raft::Group* group = broker.groups().Find(kMetadataGroup);
  if (group == nullptr || !replica.began_empty()) return kNoBroker;
  const BrokerId leader = group->status().leader.broker;
  return broker.migration_wait().RunsOlderRelease(leader) ? leader : kNoBroker;
}

void ReportWish(ControllerLink& controller, const Loop& loop, metadata::MembershipDone done) {
  controller.Ask(CallKind::kReportMembership, Slice::CopyOf(metadata::EncodeRecords({done})),
                 loop.Now() + std::chrono::milliseconds(200), [](const Result<Slice>&) {});
}

}  // namespace

void Broker::MakeGroups(const StoredState& stored) {
  groups_ = &shards_->main_shard().MakeGroups(hooks_.watch_log);
  auto worst_room = [this] {
    raft::DiskRoom room = disk().room();
    for (const ShardStatus& shard : shards_->statuses()) room = std::max(room, shard.symptoms.room);
    return room;
  };
  fitness_ = std::make_unique<FitnessMonitor>(
      FitnessMonitor::Environment{member_, seams_.log, *groups_, config_.self.broker, worst_room});
  metadata_replica_ = std::make_unique<MetadataReplica>(
      MetadataReplica::Environment{
          {seams_.loop, seams_.kv, seams_.log},
          *groups_,
          config_.identity,
          config_.self.broker,
          config_.cluster,
          config_.founders,
          [this](raft::Group* group) { group ? service_->Bind(*group) : service_->Unbind(); },
          [this](const Error& error) { Fatal(error); }},
      stored.image());
  machine_ = &metadata_replica_->machine();
  auto also_ask = [this](BrokerId stranger) {
    if (Admission* admission = metadata_replica_->admission()) admission->AlsoAsk(stranger);
  };
  peer_admission_ = std::make_unique<PeerAdmission>(
      PeerAdmission::Environment{seams_.loop, seams_.log, *groups_, seams_.transport, peer_memory_,
                                 [this] { return machine_->image(); }, config_.founders,
                                 config_.identity.contacts, also_ask},
      HelloOf(config_.self, config_.cluster));
}

void Broker::MakeDeletionGuard() {
  // Replicas ask while the other parts are made, and while they are destroyed.
  auto is_held = [this] {
    return !started_ || running_.ended() || survivor_->held() || metadata::NeedsMigration(*Image());
  };
  auto may_store = [is_held] { return !is_held(); };
  auto is_older_copy = [this] {
    return bucket_parts_->owner ? bucket_parts_->owner->IsOlderCopy()
                                : HasYielded(Image()->ownership);
  };
  auto catch_up = [this](Done<void> done) {
    CatchUpWithController(*admin_, seams_.loop, std::move(done));
  };
  deletion_guard_ = std::make_unique<DeletionGuard>(DeletionGuard::Environment{
      .log = seams_.log,
      .clock = {member_, seams_.kv, config_.clock_pause, may_store,
                [this] { return ClocksAheadMs(*groups_); },
                [this] { return ConnectedPeers(*groups_); },
                std::bind_front(AskForClockDoubt, std::ref(groups_->calls()))},
      .is_held = is_held,
      .is_older_copy = is_older_copy,
      .metadata_age = [this] { return MetadataAge(); },
      .catch_up = catch_up});
  ServeClockDoubt(groups_->calls(), deletion_guard_->clock());
  discards_ = std::make_unique<Discards>(Discards::Environment{
      seams_.loop, *deletion_guard_, config_.self.broker, config_.disk_reserve_bytes,
      [this](DataDirId dir, const Discards::Topics& topics,
             Callback<std::vector<UnshedBytes>> done) {
        ShedUploadedInShards(shards_->all().To<Replicas>(std::mem_fn(&Shard::replicas)), dir,
                             topics, std::move(done));
      },
      [this](op::DeleteTopics::Request topics, std::string why) {
        AskToDiscard(std::move(topics), std::move(why), *admin_, seams_.loop, seams_.log);
      }});
}

void Broker::MakeController() {
  service_ = std::make_unique<ControllerService>(ControllerEnvironment{
      seams_.loop, seams_.log, *machine_, settings_, config_.cluster, config_.founders,
      config_.journal.SmallEntryBytesMax(), config_.groups.tick,
      metadata::RecordsOf(config_.identity.access), config_.founding_version,
      [this] { return groups_->AgreedWallMs(); }, config_.topic_defaults, seams_.objects != nullptr,
      [this](BrokerId broker) { return fitness_->Of(broker).any(); }, deletion_guard_.get(),
      config_.logins, std::bind_front(&MigrationWait::RunsOlderRelease, &migration_wait_)});
  machine_->SetStatusHandler([this](const raft::NodeStatus& status) {
    service_->OnStatus(status);
    if (admin_) admin_->OnNews();
  });
  machine_->SetOutcomeHandler([this](const raft::Entry& entry, const Status& outcome) {
    service_->OnOutcome(entry, outcome);
  });
  machine_->SetRecordsHandler(
      [this](const metadata::Image& before, const metadata::Records& records) {
        TraceChange(before, records, *audit_);
        TraceMigration(before, records, seams_.log, *audit_);
        TracePolicyViolations(before, records, config_.topic_defaults, *audit_);
      });
  machine_->SetFailureHandler([this](const Error& error) { Fatal(error); });
}

void Broker::MakeClusterParts() {
  leadership_ = std::make_unique<Leadership>(
      groups_->leader_states(), [this] { return machine_->image(); },
      [this] { return ControllerId(); });
  controller_parts_ = std::make_unique<ControllerParts>(ControllerParts::Environment{
      seams_.loop, seams_.rng, *groups_,
      shards_->all().To<raft::GroupManager>(std::mem_fn(&Shard::groups)), *service_,
      peer_admission_->join_requests(), peer_memory_, [this] { return Image(); }, config_.self});
  controller_link_ = std::make_unique<ControllerLink>(ControllerLink::Environment{
      seams_.loop, groups_->calls(),
      [this](CallKind kind, const Slice& payload, Done<Slice> done) {
        controller_parts_->calls.Handle(kind, payload, std::move(done));
      },
      config_.self.broker,
      [this](CallKind kind) {
        const BrokerId older =
            kind == CallKind::kRegister ? OlderRegistrar(*this, *metadata_replica_) : kNoBroker;
        return older != kNoBroker ? older : ControllerId();
      },
      [this](BrokerId peer) { return groups_->peers().TakesCalls(peer); }});
  MakeLeaderParts();
  admin_ = std::make_unique<Admin>(Admin::Environment{seams_.loop, *controller_link_, *leadership_,
                                                      groups_->leader_states(), config_.self.broker,
                                                      &leader_parts_->elections});
  groups_->leader_states().SetObserver([this](const raft::LeaderState& state) {
    shards_->OnLeaderState(state);
    news_->OnLeaderState(state);
    admin_->OnNews();
  });
  creator_ = std::make_unique<TopicCreator>(seams_.loop, seams_.log, *admin_, settings_);
  membership_ = std::make_unique<ClusterMembership>(ClusterMembership::Environment{
      member_, seams_.log, *groups_, *controller_link_, *service_, *leadership_, config_.self,
      AbilitiesOf(config_), hooks_.peer_address,
      [this](BrokerId peer) { return fitness_->Of(peer).Hangs(); }});
  batch_limits_ = AskForBatchLimits(seams_, *groups_, peer_memory_);
  joiner_ = MakeJoiner(*this, seams_.log, *peer_admission_, *metadata_replica_);
  MakeCoordinators();
  MakeBucketParts();
  MakeShardParts();
  repair_parts_ = std::make_unique<RepairParts>(RepairParts::Environment{
      *this, member_, balancing_, seams_.log, data_dirs_, *service_, settings_});
  controller_parts_->calls.SetBalancer(
      std::bind_front(&Balancer::Describe, &repair_parts_->balancer));
}

void Broker::MakeShardParts() {
  scrub_ = std::make_unique<ScrubService>(ScrubService::Environment{
      running_, seams_.kv, seams_.log, groups_->calls(),
      shards_->all().To<ScrubParts>([](Shard& shard) -> ScrubParts& { return *shard.scrub(); }),
      config_.self.broker, [this] { return Image(); },
      [this] { return survivor_->held() || metadata::NeedsMigration(*Image()); },
      [this] { return fitness_->own().Hangs(); }});
  for (ShardId id = 1; id <= shards_->further(); ++id) {
    shards_->all()[id].Send([main = MainPartsFor(id), watch = hooks_.watch_log](Shard& shard) {
      shard.MakeGroups(watch);
      shard.MakeParts(main, {});
    });
  }
  shards_->main_shard().MakeParts(MainPartsFor(kMainShard), MakeMainShardHooks());
  groups_->hooks().peers_changed = [this](BrokerId peer, bool is_peer) {
    for (ShardId id = 1; id <= shards_->further(); ++id) {
      shards_->all()[id].Send([peer, is_peer](Shard& shard) {
        is_peer ? shard.groups().AddPeer(peer) : shard.groups().RemovePeer(peer);
      });
    }
  };
  for (const raft::PeerSnapshot& peer : groups_->peers().All())
    groups_->hooks().peers_changed(peer.id, true);
  watermarks_ = std::make_unique<Watermarks>(Watermarks::Environment{
      running_, groups_->calls(), config_.self.broker, *leadership_, shards_->partitions(),
      [this](const PartitionId& from, std::size_t limit) {
        return CommittedPartitions(CoordinatedHere(), from, limit);
      }});
  watermarks_->Start();
}

MainParts Broker::MainPartsFor(ShardId shard) {
  Mailbox& main = shards_->MailboxOf(shard);
  auto report_wish = [this](GroupId group, std::uint64_t wish) {
    ReportWish(*controller_link_, seams_.loop, {group, wish});
  };
  auto on_diverged = [this](const raft::Divergence& found) { survivor_->OnDiverged(found); };
  auto report_relief = [this, shard](const ReliefRound& round) {
    leader_parts_->relief.OnRound(shard, round);
  };
  return {
      .on_fatal = CallAcross(main, [this](const Error& error) { Fatal(error); }),
      .report_wish = CallAcross(main, report_wish),
      .report_divergence = CallAcross(main, on_diverged),
      .guard = RemoteTo(main, *deletion_guard_),
      .schemas = RemoteTo(main, std::as_const(config_.schema_source)),
      .wait_lists = RemoteTo(main, shards_->wait_lists()),
      .confirmer = {main,
                    [this]() -> TransactionConfirmer& { return transaction_parts_->confirmer; }},
      .status = shards_->StatusOf(shard),
      .shares = RemoteTo(main, *share_parts_),
      .calls = RemoteTo(main, groups_->calls()),
      .report_relief = CallAcross(main, report_relief),
      .scrub_progress = scrub_->progress().LinkTo(shard, main),
      .mirrors = {main, [this]() -> BrokerMirrors& { return *leader_parts_->mirrors; }},
      .shard_count = shards_->all().size(),
      .groups = RemoteTo(main, *groups_),
      .folders = shards_->folders(),
      .release_folder = shards_->FolderReleaseOf(shard)};
}

MainShardHooks Broker::MakeMainShardHooks() {
  auto make_state = [this](const metadata::PartitionRef& place) {
    if (auto state = group_coordinator_->MakeState(place)) return state;
    return transaction_parts_->transactions.MakeState(place);
  };
  auto on_image_captured = [this]() -> Thunk {
    return [this, index = Image()->applied] { stored_image_ = index; };
  };
  // After a fatal error the shards get no more images.
  return {.make_state = make_state,
          .shards_are_behind = [this] { return fatal_ || shards_->AreBehind(); },
          .silent_shard_is_behind = [this] { return !fatal_ && shards_->IsSilentAndBehind(); },
          .on_image_captured = on_image_captured};
}

void Broker::MakeCoordinators() {
  auto image = [this] { return machine_->image(); };
  auto partition = [this](const Uuid& topic, std::int32_t number) {
    return shards_->main_shard().replicas().FindStored(topic, number);
  };
  auto stood_still = [this] { return groups_->StoodStill(); };
  const CoordinatorClock clock{deletion_guard_.get(), [this] { return groups_->AgreedWallMs(); }};
  group_coordinator_ = std::make_unique<GroupCoordinator>(
      GroupCoordinator::Environment{seams_.loop, seams_.log, seams_.rng, image, partition,
                                    stood_still, settings_, clock, config_.group_memory_bytes});
  transaction_parts_ = std::make_unique<TransactionParts>(TransactionParts::Environment{
      .replicas = {seams_.loop, image, partition, stood_still, clock},
      .running = running_,
      .log = seams_.log,
      .peers = groups_->calls(),
      .leadership = *leadership_,
      .admin = *admin_,
      .settings = settings_,
      .self = config_.self.broker,
      .partitions = shards_->partitions(),
      .process_nonce = config_.self.process_nonce,
      .on_blocked = std::bind_front(&Discards::OnBlockedTransaction, discards_.get())});
  share_parts_ = std::make_unique<ShareParts>(ShareParts::Environment{
      running_, seams_.log, transaction_parts_->calls, *leadership_, *admin_, *group_coordinator_,
      image, shards_->partitions(), shards_->all().To<ShardShares>(std::mem_fn(&Shard::shares)),
      settings_});
}

void Broker::MakeBucketParts() {
  auto catch_up = std::bind_front(CatchUpWithController, std::ref(*admin_), std::ref(seams_.loop));
  auto commit = [this](const BucketEnvironment::Decide& decide, Done<Index> done) {
    service_->Submit([decide](const auto& view) { return decide(view.image); }, std::move(done));
  };
  auto summary = [this] {
    TierSummary out;
    for (const ShardStatus& status : shards_->statuses()) out.Merge(status.tiering);
    return out;
  };
  bucket_parts_ = std::make_unique<BucketParts>(
      BucketEnvironment{.loop = member_,
                        .log = seams_.log,
                        .rng = seams_.rng,
                        .store = seams_.objects,
                        .interval = std::chrono::milliseconds(settings_.storage_interval_ms),
                        .grace = std::chrono::milliseconds(settings_.storage_grace_ms),
                        .image = [this] { return machine_->image(); },
                        .catch_up = catch_up,
                        .is_controller = [this] { return service_->leads(); },
                        .commit = commit,
                        .gate = *deletion_guard_,
                        .on_listed = [this] { shards_->PublishState(); }},
      StorageReports::Environment{member_, groups_->calls(),
                                  shards_->all().To<ShardTiering>(std::mem_fn(&Shard::tiering)),
                                  config_.self.broker},
      summary);
}

Mirrors* Broker::mirrors() const {
  return leader_parts_ && leader_parts_->mirrors ? &*leader_parts_->mirrors : nullptr;
}

void Broker::MakeLeaderParts() {
  auto image = [this] { return machine_->image(); };
  leader_parts_ = std::make_unique<LeaderParts>(LeaderParts::Environment{
      seams_.loop, running_, balancing_, seams_.log, *groups_,
      shards_->all().To<ShardLeaders>(std::mem_fn(&Shard::leaders)), *leadership_, *fitness_, image,
      [this] { shards_->PublishState(); }, config_.self.broker, leadership_->outages(),
      [this] { return OutageOfShards(*shards_); }});
  news_ = std::make_unique<ClusterNews>(ClusterNews::Environment{
      .loop = member_,
      .log = seams_.log,
      .self = config_.self.broker,
      .peers =
          [this] {
            std::vector<BrokerId> out;
            for (const auto& peer : groups_->peers().All()) out.push_back(peer.id);
            return out;
          },
      .heard = [this](BrokerId peer) { return groups_->peers().HeardWithin(peer, kSilence); },
      .connected = [this](BrokerId peer) { return groups_->peers().IsLive(peer); },
      .controller = [this] { return ControllerId(); },
      .placed =
          [image](GroupId group, std::optional<BrokerId> broker) {
            const auto now = image();
            const auto* members = now->FindMembers(group);
            return members && (!broker || members->ReplicaOf(*broker).valid());
          }});
}

std::vector<Coordinated> Broker::CoordinatedHere() const {
  std::vector<Coordinated> out;
  for (const OffsetsPartition* partition : group_coordinator_->Led()) {
    out.push_back({partition->coordinator(), &partition->map()});
  }
  return out;
}

}  // namespace kronika::broker
