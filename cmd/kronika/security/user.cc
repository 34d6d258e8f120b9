// `kronika user`: who can log in with a password.
//
// Main thread. A password is printed only if it was generated here. After `user password` no
// mechanism takes the old one.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdio>

#include "client/admin/access.h"
#include "client/admin/lockout.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/lockout_question.h"
#include "cmd/cli/terminal/password_input.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/cli/watch.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using client::Credentials;

constexpr std::size_t kGeneratedLetters = 24;

std::string MechanismsOf(const Credentials& credentials) {
  std::vector<std::string_view> names;
  for (const auto& [mechanism, iterations] : credentials) names.push_back(Name(mechanism));
  return fmt::format("{}", fmt::join(names, ","));
}

// Empty: there is no such user.
Result<Credentials> CredentialsOf(Cluster& cluster, const std::string& user) {
  KRONIKA_ASSIGN(auto users, client::DescribeUsers(cluster, {user}));
  return users[user];
}

Error NoSuchUser(const std::string& user) {
  return {ErrorCode::kNotFound, "there is no such user; `kronika user list` lists them",
          "user " + user};
}

struct Change {
  std::string user;
  Credentials before;
  Credentials after = {};
  Secret password = {};
};

Status Apply(Cluster& cluster, const Change& change) {
  std::vector<client::CredentialChange> steps;
  for (const auto& [mechanism, iterations] : change.after)
    steps.push_back({mechanism, change.password, iterations});
  for (const auto& [mechanism, iterations] : change.before) {
    if (!change.after.contains(mechanism)) steps.push_back({.mechanism = mechanism});
  }
  return client::ChangeUser(cluster, change.user, std::move(steps));
}

void AwaitChange(Cluster& cluster, const Change& change) {
  const auto& login = cluster.options().security.login;
  if (login && login->user == change.user) {
    std::fputs("kronika: note: the password in your --command-config no longer works\n", stderr);
    return;
  }
  client::AwaitBrokers(cluster, [&](Cluster& broker) {
    return CredentialsOf(broker, change.user).value_or(change.after) == change.after;
  });
}

// An administrator usually may not see the tokens of other users, so none are counted.
void WarnIfTokensRemain(Cluster& cluster, const std::string& user) {
  if (!client::HasDelegationTokensEnabled(cluster)) return;
  PrintMessage("note: any delegation tokens of " + user +
               " stay valid until they expire; docs/reference/security.md#how-tokens-end says how "
               "to end them");
}

// What the options leave out stays as it was `before`.
Result<Credentials> ReadCredentials(const Arguments& arguments, const Credentials& before) {
  Credentials out;
  for (const auto& name : arguments.List("--mechanism")) {
    const auto mechanism = ParseScramMechanism(name);
    if (!mechanism) {
      return Fail(
          ErrorCode::kInvalidArgument,
          "'" + name + "' is neither SCRAM-SHA-256 nor SCRAM-SHA-512; PLAIN works with either",
          "--mechanism");
    }
    out[*mechanism] = before.contains(*mechanism) ? before.at(*mechanism) : kScramIterationsMin;
  }
  if (out.empty()) out = before;
  if (out.empty()) {
    for (const auto mechanism : kScramMechanisms) out[mechanism] = kScramIterationsMin;
  }
  if (!arguments.Has("--iterations")) return out;
  KRONIKA_ASSIGN(const auto number,
                 ReadNumber(arguments, "--iterations",
                            {.first = kScramIterationsMin, .last = kScramIterationsMax}));
  for (auto& [mechanism, iterations] : out) iterations = static_cast<std::int32_t>(number);
  return out;
}

Result<Secret> ChoosePassword(const Arguments& arguments) {
  if (arguments.Has("--password-file") && arguments.Has("--ask-password"))
    return Fail(ErrorCode::kInvalidArgument, "specify either --password-file or --ask-password");
  if (arguments.Has("--password-file")) return ReadPassword(arguments.Text("--password-file"));
  if (arguments.Has("--dry-run")) return Secret();
  if (arguments.Has("--ask-password")) return AskPassword();
  return Secret(RandomLettersAndDigits(kGeneratedLetters));
}

void PrintChange(const Arguments& arguments, Format format, const Change& change,
                 const std::string& result) {
  std::vector<Column> columns{{"USER", "user"}, {"MECHANISMS", "mechanisms"}, {"RESULT", "result"}};
  std::vector<std::string> row{change.user, MechanismsOf(change.after), result};
  std::string sentence = fmt::format("user {} ({}): {}", Printable(row[0]), row[1], result);
  if (!change.password.empty() && !arguments.Has("--password-file") &&
      !arguments.Has("--ask-password")) {
    columns.push_back({"PASSWORD", "password"});
    row.emplace_back(change.password.Reveal());
    sentence += "\npassword, shown only now: " + row.back();
  }
  Table table(std::move(columns));
  table.Add(std::move(row));
  kafka::JsonText json;
  json.BeginObject();
  table.AddFields(json, 0);
  json.EndObject();
  if (ForPeople(format)) {
    PrintLine(sentence);
  } else {
    PrintDocument(format, json.Take());
  }
  std::fflush(stdout);
}

int SetPassword(const Arguments& arguments, bool is_new) {
  const auto setup = ReadClientSetup(arguments);
  if (!setup) return UsageError(setup.error());
  const std::string& user = arguments.Text("USER");
  if (is_new && (user.empty() || user.starts_with("User:")))
    return UsageError({ErrorCode::kInvalidArgument, "specify the user's name, without 'User:'"});
  Cluster cluster(setup->options);
  const auto before = CredentialsOf(cluster, user);
  if (!before) return OperationError(before.error());
  if (!is_new && before->empty()) return OperationError(NoSuchUser(user));
  if (is_new && !before->empty()) {
    return OperationError({ErrorCode::kAlreadyExists,
                           "the user already exists; `kronika user password` sets a new password",
                           "user " + user});
  }
  const auto after = ReadCredentials(arguments, *before);
  if (!after) return UsageError(after.error());
  const auto password = ChoosePassword(arguments);
  if (!password) return UsageError(password.error());
  const Change change{user, *before, *after, *password};
  const std::string done = is_new ? "created" : "changed";
  if (arguments.Has("--dry-run")) {
    PrintChange(arguments, setup->format, change, "would be " + done);
    return kExitOk;
  }
  const Status applied = Apply(cluster, change);
  // A generated password that may be in force must not be lost.
  if (applied || applied.error().code == ErrorCode::kTimedOut)
    PrintChange(arguments, setup->format, change, applied ? done : "outcome unknown");
  if (!applied) return OperationError(applied.error());
  if (!is_new) WarnIfTokensRemain(cluster, user);
  AwaitChange(cluster, change);
  return kExitOk;
}

Status DeleteOne(Cluster& cluster, const std::string& user, bool dry_run) {
  KRONIKA_ASSIGN(const auto before, CredentialsOf(cluster, user));
  if (before.empty()) return std::unexpected(NoSuchUser(user));
  if (dry_run) return client::TryAccessChange(cluster, {.deleted_users = {user}});
  const Change change{user, before};
  KRONIKA_TRY(Apply(cluster, change));
  WarnIfTokensRemain(cluster, user);
  if (const auto acls =
          client::DescribeAcls(cluster, {.principal = "User:" + user, .with_memberships = true});
      acls && !acls->empty()) {
    PrintMessage(
        "note: the ACLs of " + user +
        " remain, and would apply to a new user of that name; `kronika acl remove` removes them" +
        (IsMembership(*acls->rbegin()) ? ", and `kronika user-group remove` its memberships" : ""));
  }
  AwaitChange(cluster, change);
  return {};
}

int UserDelete(const Arguments& arguments, Cluster& cluster, Format format) {
  const bool dry_run = arguments.Has("--dry-run");
  if (const auto& login = cluster.options().security.login;
      login && std::ranges::count(arguments.List("USER"), login->user) > 0) {
    const Status wanted = ConfirmLockout(
        arguments, "this locks you out: you are authenticated as " + login->user +
                       ". Restoring access requires `kronika user create` by another user with "
                       "ALTER on the cluster, or with a client certificate under super_users");
    if (!wanted) return OperationError(wanted.error());
  }
  Table table({{"USER", "user"}, {"RESULT", "result"}});
  int code = kExitOk;
  for (const auto& user : arguments.List("USER")) {
    if (const Status deleted = DeleteOne(cluster, user, dry_run)) {
      table.Add({user, dry_run ? "would be deleted" : "deleted"});
    } else {
      code = OperationError(deleted.error());
    }
  }
  if (!table.empty()) Print(format, table);
  return code;
}

int UserList(const Arguments&, Cluster& cluster, Format format) {
  const auto users = client::DescribeUsers(cluster, {});
  if (!users) return OperationError(users.error());
  Table table({{"USER", "user"},
               {"MECHANISMS", "mechanisms"},
               {"ITERATIONS", "iterations", CellKind::kNumbers, ShownIn::kWide}});
  for (const auto& [user, credentials] : *users) {
    std::vector<std::int32_t> counts;
    for (const auto& [mechanism, iterations] : credentials) counts.push_back(iterations);
    table.Add({user, MechanismsOf(credentials), JoinNumbers(counts)});
  }
  Print(format, table);
  return kExitOk;
}

}  // namespace

CommandList UserCommands() {
  const auto options = WithClientOptions(
      {{.name = "USER", .help = "The user's name", .required = true},
       {.name = "--password-file",
        .value = "FILE",
        .help = "Read the password from this file; - reads standard input"},
       {.name = "--ask-password", .help = "Prompt for the password"},
       {.name = "--mechanism",
        .value = "SCRAM-SHA-256|SCRAM-SHA-512",
        .help =
            "SCRAM mechanisms, replacing the user's existing ones; a new user gets both by default",
        .repeated = true},
       {.name = "--iterations",
        .value = "N",
        .help = "SCRAM iteration count, up to 16384; a new user gets 4096 by default"},
       kDryRunOption});
  return {
      {.noun = "user",
       .verb = "create",
       .help = "Create a user; by default a password is generated and printed once",
       .options = options,
       .run = [](const Arguments& arguments) { return SetPassword(arguments, /*is_new=*/true); }},
      {.noun = "user",
       .verb = "password",
       .help = "Give a user a new password; by default it is generated and printed once",
       .options = options,
       .run = [](const Arguments& arguments) { return SetPassword(arguments, /*is_new=*/false); }},
      {.noun = "user",
       .verb = "delete",
       .help = "Delete users; their ACLs are kept",
       .options = WithClientOptions(
           {{.name = "USER", .help = "The users' names", .required = true, .repeated = true},
            kForceLockoutOption,
            kDryRunOption}),
       .run = &WithCluster<UserDelete>},
      {.noun = "user",
       .verb = "list",
       .help = "List the users that have a password",
       .options = WithClientOptions({kWatchOption}),
       .run = &Watched<UserList>}};
}

}  // namespace kronika::cmd
