// See broker_start.h.
#include "broker/node/broker_start.h"

#include <fmt/format.h>

#include <utility>

#include "broker/model/display_name.h"
#include "metadata/image/directory_claim.h"
#include "metadata/image/migration.h"
#include "metadata/store/logged_image.h"

namespace kronika::broker {

void BrokerStart::Run(Done<void> done) {
  done_ = std::move(done);
  const BrokerSeams& seams = environment_.seams;
  if (Status loaded = stored_.Load(seams.kv); !loaded) return End(std::move(loaded));
  stored_.FindFolders(seams.kv, seams.routed_files, Then(&BrokerStart::OpenJournals));
}

Done<void> BrokerStart::Then(void (BrokerStart::*next)()) {
  return scope_.Guard(
      [this, next](const Status& status) { status ? (this->*next)() : End(status); });
}

void BrokerStart::OpenJournals() {
  BrokerConfig& config = environment_.config;
  journals_.emplace(JournalStart::Environment{environment_.seams, stored_, environment_.book,
                                              config.identity, environment_.shards, config.journal,
                                              config.shards, config.disk_reserve_bytes,
                                              environment_.hooks.check_journal_ends});
  journals_->Run([this, &config](Result<std::vector<wal::OpenedJournal>> opened) {
    if (!opened) return End(std::unexpected(std::move(opened).error()));
    config.self.lives = environment_.book.lives();
    Replay(*std::move(opened));
  });
}

void BrokerStart::Replay(std::vector<wal::OpenedJournal> opened) {
  const auto name = [this](GroupId group) {
    return stored_.image() ? DisplayName(*stored_.image()->image, group) : DisplayName({}, group);
  };
  for (ShardId shard = 0; shard < opened.size(); ++shard) {
    const std::string of_shard = opened.size() > 1 ? fmt::format("shard {}: ", shard) : "";
    for (const auto& damage : opened[shard].verdict.damages) {
      if (!damage.in_segment || !stored_.IsOffline(damage.file))
        environment_.seams.log.Error("{}{}", of_shard, damage.Describe(name));
    }
  }
  if (Status usable = stored_.Replay(opened); !usable) return End(std::move(usable));
  machine_ = &environment_.make_groups(stored_);
  AdoptInstall();
}

// An install whose swap the last run did not reach (SAFETY A8).
void BrokerStart::AdoptInstall() {
  const auto& install = stored_.metadata_group().install;
  if (!install || install->start.index <= machine_->image()->applied) return CheckSegments();
  auto adopted = [self = environment_.config.self.broker,
                  next = Then(&BrokerStart::CheckSegments)](Status status) mutable {
    if (status || status.error().code != ErrorCode::kNotFound) return next(std::move(status));
    next(Fail(ErrorCode::kFenced,
              "the journal refers to a metadata snapshot that the store does not have, so this "
              "data directory was rolled back or is incomplete" +
                  metadata::ReplaceAdvice(self)));
  };
  machine_->AdoptInstall(install->start, install->manifest, std::move(adopted));
}

void BrokerStart::CheckSegments() {
  stored_.CheckSegments(environment_.seams.kv, environment_.seams.segment_files,
                        Then(&BrokerStart::AwaitOlderBrokers));
}

// The journal may have a later version than the last checkpoint. A quarantined broker takes no part
// in its cluster, and a recovery has to reach it.
void BrokerStart::AwaitOlderBrokers() {
  metadata::ImagePtr logged = machine_->image();
  for (const raft::Entry& entry : stored_.metadata_group().spec.recovered.entries) {
    if (logged->format_version >= metadata::kOldestServedVersion) break;
    logged = metadata::WithEntries(logged, {&entry, 1});
  }
  if (!metadata::NeedsMigration(*logged) || logged->brokers.size() == 1 || stored_.hold())
    return RemoveOldJournals();
  logged->brokers.ForEach([this](BrokerId id, const metadata::Broker& broker) {
    const bool is_peer =
        id != environment_.config.self.broker && broker.state != metadata::BrokerState::kGone;
    if (is_peer && !broker.peer.host.empty()) environment_.hooks.peer_address(id, broker.peer);
  });
  environment_.migration_wait.Await(logged, scope_.Guard([this] { RemoveOldJournals(); }));
  // Hellos begin with this call. No stream follows, since a broker that starts accepts none.
  environment_.seams.transport.SetHandlers([](BrokerId, raft::Lane, const raft::Frame&) {},
                                           [](raft::PeerState) {});
}

// Only after the checks: a stale store names a set that the journals have left behind.
void BrokerStart::RemoveOldJournals() {
  RemoveOtherJournals(environment_.seams.journal_files, environment_.config.journal.folder,
                      stored_.journal_set(), Then(&BrokerStart::Accept));
}

void BrokerStart::Accept() {
  const auto& accept = environment_.hooks.on_disk_accepted;
  End(accept ? accept() : Status());
}

void BrokerStart::End(Status outcome) {
  if (outcome) return std::exchange(done_, nullptr)({});
  scope_.Post([this, outcome] { std::exchange(done_, nullptr)(outcome); });
}

void BrokerStart::RecoverShards(raft::GroupManager& groups, const MainState& state, bool is_held) {
  Shards& shards = environment_.shards;
  const metadata::BrokerRegistered& self = environment_.config.self;
  const metadata::ImagePtr image = machine_->image();
  const raft::Group* metadata = groups.Find(kMetadataGroup);
  stored_.replicas().carried_out = machine_->carried_out();
  stored_.replicas().metadata_last = metadata ? metadata->status().last : image->applied;
  StoredOwners owners = stored_.owners();
  owners.image = image;  // an install may have been adopted since
  std::vector<ShardStartPlan> plans =
      PlanStart(std::move(stored_.replicas()), *image, self.broker, self.directory, owners);
  if (plans.size() > 1) {
    AssignFolders(plans, *image, environment_.seams.kv, *shards.folders());
    const ShardStartPlan& main = plans[kMainShard];
    if (HasGroupBeyond(main.recovery.restart, *image) ||
        HasGroupBeyond(main.recovery.fence, *image))
      shards.AwaitImage(main.metadata_last);
  }
  const auto stored_of = [&](ShardId shard) {
    return Shard::Stored{.replicas = std::move(plans[shard]),
                         .image = image,
                         .mark = stored_.mark(shard),
                         .state = state,
                         .is_held = is_held};
  };
  for (ShardId id = 1; id < plans.size(); ++id) {
    shards.all()[id].Send(
        [own = stored_of(id)](Shard& shard) mutable { shard.Recover(std::move(own)); });
  }
  shards.main_shard().Recover(stored_of(kMainShard));
}

}  // namespace kronika::broker
