// `kronika broker add` and `kronika broker list`, by any live broker's admin port.
//
// Main thread. A broker that was let in joins by itself, also when the command has ended. The same
// command again is a success.
#include "cmd/kronika/cluster/broker_members.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/wait_notice.h"
#include "cmd/cli/watch.h"
#include "cmd/kronika/cluster/admin_port.h"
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

constexpr LineFormat kBrokersReport[] = {
    {R"(\d+)", R"(\S+ \S+ (yes|no) (yes|no) \d+ \d+ \S+ .+)", true}};
constexpr LineFormat kAdditionReport[] = {{"added|known", R"(\S+)", true}, kAnyOtherLine};

// As broker/admin/routes.h tells it; "-" is empty.
struct Member {
  std::string id, address, state, alive, votes, replicas, leads, directory, rack;
  // It has registered, and the controller hears it.
  bool there() const { return !address.empty() && state != "joining" && alive == "yes"; }
};

Result<std::vector<Member>> AskMembers(const AdminAccess& admin) {
  KRONIKA_ASSIGN(const auto answer, AskAdminPort(admin.address, "GET /v1/brokers", admin.security));
  if (answer.status == 404) {
    return Fail(ErrorCode::kUnsupported,
                "the broker's release does not support this command: upgrade it",
                admin.address.Describe());
  }
  if (answer.status != 200) return Fail(ErrorCode::kUnavailable, answer.FirstLine());
  KRONIKA_TRY(CheckReportFormat(answer.body, kBrokersReport, admin.address));
  std::vector<Member> out;
  std::istringstream lines(answer.body);
  for (Member next; lines >> next.id >> next.address >> next.state >> next.alive >> next.votes >>
                    next.replicas >> next.leads >> next.directory;) {
    std::getline(lines >> std::ws, next.rack);
    for (std::string* word : {&next.address, &next.rack}) {
      if (*word == "-") word->clear();
    }
    out.push_back(next);
  }
  return out;
}

Result<Member> AskMember(const Target& target) {
  KRONIKA_ASSIGN(const auto members, AskMembers(target.admin));
  const auto found = std::ranges::find(members, target.broker, &Member::id);
  if (found != members.end()) return *found;
  return Fail(ErrorCode::kNotFound,
              "there is no broker " + target.broker + "; `kronika broker list` lists them");
}

int ShowMembers(const AdminAccess& admin, Format format) {
  const auto members = AskMembers(admin);
  if (!members) return OperationError(members.error());
  Table table({{"BROKER", "broker", CellKind::kNumber},
               {"ADDRESS", "address"},
               {"STATE", "state"},
               {"RACK", "rack"},
               {"ALIVE", "alive", CellKind::kYesOrNo},
               {"VOTES", "votes", CellKind::kYesOrNo},
               {"REPLICAS", "replicas", CellKind::kNumber},
               {"LEADS", "leads", CellKind::kNumber},
               {"DIRECTORY", "directory"}});
  for (const auto& each : *members) {
    table.Add({each.id, each.address, each.state, each.rack, each.alive, each.votes, each.replicas,
               each.leads, each.directory});
  }
  Print(format, table);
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
Error WhyNotThere(const std::vector<Member>& members, const std::string& broker) {
  for (const auto& each : members) {
    if (each.id != broker || each.alive != "yes") continue;
    return {ErrorCode::kUnavailable,
            fmt::format("broker {} is replicating the cluster metadata", broker)};
  }
  return {
      ErrorCode::kUnavailable,
      fmt::format(
          "broker {} was added but has not contacted the cluster yet; make sure that it is running",
          broker)};
}

Status AwaitMember(const AdminAccess& admin, const std::string& broker) {
  WaitNotice notice;
  client::Moment answered = client::Now();
  client::Moment alive = answered;
  for (;;) {
    const auto members = AskMembers(admin);
    if (client::IsDenied(members) || IsBadReport(members)) return std::unexpected(members.error());
    const client::Moment now = client::Now();
    if (members) {
      answered = now;
      for (const auto& each : *members) {
        if (each.id != broker) continue;
        if (each.there()) return {};
        if (each.alive == "yes") alive = now;
      }
    }
    const Error why = members ? WhyNotThere(*members, broker) : members.error();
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
  if (!known && known.error().code != ErrorCode::kNotFound) return OperationError(known.error());
  PrintLine(fmt::format(
      "broker {} {}\n{}", target.broker,
      known ? "is already known to the cluster, as " + known->state : "is new, and would be added",
      kOnlyPreview));
  return kExitOk;
}

int BrokerAdd(const Arguments& arguments) {
  const auto target = ReadTarget(arguments);
  if (!target) return UsageError(target.error());
  std::string query;
  if (arguments.Has("--uuid")) {
    const auto directory = ReadDirectory(arguments);
    if (!directory) return UsageError(directory.error());
    query = "?uuid=" + directory->ToString();
  }
  if (arguments.Has("--dry-run")) return PreviewAddition(*target);
  const auto told = Post(*target, "add" + query, kAdditionReport);
  if (!told) return told.error();
  const std::string& broker = target->broker;
  const bool known = told->starts_with("known ");
  PrintLine(fmt::format("broker {} {}, with directory {}", broker,
                        known ? "was already a member of the cluster" : "was added",
                        told->substr(6, told->find('\n') - 6)));
  if (arguments.Has("--no-wait")) return kExitOk;
  if (const Status joined = AwaitMember(target->admin, broker); !joined)
    return OperationError(joined.error());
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
  return member && member->alive == "no";
}

int PreviewChange(const Target& target, std::string_view act) {
  const auto member = AskMember(target);
  if (!member) return OperationError(member.error());
  PrintLine(fmt::format("broker {} ({}, {}) has {} and leads {}; it would {}\n{}", member->id,
                        member->state, member->alive == "yes" ? "alive" : "not alive",
                        member->replicas + (member->replicas == "1" ? " replica" : " replicas"),
                        member->leads, act, kOnlyPreview));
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
