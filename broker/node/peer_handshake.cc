// See peer_handshake.h.
#include "broker/node/peer_handshake.h"

#include "broker/membership/peer_guard.h"
#include "broker/recovery/survivor.h"

namespace kronika::broker {

raft::PeerHello PeerHandshake::Hello() const {
  raft::PeerHello hello = HelloOf(environment_.self, environment_.cluster);
  const metadata::ImagePtr image = environment_.image();
  if (image) hello.generation = image->generation;
  hello.metadata_version = image ? image->format_version : 0;
  if (const auto& logged = environment_.migration_wait.logged())
    hello.metadata_end = logged->applied.value;
  if (!parts_) return hello;
  if (const raft::Group* metadata = parts_->groups.Find(kMetadataGroup))
    hello.metadata_end = metadata->status().last.value;
  hello.shards = parts_->shards;
  hello.registered = parts_->membership.registered();
  hello.admitted = parts_->survivor.Admitted();
  hello.held = parts_->survivor.HasOtherHistory();
  hello.held_as_copy = parts_->survivor.IsCopy();
  return hello;
}

raft::HelloVerdict PeerHandshake::CheckHello(const raft::PeerHello& peer) {
  const bool is_same_cluster =
      raft::OfSameCluster(peer, HelloOf(environment_.self, environment_.cluster));
  if (is_same_cluster) environment_.migration_wait.OnHello(peer);
  if (!parts_) return Fail(ErrorCode::kUnavailable, "starting");
  if (!is_same_cluster) return parts_->peer_admission.guard().Check(peer);
  raft::HelloVerdict verdict = parts_->survivor.CheckHello(peer);
  const metadata::Broker* known = environment_.image()->FindBroker(peer.broker);
  const bool gone = known && known->state == metadata::BrokerState::kGone;
  if (!verdict && gone && verdict.error().code == raft::RefusalCode::kOther)
    verdict.error().code = raft::RefusalCode::kDecommissioned;
  return verdict;
}

void PeerHandshake::OnRefused(BrokerId by, const raft::Refusal& refusal) {
  if (!parts_) return;
  const std::string& why = refusal.error.text;
  if (parts_->survivor.TakeRefusal(by, refusal)) return;
  if (refusal.code == raft::RefusalCode::kDecommissioned) return OnDecommissioned(why);
  if (Admission* admission = parts_->metadata_replica.admission())
    return admission->OnRefused(by, why);
  if (!parts_->is_running()) return;
  const Status own =
      parts_->lifecycle.OnRefused(by, why, *environment_.image(), parts_->loop.Now());
  if (!own) parts_->on_fatal(own.error());
}

void PeerHandshake::OnDecommissioned(const std::string& why) {
  if (parts_->lifecycle.decommissioned() || !parts_->is_running()) return;
  const Status left = parts_->lifecycle.OnDecommissioned(why, *environment_.image(),
                                                         parts_->membership.registered());
  left ? parts_->on_decommissioned() : parts_->on_fatal(left.error());
}

}  // namespace kronika::broker
