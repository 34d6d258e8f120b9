// The steps of a reversal, and `kronika mirror reverse`; see reversal.h.
#include "cmd/kronika/mirror/reversal.h"

#include <fmt/format.h>

#include <span>
#include <utility>

#include "base/plural.h"
#include "base/text/name_list.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/cli/terminal/question.h"
#include "cmd/kronika/mirror/report_view.h"

namespace kronika::cmd::mirrors {
namespace {

using mirror::control::DifferenceKind;
using mirror::inspect::SentAcl;

// These keep a request below the admin port's limit of 1 MiB.
constexpr std::size_t kRequestTopicsMax = 500;
constexpr std::size_t kRequestPartitionsMax = 10'000;
constexpr std::size_t kRequestAclsMax = 100;

Status ReadOldEnds(const MirrorAdmin& old, const broker::MirrorLinkReport& link,
                   ReversalFacts& facts) {
  mirror::inspect::EndsRequest request;
  for (const auto& topic : link.topics) {
    if (!StillMirrors(topic)) request.topics.push_back(topic.name);
    if (request.topics.size() < kRequestTopicsMax && &topic != &link.topics.back()) continue;
    KRONIKA_ASSIGN(const auto found, old.Inspect(std::exchange(request, {})));
    for (const auto& each : found) facts.old_topics[each.name] = each;
  }
  return {};
}

Result<SwitchTraces> ReadSwitchTraces(const MirrorAdmin& cluster,
                                      const std::vector<broker::LateRecords>& tails,
                                      std::optional<Uuid> link) {
  SwitchTraces out;
  std::span left(tails);
  do {
    const auto asked = left.first(std::min(left.size(), kRequestTopicsMax));
    left = left.subspan(asked.size());
    const mirror::inspect::MarkersRequest request{{asked.begin(), asked.end()},
                                                  std::exchange(link, std::nullopt)};
    KRONIKA_ASSIGN(const auto found, cluster.Inspect(request));
    for (const auto& each : found.ranges) out.markers[{each.topic, each.partition}] = each;
    for (const auto& each : found.switches) out.switched_at_ms[each.topic] = each.at_ms;
    out.now_ms = found.now_ms;
  } while (!left.empty());
  return out;
}

Result<Remainder> CompareForReversal(const MirrorAdmin& old, const ReversalPlan& plan) {
  KRONIKA_ASSIGN(auto compared,
                 old.Inspect(mirror::inspect::CompareRequest{.link = plan.link, .reverses = true}));
  Remainder out{KeepRemaining(plan, std::move(compared.differences)), std::move(compared.problems)};
  for (const auto& lines : {DescribeDifferences(out.differences, mirror::control::Effect::kBlocks),
                            DescribeDifferences(out.differences, mirror::control::Effect::kLoses),
                            DescribeDifferences(out.differences, mirror::control::Effect::kPending),
                            DescribeLastingDifferences(out.differences)})
    out.notes.insert(out.notes.end(), lines.begin(), lines.end());
  return out;
}

// Returns those of `grants` that the link has copied.
Result<mirror::inspect::RevokeResponse> RevokeCopies(const MirrorAdmin& current, const Uuid& link,
                                                     std::span<const SentAcl> grants,
                                                     bool dry_run) {
  mirror::inspect::RevokeResponse out;
  while (!grants.empty()) {
    const auto asked = grants.first(std::min(grants.size(), kRequestAclsMax));
    grants = grants.subspan(asked.size());
    KRONIKA_ASSIGN(const auto found, current.Inspect(mirror::inspect::RevokeRequest{
                                         link, {asked.begin(), asked.end()}, dry_run}));
    out.copies.insert(out.copies.end(), found.copies.begin(), found.copies.end());
    out.possible = found.possible;
  }
  return out;
}

// The link back would otherwise bring them back to the cluster that has revoked them.
Status FindRevokedCopies(const Invocation& call, const OldSource& old, Reversal& out) {
  if (!out.deletes_link || !out.plan.link.copies_acls()) return {};
  const auto grants = old.admin.Inspect(mirror::inspect::GrantsRequest{out.plan.link});
  const Uuid& link = out.facts.current.links.front().link.id;
  auto found =
      grants ? RevokeCopies(call.admin, link, *grants, true) : std::unexpected(grants.error());
  if (!found && found.error().code == ErrorCode::kUnsupported) {
    out.remainder.notes.emplace_back(
        "one cluster's release cannot find the ACLs that the old source has revoked since the "
        "link last copied them; remove those in the cluster that took over");
    return {};
  }
  if (!found) return std::unexpected(std::move(found).error());
  const DifferenceKind kind =
      found->possible ? DifferenceKind::kRevokedHere : DifferenceKind::kRevokedCopyStays;
  mirror::control::Differences named;
  for (const SentAcl& each : found->copies)
    named.push_back({kind, mirror::control::AclText(each.acl)});
  if (found->possible) out.revoked = std::move(found->copies);
  std::ranges::move(DescribeDifferences(named, EffectOf(kind)),
                    std::back_inserter(out.remainder.notes));
  std::ranges::move(named, std::back_inserter(out.remainder.differences));
  return {};
}

Status CheckWayBack(const MirrorAdmin& old, const metadata::MirrorLink& link) {
  KRONIKA_ASSIGN(auto check, old.Check({.link = link, .access_only = true}));
  if (!check.missing_rights.empty())
    check.refusals.push_back("the new source must grant " + FirstNames(check.missing_rights));
  if (check.refusals.empty()) return {};
  return Fail(ErrorCode::kInvalidArgument, "nothing was changed: " + check.refusals.front());
}

// Returns the id of the link back. It is paused, so that it does not touch the topics meanwhile.
Result<Uuid> PrepareLinkBack(const MirrorAdmin& old, const ReversalPlan& plan) {
  if (!plan.link.id.IsZero()) {
    KRONIKA_TRY(old.Change({metadata::MirrorLinkPaused{.link = plan.link.id, .paused = true}}));
    return plan.link.id;
  }
  if (plan.obsolete_link)
    KRONIKA_TRY(old.Change({metadata::MirrorLinkDeleted{*plan.obsolete_link}}));
  KRONIKA_TRY(old.Change({metadata::MirrorLinkCreated{.link = plan.link}}));
  const auto is_new = [&](const auto& report) { return report.link.id != plan.obsolete_link; };
  KRONIKA_ASSIGN(const auto created, old.Await(plan.link.name, client::Now() + old.wait(), is_new));
  if (!is_new(created))
    return Fail(ErrorCode::kTimedOut, "the old source does not show the new link");
  return created.link.id;
}

Status CarryOutReversal(const MirrorAdmin& old, const ReversalPlan& plan) {
  KRONIKA_ASSIGN(const Uuid link, PrepareLinkBack(old, plan));
  metadata::Records records;
  std::size_t partitions = 0;
  for (metadata::MirrorBegun begun : plan.begun) {
    begun.mirror.link = link;
    partitions += begun.mirror.begins_at.size();
    records.emplace_back(std::move(begun));
    if (records.size() < kRequestTopicsMax && partitions < kRequestPartitionsMax) continue;
    KRONIKA_TRY(old.Change(std::exchange(records, {})));
    partitions = 0;
  }
  if (!records.empty()) KRONIKA_TRY(old.Change(records));
  for (const auto& keep : plan.kept) KRONIKA_TRY(old.Inspect(keep));
  KRONIKA_TRY(old.Inspect(mirror::inspect::AdoptRequest{.link = link, .removes_revoked = true}));
  return old.Change({metadata::MirrorLinkPaused{.link = link, .paused = false}});
}

void PrintReversal(const Invocation& call, const ReversalPlan& plan, const Remainder& remainder,
                   bool changed) {
  if (ForPeople(call.format)) {
    Table table({{"TOPIC"}, {"COPY"}, {"KEPT-AS"}});
    for (const std::string& name : plan.continued) table.Add({name, "new records", ""});
    for (const auto& [name, kept_as] : plan.copied_anew) table.Add({name, "all records", kept_as});
    Print(call.format, table);
    for (const std::string& note : remainder.notes) PrintLine("note: " + Printable(note));
    if (!changed) return PrintLine(fmt::format("Link {} is already reversed.", call.name));
    if (call.dry_run) return PrintLine(fmt::format("Would reverse link {}.", call.name));
    return PrintLine(
        fmt::format("Reversed link {}; follow it with `kronika mirror status {} --admin {}`.",
                    call.name, plan.link.name, call.arguments.Text("--old-admin")));
  }
  kafka::JsonText json = BeginOutcome(call, changed && !call.dry_run);
  AddReversalFields(json, plan, remainder.differences);
  AddList(json, "notes", remainder.notes);
  json.EndObject();
  PrintDocument(call.format, json.Take());
}

Result<ReversalFacts> ReadBothClusters(const Invocation& call, const OldSource& old) {
  ReversalFacts facts{.wanted = old.link_back};
  KRONIKA_ASSIGN(facts.current, call.admin.Report(call.name));
  KRONIKA_ASSIGN(facts.old, old.admin.Report(""));
  return facts;
}

}  // namespace

// One cluster's credentials are never sent to the other.
Result<MirrorAdmin> ReadOldAdmin(const Invocation& call) {
  auto address = HostPort::Parse(call.arguments.Text("--old-admin"));
  if (!address) return Fail(address.error().code, address.error().text, "--old-admin");
  Arguments old;
  old.Add(kCommandConfigOption.name, call.arguments.Text("--old-command-config"));
  KRONIKA_ASSIGN(auto security, ReadSecurity(old));
  return MirrorAdmin(AdminAccess{std::move(*address), std::move(security)}, call.admin.wait());
}

Result<OldSource> ReadOldSource(const Invocation& call) {
  KRONIKA_ASSIGN(auto admin, ReadOldAdmin(call));
  KRONIKA_ASSIGN(auto link, ReadLinkSettings(call.arguments));
  if (call.arguments.Has("--old-link")) link.name = call.arguments.Text("--old-link");
  return OldSource{std::move(admin), std::move(link)};
}

Result<Reversal> PrepareReversal(const Invocation& call, const OldSource& old) {
  Reversal out;
  ReversalFacts& facts = out.facts;
  KRONIKA_ASSIGN(facts, ReadBothClusters(call, old));
  const auto* forward = facts.current.links.empty() ? nullptr : &facts.current.links.front();
  if (forward != nullptr) {
    KRONIKA_TRY(ReadOldEnds(old.admin, *forward, facts));
    const auto tails = FindPossibleMarkers(facts);
    KRONIKA_ASSIGN(facts.old_traces, ReadSwitchTraces(old.admin, tails, std::nullopt));
    KRONIKA_ASSIGN(facts.current_traces, ReadSwitchTraces(call.admin, tails, forward->link.id));
  }
  KRONIKA_ASSIGN(out.plan, PlanReversal(facts));
  out.changes_old = out.plan.link.state == metadata::LinkState::kPaused ||
                    !out.plan.begun.empty() || !out.plan.kept.empty();
  out.deletes_link = forward != nullptr && forward->link.state == metadata::LinkState::kEnded;
  if (!out.changes_old) return out;
  KRONIKA_TRY(CheckWayBack(old.admin, out.plan.link));
  KRONIKA_ASSIGN(out.remainder, CompareForReversal(old.admin, out.plan));
  KRONIKA_TRY(FindRevokedCopies(call, old, out));
  return out;
}

Result<ReversalPlan> RehearseReversal(const Invocation& call, const OldSource& old) {
  KRONIKA_ASSIGN(auto facts, ReadBothClusters(call, old));
  if (facts.current.links.empty()) return std::unexpected(NoSuchLink(call.name));
  broker::MirrorLinkReport& forward = facts.current.links.front();
  KRONIKA_TRY(ReadOldEnds(old.admin, forward, facts));
  forward.link.state = metadata::LinkState::kEnded;
  for (broker::MirrorTopicReport& topic : forward.topics) {
    for (auto& partition : topic.partitions) partition.ended = true;
    if (!StillMirrors(topic)) continue;
    topic.mirror.state = metadata::MirrorState::kPromoted;
    for (auto& partition : topic.partitions) partition = {.copied_end = 0, .ended = true};
    facts.old_topics[topic.name] = {.name = topic.name, .id = topic.mirror.source_topic};
  }
  KRONIKA_ASSIGN(auto plan, PlanReversal(facts));
  KRONIKA_TRY(CheckWayBack(old.admin, plan.link));
  return plan;
}

std::string ReversalWarning(const Reversal& reversal) {
  const ReversalPlan& plan = reversal.plan;
  std::string out =
      fmt::format("cluster {} will refuse producers of {}", reversal.facts.old.cluster,
                  Plural(plan.continued.size() + plan.copied_anew.size(), "topic"));
  std::vector<std::string> names;
  for (const auto& keep : plan.kept) names.push_back(keep.new_name);
  if (!names.empty()) {
    out +=
        "; those that differ from their copy are copied again, and their present records are "
        "kept as " +
        FirstNames(names);
  }
  for (const auto effect : {mirror::control::Effect::kPending, mirror::control::Effect::kLoses}) {
    for (const std::string& line : DescribeDifferences(reversal.remainder.differences, effect))
      out += "; " + Printable(line);
  }
  return out;
}

Status Reverse(const Invocation& call, const OldSource& old, const Reversal& reversal) {
  if (!reversal.revoked.empty()) {
    KRONIKA_TRY(RevokeCopies(call.admin, reversal.facts.current.links.front().link.id,
                             reversal.revoked, /*dry_run=*/false));
  }
  if (reversal.changes_old) KRONIKA_TRY(CarryOutReversal(old.admin, reversal.plan));
  if (!reversal.deletes_link) return {};
  return call.admin.Change(
      {metadata::MirrorLinkDeleted{reversal.facts.current.links.front().link.id}});
}

void AddReversalFields(kafka::JsonText& json, const ReversalPlan& plan,
                       const mirror::control::Differences& differences) {
  AddList(json, "continued", plan.continued);
  json.Key("copied_anew");
  json.BeginArray();
  for (const auto& [name, kept_as] : plan.copied_anew) {
    json.BeginObject();
    AddField(json, "topic", name);
    json.Key("kept_as");
    kept_as.empty() ? json.Null() : json.Value(kept_as);
    json.EndObject();
  }
  json.EndArray();
  AddField(json, "differences", DifferencesTable(differences));
}

Result<int> ReverseLink(const Invocation& call) {
  const auto old = ReadOldSource(call);
  if (!old) return UsageError(old.error());
  KRONIKA_ASSIGN(const auto reversal, PrepareReversal(call, *old));
  if (!call.dry_run) {
    if (reversal.changes_old && !WarnAndAsk(ReversalWarning(reversal), call.arguments.Has("--yes")))
      return Fail(ErrorCode::kInvalidArgument, "nothing was changed");
    if (const Status done = Reverse(call, *old, reversal); !done)
      return Fail(done.error().code,
                  done.error().Describe() + "; repeat the command to complete the reversal");
  }
  PrintReversal(call, reversal.plan, reversal.remainder,
                reversal.changes_old || reversal.deletes_link);
  return kExitOk;
}

}  // namespace kronika::cmd::mirrors
