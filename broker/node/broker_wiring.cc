// See broker_wiring.h.
#include "broker/node/broker_wiring.h"

#include <memory>

#include "broker/bucket/bucket_parts.h"
#include "broker/bucket/bucket_probe.h"
#include "metadata/identity/additions.h"
#include "metadata/store/codec.h"

namespace kronika::broker {

ShardConfig ShardConfigOf(const BrokerConfig& config, const metadata::BrokerSettings& settings) {
  return {.self = config.self.broker,
          .directory = config.self.directory,
          .boot_epoch = config.self.boot_epoch,
          .process_nonce = config.self.process_nonce,
          .journal = config.journal,
          .groups = config.groups,
          .topic_defaults = config.topic_defaults,
          .settings = settings,
          .tail_cache_bytes = config.tail_cache_bytes,
          .segment_descriptors = config.segment_descriptors,
          .share_read_bytes = config.share_read_bytes,
          .uncommitted_memory_bytes = config.uncommitted_memory_bytes,
          .tiering = {.grace = std::chrono::milliseconds(settings.storage_grace_ms),
                      .cache_bytes = config.storage_cache_bytes,
                      .upload_bytes = config.upload_bytes}};
}

FitnessMonitor::Observe SymptomsOf(Broker& broker, LocalDisk& disk) {
  const auto probe = std::make_shared<BucketProbe>(broker.bucket_parts());
  return [&broker, &disk, probe](bool test_bucket) {
    Symptoms out;
    const std::vector<ShardStatus>& statuses = broker.shards().statuses();
    const ShardSymptoms& main = statuses[kMainShard].symptoms;
    disk.Observe({main.segment_write_hangs, main.checkpoint_stalled}, out);
    for (const ShardStatus& status : statuses) {
      out.journals.push_back(status.symptoms.journal);
      out.Add(status.symptoms.disk);
    }
    if (const auto& space = broker.disk().space()) out.free_bytes = space->free_bytes;
    probe->Observe(test_bucket, out);
    return out;
  };
}

BrokerMirrors::Environment MirrorEnvironmentOf(Broker& broker, Loop& loop, Log& log) {
  const BrokerId self = broker.config().self.broker;
  const auto local_load = [&broker] {
    LocalLoad out{.has_producers = broker.shards().Any(&ShardStatus::has_producers)};
    for (const ShardStatus& shard : broker.shards().statuses()) {
      out.write_seconds += shard.write_seconds;
      out.write_seconds_squared += shard.write_seconds_squared;
    }
    return out;
  };
  return {.loop = loop,
          .log = log,
          .calls = broker.groups().calls(),
          .shards = broker.shards().all().To<ShardMirrors>(std::mem_fn(&Shard::mirrors)),
          .self = self,
          .image = [&broker] { return broker.Image(); },
          .is_controller = [&broker, self] { return broker.ControllerId() == self; },
          .memory_bytes = broker.config().mirror_memory_bytes,
          .local_load = local_load,
          .broker_defaults = broker.config().broker_defaults};
}

metadata::BrokerAbilities AbilitiesOf(const BrokerConfig& config) {
  return {.metadata_version = metadata::kFormatVersion,
          .batch_bytes_max = config.journal.EntryBytesMax()};
}

Freshness::Environment FreshnessEnvironmentOf(Broker& broker, const ClusterMembership& membership) {
  auto ask = [&broker](Instant deadline, Done<Index> done) {
    broker.controller().Ask(
        CallKind::kConfirmedIndex, Slice(), deadline,
        [done = std::move(done)](Result<Slice> answer) mutable {
          done(answer ? DecodePayload<Index>(answer->bytes()) : std::unexpected(answer.error()));
        });
  };
  return {.loop = broker.loop(),
          .image = [&broker] { return broker.Image(); },
          .registered = [&membership] { return membership.registered(); },
          .ask = ask};
}

std::unique_ptr<Joiner> MakeJoiner(Broker& broker, Log& log, const PeerAdmission& peers,
                                   MetadataReplica& replica) {
  const auto image = [&broker] { return broker.Image(); };
  const auto introduce = [&broker](const Slice& registration, Done<Slice> done) {
    broker.controller().Ask(CallKind::kRegister, registration,
                            broker.loop().Now() + std::chrono::seconds(1), std::move(done));
  };
  Joiner::Serve(broker.groups().calls(), image);
  Joiner::ServeStrangers(broker.groups().calls(),
                         {.image = image,
                          .is_named = [&peers](BrokerId id) { return peers.IsNamed(id); },
                          .introduce = introduce});
  const BrokerConfig& config = broker.config();
  const metadata::Statement statement{.records = {config.self}, .abilities = AbilitiesOf(config)};
  return std::make_unique<Joiner>(Joiner::Environment{
      broker.loop(), log, broker.groups(), config.self.broker, config.self.directory,
      Slice::CopyOf(metadata::EncodeStatement(statement)),
      metadata::CommandThatLetsIn(config.identity),
      [&replica](raft::ReplicaId id) { replica.JoinAs(id); }});
}

// Identity and ballast stay unmonitored: a failure ends the start, or discards the file.
BrokerSeams Through(LocalDisk& disk, const BrokerSeams& seams) {
  return {.loop = seams.loop,
          .journal_files = disk.journal(),
          .segment_files = disk.segments(),
          .kv = disk.store(),
          .transport = seams.transport,
          .rng = seams.rng,
          .log = seams.log,
          .workers = seams.workers,
          .checkers = seams.checkers,
          .objects = seams.objects,
          .data_files = seams.data_files != nullptr ? seams.data_files : &seams.journal_files,
          .validators = seams.validators,
          .mailbox_delay = seams.mailbox_delay,
          .add_shard = seams.add_shard,
          .further_segment_files = seams.further_segment_files,
          .routed_files = disk.routed()};
}

RoomRefusals RoomRefusalsOfShards(const Shards& shards) {
  RoomRefusals out;
  for (const ShardStatus& status : shards.statuses())
    out.insert(status.symptoms.room_refusals.begin(), status.symptoms.room_refusals.end());
  return out;
}

std::vector<OutageExchange::ShardOutage> OutageOfShards(const Shards& shards) {
  std::vector<OutageExchange::ShardOutage> out;
  out.reserve(shards.statuses().size());
  for (const ShardStatus& status : shards.statuses())
    out.push_back({status.fenced, shards.SilenceOf(out.size()) > Duration::zero()});
  return out;
}

DataDirs::Environment DataDirsOf(const BrokerSeams& seams, const BrokerConfig& config,
                                 LocalDisk& disk) {
  std::vector<Files*> for_ballasts = seams.further_segment_files;
  for_ballasts.insert(for_ballasts.begin(), seams.data_files);
  return {.loop = seams.loop,
          .log = seams.log,
          .specs = config.data_dirs,
          .placements = disk.routed() ? disk.routed()->placements() : nullptr,
          .segments = disk.dirs(),
          .for_ballasts = std::move(for_ballasts),
          .reserve_bytes = config.disk_reserve_bytes,
          .ballast_bytes = config.ballast_bytes,
          .lacks_inodes = std::bind_front(&LocalDisk::LacksInodes, &disk)};
}

BrokerConfig WithRegisteredDirs(BrokerConfig config) {
  for (const DataDirSpec& dir : config.data_dirs) {
    if (config.data_dirs.size() > 1 && dir.is_online()) config.self.data_dirs.push_back(dir.path);
  }
  return config;
}

}  // namespace kronika::broker
