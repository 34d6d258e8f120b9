// See peer_batch_limits.h.
#include "broker/membership/peer_batch_limits.h"

#include <string>
#include <utility>

#include "base/bytes.h"
#include "broker/model/store_keys.h"
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {
namespace {

constexpr Duration kLimitsPeriod = std::chrono::milliseconds(100);
constexpr Duration kLimitsPatience = std::chrono::seconds(2);
constexpr std::uint8_t kLimitFormat = 1;

}  // namespace

PeerBatchLimits::PeerBatchLimits(Environment environment) : environment_(std::move(environment)) {
  Load();
  scope_.RunAfterPeriod(kLimitsPeriod, [this] { OnTimer(); });
}

std::optional<std::size_t> PeerBatchLimits::Of(BrokerId peer) const {
  const auto found = limits_.find(peer);
  return found == limits_.end() ? std::nullopt : std::optional(found->second);
}

// What cannot be read is unknown until the peer says it again.
void PeerBatchLimits::Load() {
  const auto pairs = environment_.kv.Scan(kBatchLimitPrefix);
  if (!pairs) {
    return environment_.log.Warn(
        "cannot read the other brokers' batch size limits from the local store: {}; check the disk",
        pairs.error().Describe());
  }
  for (const auto& [key, value] : *pairs) {
    LeReader in(AsBytes(value));
    const auto format = in.Int<std::uint8_t>();
    const BrokerId peer{in.Int<std::int32_t>()};
    const auto bytes = in.Int<std::uint64_t>();
    if (in.ok() && format == kLimitFormat) limits_[peer] = bytes;
  }
}

void PeerBatchLimits::OnTimer() {
  scope_.RunAfterPeriod(kLimitsPeriod, [this] { OnTimer(); });
  for (const auto& [peer, process] : environment_.connected()) {
    const auto asked = asked_.find(peer);
    if (asked == asked_.end() || asked->second != process) Ask(peer, process);
  }
}

// Every program answers this call with its abilities, and takes no news from an empty one.
void PeerBatchLimits::Ask(BrokerId peer, std::uint64_t process) {
  asked_[peer] = process;
  auto answered = scope_.Guard([this, peer](Result<Slice> answer) {
    if (answer) return Take(peer, DecodeAbilities(answer->bytes()).batch_bytes_max);
    asked_.erase(peer);
  });
  rpc::AnnounceLive::Send(environment_.calls, peer, Slice(), kLimitsPatience, std::move(answered));
}

void PeerBatchLimits::Take(BrokerId peer, std::size_t bytes) {
  if (Of(peer) == bytes) return;
  limits_[peer] = bytes;
  KvBatch batch;
  batch.Put(BatchLimitKey(peer),
            LeWriter().Int(kLimitFormat).Int(peer.value).Int(std::uint64_t{bytes}).Take());
  auto written = scope_.Guard([this, peer](const Status& status) {
    if (status) return;
    environment_.log.Warn(
        "cannot save the batch size limit of broker {} to disk: {}; check the disk", peer.value,
        status.error().Describe());
  });
  environment_.kv.Apply(std::move(batch), Durability::kSynced, std::move(written));
}

}  // namespace kronika::broker
