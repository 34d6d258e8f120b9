// `kronika broker add` and `kronika broker list`, by any live broker's admin port.
//
// Main thread. A broker that was let in joins by itself, also when the command has ended. The same
// command again is a success.
#include "cmd/kronika/cluster/broker_members.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/plural.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/wait_notice.h"
#include "cmd/cli/watch.h"
#include "cmd/kronika/admin/report_table.h"
#include "cmd/kronika/cluster/broker_target.h"

namespace kronika::cmd {
namespace {

using client::Milliseconds;

constexpr Milliseconds kJoinPoll{250};
// Who is not started meanwhile joins later.
constexpr Milliseconds kAwayMax{60'000};
// The broker that is asked may be stopped, or be started again.
constexpr Milliseconds kJoinSilenceMax{30'000};

constexpr std::string_view kOnlyPreview =
    "nothing was changed; the cluster validates the request only without --dry-run, and may still "
    "reject it";

using Member = api::BrokerEntry;

Result<api::Brokers> AskMembers(const AdminAccess& admin) {
  KRONIKA_ASSIGN(auto all, CallAdmin(admin, route::kBrokers, {}, kPlainRefusal));
  if (all.brokers.empty()) return BadReport("names no broker", admin.address);
  return all;
}

// Empty: the cluster has no such broker.
Result<std::optional<Member>> AskMember(const Target& target) {
  KRONIKA_ASSIGN(const auto all, AskMembers(target.admin));
  const auto found = std::ranges::find(all.brokers, target.id, &Member::id);
  return found == all.brokers.end() ? std::nullopt : std::optional(*found);
}

int ShowMembers(const AdminAccess& admin, Format format) {
  const auto all = AskMembers(admin);
  if (!all) return OperationError(all.error());
  Print(format, TableOf(all->brokers, {{"BROKER", "broker", CellKind::kNumber},
                                       {"ADDRESS", "address"},
                                       {"STATE", "state"},
                                       {"RACK", "rack"},
                                       {"ALIVE", "alive", CellKind::kYesOrNo},
                                       {"VOTES", "votes", CellKind::kYesOrNo},
                                       {"REPLICAS", "replicas", CellKind::kNumber},
                                       {"LEADS", "leads", CellKind::kNumber},
                                       {"DIRECTORY", "directory"}}));
  return kExitOk;
}

int BrokerList(const Arguments& arguments) {
  const auto admin = ReadAdmin(arguments);
  if (!admin) return UsageError(admin.error());
  const auto format = ParseFormat(arguments.Text("--format"));
  if (!format) return UsageError(format.error());
  return OnceOrWatch(arguments, *format, [&] { return ShowMembers(*admin, *format); });
}

// What a new broker is waited for.
Error WhyNotThere(bool alive, const std::string& broker) {
  if (alive) {
    return {ErrorCode::kUnavailable,
            fmt::format("broker {} is replicating the cluster metadata", broker)};
  }
  return {
      ErrorCode::kUnavailable,
      fmt::format(
          "broker {} was added but has not contacted the cluster yet; make sure that it is running",
          broker)};
}

Status AwaitMember(const Target& target) {
  WaitNotice notice;
  client::Moment answered = client::Now();
  client::Moment alive = answered;
  for (;;) {
    const auto known = AskMember(target);
    if (client::IsDenied(known) || IsBadReport(known)) return std::unexpected(known.error());
    const client::Moment now = client::Now();
    const Member member = known.value_or(std::nullopt).value_or(Member{});
    // It has registered, and the controller hears it.
    if (member.alive && !member.address.empty() && member.state != "joining") return {};
    if (known) answered = now;
    if (member.alive) alive = now;
    const Error why = known ? WhyNotThere(member.alive, target.broker) : known.error();
    if (now - answered > kJoinSilenceMax || now - alive > kAwayMax) {
      return Fail(
          ErrorCode::kTimedOut,
          why.text + "; it joins automatically once it connects: check with `kronika broker list`");
    }
    notice(why);
    client::Pause(kJoinPoll);
  }
}

int PreviewAddition(const Target& target) {
  const auto known = AskMember(target);
  if (!known) return OperationError(known.error());
  PrintLine(fmt::format("broker {} {}\n{}", target.broker,
                        *known ? "is already known to the cluster, as " + (*known)->state
                               : "is new, and would be added",
                        kOnlyPreview));
  return kExitOk;
}

int BrokerAdd(const Arguments& arguments) {
  const auto target = ReadTarget(arguments);
  if (!target) return UsageError(target.error());
  api::AddRequest request{.broker = target->id};
  if (arguments.Has("--uuid")) {
    const auto directory = ReadDirectory(arguments);
    if (!directory) return UsageError(directory.error());
    request.directory = *directory;
  }
  if (arguments.Has("--dry-run")) return PreviewAddition(*target);
  const auto added = CallAdmin(target->admin, route::kAddBroker, request, kPlainRefusal);
  if (!added) return ChangeError(added.error());
  const std::string& broker = target->broker;
  PrintLine(fmt::format("broker {} {}, with directory {}", broker,
                        added->was_member ? "was already a member of the cluster" : "was added",
                        added->directory.ToString()));
  if (arguments.Has("--no-wait")) return kExitOk;
  if (const Status joined = AwaitMember(*target); !joined) return OperationError(joined.error());
  PrintLine(
      fmt::format("broker {0} has joined. New topics use it; `kronika cluster balance` shows when "
                  "it gets its share of existing partitions",
                  broker));
  return kExitOk;
}

}  // namespace

Result<bool> IsKnownDead(const Target& target) {
  const auto member = AskMember(target);
  if (IsBadReport(member)) return std::unexpected(member.error());
  return member && *member && !(*member)->alive;
}

int PreviewChange(const Target& target, std::string_view act) {
  const auto known = AskMember(target);
  if (!known) return OperationError(known.error());
  const std::optional<Member>& member = *known;
  if (!member) {
    return OperationError({ErrorCode::kNotFound, "there is no broker " + target.broker +
                                                     "; `kronika broker list` lists them"});
  }
  PrintLine(fmt::format("broker {} ({}, {}) has {} and leads {}; it would {}\n{}", target.broker,
                        member->state, member->alive ? "alive" : "not alive",
                        Plural(member->replicas, "replica"), member->leads, act, kOnlyPreview));
  return kExitOk;
}

CommandList BrokerMemberCommands() {
  return {{.noun = "broker",
           .verb = "add",
           .help = "Add a new broker to the cluster, after `kronika format --add`",
           .options = WithAdminOptions(
               {{.name = "BROKER", .help = "The new broker's id", .required = true},
                {.name = "--uuid",
                 .value = "UUID",
                 .help = "Id of its data directory, as printed by `kronika format`; defaults to "
                         "the directory that is requesting to join"},
                {.name = "--no-wait", .help = "Do not wait until it has joined"},
                kDryRunOption}),
           .run = &BrokerAdd},
          {.noun = "broker",
           .verb = "list",
           .help = "List the brokers with their state, replicas and leaders",
           .options = WithAdminOptions({kFormatOption, kWatchOption}),
           .run = &BrokerList}};
}

}  // namespace kronika::cmd
