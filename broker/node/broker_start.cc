// From a data directory to a broker at work, in the order of SAFETY §E: store, journal, metadata
// group, replicas; see broker.h.
#include <algorithm>
#include <set>
#include <utility>

#include "base/planted.h"
#include "broker/model/store_keys.h"
#include "broker/node/broker.h"
#include "broker/recovery/survivor.h"
#include "broker/replicas/group_start.h"
#include "metadata/image/format_version.h"
#include "metadata/store/codec.h"
#include "raft/group/replica_record.h"
#include "wal/journal/room.h"

namespace kronika::broker {

struct Broker::Loaded {
  std::map<GroupId, raft::RecoveredGroup> groups;
  wal::JournalVerdict verdict;
  wal::CheckpointMark mark;
  std::map<GroupId, wal::Manifest> manifests;
  std::map<GroupId, FencedReplica> fenced;
  std::vector<std::pair<std::string, std::string>> states;
  std::optional<metadata::StoredImage> image;
  std::optional<raft::ReplicaRecord> metadata_replica;
  std::optional<Hold> hold;
  GroupStart metadata;  // once the journal is open

  // Why this directory cannot be used again; empty: it can. `damaged`: groups whose records in the
  // journal cannot be read.
  std::string WhyLost(const std::map<GroupId, Error>& damaged) const {
    if (!damaged.empty()) return damaged.begin()->second.Describe();
    if (verdict.Concerns(kMetadataGroup))
      return "the journal lost acknowledged records of the metadata group";
    if (metadata.from == StartsFrom::kContradiction)
      return "the journal names an earlier replica of the metadata group";
    return "";
  }
};

namespace {

// Until the founding is applied, the rights mode is the founding text's.
metadata::ImagePtr WithFoundingRights(const metadata::ImagePtr& image,
                                      const metadata::Identity& identity) {
  if (image->format_version != 0) return image;
  auto out = std::make_shared<metadata::Image>(*image);
  out->rights = identity.access.rights;
  return out;
}

void TellGroups(raft::GroupManager& groups, const metadata::Image& image) {
  groups.SetMetadataIndex(image.applied.value);
  groups.SetGeneration(image.generation);
  if (image.format_version >= metadata::kVersionOfTermIdentities) groups.DrawIdentities();
}

}  // namespace

// Hands each image to those who act on it, replicas first: what the rest tells clients is then true
// here.
class Broker::ImageObserver final : public metadata::Observer {
 public:
  explicit ImageObserver(Broker& broker) : broker_(broker) {}
  void OnImage(const metadata::ImagePtr& image, const metadata::Delta& delta) override {
    if (broker_.StopIfReplaced(*image)) return;
    if (Status self = broker_.CheckSelf(*image); !self) return broker_.Fatal(self.error());
    TellGroups(*broker_.groups_, *image);
    if (!delta.broker_configs.empty() || !delta.brokers.empty()) broker_.SetMoveRates(*image);
    if (!delta.broker_configs.empty()) broker_.SetScrubOptions(*image);
    broker_.replicas_->OnImage(image, delta);
    broker_.group_coordinator_->OnImage(delta);
    broker_.membership_->OnImage(image, delta);
    if (!delta.brokers.empty()) broker_.OnLives(*image);
    if (!delta.brokers.empty()) broker_.TellState(*image);
    if (broker_.membership_->registered()) broker_.groups_->ReleasePartitions();
    broker_.service_->OnImage();
    broker_.admin_->OnNews();
  }

 private:
  Broker& broker_;
};

void Broker::Start(Done<void> done) {
  auto loaded = std::make_shared<Loaded>();
  if (Status status = Load(*loaded); !status) {
    return seams_.loop.Post(
        [done = std::move(done), status]() mutable { done(std::move(status)); });
  }
  OpenJournal(std::move(loaded), std::move(done));
}

Status Broker::Load(Loaded& loaded) {
  KRONIKA_TRY(peer_memory_.Load());
  const auto hold = LoadHold(seams_.kv);
  if (!hold) return std::unexpected(hold.error());
  loaded.hold = *hold;
  auto mark = seams_.kv.Get(kCheckpointKey);
  if (!mark) return std::unexpected(mark.error());
  auto decoded = DecodeMark(*mark);
  if (!decoded) return std::unexpected(decoded.error());
  loaded.mark = *decoded;
  auto pairs = seams_.kv.Scan(kPartitionPrefix);
  if (!pairs) return std::unexpected(pairs.error());
  for (const auto& [key, value] : *pairs) {
    auto manifest = wal::DecodeManifest(AsBytes(value));
    if (!manifest) return std::unexpected(manifest.error());
    loaded.manifests.emplace(manifest->group, std::move(*manifest));
  }
  auto fenced = seams_.kv.Scan(kFencedPrefix);
  if (!fenced) return std::unexpected(fenced.error());
  for (const auto& [key, value] : *fenced) {
    auto group = ParseFencedKey(key);
    if (!group) return std::unexpected(group.error());
    auto replica = DecodeFenced(value);
    if (!replica) return std::unexpected(replica.error());
    loaded.fenced.emplace(*group, std::move(*replica));
  }
  auto states = seams_.kv.Scan(kStatePrefix);
  if (!states) return std::unexpected(states.error());
  loaded.states = std::move(*states);
  auto image = metadata::StateMachine::Load(seams_.kv);
  if (!image) return std::unexpected(image.error());
  loaded.image = std::move(*image);
  if (!loaded.image) return {};
  KRONIKA_TRY(CheckSelf(*loaded.image->image));
  if (loaded.image->replica.empty()) return {};
  auto replica = raft::DecodeReplicaRecord(loaded.image->replica);
  if (!replica) return std::unexpected(replica.error());
  loaded.metadata_replica = std::move(*replica);
  return {};
}

void Broker::OpenJournal(std::shared_ptr<Loaded> loaded, Done<void> done) {
  wal::JournalBase base{.mark = loaded->mark};
  for (const auto& [group, manifest] : loaded->manifests) base.applied[group] = manifest.applied;
  if (loaded->metadata_replica)
    base.applied[kMetadataGroup] = loaded->metadata_replica->start.index;
  base.on_end = scope_.Guard([this](std::uint64_t sequence, Done<void> noted) {
    lives_.NoteJournalEnd(sequence, std::move(noted));
  });
  wal::Journal::Open(
      {seams_.loop, seams_.journal_files, seams_.log}, config_.journal, std::move(base),
      scope_.Guard(
          [this, loaded, done = std::move(done)](Result<wal::OpenedJournal> opened) mutable {
            if (!opened) return done(std::unexpected(opened.error()));
            NoteJournal(std::move(loaded), std::move(*opened), std::move(done));
          }));
}

// Before anything is sent: from then on a directory without its journal has lost what was promised.
void Broker::NoteJournal(std::shared_ptr<Loaded> loaded, wal::OpenedJournal opened,
                         Done<void> done) {
  auto noted = scope_.Guard([this, loaded = std::move(loaded), opened = std::move(opened),
                             done = std::move(done)](Status status) mutable {
    if (!status) return done(std::move(status));
    config_.self.lives = lives_.lives();
    TakeJournal(std::move(loaded), std::move(opened), std::move(done));
  });
  lives_.NoteJournalBegun(std::move(noted));
}

void Broker::TakeJournal(std::shared_ptr<Loaded> loaded, wal::OpenedJournal opened,
                         Done<void> done) {
  for (const auto& damage : opened.verdict.damages) seams_.log.Error("{}", damage.Describe());
  journal_ = std::move(opened.journal);
  std::map<GroupId, Error> damaged;
  loaded->groups = raft::FromJournal(std::move(opened.groups), damaged);
  loaded->verdict = std::move(opened.verdict);
  const auto found = loaded->groups.find(kMetadataGroup);
  loaded->metadata =
      StartOf(kMetadataGroup, loaded->metadata_replica ? &*loaded->metadata_replica : nullptr,
              found == loaded->groups.end() ? nullptr : &found->second);
  if (const std::string why = loaded->WhyLost(damaged); !why.empty()) {
    return done(Fail(ErrorCode::kFenced, why + "; this directory cannot be used again" +
                                             metadata::ReplaceAdvice(config_.self.broker)));
  }
  store_ = std::make_unique<raft::JournalLogStore>(*journal_);
  if (hooks_.watch_log) store_ = hooks_.watch_log(std::move(store_));
  const std::uint64_t uncommitted = wal::UncommittedBytesMax(config_.journal);
  config_.groups.uncommitted_bytes_max = uncommitted;
  // No group keeps all others from writing while its followers are away.
  config_.groups.raft.uncommitted_bytes_max =
      std::min<std::size_t>(config_.groups.raft.uncommitted_bytes_max, uncommitted / 2);
  groups_ = std::make_unique<raft::GroupManager>(
      raft::ManagerEnvironment{seams_.loop, seams_.transport, *store_, seams_.rng, seams_.log},
      config_.self.broker, config_.groups);
  groups_->HoldAll();
  // Who joins begins with nothing at all: the log's own founding record then makes the image that
  // founders began with.
  const bool joins = config_.founders.empty() && !KRONIKA_PLANTED("joiner-skips-founding");
  auto initial = joins ? std::make_shared<const metadata::Image>()
                       : metadata::FoundingImage(config_.cluster, config_.founders);
  initial = WithFoundingRights(initial, config_.identity);
  if (loaded->image)
    loaded->image->image = WithFoundingRights(loaded->image->image, config_.identity);
  auto machine = std::make_unique<metadata::StateMachine>(
      metadata::StateMachine::Environment{seams_.loop, seams_.kv, seams_.log}, loaded->image,
      std::move(initial));
  machine_ = machine.get();
  auto assemble = scope_.Guard(
      [this, loaded, machine = std::move(machine), done = std::move(done)](Status checked) mutable {
        if (!checked) return done(std::move(checked));
        Assemble(*loaded, std::move(machine));
        done({});
      });
  auto go_on = [this, loaded, assemble = std::move(assemble)](Status adopted) mutable {
    if (!adopted) return assemble(std::move(adopted));
    CheckSegments(*loaded, std::move(assemble));
  };
  // An install whose swap the last life did not reach (SAFETY A8).
  const auto& install = loaded->metadata.install;
  if (!install || install->start.index <= machine_->image()->applied) return go_on({});
  machine_->AdoptInstall(install->start, install->manifest, std::move(go_on));
}

// Of the partitions whose segments the store knows, and of whose end the journal knows nothing,
// some folder has to be there; a single one that is missing concerns its partition alone.
void Broker::CheckSegments(const Loaded& loaded, Done<void> done) {
  std::set<std::string> expected;
  for (const auto& [group, manifest] : loaded.manifests) {
    const auto found = loaded.groups.find(group);
    const bool moves_on =
        found != loaded.groups.end() &&
        (found->second.removed || found->second.created || found->second.installed);
    if (!manifest.segments.empty() && !moves_on && !loaded.fenced.contains(group))
      expected.insert(manifest.directory);
  }
  if (expected.empty()) return done({});
  seams_.segment_files.List("", [self = config_.self.broker, expected = std::move(expected),
                                 done = std::move(done)](auto entries) mutable {
    if (!entries) return done(std::unexpected(std::move(entries).error()));
    const bool any = std::ranges::any_of(
        *entries, [&](const DirEntry& entry) { return expected.contains(entry.name); });
    if (any) return done({});
    done(Fail(ErrorCode::kFenced,
              metadata::MissingPart(
                  fmt::format("{} is not in the folder of the topics, nor any other partition",
                              *expected.begin()),
                  self),
              "data directory"));
  });
}

void Broker::Assemble(Loaded& loaded, std::unique_ptr<metadata::StateMachine> machine) {
  AddMetadataGroup(loaded, std::move(machine));
  MakeClusterParts();
  auto image = machine_->image();
  StopIfReplaced(*image);
  OnLives(*image);
  TellState(*image);
  TellGroups(*groups_, *image);
  survivor_ = std::make_unique<Survivor>(
      Survivor::Environment{seams_.loop, seams_.kv, seams_.log, *groups_, *replicas_, *machine_,
                            guard_, config_.self, config_.cluster},
      loaded.hold);
  groups_->SetDiverged([this](const raft::Divergence& found) { survivor_->OnDiverged(found); });
  const raft::Group* metadata = groups_->Find(kMetadataGroup);
  replicas_->Recover({std::move(loaded.groups), std::move(loaded.manifests),
                      std::move(loaded.verdict), std::move(loaded.fenced), std::move(loaded.states),
                      machine_->carried_out(), metadata ? metadata->status().last : image->applied},
                     image);
  SetMoveRates(*image);
  SetScrubOptions(*image);
  groups_->SetDiskRoom([this] { return disk_.room(); });
  groups_->SetJournal([this] {
    return raft::Life{.boot_epoch = config_.self.boot_epoch,
                      .process_nonce = config_.self.process_nonce,
                      .journal_end = journal_->AcknowledgedSequence()};
  });
  groups_->SetPeerWrote(
      [this](BrokerId peer, const raft::Life& life) { peer_memory_.Wrote(peer, life); });
  groups_->SetPlacedHere([this](GroupId group, Incarnation incarnation) {
    return replicas_->Expects(group, incarnation);
  });
  observer_ = std::make_unique<ImageObserver>(*this);
  machine_->AddObserver(observer_.get());
  auto creations_pending = [this] {
    auto* group = groups_->Find(kMetadataGroup);
    return !group || !group->active() || replicas_->CreationsPending();
  };
  checkpointer_ = std::make_unique<Checkpointer>(
      Checkpointer::Environment{seams_.loop, seams_.kv, *journal_, *groups_, seams_.log,
                                std::move(creations_pending)},
      loaded.mark);
  for (const auto& founder : config_.founders) groups_->AddPeer(founder.broker);
  for (BrokerId peer : config_.first_contacts) groups_->AddPeer(peer);
  groups_->Start([this](const Error& error) { Fatal(error); });
  membership_->Start(image);
  if (config_.watches_freshness) WatchFreshness();
  if (waiting_machine_ && !founding_) {
    joiner_->Start();
  } else {
    AskBeforeVoting();
  }
  checkpointer_->Start();
  disk_.Start();
  news_->Start();
  started_ = true;
}

void Broker::AddMetadataGroup(Loaded& loaded, std::unique_ptr<metadata::StateMachine> machine) {
  MakeController();
  if (loaded.metadata.from != StartsFrom::kNothing) {
    service_->Bind(groups_->AddGroup(std::move(loaded.metadata.spec), std::move(machine)));
    return;
  }
  waiting_machine_ = std::move(machine);
  if (config_.founders.empty()) return;  // it joins an existing cluster
  const raft::ReplicaId self{config_.self.broker, Incarnation{}};
  const raft::Membership founders = machine_->image()->metadata_group.FoundingMembership();
  founding_ = raft::GroupSpec{.id = kMetadataGroup,
                              .self = self,
                              .created = raft::Created{.self = self, .membership = founders}};
  founding_->recovered.start.membership = founders;
}

// A founder that has nothing on disk has no replica before it may vote.
void Broker::AskBeforeVoting() {
  // The log reaches further than the image: voters may have changed since.
  auto others = [this] {
    const raft::Group* metadata = groups_->Find(kMetadataGroup);
    std::vector<BrokerId> out = metadata::BrokersOf(
        metadata ? metadata->status().membership.voters : machine_->image()->metadata_group.voters);
    std::erase(out, config_.self.broker);
    return out;
  };
  auto may_vote = [this] {
    groups_->ReleaseVotes();
    if (founding_) {
      raft::GroupSpec spec = std::move(*std::exchange(founding_, std::nullopt));
      service_->Bind(groups_->AddGroup(std::move(spec), std::move(waiting_machine_)));
    }
    admission_.reset();
  };
  std::function<void(const Error&)> refused;
  if (founding_) refused = [this](const Error& error) { Fatal(error); };
  admission_ = std::make_unique<Admission>(Admission::Environment{
      seams_.loop, *groups_, std::move(others), std::move(may_vote), std::move(refused)});
  admission_->Start();
}

// The replica of a broker that joins is made only when the cluster has placed it, and begins empty
// (SAFETY A4).
void Broker::JoinAs(raft::ReplicaId replica) {
  raft::GroupSpec spec{
      .id = kMetadataGroup, .self = replica, .created = raft::Created{.self = replica}};
  groups_->ReleaseVotes();
  service_->Bind(groups_->AddGroup(std::move(spec), std::move(waiting_machine_)));
}

}  // namespace kronika::broker
