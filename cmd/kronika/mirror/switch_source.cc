// See switch_source.h.
#include "cmd/kronika/mirror/switch_source.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/text/name_list.h"
#include "cmd/cli/terminal/wait_notice.h"

namespace kronika::cmd::mirrors {
namespace {

using metadata::SwitchPhase;
using mirror::inspect::Site;

constexpr client::Milliseconds kSwitchPoll{50};

}  // namespace

std::unexpected<Error> WithAdvice(Error error, std::string_view advice) {
  error.text += fmt::format("; {}", advice);
  return std::unexpected(std::move(error));
}

Result<bool> AllowAttempt(const MirrorAdmin& target, const Uuid& link, std::uint64_t attempt) {
  const Status allowed = target.Change({metadata::SwitchAttemptSet{link, attempt}});
  if (allowed || allowed.error().code == ErrorCode::kNotFound) return allowed.has_value();
  return std::unexpected(allowed.error());
}

Status SwitchSource::Enter(SwitchPhase phase) {
  metadata::SiteSwitch wanted = phase == SwitchPhase::kNone ? metadata::SiteSwitch() : own_;
  wanted.phase = phase;
  KRONIKA_TRY(source_.Change({metadata::SiteSwitchSet{.state = wanted, .from = known_}}));
  known_ = std::move(wanted);
  return {};
}

Result<Site> SwitchSource::AwaitBrokers(bool lists_transactions) {
  const client::Moment deadline = client::Now() + source_.wait();
  for (WaitNotice notice;; client::Pause(kSwitchPoll)) {
    KRONIKA_ASSIGN(auto site, source_.Inspect(mirror::inspect::SiteRequest{lists_transactions}));
    // The broker that answers has applied our change before it confirmed it.
    if (site.site_switch != known_)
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
  KRONIKA_TRY(Enter(std::max(known_.phase, SwitchPhase::kDraining)));
  for (WaitNotice notice;;) {
    KRONIKA_ASSIGN(auto site, AwaitBrokers(/*lists_transactions=*/true));
    const bool is_closed = known_.phase == SwitchPhase::kClosed;
    if (site.open_transactions.empty()) {
      if (is_closed) return site;
      KRONIKA_TRY(Enter(SwitchPhase::kClosed));
    } else if (is_closed) {
      // Its first record was under way at the last listing, and its producer is cut off now.
      KRONIKA_TRY(Enter(SwitchPhase::kDraining));
    } else {
      if (client::Now() >= deadline) return site;
      notice({ErrorCode::kBusy, "open transactions: " + FirstNames(site.open_transactions)});
      client::Pause(kSwitchPoll);
    }
  }
}

Result<bool> SwitchSource::IsOwn() {
  KRONIKA_ASSIGN(const auto report, source_.CurrentReport(""));
  if (!report.site_switch.in_progress()) return false;
  if (report.site_switch.attempt != own_.attempt)
    return Fail(ErrorCode::kBusy, "the switch belongs to another command");
  known_ = report.site_switch;
  return true;
}

Status SwitchSource::Reopen() {
  KRONIKA_TRY(Enter(SwitchPhase::kNone));
  IgnoreError(AwaitBrokers(/*lists_transactions=*/false), "the others follow by themselves");
  return {};
}

}  // namespace kronika::cmd::mirrors
