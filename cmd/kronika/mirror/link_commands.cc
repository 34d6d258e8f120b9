// `kronika mirror create`, `status`, `pause`, `resume` and `delete`; see invocation.h.
#include <fmt/format.h>

#include <algorithm>

#include "base/plural.h"
#include "base/text/name_list.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/kronika/mirror/invocation.h"
#include "cmd/kronika/mirror/report_view.h"
#include "services/mirror/inspect_messages.h"
#include "services/mirror/switch_messages.h"

namespace kronika::cmd::mirrors {
namespace {

using mirror::inspect::CheckResponse;

constexpr client::Milliseconds kTopicsWait{10'000};

CheckResponse CompareWithExisting(metadata::MirrorLink wanted,
                                  const broker::MirrorLinkReport& existing) {
  const metadata::MirrorLink& link = existing.link;
  CheckResponse out{.source_cluster = link.source_cluster};
  for (const auto& topic : existing.topics) out.topics.push_back(topic.name);
  wanted.id = link.id;
  wanted.state = link.state;
  wanted.ended_topics = link.ended_topics;
  if (wanted.source_cluster.empty()) wanted.source_cluster = link.source_cluster;
  // A reversal's narrowed scope has no flag of its own.
  if (wanted.narrows_acls() && link.narrows_acls()) wanted.acls = link.acls;
  if (link.state == metadata::LinkState::kEnded) {
    out.refusals.push_back(fmt::format(
        "link {0} has ended; choose another name, or run `kronika mirror delete {0}`", link.name));
  } else if (wanted.narrows_acls() && link.acls == metadata::AclScope::kAll) {
    out.refusals.push_back(fmt::format(
        "link {} already exists and copies all ACLs, which cannot be changed; add --all-acls, or "
        "choose another name",
        link.name));
  } else if (wanted != link) {
    out.refusals.push_back(fmt::format(
        "link {} already exists with other settings, which cannot be changed; choose another name",
        link.name));
  } else if (link.state == metadata::LinkState::kPaused) {
    out.notes.push_back(
        fmt::format("the link is paused; run `kronika mirror resume {}`", link.name));
  }
  return out;
}

Result<CheckResponse> CheckNewLink(const Invocation& call, const metadata::MirrorLink& link) {
  KRONIKA_ASSIGN(auto check, call.admin.Check({.link = link}));
  if (!check.missing_rights.empty())
    check.blockers.push_back("the source must grant " + FirstNames(check.missing_rights));
  for (const std::string& blocker : check.blockers) {
    if (call.arguments.Has("--force")) {
      check.notes.push_back(blocker);
    } else {
      check.refusals.push_back(blocker + " (--force creates the link anyway)");
    }
  }
  return check;
}

Status AwaitFirstTopics(const Invocation& call, CheckResponse& check) {
  const auto has_all = [&](const broker::MirrorLinkReport& link) {
    return std::ranges::all_of(
        check.topics, [&](const auto& name) { return FindTopicReport(link, name) != nullptr; });
  };
  const auto link = call.admin.Await(call.name, client::Now() + kTopicsWait, has_all);
  if (IsBadReport(link)) return std::unexpected(link.error());
  if (link && has_all(*link)) return {};
  check.notes.push_back(fmt::format(
      "not all topics have been created yet; see `kronika mirror status {}`", call.name));
  if (link) std::ranges::copy(link->progress.problems, std::back_inserter(check.notes));
  return {};
}

void PrintCreation(const Invocation& call, const CheckResponse& check, bool existed) {
  if (!ForPeople(call.format)) {
    kafka::JsonText json = BeginOutcome(call, !existed && !call.dry_run && check.refusals.empty());
    AddField(json, "source_cluster_id", check.source_cluster);
    AddList(json, "topics", check.topics);
    AddList(json, "missing_rights", check.missing_rights);
    AddList(json, "refusals", check.refusals);
    AddList(json, "notes", check.notes);
    json.EndObject();
    return PrintDocument(call.format, json.Take());
  }
  for (const auto& right : check.missing_rights)
    PrintLine("missing at the source: " + Printable(right));
  for (const auto& note : check.notes) PrintLine("note: " + Printable(note));
  if (!check.refusals.empty()) return;
  if (existed) return PrintLine(fmt::format("Link {} already exists.", call.name));
  PrintLine(Printable(fmt::format("{} link {} from cluster {} with {}{}{}.",
                                  call.dry_run ? "Would create" : "Created", call.name,
                                  check.source_cluster, Plural(check.topics.size(), "topic"),
                                  check.topics.empty() ? "" : ": ", FirstNames(check.topics))));
}

int PrintLinkChange(const Invocation& call, bool changed, std::string_view outcome) {
  if (ForPeople(call.format)) {
    PrintLine(fmt::format("Link {} {}.", call.name, outcome));
    return kExitOk;
  }
  kafka::JsonText json;
  json.BeginObject();
  AddField(json, "link", call.name);
  AddField(json, "changed", changed);
  json.EndObject();
  PrintDocument(call.format, json.Take());
  return kExitOk;
}

Result<int> SetPaused(const Invocation& call, bool paused) {
  KRONIKA_ASSIGN(const auto before, call.admin.Link(call.name));
  // Sent in any case, since this broker's metadata may be stale.
  KRONIKA_TRY(call.admin.Change({metadata::MirrorLinkPaused{before.link.id, paused}}));
  const bool changed = (before.link.state == metadata::LinkState::kPaused) != paused;
  return PrintLinkChange(
      call, changed,
      fmt::format("is {} {}", changed ? "now" : "already", paused ? "paused" : "active"));
}

}  // namespace

Result<int> CreateLink(const Invocation& call) {
  auto link = ReadLinkSettings(call.arguments);
  if (!link) return UsageError(link.error());
  KRONIKA_ASSIGN(const auto before, call.admin.Report(call.name));
  const bool existed = !before.links.empty();
  CheckResponse check;
  if (existed) {
    check = CompareWithExisting(*link, before.links.front());
  } else {
    KRONIKA_ASSIGN(check, CheckNewLink(call, *link));
  }
  if (!existed && check.refusals.empty() && !call.dry_run) {
    link->source_cluster = check.source_cluster;
    KRONIKA_TRY(call.admin.Change({metadata::MirrorLinkCreated{.link = *link}}));
    KRONIKA_TRY(AwaitFirstTopics(call, check));
  }
  PrintCreation(call, check, existed);
  PrintRefusals(check.refusals);
  return check.refusals.empty() ? kExitOk : kExitError;
}

Result<int> ShowLinks(const Invocation& call) {
  KRONIKA_ASSIGN(const auto report, call.admin.Report(call.name));
  if (!call.name.empty() && report.links.empty()) return std::unexpected(NoSuchLink(call.name));
  if (ForPeople(call.format)) {
    PrintData(
        StatusText(report, call.arguments.Has("--partitions") || call.format == Format::kWide));
  } else {
    PrintDocument(call.format, StatusJson(report));
  }
  const auto healthy = [](const auto& link) { return ListProblems(link).empty(); };
  const bool is_fine =
      std::ranges::all_of(report.links, healthy) && !report.site_switch.in_progress();
  return is_fine ? kExitOk : kExitUnhealthy;
}

Result<int> PauseLink(const Invocation& call) {
  return SetPaused(call, true);
}

Result<int> ResumeLink(const Invocation& call) {
  return SetPaused(call, false);
}

Result<int> DeleteLink(const Invocation& call) {
  KRONIKA_ASSIGN(const auto report, call.admin.Report(call.name));
  if (report.links.empty()) return PrintLinkChange(call, false, "does not exist");
  if (!call.arguments.Has("--force")) {
    KRONIKA_ASSIGN(const auto site, call.admin.Inspect(mirror::inspect::SiteRequest{}));
    if (std::ranges::contains(site.switched_links, call.name))
      return Fail(ErrorCode::kInvalidArgument,
                  "an interrupted switch still has to reverse this link; repeat `kronika mirror "
                  "switch`, or add --force if the old source is lost");
  }
  KRONIKA_TRY(call.admin.Change({metadata::MirrorLinkDeleted{report.links.front().link.id}}));
  // Lost and late records are not reported anywhere from now on.
  for (const auto& problem : ListProblems(report.links.front()))
    PrintMessage("warning: " + problem);
  return PrintLinkChange(call, true, "was deleted");
}

}  // namespace kronika::cmd::mirrors
