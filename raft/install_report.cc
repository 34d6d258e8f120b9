// See install_report.h.
#include "raft/install_report.h"

#include <fmt/format.h>

namespace kronika::raft {

InstallReport::~InstallReport() {
  for (auto& [peer, catch_up] : peers_) loop_.Cancel(catch_up.over);
}

void InstallReport::OnQueued(BrokerId peer) {
  auto [at, first] = peers_.try_emplace(peer);
  CatchUp& catch_up = at->second;
  loop_.Cancel(catch_up.over);
  ++catch_up.open;
  if (!first) return;
  catch_up.since = catch_up.told = loop_.Now();
  log_.Info("broker {} lacks more than the journal here keeps, and is sent installs", peer.value);
}

void InstallReport::OnSent(BrokerId peer, std::size_t bytes) {
  CatchUp& catch_up = peers_.at(peer);
  catch_up.bytes += bytes;
  if (loop_.Now() - catch_up.told < std::chrono::minutes(1)) return;
  catch_up.told = loop_.Now();
  log_.Info("broker {} waits for {} installs; so far {}", peer.value, catch_up.open,
            Describe(catch_up, loop_.Now()));
}

void InstallReport::OnDone(GroupId group, BrokerId peer, const std::string& why_full) {
  CatchUp& catch_up = peers_.at(peer);
  ++(why_full.empty() ? catch_up.partial : catch_up.full[why_full]);
  catch_up.fails_since.reset();
  log_.Debug("group {}: broker {} took a {}", group.value, peer.value,
             why_full.empty() ? "partial install" : "full install: " + why_full);
  OnEnded(peer, catch_up);
}

void InstallReport::OnFailed(GroupId group, BrokerId peer, const Error& error) {
  CatchUp& catch_up = peers_.at(peer);
  if (!catch_up.fails_since) catch_up.fails_since = loop_.Now();
  const bool lasts = loop_.Now() - *catch_up.fails_since >= kWarnsAfter;
  constexpr std::string_view kLine =
      "group {}: the install to broker {} ended: {}; it is tried again";
  if (lasts && catch_up.failures.Next(loop_.Now())) {
    log_.Warn(kLine, group.value, peer.value, error.Describe());
  } else {
    log_.Debug(kLine, group.value, peer.value, error.Describe());
  }
  OnEnded(peer, catch_up);
}

void InstallReport::OnEnded(BrokerId peer, CatchUp& catch_up) {
  if (--catch_up.open > 0) return;
  catch_up.over = loop_.RunAfter(kOverAfter, [this, peer, until = loop_.Now()] {
    log_.Info("broker {} took {}", peer.value, Describe(peers_.at(peer), until));
    peers_.erase(peer);
  });
}

std::string InstallReport::Describe(const CatchUp& catch_up, Instant until) {
  std::string out =
      fmt::format("{} bytes in {:.1f} s, and {} partial installs", catch_up.bytes,
                  std::chrono::duration<double>(until - catch_up.since).count(), catch_up.partial);
  for (const auto& [why, count] : catch_up.full) out += fmt::format("; {} in full: {}", count, why);
  return out;
}

}  // namespace kronika::raft
