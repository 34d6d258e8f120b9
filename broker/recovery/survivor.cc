// Holding a broker, and beginning a generation on it; see survivor.h. survivor_survey.cc describes
// it.
#include "broker/recovery/survivor.h"

#include <fmt/format.h>

#include <charconv>
#include <utility>

#include "base/planted.h"
#include "broker/model/display_name.h"
#include "broker/model/store_keys.h"
#include "broker/recovery/next_image.h"
#include "metadata/image/directory_claim.h"
#include "metadata/store/state_machine.h"
#include "raft/group_manager.h"

namespace kronika::broker {
namespace {

// The first failure. A shard that does not answer may do so at the next attempt.
Status OutcomeOfShards(const std::vector<Status>& outcomes) {
  for (const Status& outcome : outcomes) {
    if (outcome) continue;
    if (outcome.error().code == ErrorCode::kInvalidArgument) return outcome;
    return Fail(ErrorCode::kBusy, outcome.error().text);
  }
  return {};
}

// By `first`, because this broker's own image may lack a group that it has a replica of.
std::vector<ShardPlan> SplitPlan(const metadata::ImagePtr& first, BrokerId self,
                                 const ShardMap& map) {
  std::vector<ShardPlan> out(map.size(), ShardPlan{first});
  for (const auto& [id, replica] : GoOnAloneAt(*first, self)) {
    const metadata::PartitionRef place = first->FindGroup(id);
    out[map.Of(*place.topic, *place.partition)].going_on_alone.emplace_back(id, replica);
  }
  return out;
}

}  // namespace

struct Survivor::Beginning {
  metadata::ImagePtr first;
  std::vector<ShardPlan> plans;  // by shard
  Done<void> done;
};

Survivor::Survivor(const Environment& environment, std::optional<Hold> stored)
    : environment_(environment), hold_(stored) {
  LoadHeldPeers();
  ReleaseIfBegun();
  if (hold_) environment_.log.Warn("{}", WhyHeld());
}

Generation Survivor::generation() const {
  return environment_.machine.image()->generation;
}

std::string Survivor::WhyHeld() const {
  if (!hold_) return "";
  if (HasOtherHistory()) {
    return "quarantined (held): a stale copy of another broker joined the cluster, and this data "
           "directory may have the only copy of some acknowledged records. Keep it, and see \"An "
           "older copy was let in\" in docs/operate/recover.md";
  }
  if (hold_->generation <= generation()) {
    return "quarantined (held) as a copy: this broker stays inactive until you run `kronika "
           "cluster recover` with the admin addresses of all surviving brokers. If its data "
           "directory is not a copy, stop it and run `kronika cluster hold --undo`";
  }
  if (hold_->left_behind) {
    return fmt::format(
        "quarantined (held): the cluster was recovered as generation {} without this broker. Move "
        "its data directory aside and bring it back with `{}`",
        hold_->generation.value, metadata::ReplaceCommand(environment_.self.broker));
  }
  return fmt::format(
      "quarantined (held) for generation {}: this broker stays inactive until `kronika cluster "
      "recover` finishes. If that was interrupted, run it again",
      hold_->generation.value);
}

// While a stream with that broker stands, this is another process.
bool Survivor::IsKnown(const raft::PeerHello& peer) {
  return environment_.machine.image()->FindBroker(peer.broker) != nullptr &&
         !environment_.groups.peers().IsLive(peer.broker) && environment_.guard.Check(peer);
}

bool Survivor::HasOtherHistory() const {
  return hold_ && hold_->witness && hold_->generation <= generation();
}

// A copy and brokers that were behind made a majority. Its leaders would cut the logs here, which
// may be the only ones with what the original acknowledged.
void Survivor::HoldAsWitness(const std::string& finding) {
  if (hold_) return;
  Store({.witness = true}, [](const Status&) {});
  environment_.log.Error("{}; {}", finding, WhyHeld());
}

void Survivor::OnDiverged(const raft::Divergence& found) {
  HoldAsWitness(fmt::format(
      "broker {} leads {} with a log that diverges from this broker's at Raft index {}",
      found.peer.value, DisplayName(*environment_.machine.image(), found.group), found.from.value));
}

std::vector<raft::AdmittedDirectory> Survivor::Admitted() const {
  return AdmittedDirectories(environment_.guard.memory().all(), *ImageOfLog());
}

// Of a peer that the guard refuses. While it is refused it cannot register again, so another peer's
// word counts, too, unless this broker has a majority without it.
bool Survivor::WasLetIn(const raft::PeerHello& peer) const {
  if (environment_.groups.peers().IsLive(peer.broker)) return false;
  const Fork fork = FindFork({peer.broker, peer.uuid, peer.lives},
                             environment_.guard.memory().Find(peer.broker), *ImageOfLog());
  if (peer.registered && fork == Fork::kLacksWrites) return true;
  const raft::Group* metadata = environment_.groups.Find(kMetadataGroup);
  return fork != Fork::kNone && forked_.contains(peer.broker) && metadata &&
         !metadata->status().leader.valid();
}

// Where neither side knows more, the directory in question decides when it returns.
raft::HelloVerdict Survivor::CheckHistory(const raft::PeerHello& peer) {
  if (Status checked = environment_.guard.Check(peer); !checked) {
    if (WasLetIn(peer))
      HoldAsWitness(
          fmt::format("broker {} runs from a stale copy of its data directory", peer.broker.value));
    return checked;
  }
  NoteHeld(peer);
  if (peer.held) return Fail(ErrorCode::kUnavailable, "the other broker is quarantined");
  const metadata::ImagePtr image = ImageOfLog();
  for (const raft::AdmittedDirectory& admitted : peer.admitted) {
    const Fork fork = FindFork(admitted, environment_.guard.memory().Find(admitted.broker), *image);
    if (fork == Fork::kNone || KRONIKA_PLANTED("admitted-copies-unread")) continue;
    const std::string finding = fmt::format(
        "broker {} and this broker have admitted different copies of broker {}'s data directory",
        peer.broker.value, admitted.broker.value);
    forked_.insert(admitted.broker);
    // If the original speaks here, it was put back, and the peer is the one that was left behind.
    if (fork == Fork::kLacksWrites && !environment_.groups.peers().IsLive(admitted.broker)) {
      HoldAsWitness(finding);
    } else if (fork_told_.Next(environment_.loop.Now())) {
      environment_.log.Error(
          "{}. Replication between them stops until one is quarantined; see \"An older copy was "
          "let in\" in docs/operate/recover.md",
          finding);
    }
    return Fail(ErrorCode::kUnavailable, finding);
  }
  return {};
}

void Survivor::NoteHeld(const raft::PeerHello& peer) {
  if (peer.held == IsHeld(peer.broker)) return;
  KvBatch batch;
  const std::string key = fmt::format("{}{}", kHeldPeerPrefix, peer.broker.value);
  if (peer.held) {
    held_peers_.insert(peer.broker);
    batch.Put(key, "");
    environment_.log.Error(
        "broker {} is quarantined: its log diverges from the cluster's, and it may have the only "
        "copy of some acknowledged records. See \"An older copy was let in\" in "
        "docs/operate/recover.md",
        peer.broker.value);
  } else {
    held_peers_.erase(peer.broker);
    batch.Delete(key);
  }
  environment_.kv.Apply(std::move(batch), Durability::kSynced, [](const Status&) {});
}

// A held broker that is switched off says no hello, and still has the records.
void Survivor::LoadHeldPeers() {
  const auto stored = environment_.kv.Scan(kHeldPeerPrefix);
  if (!stored) return;
  for (const auto& [key, value] : *stored) {
    BrokerId peer;
    const auto parsed =
        std::from_chars(key.data() + kHeldPeerPrefix.size(), key.data() + key.size(), peer.value);
    if (parsed.ec == std::errc{}) held_peers_.insert(peer);
  }
}

// A broker without a metadata log is of no generation yet.
raft::HelloVerdict Survivor::CheckHello(const raft::PeerHello& peer) {
  const raft::Group* metadata = environment_.groups.Find(kMetadataGroup);
  const bool both_have_one =
      metadata && metadata->status().last != Index{} && peer.metadata_end != 0;
  // The ids of strangers would pile up.
  const metadata::Broker* known = environment_.machine.image()->FindBroker(peer.broker);
  if (known && peer.metadata_end != 0) greeted_[peer.broker] = environment_.loop.Now();
  if (known && known->directory == peer.uuid) {
    held_copies_.erase(peer.broker);
    if (peer.held_as_copy && peer.generation == generation()) held_copies_.insert(peer.broker);
  }
  const bool later = both_have_one && peer.generation > generation();
  if (later && IsKnown(peer)) Yield(peer.generation);
  if (hold_) return Fail(ErrorCode::kUnavailable, "held");
  if (!both_have_one || peer.generation == generation()) return CheckHistory(peer);
  if (later) {  // a trial on a copy must not stop the cluster that it was copied from
    return std::unexpected(raft::Refusal(
        {ErrorCode::kFenced,
         fmt::format("a recovery was made from another data directory: broker {} connected with "
                     "generation {}, but its data directory is not the one registered in "
                     "generation {}",
                     peer.broker.value, peer.generation.value, generation().value)},
        raft::RefusalCode::kOtherRecovery));
  }
  const std::string advice =
      known && known->directory == peer.uuid
          ? "`kronika cluster recover` has not reached it yet, or it is a stale copy"
          : fmt::format(
                "it was excluded by the recovery. Move its data directory aside and bring it back "
                "with `{}`",
                metadata::ReplaceCommand(peer.broker));
  raft::Refusal refusal(
      {ErrorCode::kFenced,
       fmt::format("the cluster was recovered as generation {}, says directory {}, but broker {} "
                   "is still at generation {}: {}",
                   generation().value, environment_.self.directory.ToString(), peer.broker.value,
                   peer.generation.value, advice)},
      raft::RefusalCode::kRecovered);
  refusal.generation = generation();
  refusal.directory = environment_.self.directory;
  return std::unexpected(std::move(refusal));
}

bool Survivor::TakeRefusal(BrokerId by, const raft::Refusal& why) {
  if (why.code != raft::RefusalCode::kRecovered)
    return hold_.has_value() || why.code == raft::RefusalCode::kOtherRecovery;
  // A directory that was given up here may have been recovered on its own.
  const metadata::Broker* known = environment_.machine.image()->FindBroker(by);
  if (known && known->directory == why.directory) Yield(why.generation);
  return true;
}

// Old members may be a majority among themselves. What they went on to acknowledge would be lost.
void Survivor::Yield(Generation later) {
  Hold hold = hold_.value_or(Hold{});
  if (later <= std::max(generation(), hold.generation) || KRONIKA_PLANTED("old-members-go-on"))
    return;
  hold.generation = later;
  hold.left_behind = true;
  Store(hold, [](const Status&) {});
  environment_.log.Error("{}", WhyHeld());
}

void Survivor::Store(const Hold& hold, Done<void> done) {
  hold_ = hold;
  environment_.shards.SendAll([](ShardSurvivor& shard) { shard.Freeze(); });
  KvBatch batch;
  if (!KRONIKA_PLANTED("hold-forgotten")) batch.Put(std::string(kHoldKey), EncodeHold(hold));
  environment_.kv.Apply(std::move(batch), Durability::kSynced, std::move(done));
}

void Survivor::HoldFor(Generation generation, Callback<void> done) {
  Hold hold = hold_.value_or(Hold{});
  if (begins_)
    return done(Fail(ErrorCode::kBusy, "this broker is already applying a recovery plan"));
  if (!environment_.groups.Find(kMetadataGroup))
    return done(PlanDoesNotFit("this broker has no metadata"));
  if (generation <= std::max(this->generation(), hold.generation))
    return done(PlanDoesNotFit("another recovery has started on this broker in the meantime"));
  hold.generation = generation;
  hold.left_behind = false;
  Store(hold, scope_.Guard([this, done = std::move(done)](Status stored) mutable {
    if (!stored) return done(std::move(stored));
    // The question follows the message that freezes them.
    environment_.shards.AskAll<void>(
        [](ShardSurvivor&, Callback<void> answer) { answer({}); },
        scope_.Guard([done = std::move(done)](const std::vector<Status>& outcomes) mutable {
          done(OutcomeOfShards(outcomes));
        }));
  }));
  environment_.log.Warn("{}", WhyHeld());
}

Status Survivor::CheckFits(const metadata::Image& first) const {
  if (!hold_ || hold_->generation != first.generation || first.generation <= generation())
    return PlanDoesNotFit(
        fmt::format("this broker is not quarantined for generation {}", first.generation.value));
  const metadata::BrokerRegistered& self = environment_.self;
  const metadata::Broker* named = first.FindBroker(self.broker);
  const raft::Group* metadata = environment_.groups.Find(kMetadataGroup);
  if (first.cluster != environment_.cluster || !named || !metadata ||
      !metadata::CheckLives(*named, metadata::ClaimOf(self)) ||
      !first.metadata_group.Contains(metadata->self()) || first.applied <= metadata->status().last)
    return PlanDoesNotFit("the recovery plan does not match this data directory");
  return {};
}

void Survivor::Begin(metadata::ImagePtr first, Callback<void> done) {
  if (begins_)
    return done(Fail(ErrorCode::kBusy, "this broker is already applying a recovery plan"));
  if (Status fits = CheckFits(*first); !fits) return done(std::move(fits));
  begins_ = true;
  auto plans = SplitPlan(first, environment_.self.broker, environment_.shards.map());
  AskShards(
      std::make_shared<Beginning>(Beginning{std::move(first), std::move(plans), std::move(done)}),
      &ShardSurvivor::CheckPlan, &Survivor::NoteBegun);
}

void Survivor::AskShards(const std::shared_ptr<Beginning>& beginning, ShardStep work, Step next) {
  using Item = std::pair<ShardId, ShardPlan>;
  std::vector<Item> items;
  for (const ShardPlan& plan : beginning->plans) items.emplace_back(items.size(), plan);
  environment_.shards.AskEach<void>(
      std::move(items), [](const Item& item) { return item.first; },
      [work](ShardSurvivor& shard, const Item& item, Callback<void> answer) {
        (shard.*work)(item.second, std::move(answer));
      },
      scope_.Guard([this, beginning, next](const std::vector<Status>& outcomes) {
        Status fits = CheckFits(*beginning->first);
        if (fits) fits = OutcomeOfShards(outcomes);
        if (!fits) return End(beginning, std::move(fits));
        (this->*next)(beginning);
      }));
}

void Survivor::NoteBegun(const std::shared_ptr<Beginning>& beginning) {
  Hold hold = hold_.value_or(Hold{});
  hold.begun = true;
  Store(hold, scope_.Guard([this, beginning](Status stored) {
    if (!stored) return End(beginning, std::move(stored));
    // Other survivors may be older states of what was heard here.
    environment_.guard.ForgetAll();
    AskShards(beginning, &ShardSurvivor::AwaitSettled, &Survivor::ForcePartitions);
  }));
}

// The main shard has waited for the metadata group, so no image follows these messages.
void Survivor::ForcePartitions(const std::shared_ptr<Beginning>& beginning) {
  AskShards(beginning, &ShardSurvivor::GoOnAlone, &Survivor::InstallMetadata);
}

void Survivor::InstallMetadata(const std::shared_ptr<Beginning>& beginning) {
  auto end =
      scope_.Guard([this, beginning](Status outcome) { End(beginning, std::move(outcome)); });
  environment_.machine.Stage(
      *beginning->first, [this, owner = scope_.watch(), beginning, end](Status staged) mutable {
        raft::Group* metadata = !owner.ended() ? environment_.groups.Find(kMetadataGroup) : nullptr;
        if (!metadata) return;
        if (!staged) return end(std::move(staged));
        metadata->applied().AdoptInstall(MetadataStartOf(*beginning->first), "", end);
      });
}

void Survivor::End(const std::shared_ptr<Beginning>& beginning, Status outcome) {
  begins_ = false;
  // The message follows the first image of the generation, which the shards' frames have to name.
  if (ReleaseIfBegun()) environment_.shards.SendAll([](ShardSurvivor& shard) { shard.Thaw(); });
  beginning->done(std::move(outcome));
}

bool Survivor::ReleaseIfBegun() {
  if (!hold_ || !hold_->begun || hold_->generation > generation()) return false;
  hold_.reset();
  KvBatch batch;
  batch.Delete(std::string(kHoldKey));
  environment_.kv.Apply(std::move(batch), Durability::kSynced, [](const Status&) {});
  environment_.log.Warn("cluster recovery applied: generation {} begins at metadata index {}",
                        generation().value, environment_.machine.image()->applied.value);
  return true;
}

}  // namespace kronika::broker
