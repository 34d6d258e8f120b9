// See admitted_copies.h.
#include "broker/membership/admitted_copies.h"

#include <algorithm>

namespace kronika::broker {
namespace {

bool IsRegistered(const raft::Life& life, const metadata::Broker& known) {
  return life.boot_epoch == known.boot_epoch && life.process_nonce == known.process_nonce;
}

// Up to the life that the image names; none if it names none of them.
raft::Lives RegisteredLives(const metadata::DirectoryClaim& claim, const metadata::Image& image) {
  const metadata::Broker* known = image.FindBroker(claim.broker);
  if (!known || known->directory != claim.directory) return {};
  const raft::Lives& lives = claim.lives;
  const auto last = std::ranges::find_if(
      lives, [&](const raft::Life& life) { return IsRegistered(life, *known); });
  if (last == lives.end()) return {};
  raft::Lives out(lives.begin(), std::next(last));
  out.back().journal_end.reset();  // said by a later life, which may be a copy's
  out.back().shard_ends.clear();
  return out;
}

// None: that life is not among them, or a program ran it that drew no nonce.
const raft::Life* LifeAt(const raft::Lives& lives, std::uint64_t boot_epoch) {
  const auto found = std::ranges::find(lives, boot_epoch, &raft::Life::boot_epoch);
  return found == lives.end() || found->process_nonce == 0 ? nullptr : &*found;
}

}  // namespace

std::vector<raft::AdmittedDirectory> AdmittedDirectories(
    const std::map<BrokerId, RememberedPeer>& memory, const metadata::Image& image) {
  std::vector<raft::AdmittedDirectory> out;
  for (const auto& [broker, seen] : memory) {
    raft::Lives lives = RegisteredLives(seen.claim, image);
    if (!lives.empty()) out.push_back({broker, seen.claim.directory, std::move(lives)});
  }
  return out;
}

Fork FindFork(const raft::AdmittedDirectory& admitted, const RememberedPeer* seen,
              const metadata::Image& image) {
  if (!seen || seen->claim.directory != admitted.directory) return Fork::kNone;
  const raft::Lives registered = RegisteredLives(seen->claim, image);
  for (const raft::Life& here : seen->claim.lives) {
    const raft::Life* there = LifeAt(admitted.lives, here.boot_epoch);
    if (!there || here.process_nonce == 0) continue;
    if (there->process_nonce != here.process_nonce)
      return LifeAt(registered, here.boot_epoch) ? Fork::kOtherLife : Fork::kNone;
    const bool newest = here.boot_epoch == seen->claim.boot_epoch;
    if (raft::FindJournalBehind(there->ends(), newest ? seen->acknowledged : here.ends()))
      return Fork::kLacksWrites;
  }
  return Fork::kNone;
}

}  // namespace kronika::broker
