// `kronika mirror switch`: moves the applications from a link's source to the cluster that mirrors
// it, and reverses the link. switch_plan.h has the decisions.
//
//   checks ─▶ new transactions wait ─▶ listeners close ─▶ promotion ─▶ reversal ─▶ standby
//
// A refusal before the promotion takes everything back. After an error whose effect is unknown, the
// source stays closed until the command is repeated or cancelled.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/contains.h"
#include "base/plural.h"
#include "base/text/name_list.h"
#include "broker/mirror/promotion.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/cli/terminal/question.h"
#include "cmd/cli/terminal/wait_notice.h"
#include "cmd/kronika/mirror/cutover.h"
#include "cmd/kronika/mirror/report_view.h"
#include "cmd/kronika/mirror/reversal.h"
#include "cmd/kronika/mirror/switch_plan.h"
#include "cmd/kronika/mirror/switch_source.h"

namespace kronika::cmd::mirrors {
namespace {

constexpr client::Milliseconds kObstaclePoll{500};

std::unexpected<Error> WithAdvice(const Error& error, std::string_view advice) {
  return Fail(error.code, fmt::format("{}; {}", error.Describe(), advice));
}

struct SwitchOutcome {
  bool changed = false;
  std::vector<std::string> topics = {};  // that this run promotes
  std::vector<std::string> listeners = {};
  std::vector<std::string> refusals = {};
  std::vector<std::string> notes = {};
  ReversalPlan plan = {};
  mirror::control::Differences differences = {};
  std::int64_t pause_ms = -1;  // from holding back transactions until the target takes writes

  void Note(const std::vector<std::string>& lines, const std::string& prefix = "") {
    for (const std::string& line : lines) {
      if (!Contains(notes, prefix + line)) notes.push_back(prefix + line);
    }
  }
};

class PlannedSwitch {
 public:
  PlannedSwitch(const Invocation& call, const OldSource& old, broker::PromotionRequest promotion,
                client::Milliseconds drain)
      : call_(call), old_(old), promotion_(std::move(promotion)), drain_(drain) {}

  Result<SwitchOutcome> Run() {
    KRONIKA_ASSIGN(const auto target, call_.admin.CurrentReport(call_.name));
    KRONIKA_ASSIGN(const auto source, old_.admin.CurrentReport(""));
    KRONIKA_ASSIGN(const SwitchStep step, FindNextStep(target, source));
    state_ = source.site_switch;
    state_.target_cluster = target.cluster;
    if (step == SwitchStep::kPromote) KRONIKA_TRY(CheckAndPromote());
    out_.listeners = state_.listeners;
    if (!out_.refusals.empty()) out_.plan = {};
    if (step == SwitchStep::kNone || !out_.refusals.empty()) return out_;
    out_.changed = true;
    if (call_.dry_run) return out_;
    if (const Status done = Complete(); !done)
      return WithAdvice(done.error(),
                        "the standby has taken over, so move the applications there, "
                        "and repeat this command to complete the switch");
    return out_;
  }

 private:
  void Progress(std::string_view text) const {
    if (ForPeople(call_.format)) PrintMessage(text);
  }

  Status CheckAndPromote() {
    const bool resumes = state_.in_progress();
    if (const Status checked = Check(); !checked) {
      if (!resumes) return checked;
      return WithAdvice(checked.error(),
                        "an earlier switch is still holding the applications "
                        "back; repeat this command, or add --cancel");
    }
    if (call_.dry_run || (!resumes && !out_.refusals.empty())) return {};
    if (!resumes && !WarnAndAsk(Warning(), call_.arguments.Has("--yes")))
      return Fail(ErrorCode::kInvalidArgument, "nothing was changed");
    SwitchSource source(call_, old_.admin, state_);
    if (out_.refusals.empty()) {
      if (const Status done = CloseAndPromote(source); !done)
        out_.refusals = {done.error().Describe()};
    }
    if (out_.refusals.empty()) return {};
    const Status taken_back = source.TakeBack();
    if (taken_back) {
      out_.Note({"the switch was taken back, and the applications go on at the source"});
    } else if (taken_back.error().code == ErrorCode::kFenced) {
      out_.refusals.clear();  // only the promotion's response was lost
    } else {
      PrintRefusals(out_.refusals);
      return WithAdvice(taken_back.error(),
                        "the source may still be holding the applications "
                        "back; repeat this command, or add --cancel");
    }
    return {};
  }

  std::string Warning() const {
    return fmt::format(
        "this closes the source's {} {} until the next switch, and interrupts its "
        "applications until you move their bootstrap name",
        state_.listeners.size() == 1 ? "listener" : "listeners", fmt::join(state_.listeners, ", "));
  }

  // Changes nothing. Obstacles that may pass are waited for, unless the applications wait too.
  Status Check() {
    KRONIKA_ASSIGN(target_, ReadSite(call_.admin, "standby"));
    KRONIKA_ASSIGN(const auto source, ReadSite(old_.admin, "source", call_.dry_run));
    const client::Moment deadline = client::Now() + call_.admin.wait();
    for (WaitNotice notice;; client::Pause(kObstaclePoll)) {
      KRONIKA_ASSIGN(link_, call_.admin.Link(call_.name));
      KRONIKA_ASSIGN(const auto clients,
                     call_.admin.Inspect(mirror::inspect::ClientsRequest{.link = call_.name}));
      if (!state_.in_progress()) {
        KRONIKA_ASSIGN(state_.listeners,
                       ChooseListeners(source, clients, call_.arguments.List("--listener")));
      }
      KRONIKA_ASSIGN(auto compared, call_.admin.Inspect(mirror::inspect::CompareRequest{
                                        .link = link_.link, .reads_late_records = true}));
      auto [lasting, passing] =
          FindObstacles(link_, clients, compared.differences, promotion_.accept_loss);
      if (lasting.empty() && !passing.empty() && !state_.in_progress() &&
          client::Now() < deadline) {
        notice({ErrorCode::kBusy, passing.front()});
        continue;
      }
      out_.refusals = std::move(lasting);
      out_.refusals.insert(out_.refusals.end(), passing.begin(), passing.end());
      if (!out_.refusals.empty()) return {};
      KRONIKA_ASSIGN(out_.plan, RehearseReversal(call_, old_));
      if (call_.dry_run) NoteDryRun(source, compared);
      NoteNewTopicIds();
      return {};
    }
  }

  void NoteDryRun(const mirror::inspect::Site& source,
                  const mirror::inspect::CompareResponse& compared) {
    for (const auto& topic : link_.topics) {
      if (StillMirrors(topic)) out_.topics.push_back(topic.name);
    }
    out_.differences = compared.differences;
    out_.Note(compared.problems);
    out_.Note(DescribeDifferences(compared.differences, mirror::control::Effect::kLoses));
    out_.Note(DescribeLastingDifferences(compared.differences));
    out_.Note(link_.progress.notes);
    if (source.open_transactions.empty()) return;
    out_.Note(
        {fmt::format("transactions that are open when the switch begins must end within {} "
                     "(--drain-ms); these are open now: {}",
                     SecondsText(drain_.count()), FirstNames(source.open_transactions))});
  }

  void NoteNewTopicIds() {
    std::vector<std::string> names;
    for (const auto& topic : link_.topics) {
      if (StillMirrors(topic) && topic.id != topic.mirror.source_topic) names.push_back(topic.name);
    }
    if (!names.empty())
      out_.Note(
          {"these topics have another id in the standby, so restart their clients when they "
           "move: " +
           FirstNames(names)});
  }

  Status CloseAndPromote(SwitchSource& source) {
    Progress("holding back new transactions, and waiting for the open ones");
    paused_at_ = client::Now();
    KRONIKA_ASSIGN(const auto site, source.DrainAndClose(drain_));
    if (!site.open_transactions.empty()) {
      out_.refusals = {fmt::format(
          "these transactions did not end within {}: {}; raise --drain-ms, or end them with "
          "`kronika txn abort` at the source",
          SecondsText(drain_.count()), FirstNames(site.open_transactions))};
      return {};
    }
    Progress("the source's listeners are closed; promoting the standby");
    promotion_.shared_producer_ids_end = SharedProducerIdsEnd(link_, target_, site);
    KRONIKA_ASSIGN(auto response, call_.admin.Promote(promotion_));
    out_.refusals = response.refusals;
    out_.topics = response.topics;
    out_.Note(NotesOfPromotion(response));
    return {};
  }

  Status Complete() {
    KRONIKA_ASSIGN(auto report, call_.admin.CurrentReport(call_.name));
    if (!report.links.empty()) KRONIKA_TRY(AwaitWritable(call_, report.links.front()));
    if (paused_at_)
      out_.pause_ms =
          std::chrono::duration_cast<client::Milliseconds>(client::Now() - *paused_at_).count();
    Progress("the standby has taken over: move the bootstrap name now; reversing the link");
    KRONIKA_ASSIGN(const auto reversal, PrepareReversal(call_, old_));
    KRONIKA_TRY(Reverse(call_, old_, reversal));
    out_.plan = reversal.plan;
    out_.differences = reversal.remainder.differences;
    out_.Note(reversal.remainder.notes, "link back: ");
    // Until they time out, the members that have moved would keep their groups from being copied.
    KRONIKA_TRY(old_.admin.Inspect(
        mirror::inspect::ClientsRequest{.link = reversal.plan.link.name, .removes_members = true}));
    return SwitchSource(call_, old_.admin, state_).BecomeStandby();
  }

  const Invocation& call_;
  const OldSource& old_;
  broker::PromotionRequest promotion_;
  const client::Milliseconds drain_;
  metadata::SiteSwitch state_;  // its phase is the one at the start of this run
  mirror::inspect::Site target_;
  broker::MirrorLinkReport link_;
  std::optional<client::Moment> paused_at_;
  SwitchOutcome out_;
};

void PrintSwitchText(const Invocation& call, const SwitchOutcome& outcome) {
  for (const std::string& note : outcome.notes) PrintLine("note: " + Printable(note));
  if (!outcome.refusals.empty()) return;
  for (const auto& [name, kept_as] : outcome.plan.copied_anew) {
    PrintLine(
        fmt::format("note: the link back copies all of {}{}", name,
                    kept_as.empty() ? "" : ", and the source keeps its records as " + kept_as));
  }
  if (!outcome.changed) return PrintLine(fmt::format("Link {} is already switched.", call.name));
  const std::string listeners = Printable(fmt::format("{}", fmt::join(outcome.listeners, ", ")));
  if (call.dry_run) {
    return PrintLine(fmt::format("Would switch link {} with {}, and close {} at the source.",
                                 call.name, Plural(outcome.topics.size(), "topic"), listeners));
  }
  PrintLine(fmt::format(
      "Switched link {}{}. The old source is now the standby, and keeps {} closed.", call.name,
      outcome.pause_ms < 0 ? "" : " after a pause of " + SecondsText(outcome.pause_ms), listeners));
  PrintLine("Point the applications' bootstrap name at the cluster that has taken over.");
}

void PrintSwitchJson(const Invocation& call, const SwitchOutcome& outcome) {
  kafka::JsonText json = BeginOutcome(call, outcome.changed && !call.dry_run);
  AddList(json, "topics", outcome.topics);
  AddList(json, "listeners", outcome.listeners);
  AddList(json, "refusals", outcome.refusals);
  AddList(json, "notes", outcome.notes);
  AddReversalFields(json, outcome.plan, outcome.differences);
  AddSeconds(json, "pause_seconds", outcome.pause_ms);
  json.EndObject();
  PrintDocument(call.format, json.Take());
}

// False: there is nothing to take back.
Result<bool> TakeSwitchBack(const Invocation& call, const MirrorAdmin& old) {
  constexpr std::string_view kForceAdvice =
      "if that cluster is lost, or will never take writes, add --force";
  KRONIKA_ASSIGN(const auto report, old.CurrentReport(""));
  const metadata::SiteSwitch& state = report.site_switch;
  if (state.phase == metadata::SwitchPhase::kNone) return false;
  SwitchSource source(call, old, state);
  if (state.closes_listeners() && !call.arguments.Has("--force")) {
    if (state.phase == metadata::SwitchPhase::kStandby)
      return Fail(ErrorCode::kFenced, "the switch is complete; to undo it, switch back");
    const auto target = call.admin.Report(call.name);
    if (!target) return WithAdvice(target.error(), kForceAdvice);
    if (target->cluster != state.target_cluster)
      return Fail(ErrorCode::kInvalidArgument,
                  "--admin must belong to the switch's target, cluster " + state.target_cluster);
    KRONIKA_ASSIGN(const SwitchStep step, FindNextStep(*target, report));
    const Status open = step == SwitchStep::kPromote
                            ? source.CheckNotPromoted()
                            : Fail(ErrorCode::kFenced, "the standby has taken over");
    if (!open) {
      return WithAdvice(open.error(),
                        open.error().code == ErrorCode::kFenced
                            ? "repeat the command without --cancel to complete the switch"
                            : kForceAdvice);
    }
  }
  if (!call.dry_run) KRONIKA_TRY(source.Reopen());
  return true;
}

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

}  // namespace

Result<int> SwitchLink(const Invocation& call) {
  if (call.arguments.Has("--cancel")) return CancelSwitch(call);
  if (call.arguments.Has("--force"))
    return UsageError({ErrorCode::kInvalidArgument, "--force needs --cancel"});
  if (!call.arguments.Has("--source"))
    return UsageError({ErrorCode::kInvalidArgument, "--source is required, unless you --cancel"});
  const auto old = ReadOldSource(call);
  if (!old) return UsageError(old.error());
  auto promotion = ReadPromotion(call);
  if (!promotion) return UsageError(promotion.error());
  promotion->is_switch = true;
  const auto drain_ms = ReadNumber(call.arguments, "--drain-ms", {.first = 0, .last = 3'600'000});
  if (!drain_ms) return UsageError(drain_ms.error());
  KRONIKA_ASSIGN(const auto outcome,
                 PlannedSwitch(call, *old, *promotion, client::Milliseconds(*drain_ms)).Run());
  ForPeople(call.format) ? PrintSwitchText(call, outcome) : PrintSwitchJson(call, outcome);
  PrintRefusals(outcome.refusals);
  return outcome.refusals.empty() ? kExitOk : kExitError;
}

}  // namespace kronika::cmd::mirrors
