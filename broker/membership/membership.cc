#include "broker/membership/membership.h"

#include <utility>

#include "broker/rpc/peer_calls.h"
#include "metadata/image/directory_claim.h"
#include "metadata/image/migration.h"
#include "metadata/store/codec.h"

namespace kronika::broker {
namespace {

constexpr Duration kMembershipPeriod = std::chrono::milliseconds(250);
constexpr Duration kMembershipTimeout = std::chrono::seconds(2);
constexpr auto kLeadersPatience = std::chrono::seconds(10);

}  // namespace

void ClusterMembership::Start(const metadata::ImagePtr& image) {
  rpc::AnnounceLive::Serve(environment_.groups.calls(), [this](BrokerId from, const Slice& payload,
                                                               Callback<Slice> answer) {
    auto live = DecodePayload<LiveBrokers>(payload.bytes());
    auto* metadata_group = environment_.groups.Find(kMetadataGroup);
    bool from_controller = metadata_group && metadata_group->status().leader.broker == from;
    if (live && from_controller) environment_.leadership.SetLive(live->brokers);
    answer(Slice::CopyOf(EncodeAbilities(environment_.abilities)));
  });
  LearnPeers(*image);
  OnTimer();
}

void ClusterMembership::OnTimer() {
  scope_.RunAfterPeriod(kMembershipPeriod, [this] { OnTimer(); });
  if ((!registered_ || lacks_data_dirs_) && !asking_) Register();
  // A leader that is not the controller has the migration before it.
  if (!environment_.service.leads()) return environment_.service.ProposeNextStep();
  environment_.service.PursueOwnWish(environment_.groups.options().LevelTicks());
  environment_.service.Heard(environment_.self.broker);
  environment_.service.Can(environment_.self.broker, environment_.abilities);
  for (const auto& peer : environment_.groups.peers().All()) {
    bool fresh = peer.connected && peer.last_beat_ms >= 0 &&
                 std::chrono::milliseconds(peer.last_beat_ms) < metadata::Liveness::kLimit / 2;
    if (fresh && !environment_.hangs(peer.id)) environment_.service.Heard(peer.id);
  }
  environment_.service.ProposeNextStep();
  auto live = environment_.service.Live();
  environment_.leadership.SetLive(live);
  const Slice payload = Slice::CopyOf(EncodePayload(LiveBrokers{Term{}, live}));
  for (const auto& peer : environment_.groups.peers().All()) {
    if (!peer.connected) continue;
    auto take = [this, id = peer.id](Result<Slice> answer) {
      if (answer) environment_.service.Can(id, DecodeAbilities(answer->bytes()));
    };
    rpc::AnnounceLive::Send(environment_.groups.calls(), peer.id, payload, kMembershipPeriod,
                            scope_.Guard(take));
  }
}

void ClusterMembership::Register() {
  asking_ = true;
  const metadata::Statement statement{.records = {environment_.self},
                                      .abilities = environment_.abilities};
  environment_.controller.Ask(
      CallKind::kRegister, Slice::CopyOf(metadata::EncodeStatement(statement)),
      environment_.loop.Now() + kMembershipTimeout, scope_.Guard([this](Result<Slice> answer) {
        asking_ = false;
        if (answer) return;
        const ErrorCode code = answer.error().code;
        // Nobody to ask yet: the timer asks again.
        if (code == ErrorCode::kTimedOut || code == ErrorCode::kUnavailable) return;
        environment_.log.Warn("the controller rejected this broker's registration: {}; retrying",
                              answer.error().Describe());
      }));
}

void ClusterMembership::OnImage(const metadata::ImagePtr& image, const metadata::Delta& delta) {
  const auto* self = image->FindBroker(environment_.self.broker);
  // A recovery registers its survivors, also before the migration.
  const bool shown =
      metadata::IsRegistered(*image, environment_.self) && !metadata::NeedsMigration(*image);
  if (shown && !registered_) {
    environment_.log.Info("registered as broker {} with boot epoch {}",
                          environment_.self.broker.value, environment_.self.boot_epoch);
  }
  registered_ = shown;
  lacks_data_dirs_ = shown && self->data_dirs != environment_.self.data_dirs;
  if (delta.brokers.empty()) return;
  LearnPeers(*image);
  // Readiness needs the live brokers, and a single broker need not wait for the timer to know them.
  if (registered_ && environment_.service.leads() && environment_.groups.peers().All().empty())
    environment_.leadership.SetLive({environment_.self.broker});
}

bool ClusterMembership::KnowsLeaders() {
  if (knows_leaders_) return true;
  const auto& live = environment_.leadership.live();
  if (live.empty()) return false;
  const Instant now = environment_.loop.Now();
  if (!leaders_awaited_since_) leaders_awaited_since_ = now;
  // The first frame of a liveness stream has them.
  for (const auto& peer : environment_.groups.peers().All()) {
    if (!live.contains(peer.id) || peer.last_beat_ms >= 0) continue;
    if (now - *leaders_awaited_since_ < kLeadersPatience) return false;
    environment_.log.Warn(
        "broker {} is live but has not reported to this broker for {} s; serving clients without "
        "knowing which partitions it leads; check the network between the two",
        peer.id.value, kLeadersPatience.count());
  }
  knows_leaders_ = true;
  return true;
}

void ClusterMembership::LearnPeers(const metadata::Image& image) {
  image.brokers.ForEach([&](BrokerId id, const metadata::Broker& broker) {
    if (id == environment_.self.broker) return;
    if (broker.state == metadata::BrokerState::kGone) return environment_.groups.RemovePeer(id);
    environment_.groups.AddPeer(id);
    if (!broker.peer.host.empty()) environment_.peer_address(id, broker.peer);
  });
}

}  // namespace kronika::broker
