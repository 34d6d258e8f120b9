// See install_report.h.
#include "raft/snapshot/install_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/plural.h"

namespace kronika::raft {
namespace {

// The rate that is told is that of the last one or two of these.
constexpr Duration kRatePeriod = std::chrono::seconds(5);

}  // namespace

InstallReport::~InstallReport() {
  for (auto& [peer, account] : peers_) loop_.Cancel(account.over);
}

void InstallReport::OnQueued(BrokerId peer) {
  auto [at, first] = peers_.try_emplace(peer);
  Account& account = at->second;
  loop_.Cancel(account.over);
  ++account.open;
  if (!first) return;
  account.since = account.told = account.older.at = account.newer.at = loop_.Now();
  log_.Info("broker {} is too far behind; sending snapshots", peer.value);
}

void InstallReport::OnSent(BrokerId peer, std::size_t bytes) {
  Account& account = peers_.at(peer);
  account.bytes += bytes;
  if (loop_.Now() - account.newer.at >= kRatePeriod)
    account.older = std::exchange(account.newer, {loop_.Now(), account.bytes});
  if (loop_.Now() - account.told < std::chrono::minutes(1)) return;
  account.told = loop_.Now();
  log_.Info("broker {} is catching up and still needs {}; sent so far: {}", peer.value,
            Plural(account.open, "snapshot"), Describe(account, loop_.Now()));
}

void InstallReport::OnDone(const std::string& name, BrokerId peer, const std::string& why_full,
                           std::uint64_t bytes) {
  Account& account = peers_.at(peer);
  ++(why_full.empty() ? account.partial : account.full[why_full]);
  ++account.done;
  account.done_bytes += bytes;
  account.fails_since.reset();
  log_.Debug("{}: broker {} applied a {}", name, peer.value,
             why_full.empty() ? "partial snapshot" : "full snapshot: " + why_full);
  OnEnded(peer, account);
}

void InstallReport::OnFailed(const std::string& name, BrokerId peer, const Error& error) {
  Account& account = peers_.at(peer);
  if (!account.fails_since) account.fails_since = loop_.Now();
  const bool lasts = loop_.Now() - *account.fails_since >= kWarnsAfter;
  constexpr std::string_view kLine = "{}: sending a snapshot to broker {} failed: {}; retrying";
  if (lasts && account.failures.Next(loop_.Now())) {
    log_.Warn(kLine, name, peer.value, error.Describe());
  } else {
    log_.Debug(kLine, name, peer.value, error.Describe());
  }
  OnEnded(peer, account);
}

CatchUp InstallReport::Estimate(BrokerId peer, const Open& open) const {
  const Account& account = peers_.at(peer);
  CatchUp out{.broker = peer, .partitions = open.installs};
  const std::chrono::duration<double> span = loop_.Now() - account.older.at;
  const double rate =
      static_cast<double>(account.bytes - account.older.bytes) / std::max(span.count(), 0.1);
  out.bytes_per_second = static_cast<std::uint64_t>(rate);
  const std::uint64_t known = account.done + open.measured;
  if (known == 0) return out;
  const std::uint64_t average = (account.done_bytes + open.sent_bytes + open.bytes_left) / known;
  out.bytes_left = open.bytes_left + (open.installs - open.measured) * average;
  if (const double gain = rate - open.growth_per_second; gain >= 1)
    out.seconds_left = std::llround(std::ceil(static_cast<double>(out.bytes_left) / gain));
  return out;
}

void InstallReport::OnEnded(BrokerId peer, Account& account) {
  if (--account.open > 0) return;
  account.over = loop_.RunAfter(kOverAfter, [this, peer, until = loop_.Now()] {
    log_.Info("snapshot transfers to broker {} ended; sent {}", peer.value,
              Describe(peers_.at(peer), until));
    peers_.erase(peer);
  });
}

std::string InstallReport::Describe(const Account& account, Instant until) {
  std::string out = fmt::format("{} bytes in {:.1f} s, {}", account.bytes,
                                std::chrono::duration<double>(until - account.since).count(),
                                Plural(account.partial, "partial snapshot"));
  for (const auto& [why, count] : account.full) out += fmt::format("; {} in full: {}", count, why);
  return out;
}

}  // namespace kronika::raft
