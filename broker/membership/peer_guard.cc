// The comparisons of a hello; see peer_guard.h.
#include "broker/membership/peer_guard.h"

#include <fmt/format.h>

#include <algorithm>

namespace kronika::broker {
namespace {

metadata::DirectoryClaim ClaimOf(const raft::PeerHello& peer) {
  return {.broker = peer.broker,
          .directory = peer.uuid,
          .format_nonce = peer.format_nonce,
          .boot_epoch = peer.boot_epoch,
          .process_nonce = peer.process_nonce,
          .lives = peer.lives,
          .metadata_end = {peer.metadata_end}};
}

// As the image would hold it.
metadata::Broker LifeOf(const metadata::DirectoryClaim& claim) {
  return {.id = claim.broker,
          .directory = claim.directory,
          .boot_epoch = claim.boot_epoch,
          .listeners = {},
          .peer = {},
          .rack = {},
          .format_nonce = claim.format_nonce,
          .process_nonce = claim.process_nonce};
}

// A copy that was taken while the broker ran has lived what the original did, but for the end.
Status CheckJournal(const RememberedPeer& seen, const metadata::DirectoryClaim& claim) {
  const auto life = std::ranges::find_if(claim.lives, [&](const raft::Life& lived) {
    return lived.boot_epoch == seen.claim.boot_epoch &&
           (lived.process_nonce == seen.claim.process_nonce || lived.process_nonce == 0);
  });
  if (life == claim.lives.end()) return {};
  const raft::JournalEnds ends = life->ends();
  const auto shard = raft::FindJournalBehind(ends, seen.acknowledged);
  if (!shard) return {};
  return Fail(
      ErrorCode::kFenced,
      fmt::format("{} of broker {} ends at write {} of boot epoch {}, but the "
                  "broker had acknowledged writes up to {}: its data directory is a stale "
                  "copy, or its disk lost synced data{}",
                  raft::NameOfJournal(*shard), claim.broker.value, ends[*shard], life->boot_epoch,
                  seen.acknowledged[*shard], metadata::ReplaceAdvice(claim.broker)),
      "data directory");
}

// Two directories that part behind a common life: the one that has more of it is the original, and
// the other one was let in by mistake, as by a broker that was away.
bool IsTheOriginal(const metadata::DirectoryClaim& claim, const metadata::DirectoryClaim& seen) {
  if (claim.format_nonce != seen.format_nonce) return false;
  for (auto life = claim.lives.rbegin(); life != claim.lives.rend(); ++life) {
    const auto same = std::ranges::find(seen.lives, life->boot_epoch, &raft::Life::boot_epoch);
    if (same == seen.lives.end() || same->process_nonce != life->process_nonce) continue;
    return raft::FindJournalBehind(same->ends(), life->ends()) &&
           !raft::FindJournalBehind(life->ends(), same->ends());
  }
  return false;
}

}  // namespace

raft::PeerHello HelloOf(const metadata::BrokerRegistered& self, const Uuid& cluster) {
  return {.cluster_id = cluster.ToString(),
          .broker = self.broker,
          .uuid = self.directory,
          .format_nonce = self.format_nonce,
          .boot_epoch = self.boot_epoch,
          .process_nonce = self.process_nonce,
          .lives = self.lives};
}

Status CheckAgainstMemory(const RememberedPeer& seen, const metadata::DirectoryClaim& claim) {
  KRONIKA_TRY(metadata::CheckLives(LifeOf(seen.claim), claim));
  return CheckJournal(seen, claim);
}

Status PeerGuard::Check(const raft::PeerHello& peer) {
  if (peer.cluster_id != self_.cluster_id) {
    return Fail(ErrorCode::kFenced,
                fmt::format("broker {} belongs to cluster {}, but this broker belongs to cluster "
                            "{}; check the peer addresses and data directories",
                            peer.broker.value, peer.cluster_id, self_.cluster_id));
  }
  if (!raft::OfSameCluster(peer, self_)) {
    return Fail(ErrorCode::kFenced,
                fmt::format("brokers {} and {} belong to different clusters that were both created "
                            "with the id {}; check the peer addresses, and mount the right data "
                            "directory or an empty one",
                            peer.broker.value, self_.broker.value, self_.cluster_id));
  }
  if (peer.broker == self_.broker) {
    return Fail(
        ErrorCode::kFenced,
        fmt::format(
            "another process is using this broker's id {}; give each broker a unique node_id",
            peer.broker.value));
  }
  const metadata::DirectoryClaim claim = ClaimOf(peer);
  KRONIKA_TRY(known_(claim));
  const RememberedPeer* seen = memory_.Find(peer.broker);
  // Another directory may take the broker's place: the image says which.
  if (seen && seen->claim.directory == peer.uuid && !IsTheOriginal(claim, seen->claim)) {
    KRONIKA_TRY(CheckAgainstMemory(*seen, claim));
    const bool later_life = seen->claim.process_nonce != peer.process_nonce;
    if (later_life && speaks_(peer.broker)) {
      return Fail(
          ErrorCode::kFenced,
          fmt::format("broker {} connected with boot epoch {} while another process with that id "
                      "is running with boot epoch {}: its data directory was copied; stop the copy",
                      peer.broker.value, peer.boot_epoch, seen->claim.boot_epoch));
    }
  }
  memory_.Take(claim);
  return {};
}

void PeerGuard::ForgetAll() {
  for (const auto& [peer, seen] : std::map(memory_.all())) memory_.Forget(peer);
}

bool PeerGuard::NoteRegistrations(const metadata::Image& image) {
  bool unheard = false;
  image.brokers.ForEach([&](BrokerId id, const metadata::Broker& known) {
    Registered& registered = registered_[id];
    const std::uint64_t before = std::exchange(registered.newest, known.process_nonce);
    const RememberedPeer* seen = memory_.Find(id);
    if (!seen || before == known.process_nonce) return;
    if (seen->claim.process_nonce == before) registered.remembered = before;
    unheard = unheard || IsSucceeded(*seen, known);
  });
  return unheard;
}

bool PeerGuard::IsSucceeded(const RememberedPeer& seen, const metadata::Broker& known) const {
  const auto registered = registered_.find(known.id);
  return registered != registered_.end() &&
         registered->second.remembered == seen.claim.process_nonce &&
         known.directory == seen.claim.directory && known.boot_epoch > seen.claim.boot_epoch &&
         known.state != metadata::BrokerState::kGone;
}

std::map<BrokerId, Error> PeerGuard::JudgeAgain(const metadata::Image& image) {
  std::map<BrokerId, Error> refused;
  // A joiner reads the metadata from its beginning. An image from before its own admission names
  // directories that have been replaced since.
  const metadata::Broker* self = image.FindBroker(self_.broker);
  const bool admitted = self != nullptr && self->directory == self_.uuid;
  for (const auto& [id, seen] : memory_.all()) {
    const metadata::Broker* known = image.FindBroker(id);
    // One that was replaced hears of it on the streams that it has. One that waits to join was
    // taken while this broker had no image, and would be heard as the broker that it is to replace.
    if (!known || metadata::IsReplaced(*known, seen.claim)) continue;
    const bool applies = known->directory != seen.claim.directory;
    if (applies && !admitted) continue;
    const Status judged = metadata::CheckLives(*known, seen.claim);
    if (!judged) refused.emplace(id, judged.error());
  }
  for (const auto& [id, why] : refused) {
    const RememberedPeer& seen = *memory_.Find(id);
    const metadata::Broker& known = *image.FindBroker(id);
    // A start replays images from before a directory took its broker's place.
    const bool may_be_later = known.directory != seen.claim.directory && !speaks_(id);
    if (!may_be_later && !IsSucceeded(seen, known)) memory_.Forget(id);
  }
  return refused;
}

}  // namespace kronika::broker
