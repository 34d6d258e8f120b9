// See peer_memory.h.
#include "broker/membership/peer_memory.h"

#include <algorithm>
#include <cstring>
#include <ranges>
#include <utility>

#include "base/bytes.h"
#include "broker/model/store_keys.h"
#include "raft/wire/life_bytes.h"

namespace kronika::broker {
namespace {

constexpr Duration kBetweenWrites = std::chrono::milliseconds(250);

}  // namespace

std::string EncodePeer(const RememberedPeer& peer) {
  const metadata::DirectoryClaim& claim = peer.claim;
  LeWriter out;
  out.Int(claim.broker.value)
      .Blob(std::as_bytes(std::span(claim.directory.bytes)))
      .Int(claim.format_nonce)
      .Int(claim.boot_epoch)
      .Int(claim.process_nonce)
      .Int(peer.acknowledged.front())
      .Blob(raft::EncodeLives(claim.lives));
  for (const std::uint64_t sequence : peer.acknowledged | std::views::drop(1)) out.Int(sequence);
  return out.Take();
}

Result<RememberedPeer> DecodePeer(std::string_view value) {
  LeReader in(AsBytes(value));
  RememberedPeer out;
  metadata::DirectoryClaim& claim = out.claim;
  claim.broker = {in.Int<std::int32_t>()};
  const Bytes directory = in.Blob();
  const bool whole = directory.size() == claim.directory.bytes.size();
  if (whole) std::memcpy(claim.directory.bytes.data(), directory.data(), directory.size());
  claim.format_nonce = in.Int<std::uint64_t>();
  claim.boot_epoch = in.Int<std::uint64_t>();
  claim.process_nonce = in.Int<std::uint64_t>();
  out.acknowledged = {in.Int<std::uint64_t>()};
  auto lives = raft::DecodeLives(AsText(in.Blob()));
  while (in.ok() && in.left() > 0) out.acknowledged.push_back(in.Int<std::uint64_t>());
  if (whole && lives && in.ok()) {
    claim.lives = std::move(*lives);
    return out;
  }
  return Fail(ErrorCode::kCorruption, "the saved state of another broker is malformed", "store");
}

Status PeerMemory::Load() {
  KRONIKA_ASSIGN(auto pairs, kv_.Scan(kPeerPrefix));
  for (const auto& [key, value] : pairs) {
    KRONIKA_ASSIGN(auto peer, DecodePeer(value));
    peers_[peer.claim.broker] = std::move(peer);
  }
  return {};
}

const RememberedPeer* PeerMemory::Find(BrokerId peer) const {
  const auto found = peers_.find(peer);
  return found == peers_.end() ? nullptr : &found->second;
}

raft::Lives PeerMemory::LivesOf(BrokerId peer, std::uint64_t process_nonce) const {
  const RememberedPeer* seen = Find(peer);
  return seen && seen->claim.process_nonce == process_nonce ? seen->claim.lives : raft::Lives{};
}

void PeerMemory::Take(const metadata::DirectoryClaim& claim) {
  RememberedPeer& peer = peers_[claim.broker];
  if (peer.claim.process_nonce == claim.process_nonce && peer.claim.directory == claim.directory &&
      peer.claim.boot_epoch == claim.boot_epoch)
    return;  // another stream of it
  peer = {.claim = claim};
  changed_.insert(claim.broker);
  Write();
}

void PeerMemory::Wrote(BrokerId peer, std::size_t shard, const raft::Life& life) {
  const auto found = peers_.find(peer);
  if (found == peers_.end() || found->second.claim.process_nonce != life.process_nonce) return;
  const std::uint64_t sequence = life.journal_end.value_or(0);
  raft::JournalEnds& acknowledged = found->second.acknowledged;
  if (sequence <= (shard < acknowledged.size() ? acknowledged[shard] : 0)) return;
  acknowledged.resize(std::max(acknowledged.size(), shard + 1));
  acknowledged[shard] = sequence;
  changed_.insert(peer);
  if (!timer_runs_) Write();
}

void PeerMemory::Forget(BrokerId peer) {
  if (peers_.erase(peer) == 0) return;
  changed_.insert(peer);
  Write();
}

// The next rise waits for the timer, and goes then with all others.
void PeerMemory::Write() {
  KvBatch batch;
  for (BrokerId id : std::exchange(changed_, {})) {
    const RememberedPeer* peer = Find(id);
    peer ? batch.Put(PeerKey(id), EncodePeer(*peer)) : batch.Delete(PeerKey(id));
  }
  if (batch.empty()) return;
  kv_.Apply(std::move(batch), Durability::kSynced, scope_.Guard([this](Status written) {
    if (written) return;
    log_.Warn("cannot save the last known state of the other brokers to disk: {}; check the disk",
              written.error().Describe());
  }));
  if (std::exchange(timer_runs_, true)) return;
  scope_.RunAfter(kBetweenWrites, [this] {
    timer_runs_ = false;
    Write();
  });
}

}  // namespace kronika::broker
