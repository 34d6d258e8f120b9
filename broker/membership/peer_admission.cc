#include "broker/membership/peer_admission.h"

#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "metadata/controller/brokers/liveness.h"

namespace kronika::broker {
namespace {

// A leader beats every 150 ms.
constexpr Duration kSpeaksWithin = std::chrono::milliseconds(500);

}  // namespace

PeerAdmission::PeerAdmission(Environment environment, raft::PeerHello self)
    : environment_(std::move(environment)),
      guard_(
          std::move(self), environment_.memory,
          [this](const metadata::DirectoryClaim& claim) { return CheckPeer(claim); },
          [this](BrokerId peer) {
            return environment_.groups.peers().HeardWithin(peer, kSpeaksWithin);
          }) {}

// One that speaks to nobody here is no copy: it was started again, and has not said so yet.
void PeerAdmission::OnBrokersChanged(const metadata::Image& image) {
  if (guard_.NoteRegistrations(image)) environment_.groups.peers().ResetStreams();
  for (const auto& [peer, why] : guard_.JudgeAgain(image)) {
    const bool gone = image.FindBroker(peer)->state == metadata::BrokerState::kGone;
    if (environment_.groups.peers().IsLive(peer)) {
      environment_.log.Write(
          gone ? LogLevel::kInfo : LogLevel::kError,
          fmt::format("closed the connections to broker {}: {}", peer.value, why.Describe()));
    }
    for (const raft::Lane lane : {raft::Lane::kLiveness, raft::Lane::kData, raft::Lane::kCatchUp})
      environment_.transport.Reset(peer, raft::kMainLink, lane);
  }
}

bool PeerAdmission::IsNamed(BrokerId broker) const {
  const auto& founding = environment_.contacts;
  return std::ranges::find(founding, broker, &metadata::FoundingBroker::broker) != founding.end() ||
         KRONIKA_PLANTED("stranger-let-in");
}

// A broker that the image does not have. Unless the founding text names it, one that is let in has
// heard of it from the metadata log: where that goes on behind this image it may even lead the
// group, and this broker needs its word.
Status PeerAdmission::CheckStranger(const metadata::DirectoryClaim& claim,
                                    const metadata::Image& image) {
  if (IsNamed(claim.broker) || claim.metadata_end > image.applied) {
    environment_.groups.AddPeer(claim.broker);
    environment_.on_stranger(claim.broker);
    return {};
  }
  join_requests_.Heard({.broker = claim.broker, .directory = claim.directory},
                       environment_.loop.Now());
  return Fail(ErrorCode::kFenced,
              fmt::format("broker {} is not a member of this cluster and is requesting to join "
                          "with data directory {}. To admit it, run `{}`",
                          claim.broker.value, claim.directory.ToString(),
                          metadata::AddCommand(claim.broker)));
}

// Whether a broker that says hello is who the image knows. One that is not is remembered: it may
// be there to replace that broker.
Status PeerAdmission::CheckPeer(const metadata::DirectoryClaim& claim) {
  const auto image = environment_.image();
  const auto* known = image->FindBroker(claim.broker);
  // Who joins has nothing to lose and no image to judge by, and the founding text may not know who
  // leads now; it takes a leader's word only as a learner.
  if (environment_.founders.empty() && image->format_version == 0) {
    environment_.groups.AddPeer(claim.broker);
    return {};
  }
  if (!known) return CheckStranger(claim, *image);
  const bool alive =
      environment_.groups.peers().HeardWithin(claim.broker, metadata::Liveness::kLimit);
  Status checked = metadata::CheckLives(*known, claim, alive);
  if (checked) return {};
  const bool founded_it = std::ranges::any_of(environment_.founders, [&](const auto& founder) {
    return founder.broker == claim.broker && founder.directory == claim.directory;
  });
  join_requests_.Heard({.broker = claim.broker,
                        .directory = claim.directory,
                        .stale = known->directory == claim.directory || founded_it,
                        .replaced = metadata::IsReplaced(*known, claim)},
                       environment_.loop.Now());
  return checked;
}

}  // namespace kronika::broker
