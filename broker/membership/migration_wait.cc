// See migration_wait.h.
#include "broker/membership/migration_wait.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include "metadata/image/migration.h"

namespace kronika::broker {

void MigrationWait::Await(metadata::ImagePtr logged, Thunk done) {
  logged_ = std::move(logged);
  done_ = std::move(done);
  log_.Info("{}", Reason());
  scope_.RunAfter(kFirstSilence, [this] { EndIfSilent(); });
}

void MigrationWait::EndIfSilent() {
  const Instant now = scope_.Now();
  Instant silent_at = now;
  for (const Instant heard : heard_ | std::views::values)
    silent_at = std::max(silent_at, heard + kSilence);
  if (silent_at == now || !done_) return End();
  scope_.RunAt(silent_at, [this] { EndIfSilent(); });
}

void MigrationWait::End() {
  if (!done_) return;
  heard_.clear();
  scope_.Post(std::exchange(done_, nullptr));
}

std::uint32_t MigrationWait::Version() const {
  const metadata::ImagePtr image = done_ ? logged_ : image_();
  return image ? image->format_version : 0;
}

void MigrationWait::OnOlder(BrokerId peer, raft::OlderSign sign) {
  // Only release 0.1.0 has nothing but gRPC. In any other cluster this is a proxy.
  if (sign == raft::OlderSign::kHttp2 && Version() != 1) return;
  heard_[peer] = scope_.Now();
  const std::string reason = Reason();
  if (std::exchange(logged_reason_, reason) != reason && !reason.empty()) log_.Warn("{}", reason);
}

void MigrationWait::OnHello(const raft::PeerHello& peer) {
  if (!peer.metadata_version) {
    older_.insert(peer.broker);
    if (done_) OnOlder(peer.broker, raft::OlderSign::kHello);
    return;
  }
  older_.erase(peer.broker);
  if (*peer.metadata_version >= metadata::kOldestServedVersion) End();
}

std::string MigrationWait::Reason() const {
  if (!done_ && Version() != 0) return "";
  std::vector<std::int32_t> older;
  for (const auto& [peer, heard] : heard_) {
    if (scope_.Now() - heard < kSilence) older.push_back(peer.value);
  }
  if (older.empty() && !done_) return "";
  if (older.empty()) {
    return fmt::format(
        "the cluster has metadata version {}; checking that no broker runs an older release "
        "before it is migrated to {}",
        Version(), metadata::kOldestServedVersion);
  }
  return fmt::format("waiting: an older release runs on broker{} {}, and {}{}",
                     older.size() == 1 ? "" : "s", fmt::join(older, ", "),
                     metadata::kMigrationAdvice,
                     done_ ? ". This broker's logs are unchanged, so its previous release can be "
                             "started again instead. If /v1/status of the others already shows "
                             "metadata_version 17, do that until this broker has caught up"
                           : "");
}

}  // namespace kronika::broker
