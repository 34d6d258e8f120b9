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

#include "base/plural.h"
#include "base/rng.h"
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
constexpr client::Milliseconds kTakeOverPoll{100};

constexpr std::string_view kInterruptionAdvice =
    "the source may still be holding the applications back; repeat this command, or add --cancel";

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
      if (!std::ranges::contains(notes, prefix + line)) notes.push_back(prefix + line);
    }
  }
};

class PlannedSwitch {
 public:
  PlannedSwitch(const Invocation& call, const OldSource& old, broker::PromotionRequest promotion,
                client::Milliseconds drain)
      : call_(call), old_(old), promotion_(std::move(promotion)), drain_(drain) {}

  const SwitchOutcome& outcome() const { return out_; }

  Status Run() {
    const auto source = old_.admin.CurrentReport("");
    if (!source)
      return WithAdvice(source.error(), "if the source is lost, use `kronika mirror failover`");
    found_ = source->site_switch;
    const auto target = call_.admin.CurrentReport(call_.name);
    if (!target) return ErrorBeforeChanges(target.error());
    KRONIKA_ASSIGN(const SwitchStep step, FindNextStep(*target, *source));
    state_ = found_;
    state_.target_cluster = target->cluster;
    state_.link = call_.name;
    state_.attempt = promotion_.switch_attempt;
    if (step == SwitchStep::kPromote) KRONIKA_TRY(CheckAndPromote());
    out_.listeners = state_.listeners;
    if (!out_.refusals.empty()) out_.plan = {};
    if (step == SwitchStep::kNone || !out_.refusals.empty()) return {};
    out_.changed = true;
    if (!has_promoted_ && (step == SwitchStep::kReverse || !call_.dry_run))
      out_.Note(
          {"the standby had taken over already, so the notes of that promotion are not shown; "
           "they may have named clients to restart"});
    if (call_.dry_run) return {};
    const Status done = Complete();
    if (done) return {};
    return WithAdvice(done.error(),
                      "the standby has taken over, so move the applications there, "
                      "and repeat this command to complete the switch");
  }

 private:
  Status ErrorBeforeChanges(const Error& error) const {
    return found_.in_progress() ? WithAdvice(error, kInterruptionAdvice) : std::unexpected(error);
  }

  Status CheckAndPromote() {
    const bool resumes = found_.in_progress();
    if (const Status checked = Check(); !checked) return ErrorBeforeChanges(checked.error());
    if (call_.dry_run || (!resumes && !out_.refusals.empty())) return {};
    if (!resumes && !WarnAndAsk(Warning(), call_.arguments.Has("--yes")))
      return Fail(ErrorCode::kInvalidArgument, "nothing was changed");
    KRONIKA_ASSIGN(const auto latest, old_.admin.CurrentReport(""));
    if (latest.site_switch != found_)
      return Fail(ErrorCode::kBusy, "another command is switching this link; nothing was changed");
    // From here on, the promotion of an earlier run can no longer succeed.
    const auto is_allowed = AllowAttempt(call_.admin, link_.link.id, state_.attempt);
    if (!is_allowed) return ErrorBeforeChanges(is_allowed.error());
    if (!*is_allowed) {
      out_.refusals.clear();
      return resumes ? Status() : Fail(ErrorCode::kBusy, "another command has just ended the link");
    }
    SwitchSource source(old_.admin, found_, state_);
    const Status done =
        out_.refusals.empty() ? CloseAndPromote(source) : source.Enter(found_.phase);
    if (!done) out_.refusals.push_back(done.error().Describe());
    if (out_.refusals.empty()) return {};
    const Status taken_back = TakeBack(source);
    if (taken_back) return {};
    PrintRefusals(out_.refusals);
    if (taken_back.error().code == ErrorCode::kFenced)
      return WithAdvice(taken_back.error(), "repeat this command to complete the switch");
    return WithAdvice(taken_back.error(), kInterruptionAdvice);
  }

  Status TakeBack(SwitchSource& source) {
    KRONIKA_ASSIGN(const bool is_own, source.IsOwn());
    if (!is_own) return {};
    // Until this run has asked for a promotion, the applications need not wait for a lost target.
    const auto is_unpromoted = AllowAttempt(call_.admin, link_.link.id, 0);
    if (!is_unpromoted && has_asked_to_promote_) return std::unexpected(is_unpromoted.error());
    if (!is_unpromoted.value_or(true)) {
      if (!has_asked_to_promote_)
        return Fail(ErrorCode::kFenced, "another command has promoted the standby, or failed over");
      out_.refusals.clear();  // only the promotion's response was lost
      return {};
    }
    KRONIKA_TRY(source.Reopen());
    out_.Note({"the switch was taken back, and the applications go on at the source"});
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
    KRONIKA_ASSIGN(target_, call_.admin.Inspect(mirror::inspect::SiteRequest{}));
    KRONIKA_ASSIGN(const auto source,
                   old_.admin.Inspect(mirror::inspect::SiteRequest{call_.dry_run}));
    const client::Moment deadline = client::Now() + call_.admin.wait();
    for (WaitNotice notice;; client::Pause(kObstaclePoll)) {
      KRONIKA_ASSIGN(link_, call_.admin.Link(call_.name));
      KRONIKA_ASSIGN(const auto clients,
                     call_.admin.Inspect(mirror::inspect::ClientsRequest{.link = call_.name}));
      if (!found_.in_progress()) {
        KRONIKA_ASSIGN(state_.listeners,
                       ChooseListeners(source, clients, call_.arguments.List("--listener")));
      }
      const mirror::inspect::CompareRequest request{
          .link = link_.link,
          .reads_late_records = true,
          .reads_producers = call_.dry_run,
          .shared_producer_ids_end = SharedProducerIdsEnd(link_, target_, source)};
      KRONIKA_ASSIGN(auto compared, call_.admin.Inspect(request));
      // A switch waits for these.
      std::erase_if(compared.differences, [](const auto& each) {
        return each.kind == mirror::control::DifferenceKind::kOpenTransaction;
      });
      if (!promotion_.follows_deletions) KeepDeletedRecords(compared.differences);
      auto [lasting, passing] =
          FindObstacles(link_, target_, clients, compared, promotion_.accept_loss);
      if (lasting.empty() && !passing.empty() && !found_.in_progress() &&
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
      NoteSuspectListener();
      return {};
    }
  }

  void NoteDryRun(const mirror::inspect::Site& source,
                  const mirror::inspect::CompareResponse& compared) {
    for (const auto& topic : link_.topics) {
      if (StillMirrors(topic)) out_.topics.push_back(topic.name);
    }
    out_.differences = compared.differences;
    out_.Note(DescribeDifferences(compared.differences, mirror::control::Effect::kLoses));
    out_.Note(DescribeDifferences(compared.differences, mirror::control::Effect::kDeletes));
    out_.Note(DescribeDifferences(compared.differences, mirror::control::Effect::kRestarts));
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

  void NoteSuspectListener() {
    for (const auto& [name, address] : target_.listeners) {
      if (!std::ranges::contains(old_.link_back.bootstrap, address) ||
          !std::ranges::contains(state_.listeners, name))
        continue;
      out_.Note(
          {fmt::format("--source is the standby's listener {}; if the applications use it too, "
                       "the next switch cannot close it",
                       name)});
    }
  }

  Status CloseAndPromote(SwitchSource& source) {
    PrintMessage(
        "holding back new transactions; if this command is interrupted, the applications wait "
        "until you repeat or cancel it");
    paused_at_ = client::Now();
    KRONIKA_ASSIGN(const auto site, source.DrainAndClose(drain_));
    if (!site.open_transactions.empty()) {
      out_.refusals = {fmt::format(
          "these transactions did not end within {}: {}; raise --drain-ms, or end them with "
          "`kronika txn abort` at the source",
          SecondsText(drain_.count()), FirstNames(site.open_transactions))};
      return {};
    }
    PrintMessage("the source's listeners are closed; promoting the standby");
    promotion_.shared_producer_ids_end = SharedProducerIdsEnd(link_, target_, site);
    has_asked_to_promote_ = true;
    KRONIKA_ASSIGN(auto response, call_.admin.Promote(promotion_));
    // A repeated request finds the link ended, and has nothing to report.
    has_promoted_ = response.refusals.empty() && (!response.topics.empty() || link_.topics.empty());
    out_.refusals = response.refusals;
    out_.topics = response.topics;
    out_.Note(NotesOfPromotion(response));
    return {};
  }

  // A link that is gone has been reversed by another run.
  Status AwaitTakeOver() const {
    const client::Moment deadline = client::Now() + call_.admin.wait();
    for (;; client::Pause(kTakeOverPoll)) {
      KRONIKA_ASSIGN(const auto report, call_.admin.Report(call_.name));
      if (report.links.empty()) return {};
      const auto unwritable = UnwritablePartitions(call_, report.links.front());
      if (unwritable.empty()) return {};
      if (client::Now() >= deadline)
        return Fail(ErrorCode::kTimedOut,
                    "these partitions do not accept writes yet: " + FirstNames(unwritable));
    }
  }

  Status Complete() {
    KRONIKA_TRY(AwaitTakeOver());
    if (paused_at_)
      out_.pause_ms =
          std::chrono::duration_cast<client::Milliseconds>(client::Now() - *paused_at_).count();
    PrintMessage("the standby has taken over: move the bootstrap name now; reversing the link");
    KRONIKA_ASSIGN(const auto reversal, PrepareReversal(call_, old_));
    // After a failover, the old source may have records that were never copied.
    if (!has_promoted_ && !reversal.plan.kept.empty() &&
        !WarnAndAsk(ReversalWarning(reversal), call_.arguments.Has("--yes")))
      return Fail(ErrorCode::kInvalidArgument, "the link was not reversed");
    KRONIKA_TRY(Reverse(call_, old_, reversal));
    out_.plan = reversal.plan;
    out_.differences = reversal.remainder.differences;
    out_.Note(reversal.remainder.notes, "link back: ");
    // Until they time out, the members that have moved would keep their groups from being copied.
    KRONIKA_TRY(old_.admin.Inspect(
        mirror::inspect::ClientsRequest{.link = reversal.plan.link.name, .removes_members = true}));
    KRONIKA_ASSIGN(const auto source, old_.admin.CurrentReport(""));
    if (!source.site_switch.in_progress()) return {};
    return SwitchSource(old_.admin, source.site_switch, source.site_switch)
        .Enter(metadata::SwitchPhase::kStandby);
  }

  const Invocation& call_;
  const OldSource& old_;
  broker::PromotionRequest promotion_;
  const client::Milliseconds drain_;
  metadata::SiteSwitch found_;  // at the start of this run
  metadata::SiteSwitch state_;  // of this run, but for the phase
  bool has_asked_to_promote_ = false;
  bool has_promoted_ = false;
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
  promotion->switch_attempt = SystemEntropy() | 1;
  const auto drain_ms = ReadNumber(call.arguments, "--drain-ms", {.first = 0, .last = 3'600'000});
  if (!drain_ms) return UsageError(drain_ms.error());
  PlannedSwitch planned(call, *old, *promotion, client::Milliseconds(*drain_ms));
  const Status done = planned.Run();
  const SwitchOutcome& outcome = planned.outcome();
  if (!done) {
    for (const std::string& note : outcome.notes) PrintMessage("note: " + note);
    return std::unexpected(done.error());
  }
  ForPeople(call.format) ? PrintSwitchText(call, outcome) : PrintSwitchJson(call, outcome);
  PrintRefusals(outcome.refusals);
  return outcome.refusals.empty() ? kExitOk : kExitError;
}

}  // namespace kronika::cmd::mirrors
