// `kronika mirror switch --cancel`: lets the source of a switch serve its applications again.
#include <fmt/format.h>

#include "cmd/kronika/mirror/reversal.h"
#include "cmd/kronika/mirror/switch_source.h"

namespace kronika::cmd::mirrors {
namespace {

using metadata::SwitchPhase;

// Makes sure that the target is not promoted, now or later. kFenced: it has taken over.
Status PreventPromotion(const Invocation& call) {
  KRONIKA_ASSIGN(const auto target, call.admin.CurrentReport(call.name));
  bool copies =
      !target.links.empty() && target.links.front().link.state != metadata::LinkState::kEnded;
  if (copies && !call.dry_run) {
    KRONIKA_ASSIGN(copies, AllowAttempt(call.admin, target.links.front().link.id, 0));
  }
  if (copies) return {};
  return Fail(ErrorCode::kFenced, "the standby has taken over");
}

Status CheckCancellation(const Invocation& call, const metadata::SiteSwitch& state) {
  const bool is_forced = call.arguments.Has("--force");
  if (state.phase == SwitchPhase::kStandby) {
    if (!is_forced)
      return Fail(ErrorCode::kFenced, "the switch is complete; to undo it, switch back");
    PrintMessage("warning: this opens the listeners of a standby, whose mirrors stay read-only");
    return {};
  }
  if (state.link != call.name)
    return Fail(ErrorCode::kInvalidArgument,
                "the switch in progress is that of link " + state.link);
  const auto target = call.admin.Report(call.name);
  if (target && target->cluster != state.target_cluster && !is_forced)
    return Fail(ErrorCode::kInvalidArgument,
                "--admin must belong to the switch's target, cluster " + state.target_cluster);
  Status prevented = Fail(ErrorCode::kInvalidArgument, "--admin belongs to another cluster");
  if (!target) prevented = std::unexpected(target.error());
  if (target && target->cluster == state.target_cluster) prevented = PreventPromotion(call);
  if (prevented) return {};
  const Error& error = prevented.error();
  if (is_forced) {
    PrintMessage("warning: both clusters may accept writes from now on: " + error.Describe());
    return {};
  }
  if (error.code == ErrorCode::kFenced)
    return WithAdvice(error, "repeat the command without --cancel to complete the switch");
  // No promotion is asked for before the listeners are closed.
  if (state.phase == SwitchPhase::kDraining) {
    PrintMessage(
        "warning: the standby cannot be asked; make sure that nobody has failed over to "
        "it, or both clusters accept writes: " +
        error.Describe());
    return {};
  }
  return WithAdvice(error, "if that cluster is lost, or will never take writes, add --force");
}

// False: there is nothing to take back.
Result<bool> TakeSwitchBack(const Invocation& call, const MirrorAdmin& old) {
  KRONIKA_ASSIGN(const auto report, old.CurrentReport(""));
  const metadata::SiteSwitch& state = report.site_switch;
  if (!state.in_progress()) {
    const auto other = call.admin.Report(call.name);
    if (other && other->site_switch.in_progress())
      return Fail(ErrorCode::kInvalidArgument,
                  "--old-admin must name the source of the switch; swap --admin and --old-admin");
  }
  if (state.phase == SwitchPhase::kNone) return false;
  KRONIKA_TRY(CheckCancellation(call, state));
  if (!call.dry_run) KRONIKA_TRY(SwitchSource(old, state, state).Reopen());
  return true;
}

}  // namespace

Result<int> CancelSwitch(const Invocation& call) {
  const auto old = ReadOldAdmin(call);
  if (!old) return UsageError(old.error());
  KRONIKA_ASSIGN(const bool changed, TakeSwitchBack(call, *old));
  if (!ForPeople(call.format)) {
    kafka::JsonText json = BeginOutcome(call, changed && !call.dry_run);
    json.EndObject();
    PrintDocument(call.format, json.Take());
  } else if (!changed) {
    PrintLine("The cluster of --old-admin has no switch to cancel.");
  } else {
    PrintLine(call.dry_run
                  ? "Would cancel the switch."
                  : "Cancelled the switch. The source takes connections and transactions.");
  }
  return kExitOk;
}

}  // namespace kronika::cmd::mirrors
