#include "tests/sim/brokers/cluster_broker.h"

#include <algorithm>
#include <cstring>
#include <set>

#include "base/check.h"
#include "base/disk/error_policy.h"
#include "broker/mirror/mirrors.h"
#include "broker/model/store_keys.h"
#include "broker/node/repair_parts.h"
#include "metadata/identity/identity_file.h"
#include "tests/sim/brokers/metadata_filter.h"
#include "tests/sim/oracles/cluster_promises.h"

namespace kronika::sim {
namespace {

// As a checkpoint that is behind does. The timers end with the broker's loop.
void LimitJournalAtTimes(SimScheduler& scheduler, SimBroker& broker, bool limits) {
  if (broker.ended()) return;  // at the first call, further shards have yet to start
  scheduler.Intervene([&] {
    for (broker::Shard* shard : broker.shards())
      shard->journal().LimitRate(limits ? std::optional<std::uint64_t>(20'000) : std::nullopt);
  });
  broker.loop().RunAfter(std::chrono::milliseconds(limits ? 300 : 4000),
                         [&, limits] { LimitJournalAtTimes(scheduler, broker, !limits); });
}

// That of a loop which is now and then busy.
Mailbox::Delay DrawnDelay(std::uint64_t seed) {
  return [rng = std::make_shared<SeededRng>(seed)] {
    const std::uint64_t draw = rng->Below(2000);
    std::uint64_t most = draw < 1000 ? 50 : 1000;
    if (draw < 20) most = draw == 0 ? 200'000 : 20'000;
    return std::chrono::microseconds(rng->Below(most));
  };
}

// In two of three lives the main shard behaves like one on another loop.
Mailbox::Delay MailboxDelayOf(std::uint64_t life_seed) {
  return SeededRng(~life_seed).Below(3) == 0 ? nullptr : DrawnDelay(life_seed + 1);
}

}  // namespace

bool HasShards(std::uint64_t seed) {
  return seed % 41 % 2 == 1;
}

Duration ForcedRunModePeriod(std::uint64_t seed) {
  return std::chrono::seconds(seed % 17 >= 5 && seed % 17 < 10 ? 3 : 0);
}

bool GroupsSyncs(std::uint64_t seed) {
  return seed % 19 == 3 || (seed % 19 >= 12 && seed % 19 <= 14);
}

std::size_t RunBytesMin(std::uint64_t seed) {
  // A modulus by which no other choice goes.
  if (seed % 17 >= 10) return wal::JournalOptions().run_bytes_min;
  return seed % 17 % 2 == 0 ? 1 : 2048;
}

std::size_t ReplayMemoryBytes(std::uint64_t seed) {
  if (seed % 37 % 3 == 0) return wal::JournalOptions().replay_memory_bytes;
  return seed % 37 % 3 == 1 ? 8 << 10 : 128 << 10;
}

ClusterPlan SmallPlan(std::size_t brokers) {
  ClusterPlan plan;
  plan.cluster.bytes[0] = 7;
  plan.journal = {.files = 4, .file_bytes = 1 << 20, .first_file_bytes = 1 << 20};
  for (std::size_t i = 1; i <= brokers; ++i) {
    Uuid directory;
    directory.bytes[0] = static_cast<std::uint8_t>(i);
    plan.founders.push_back({BrokerId{static_cast<std::int32_t>(i)},
                             {"sim", static_cast<std::uint16_t>(9191 + i)},
                             directory});
  }
  return plan;
}

SimBroker::SimBroker(SimScheduler& scheduler, raft::SimNetwork& network, Rng& rng,
                     const ClusterPlan& plan, std::size_t number)
    : SimBroker(scheduler, network, rng, plan,
                {.cluster = plan.cluster,
                 .broker = plan.founders[number].broker,
                 .directory = plan.founders[number].directory,
                 .voters = plan.founders,
                 .contacts = {}}) {}

SimBroker::SimBroker(SimScheduler& scheduler, raft::SimNetwork& network, Rng& rng,
                     const ClusterPlan& plan, metadata::Identity identity)
    : scheduler_(scheduler),
      network_(network),
      plan_(plan),
      id_(identity.broker),
      disk_rng_(rng.Next()),
      disk_(disk_rng_),
      further_disks_(plan.disks_seed ? (*plan.disks_seed + id_.value) % 3 : 0,
                     plan.disks_seed.value_or(0) + id_.value),
      store_(disk_rng_),
      seeds_(rng) {
  Format(std::move(identity));
}

SimBroker::~SimBroker() {
  EndLife();
}

// As `kronika format` does.
void SimBroker::Format(metadata::Identity identity) {
  directory_ = identity.directory;
  identity.format_nonce = metadata::DrawNonce(disk_rng_);
  disk_.WriteAll(metadata::kIdentityFile, metadata::EncodeIdentity(identity));
}

void SimBroker::Start() {
  EndLife();
  ended_ = false;
  stopping_ = false;
  stopped_ = false;
  clock_offset_ms_ = 0;
  const std::uint64_t life_seed = seeds_.Next();
  rng_ = std::make_unique<SeededRng>(life_seed);
  loop_ = std::make_unique<SimLoop>(scheduler_);
  if (plan_.job_bytes_min > 0)
    workers_ = std::make_unique<BackgroundWorkers>(*loop_, plan_.job_bytes_min);
  journal_files_ = std::make_unique<FakeFiles>(disk_, *loop_);
  segment_files_ = std::make_unique<FakeFiles>(disk_, *loop_);
  if (plan_.groups_syncs) segment_files_->GroupSyncs();
  further_files_ = further_disks_.OpenFor(*loop_, plan_.groups_syncs);
  kv_ = std::make_unique<FakeKv>(store_, *loop_);
  if (plan_.bucket) objects_ = plan_.bucket->Connect(*loop_, faults_.lacks_bucket);
  if (plan_.connect_to_source) source_ = plan_.connect_to_source(*loop_);
  metadata::OpenIdentity(*journal_files_,
                         {.node_id = id_, .process_nonce = metadata::DrawNonce(*rng_)},
                         [this, life_seed](Result<metadata::Identity> opened) {
                           opened ? Run(*opened, MailboxDelayOf(life_seed)) : End(opened.error());
                         });
}

void SimBroker::End(const Error& error) {
  ended_ = true;
  end_reason_ = error.Describe();
  // As the daemon does.
  const auto failed = broker::FurtherDirOf(error, further_disks_.Specs());
  if (!failed || RestartMayHelp(error)) return;
  further_disks_.Unmount(*failed, end_reason_);
  loop_->Post([this] { Kill(), Start(); });
}

broker::BrokerConfig SimBroker::ConfigOf(const metadata::Identity& identity) {
  broker::BrokerConfig config{
      .identity = identity,
      .self = {.broker = id_,
               .directory = identity.directory,
               .boot_epoch = identity.boot_epoch,
               .listeners = {{"PLAINTEXT", {"sim", static_cast<std::uint16_t>(9091 + id_.value)}}},
               .peer = {"sim", static_cast<std::uint16_t>(9191 + id_.value + 10 * moves_)},
               .format_nonce = identity.format_nonce,
               .process_nonce = identity.lives.back().process_nonce},
      .cluster = identity.cluster,
      .founders = identity.voters,
      .journal = plan_.journal,
      .groups = plan_.groups,
      .topic_defaults = plan_.topic_defaults,
      .broker_defaults = plan_.broker_defaults,
      .tail_cache_bytes = 1 << 20,
      .disk_reserve_bytes = kSimDiskReserve};
  std::memcpy(&config.journal.directory_id, identity.directory.bytes.data(),
              sizeof config.journal.directory_id);
  for (const auto& contact : identity.contacts) config.first_contacts.push_back(contact.broker);
  config.data_dirs = further_disks_.Specs();
  config.founding_version = plan_.founding_version;
  config.storage_cache_bytes = plan_.storage_cache_bytes;
  config.fetch_memory_bytes = plan_.fetch_memory_bytes;
  config.shards.wanted = fixed_shards_;
  if (plan_.has_shards && !fixed_shards_) config.shards.wanted = 2 * rng_->Below(3);
  config.clock_pause = std::chrono::seconds(8);
  config.groups.raft.tail_bytes_max = 64 << 10;
  return config;
}

broker::ShardSeams SimBroker::AddShard(const std::shared_ptr<DurablePromises>& promises) {
  FurtherShard& own = *further_.emplace_back(
      std::make_unique<FurtherShard>(scheduler_, *loop_, disk_, rng_->Next()));
  own.loop.SetWallClockOffsetMs(clock_offset_ms_);
  if (plan_.groups_syncs) own.segment_files.GroupSyncs();
  own.further_files = further_disks_.OpenFor(own.loop, plan_.groups_syncs);
  if (plan_.job_bytes_min > 0)
    own.workers = std::make_unique<BackgroundWorkers>(own.loop, plan_.job_bytes_min);
  if (plan_.bucket) own.objects = plan_.bucket->Connect(own.loop, faults_.lacks_bucket);
  own.transport =
      std::make_unique<PromiseTransport>(id_, network_.AttachShard(id_, own.loop), promises);
  return {.loop = own.loop,
          .journal_files = own.journal_files,
          .segment_files = own.segment_files,
          .transport = *own.transport,
          .rng = own.rng,
          .checkers = own.workers.get(),
          .objects = own.objects.get(),
          .mailbox_delay = DrawnDelay(rng_->Next()),
          .network_loop = &own.network_loop,
          .further_segment_files = own.further_files.seams};
}

void SimBroker::Run(const metadata::Identity& identity, Mailbox::Delay mailbox_delay) {
  broker::BrokerConfig config = ConfigOf(identity);
  auto promises = std::make_shared<DurablePromises>(plan_.violate);
  raft::Greeting greeting{
      .hello = [this] { return broker_->handshake().Hello(); },
      .check =
          [this](const raft::PeerHello& peer) { return broker_->handshake().CheckHello(peer); },
      .refused =
          [this](BrokerId by, const raft::Refusal& why) {
            if (refusals_.insert(why.error.text).second)
              plan_.log->Info("broker {} refuses broker {}: {}", by.value, id_.value,
                              why.error.text);
            broker_->handshake().OnRefused(by, why);
          }};
  network_.Listen(id_, config.self.peer.Describe());
  auto filter = std::make_unique<MetadataFilter>(
      id_, network_.Attach(id_, *loop_, std::move(greeting)), faults_.metadata_lags);
  transport_ = std::make_unique<PromiseTransport>(id_, std::move(filter), promises);
  broker_ = std::make_unique<broker::Broker>(
      broker::BrokerSeams{*loop_, *journal_files_, *segment_files_, *kv_, *transport_, *rng_,
                          *plan_.log, workers_.get(), workers_.get(), objects_.get(), nullptr,
                          nullptr, std::move(mailbox_delay),
                          [this, promises](std::size_t) { return AddShard(promises); },
                          further_files_.seams},
      std::move(config),
      broker::Broker::Hooks{.on_fatal = [this](const Error& error) { End(error); },
                            .peer_address =
                                [this](BrokerId peer, const HostPort& address) {
                                  network_.Learn(id_, peer, address.Describe(),
                                                 raft::AddressFrom::kCluster);
                                },
                            .watch_log =
                                [promises](std::unique_ptr<raft::LogStore> store) {
                                  return std::make_unique<PromiseStore>(std::move(store), promises);
                                },
                            .on_decommissioned = [this] { StopListening(); }});
  const auto learn = [this](const auto& other) {
    network_.Learn(id_, other.broker, other.peer.Describe(), raft::AddressFrom::kFounding);
  };
  std::ranges::for_each(identity.voters, learn);
  std::ranges::for_each(identity.contacts, learn);
  broker_->Start([this](Status started) {
    if (!started) return End(started.error());
    if (source_) broker_->mirrors()->SetSource(source_.get());
    if (plan_.journal.forced_run_mode_period > Duration())
      LimitJournalAtTimes(scheduler_, *this, false);
    ServeWhenReady();
  });
}

// As the daemon does.
void SimBroker::ServeWhenReady() {
  if (ended_ || stopping_) return;
  // Further shards recover after the start has ended.
  if (repairs_before_.rebuilds_cut_short > 0 && HasStarted()) {
    const auto missing =
        static_cast<std::uint64_t>(std::ranges::count_if(fenced(), [](const auto& each) {
          return each.second.why.starts_with("its data is missing");
        }));
    repairs_before_.expected +=
        std::min(missing, std::exchange(repairs_before_.rebuilds_cut_short, 0));
  }
  if (broker_->readiness().NotReadyReason().empty()) {
    std::vector<SimLoop*> network_loops;
    network_loops.reserve(further_.size());
    for (const auto& shard : further_) network_loops.push_back(&shard->network_loop);
    port_ = std::make_unique<SimPort>(*loop_, broker_->MakeServices(), broker_->shards().network(),
                                      network_loops);
    listens_ = true;
    return;
  }
  loop_->RunAfter(std::chrono::milliseconds(20), [this] { ServeWhenReady(); });
}

void SimBroker::StopListening() {
  listens_ = false;
  if (port_) scheduler_.Intervene([this] { port_->Die(); });
}

void SimBroker::FollowFitness() {
  if (!running() || !port_) return;
  if (broker_->fitness().own().Hangs()) StopListening();
  if (ready()) listens_ = true;
}

void SimBroker::BeginStop() {
  stopping_ = true;
  broker_->HandOverLeaderships(std::chrono::seconds(5), [this] {
    StopListening();
    broker_->Stop([this](Status) {
      // As for a peer that dials at the last moment; a sanitizer sees a read of freed memory.
      KRONIKA_CHECK(broker_->handshake().Hello().generation == broker_->Image()->generation);
      stopped_ = true;
    });
  });
}

bool SimBroker::HasStarted() const {
  if (!broker_ || !broker_->started()) return false;
  for (broker::ShardId id = 1; id <= further_.size(); ++id) {
    if (!broker_->shards().Inspect(id).image()) return false;
  }
  return true;
}

SimLoop& SimBroker::LoopOf(std::size_t number) {
  if (number == 0) return *loop_;
  if (number <= further_.size()) return further_[number - 1]->loop;
  return further_[number - 1 - further_.size()]->network_loop;
}

bool SimBroker::paused() const {
  const auto is_paused = [](const auto& shard) {
    return shard->loop.paused() || shard->network_loop.paused();
  };
  return loop_ && (loop_->paused() || std::ranges::any_of(further_, is_paused));
}

void SimBroker::Pause() {
  for (std::size_t id = 0; id <= 2 * further_.size(); ++id) LoopOf(id).Pause();
}

void SimBroker::Resume() {
  for (std::size_t id = 0; id <= 2 * further_.size(); ++id) LoopOf(id).Resume();
}

void SimBroker::SetWallClockOffsetMs(std::int64_t offset) {
  clock_offset_ms_ = offset;
  for (std::size_t id = 0; id <= 2 * further_.size(); ++id) LoopOf(id).SetWallClockOffsetMs(offset);
}

std::vector<broker::Shard*> SimBroker::shards() const {
  std::vector<broker::Shard*> out;
  if (!HasStarted()) return out;
  for (broker::ShardId id = 0; id <= further_.size(); ++id)
    out.push_back(&broker_->shards().Inspect(id));
  return out;
}

broker::Partition* SimBroker::FindReplica(std::string_view topic, std::int32_t partition) {
  const auto known = running() ? broker_->Image()->FindTopic(topic) : nullptr;
  return known ? FindReplica(known->id, partition) : nullptr;
}

broker::Partition* SimBroker::FindReplica(const Uuid& topic, std::int32_t partition) {
  if (!running()) return nullptr;
  for (broker::Shard* shard : shards()) {
    if (broker::Partition* found = shard->replicas().Find(topic, partition)) return found;
  }
  return nullptr;
}

broker::Replica* SimBroker::FindReplica(GroupId group) {
  if (!running()) return nullptr;
  for (broker::Shard* shard : shards()) {
    if (broker::Replica* found = shard->replicas().FindGroup(group)) return found;
  }
  return nullptr;
}

raft::Group* SimBroker::FindGroup(GroupId group) {
  if (!running()) return nullptr;
  for (broker::Shard* shard : shards()) {
    if (raft::Group* found = shard->groups().Find(group)) return found;
  }
  return nullptr;
}

void SimBroker::ForEachGroup(const std::function<void(raft::Group&)>& visit) {
  for (broker::Shard* shard : shards()) shard->groups().ForEach(visit);
}

std::map<GroupId, broker::FencedReplica> SimBroker::fenced() const {
  std::map<GroupId, broker::FencedReplica> out;
  for (broker::Shard* shard : shards())
    out.insert(shard->replicas().fenced().begin(), shard->replicas().fenced().end());
  return out;
}

std::uint64_t SimBroker::returned() const {
  const auto why = std::to_underlying(broker::TransferReason::kReturn);
  std::uint64_t out = returned_before_;
  for (broker::Shard* shard : shards()) out += shard->leaders().transfers.counters().completed[why];
  return out;
}

SimBroker::Repairs SimBroker::repairs() const {
  const bool counts = broker_ && broker_->started();
  Repairs out = repairs_before_;
  if (counts) out.begun += broker_->repair_parts().replicas.begun();
  return out;
}

void SimBroker::EndLife() {
  if (!loop_) return;
  listens_ = false;
  scheduler_.Intervene([this] {
    returned_before_ = returned();
    repairs_before_ = repairs();
  });
  const bool was_started = broker_ && broker_->started();
  if (const auto* offline = was_started ? broker_->repair_parts().disks.repairs() : nullptr)
    repairs_before_.rebuilds_cut_short += offline->under_way();
  for (std::size_t id = 0; id <= 2 * further_.size(); ++id) LoopOf(id).Kill();
  if (port_) port_->Die();
  for (const auto& shard : further_) shard->transport.reset();
  transport_.reset();
  broker_.reset();
  further_.clear();
  port_.reset();
  source_.reset();
  objects_.reset();
  kv_.reset();
  further_files_ = {};
  segment_files_.reset();
  journal_files_.reset();
  workers_.reset();
  loop_.reset();
  rng_.reset();
}

broker::JournalSet SimBroker::journal_set() const {
  return broker::JournalSet::Load(*kv_).value_or(broker::JournalSet());
}

bool SimBroker::checkpoint_marked(broker::ShardId shard) const {
  const auto found = store_.pairs().find(journal_set().CheckpointKey(shard));
  if (found == store_.pairs().end()) return false;
  const auto mark = broker::DecodeMark(found->second);
  return mark && mark->id > broker_->shards().Inspect(shard).journal().status().checkpoint_id;
}

}  // namespace kronika::sim
