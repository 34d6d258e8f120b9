#include "broker/node/broker.h"

#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "base/steps.h"
#include "broker/coordinator/transaction/transaction_parts.h"
#include "broker/kafka/rights/recent_rights.h"
#include "broker/leadership/leader_wait.h"
#include "broker/membership/freshness.h"
#include "broker/membership/refusal_texts.h"
#include "broker/model/audit_log.h"
#include "broker/recovery/survivor.h"
#include "broker/replicas/discards.h"
#include "broker/scrub/scrub_parts.h"
#include "metadata/controller/broker_states.h"
#include "metadata/controller/moves.h"
#include "metadata/identity/additions.h"
#include "metadata/image/directory_claim.h"

namespace kronika::broker {
namespace {

// A leader beats every 150 ms.
constexpr Duration kSpeaksWithin = std::chrono::milliseconds(500);

}  // namespace

Broker::Broker(BrokerSeams seams, BrokerConfig config, Hooks hooks)
    : seams_(seams),
      config_(std::move(config)),
      hooks_(std::move(hooks)),
      settings_(metadata::ResolveBrokerSettings(config_.broker_defaults)),
      audit_(std::make_unique<AuditLog>(&seams_.loop, &seams_.log)),
      recent_rights_(std::make_unique<RecentRights>()),
      lives_(seams_.journal_files, config_.identity),
      peer_memory_(seams_.loop, seams_.kv, seams_.log),
      guard_(
          HelloOf(config_.self, config_.cluster), peer_memory_,
          [this](const metadata::DirectoryClaim& claim) { return CheckPeer(claim); },
          [this](BrokerId peer) { return groups_->HeardWithin(peer, kSpeaksWithin); }),
      ballast_(seams_.journal_files, seams_.log, config_.ballast_bytes, config_.disk_reserve_bytes),
      disk_(seams_.loop, seams_.segment_files, seams_.log, config_.disk_reserve_bytes) {
  disk_.SetTold([this](std::uint64_t free_bytes) {
    ballast_.OnFree(free_bytes);
    if (!started_ || fatal_) return;
    DiscardIfShortOfRoom(
        {seams_.loop, seams_.log, *admin_, config_.self.broker, config_.disk_reserve_bytes},
        *Image(), free_bytes);
  });
}

Broker::~Broker() {
  scope_.End();
  survivor_.reset();
  checkpointer_.reset();
  if (replicas_) replicas_->Stop();
  if (!groups_) return;
  StopMetadata();
  groups_->Stop();
}

// The loop runs on until the journal is closed: peers' hellos and timers still ask for the image.
void Broker::StopMetadata() {
  groups_->Halt();
  raft::Group* metadata = groups_->Find(kMetadataGroup);
  if (!metadata) return;
  service_->Unbind();
  machine_->Stop();
  stopped_machine_ = metadata->ReleaseStateMachine();
  groups_->CloseGroup(kMetadataGroup);
}

const Transactions& Broker::transactions() const {
  return transaction_parts_->transactions;
}

void Broker::Fatal(const Error& error) {
  if (std::exchange(fatal_, true)) return;
  seams_.log.Error("this broker stops: {}", error.Describe());
  scope_.Post([this, error] {
    if (hooks_.on_fatal) hooks_.on_fatal(error);
  });
}

void Broker::HandOverLeaderships(Duration limit, Thunk done) {
  if (!started_ || fatal_ || running_.ended() || KRONIKA_PLANTED("stop-without-handover"))
    return seams_.loop.Post(std::move(done));
  balancing_.End();
  hand_over_ = std::make_unique<HandOver>(
      HandOver::Environment{running_, seams_.log, *groups_, *transfers_});
  hand_over_->Begin(limit, std::move(done));
}

void Broker::Stop(Done<void> done) {
  if (!started_ || fatal_)
    return seams_.loop.Post([done = std::move(done)]() mutable { done({}); });
  checkpointer_->Run(Checkpointer::Purpose::kClosing,
                     scope_.Guard([this, done = std::move(done)](Status checkpointed) mutable {
                       if (!checkpointed)
                         seams_.log.Info("stopping without a last checkpoint: {}",
                                         checkpointed.error().Describe());
                       checkpointer_->Stop();
                       running_.End();
                       disk_.SetTold(nullptr);
                       scrub_.reset();
                       admission_.reset();
                       freshness_.reset();
                       // First: an image would make the replicas again that are closed already.
                       StopMetadata();
                       RunInSteps(scope_, "closing the replicas",
                                  [this, done = std::move(done)]() mutable {
                                    if (!replicas_->StopSome()) return false;
                                    groups_->Stop();
                                    journal_->Close(std::move(done));
                                    return true;
                                  });
                     }));
}

// Another directory took this one's place: whatever is held here counts no more and is kept for
// people to look at.
bool Broker::StopIfReplaced(const metadata::Image& image) {
  const auto* self = image.FindBroker(config_.self.broker);
  if (!self) return false;
  if (self->directory == config_.self.directory) known_ = true;
  if (!known_ || self->directory == config_.self.directory) return false;
  Fatal({ErrorCode::kFenced,
         fmt::format("broker {} was replaced: directory {} took the place of {}", self->id.value,
                     self->directory.ToString(), config_.self.directory.ToString())});
  return true;
}

// Refused if the cluster heard of a later state of this directory, or of one that was formatted
// anew: what is held here may lack what was promised since.
Status Broker::CheckSelf(const metadata::Image& image) const {
  const auto* self = image.FindBroker(config_.self.broker);
  if (!self || self->directory != config_.self.directory) return {};
  return metadata::CheckLives(*self, metadata::ClaimOf(config_.self));
}

// News of lives: this directory's own, and of peers that an older image let in. One that speaks to
// nobody here is no copy: it was started again, and has not said so yet.
void Broker::OnLives(const metadata::Image& image) {
  const auto* self = image.FindBroker(config_.self.broker);
  if (self && self->directory == config_.self.directory &&
      lives_.Confirm(self->boot_epoch, self->process_nonce))
    config_.self.lives = lives_.lives();
  if (guard_.NoteRegistrations(image)) groups_->ResetStreams();
  for (const auto& [peer, why] : guard_.JudgeAgain(image)) {
    const bool gone = image.FindBroker(peer)->state == metadata::BrokerState::kGone;
    if (groups_->IsLive(peer)) {
      seams_.log.Write(
          gone ? LogLevel::kInfo : LogLevel::kError,
          fmt::format("the streams with broker {} are closed: {}", peer.value, why.Describe()));
    }
    for (raft::Lane lane : {raft::Lane::kLiveness, raft::Lane::kData, raft::Lane::kCatchUp})
      seams_.transport.Reset(peer, lane);
  }
}

// What the operator wants of this broker, once.
void Broker::TellState(const metadata::Image& image) {
  const auto* self = image.FindBroker(config_.self.broker);
  if (!self || std::exchange(told_state_, self->state) == self->state) return;
  const std::string why = metadata::WhyItLeadsNothing(image, self->id);
  seams_.log.Info("{}", why.empty() ? "this broker serves again" : why);
}

void Broker::OnRefused(BrokerId by, const raft::Refusal& told) {
  const raft::Refusal refusal = WithCode(told, config_.self.broker);
  const std::string& why = refusal.error.text;
  if (survivor_ && survivor_->TakeRefusal(by, refusal)) return;
  if (refusal.code == raft::RefusalCode::kDecommissioned) return OnDecommissioned(why);
  if (admission_) return admission_->OnRefused(by, why);
  // Whoever waits to join is refused until it is let in.
  if (!started_ || fatal_ || decommissioned_ || !known_) return;
  const auto voters = metadata::BrokersOf(machine_->image()->metadata_group.voters);
  if (!exclusion_.OnRefused(by, voters, seams_.loop.Now())) return;
  Fatal({ErrorCode::kFenced, "the cluster goes on without this broker: " + why, "data directory"});
}

// Whoever was there to its end goes on to say so. One that comes later, or as an older copy, is not
// let in again: it ends with the reason.
void Broker::OnDecommissioned(const std::string& why) {
  if (decommissioned_ || !started_ || fatal_) return;
  const auto image = machine_->image();
  const auto* self = image->FindBroker(config_.self.broker);
  const bool saw_it = self && self->state == metadata::BrokerState::kLeaving;
  if (!saw_it || !membership_->registered()) {
    return Fatal({ErrorCode::kFenced, why, "data directory"});
  }
  decommissioned_ = true;
  seams_.log.Info("{}", why);
  groups_->StandAside();
  member_.End();
  replicas_->RemoveAll();
  if (hooks_.on_decommissioned) hooks_.on_decommissioned();
}

std::optional<Duration> Broker::MetadataAge() const {
  return freshness_ ? freshness_->Age() : std::nullopt;
}

bool Broker::MetadataIsFresh() const {
  const auto age = MetadataAge();
  return age && *age < Freshness::kAgeMax;
}

BrokerId Broker::ControllerId() const {
  auto* group = groups_ ? groups_->Find(kMetadataGroup) : nullptr;
  return group ? group->status().leader.broker : kNoBroker;
}

std::string Broker::UnreachedPeers() const {
  std::string out;
  if (!started_ || decommissioned_) return out;
  constexpr std::int64_t kSilenceMsMax = 10'000;
  for (auto& peer : groups_->Peers()) {
    // The kernel of a frozen broker keeps its connections up.
    if (peer.connected && peer.last_beat_ms > kSilenceMsMax)
      peer.reach.problem = "it is connected, but says nothing: its process or its disk hangs";
    if (peer.reach.problem.empty()) continue;
    out += fmt::format("{}broker {} cannot be reached: {}", out.empty() ? "" : "; ", peer.id.value,
                       peer.reach.problem);
  }
  return out;
}

std::string Broker::NotReadyReason() const {
  if (!started_) return "recovering from disk";
  if (decommissioned_) return metadata::DecommissionedText(config_.self.broker);
  if (std::string held = survivor_->WhyHeld(); !held.empty()) return held;
  const auto with_peers = [this](std::string reason) {
    const std::string peers = UnreachedPeers();
    return peers.empty() ? reason : std::move(reason) + "; " + peers;
  };
  if (admission_ && !admission_->Refusal().empty()) return admission_->Refusal();
  if (founding_)
    return with_peers("new, or formatted again: waiting for a majority of the founders");
  if (waiting_machine_) {
    return with_peers("waiting to join: " + metadata::CommandThatLetsIn(config_.identity));
  }
  if (ControllerId() == kNoBroker)
    return with_peers("waiting for quorum: the metadata group has no leader");
  if (!membership_->registered()) return with_peers("not registered yet");
  if (!membership_->KnowsLeaders()) return "waiting to hear from live brokers what they lead";
  if (leader_wait_) return "";
  leader_wait_ = std::make_unique<LeaderWait>(seams_.loop, *leadership_, [this](BrokerId id) {
    return id == config_.self.broker || leadership_->IsLive(id) || groups_->IsLive(id);
  });
  return "";
}

std::string Broker::AwaitedLeader() const {
  const std::string partition = leader_wait_ ? leader_wait_->Awaited(*Image()) : "";
  return partition.empty() ? "" : "waiting for the partitions to elect leaders, as " + partition;
}

raft::PeerHello Broker::Hello() const {
  raft::PeerHello hello = HelloOf(config_.self, config_.cluster);
  const raft::Group* metadata = groups_ ? groups_->Find(kMetadataGroup) : nullptr;
  if (metadata) hello.metadata_end = metadata->status().last.value;
  if (machine_) hello.generation = machine_->image()->generation;
  hello.registered = membership_ && membership_->registered();
  if (survivor_) hello.admitted = survivor_->Admitted();
  hello.held = survivor_ && survivor_->HasOtherHistory();
  return hello;
}

raft::HelloVerdict Broker::CheckHello(const raft::PeerHello& peer) {
  if (!started_) return Fail(ErrorCode::kUnavailable, "starting");
  if (peer.cluster_id != config_.cluster.ToString()) return guard_.Check(peer);
  raft::HelloVerdict verdict = survivor_->CheckHello(peer);
  const metadata::Broker* known = machine_->image()->FindBroker(peer.broker);
  const bool gone = known && known->state == metadata::BrokerState::kGone;
  if (!verdict && gone && verdict.error().code == raft::RefusalCode::kOther)
    verdict.error().code = raft::RefusalCode::kDecommissioned;
  return verdict;
}

// By the founding text. Those beyond the voters are nobody until they registered.
bool Broker::IsNamed(BrokerId broker) const {
  const auto& founding = config_.identity.contacts;
  return std::ranges::find(founding, broker, &metadata::FoundingBroker::broker) != founding.end() ||
         KRONIKA_PLANTED("stranger-let-in");
}

// A broker that the image does not have. Unless the founding text names it, one that is let in has
// heard of it from the metadata log: where that goes on behind this image it may even lead the
// group, and this broker needs its word.
Status Broker::CheckStranger(const metadata::DirectoryClaim& claim, const metadata::Image& image) {
  if (IsNamed(claim.broker) || claim.metadata_end > image.applied) {
    groups_->AddPeer(claim.broker);
    if (admission_) admission_->AlsoAsk(claim.broker);
    return {};
  }
  join_requests_.Heard({.broker = claim.broker, .directory = claim.directory}, seams_.loop.Now());
  return Fail(
      ErrorCode::kFenced,
      fmt::format("broker {} is not of this cluster, and asks to join with directory {}. If "
                  "it is to: `{}`",
                  claim.broker.value, claim.directory.ToString(),
                  metadata::AddCommand(claim.broker)));
}

Status Broker::CheckPeer(const metadata::DirectoryClaim& claim) {
  auto image = Image();
  const auto* known = image->FindBroker(claim.broker);
  // Who joins has nothing to lose and no image to judge by, and the founding text may not know who
  // leads now; it takes a leader's word only as a learner.
  if (config_.founders.empty() && image->format_version == 0) {
    groups_->AddPeer(claim.broker);
    return {};
  }
  if (!known) return CheckStranger(claim, *image);
  Status checked = metadata::CheckLives(*known, claim);
  if (!checked) {
    const bool founded_it = std::ranges::any_of(config_.founders, [&](const auto& founder) {
      return founder.broker == claim.broker && founder.directory == claim.directory;
    });
    join_requests_.Heard({.broker = claim.broker,
                          .directory = claim.directory,
                          .stale = known->directory == claim.directory || founded_it,
                          .replaced = metadata::IsReplaced(*known, claim)},
                         seams_.loop.Now());
    if (groups_->HeardWithin(claim.broker, metadata::Liveness::kLimit)) {
      return std::unexpected(
          metadata::RefusedBesideTheLiving(std::move(checked).error(), claim.broker));
    }
  }
  return checked;
}

DataDirectoryRoom Broker::RoomToTell() const {
  DataDirectoryRoom out{.path = config_.data_directory};
  if (const auto& space = disk_.space()) {
    out.total_bytes = static_cast<std::int64_t>(space->total_bytes);
    out.usable_bytes = static_cast<std::int64_t>(disk_.usable_bytes());
  }
  return out;
}

Services Broker::MakeServices() {
  return {
      .broker = config_.self.broker,
      .loop = &seams_.loop,
      .log = &seams_.log,
      .metadata = leadership_.get(),
      .leadership = leadership_.get(),
      .partitions = replicas_.get(),
      .admin = admin_.get(),
      .creator = creator_.get(),
      .groups = group_coordinator_.get(),
      .transactions = &transaction_parts_->transactions,
      .confirmer = &transaction_parts_->confirmer,
      .data_directory = [this] { return RoomToTell(); },
      .catch_ups = [this] { return groups_->CatchUps(); },
      .settings = settings_,
      .topic_defaults = config_.topic_defaults,
      .broker_configs = config_.broker_defaults,
      .node_configs = config_.node_configs,
      .audit = audit_.get(),
      .recent_rights = recent_rights_.get(),
      .metadata_age = [this] { return MetadataAge(); },
      .replicas_differing = [this] { return scrub_ ? scrub_->scrubber.Differences().size() : 0; },
      .replicas_damaged =
          [this] {
            return replicas_->fenced().size() + (scrub_ ? scrub_->repairs.damaged_replicas() : 0);
          },
      .is_held = [this](BrokerId peer) { return survivor_->IsHeld(peer); }};
}

}  // namespace kronika::broker
