// See switch_source.h.
#include "cmd/kronika/mirror/switch_source.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/text/name_list.h"
#include "cmd/cli/terminal/wait_notice.h"
#include "metadata/image/format_version.h"

namespace kronika::cmd::mirrors {
namespace {

using metadata::SwitchPhase;
using mirror::inspect::Site;

constexpr client::Milliseconds kSwitchPoll{50};

}  // namespace

Result<Site> ReadSite(const MirrorAdmin& cluster, std::string_view role, bool lists_transactions) {
  KRONIKA_ASSIGN(auto site,
                 cluster.InspectIfKnown(mirror::inspect::SiteRequest{lists_transactions}));
  if (site && site->metadata_version >= metadata::kVersionOfSiteSwitches) return std::move(*site);
  return Fail(
      ErrorCode::kUnsupported,
      fmt::format("a switch needs metadata version {} in the {}; upgrade its brokers and run "
                  "`kronika cluster upgrade`, or use `promote` and `reverse`",
                  metadata::kVersionOfSiteSwitches, role));
}

Status SwitchSource::Enter(SwitchPhase phase) {
  metadata::SiteSwitch wanted = state_;
  wanted.phase = phase;
  state_.phase = std::max(state_.phase, phase);
  KRONIKA_TRY(source_.Change({metadata::SiteSwitchSet{wanted}}));
  state_.phase = phase;
  return {};
}

Result<Site> SwitchSource::AwaitBrokers(bool lists_transactions) {
  const client::Moment deadline = client::Now() + source_.wait();
  for (WaitNotice notice;; client::Pause(kSwitchPoll)) {
    KRONIKA_ASSIGN(auto site, ReadSite(source_, "source", lists_transactions));
    // The broker that answers has applied our change before it confirmed it.
    if (site.site_switch.phase != state_.phase)
      return Fail(ErrorCode::kBusy, "another command has changed the state of the switch");
    if (site.brokers_behind.empty()) return site;
    const Error late{ErrorCode::kTimedOut,
                     fmt::format("these brokers of the source have outdated metadata: {}",
                                 fmt::join(site.brokers_behind, ", "))};
    if (client::Now() >= deadline) return std::unexpected(late);
    notice(late);
  }
}

Result<Site> SwitchSource::DrainAndClose(client::Milliseconds drain) {
  const client::Moment deadline = client::Now() + drain;
  KRONIKA_TRY(Enter(std::max(state_.phase, SwitchPhase::kDraining)));
  for (WaitNotice notice;;) {
    KRONIKA_ASSIGN(auto site, AwaitBrokers(/*lists_transactions=*/true));
    const bool is_closed = state_.phase == SwitchPhase::kClosed;
    if (site.open_transactions.empty()) {
      if (is_closed) return site;
      KRONIKA_TRY(Enter(SwitchPhase::kClosed));
    } else if (is_closed) {
      // Its first record was under way at the last listing, and its producer is cut off now.
      KRONIKA_TRY(CheckNotPromoted());
      KRONIKA_TRY(Enter(SwitchPhase::kDraining));
    } else {
      if (client::Now() >= deadline) return site;
      notice({ErrorCode::kBusy, "open transactions: " + FirstNames(site.open_transactions)});
      client::Pause(kSwitchPoll);
    }
  }
}

// The promotion of an interrupted command may still be running. The controller runs a link's
// promotions one after the other, so a dry run is answered after it.
Status SwitchSource::CheckNotPromoted() const {
  const auto after_others =
      call_.admin.Promote({.link = call_.name, .dry_run = true, .quiet_ms = 0, .timeout_ms = 1});
  if (!after_others && after_others.error().code != ErrorCode::kNotFound)
    return std::unexpected(after_others.error());
  KRONIKA_ASSIGN(const auto target, call_.admin.CurrentReport(call_.name));
  if (!target.links.empty() && target.links.front().link.state != metadata::LinkState::kEnded)
    return {};
  return Fail(ErrorCode::kFenced, "the standby has taken over");
}

Status SwitchSource::TakeBack() {
  if (state_.closes_listeners()) KRONIKA_TRY(CheckNotPromoted());
  return Reopen();
}

Status SwitchSource::Reopen() {
  KRONIKA_TRY(Enter(SwitchPhase::kNone));
  IgnoreError(AwaitBrokers(/*lists_transactions=*/false), "the others follow by themselves");
  return {};
}

Status SwitchSource::BecomeStandby() {
  return Enter(SwitchPhase::kStandby);
}

}  // namespace kronika::cmd::mirrors
