// `kronika cluster recover`: a new generation from the brokers that are left (safety rule B14).
//
//   survey ─▶ plan ─▶ the operator's word ─▶ hold all ─▶ survey ─▶ plan ─▶ begin on each
//
// Main thread. Nothing changes before the operator's word. The second plan is made of brokers that
// stand still; if it gives up more than the first, the operator is asked again.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdio>
#include <iostream>

#include "base/text/normal_path.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/input_lines.h"
#include "cmd/kronika/cluster/broker_target.h"
#include "cmd/kronika/cluster/recovery_report.h"
#include "cmd/kronika/cluster/survivor_ports.h"

namespace kronika::cmd {
namespace {

using broker::RecoveryPlan;

void Tell(std::string_view text) {
  std::fflush(stdout);
  fmt::print(stderr, "kronika: {}\n", text);
}

Result<RecoveryPlan> PlanOf(const std::vector<broker::Survey>& surveys, Generation generation) {
  SeededRng rng(SystemEntropy());
  return broker::PlanRecovery(surveys, generation, rng);
}

Status CheckAllAreAsked(const RecoveryPlan& plan) {
  if (plan.unasked.empty()) return {};
  return Fail(
      ErrorCode::kInvalidArgument,
      fmt::format(
          "broker {} is alive but is not included in the recovery: add its admin port to --admin, "
          "as in --admin HOST:PORT,HOST:PORT. To recover without its data, stop it",
          IdList(plan.unasked)));
}

// `abandoned` has the values of --abandon-dir.
Status CheckDirsAreBackOrAbandoned(const RecoveryPlan& plan,
                                   const std::vector<std::string>& abandoned) {
  std::vector<std::string> missing;
  for (const broker::OfflineDirectory& dir : plan.offline) {
    const std::string name = NameOfOfflineDir(dir);
    const auto is_named = [&](const std::string& given) { return IsSamePath(given, name); };
    if (std::ranges::none_of(abandoned, is_named)) missing.push_back(name);
  }
  if (missing.empty()) return {};
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("offline data directories may have records that this recovery would "
                          "lose: mount their disks, and run the command again. If they are lost "
                          "for good, add --abandon-dir {}",
                          fmt::join(missing, " --abandon-dir ")));
}

bool Confirms(const RecoveryPlan& plan, InputLines& input) {
  const std::string words = plan.given_up.empty() ? "recover" : "give up " + IdList(plan.given_up);
  std::fflush(stdout);
  fmt::print(stderr, "\nThis cannot be undone. To continue, type: {}\n> ", words);
  std::string typed;
  if (!input.Next(typed).value_or(false)) std::fputc('\n', stderr);
  const auto squeezed = [](std::string text) {
    std::erase_if(text, [](char letter) { return letter == ' ' || letter == '\t'; });
    return text;
  };
  return squeezed(typed) == squeezed(words);
}

int Interrupted(const Error& error) {
  OperationError(error);
  Tell("the recovery is incomplete, and brokers may still be quarantined: run this command again");
  return kExitError;
}

int CarryOut(SurvivorPorts& ports, const RecoveryPlan& confirmed,
             const std::vector<std::string>& abandoned, Format format, InputLines& input) {
  const Generation generation = confirmed.image->generation;
  const auto surveys = ports.Hold(confirmed.survivors, generation);
  if (!surveys) return Interrupted(surveys.error());
  const auto plan = PlanOf(*surveys, generation);
  if (!plan) return Interrupted(plan.error());
  if (const Status back = CheckDirsAreBackOrAbandoned(*plan, abandoned); !back)
    return Interrupted(back.error());
  if (const std::string worse = broker::WhatGotWorse(confirmed, *plan); !worse.empty()) {
    Tell("the brokers are now paused, and the plan has changed: " + worse);
    PrintPlan(format, *plan, {});
    if (!Confirms(*plan, input)) return Interrupted({ErrorCode::kInvalidArgument, "not confirmed"});
  }
  if (const Status begun = ports.Begin(plan->survivors, *plan->image); !begun)
    return Interrupted(begun.error());
  const std::string outcome = OutcomeOf(*plan);
  ForPeople(format) ? PrintLine(outcome) : Tell(outcome);
  return kExitOk;
}

int Recover(const Arguments& arguments) {
  const auto addresses = ParseAddresses(arguments.Text("--admin"), "--admin");
  if (!addresses) return UsageError(addresses.error());
  const auto security = ReadSecurity(arguments);
  if (!security) return UsageError(security.error());
  const auto format = ParseFormat(arguments.Text("--format"));
  if (!format) return UsageError(format.error());
  SurvivorPorts ports(*addresses, *security);
  const auto surveys = ports.SurveyAll();
  if (!surveys) return OperationError(surveys.error());
  const auto plan = PlanOf(*surveys, broker::NextGeneration(*surveys));
  if (!plan) return OperationError(plan.error());
  if (const Status all = CheckAllAreAsked(*plan); !all) return OperationError(all.error());
  PrintPlan(*format, *plan, ports.unreached());
  const bool dry_run = arguments.Has("--dry-run");
  const std::vector<std::string>& abandoned = arguments.List("--abandon-dir");
  if (!plan->needed || (dry_run && abandoned.empty())) return kExitOk;
  if (const Status back = CheckDirsAreBackOrAbandoned(*plan, abandoned); !back) {
    std::fflush(stdout);
    return OperationError(back.error());
  }
  if (dry_run) return kExitOk;
  InputLines input(std::cin, [](std::string_view) {});
  if (Confirms(*plan, input)) return CarryOut(ports, *plan, abandoned, *format, input);
  Tell("not confirmed; nothing was changed");
  return kExitError;
}

}  // namespace

CommandList RecoverCommands() {
  const Option abandon{
      .name = "--abandon-dir",
      .value = "ID:PATH",
      .help = "Recover without this offline data directory of a broker; repeatable",
      .repeated = true};
  std::vector<Option> options = WithAdminOptions({abandon, kDryRunOption, kFormatOption});
  Option& admin = *std::ranges::find(options, "--admin", &Option::name);
  admin.value = "HOST:PORT,...";
  admin.help =
      "Admin addresses of all surviving brokers; defaults to KRONIKA_ADMIN, then the current "
      "profile";
  return {{.noun = "cluster",
           .verb = "recover",
           .help = "Recover the cluster from the surviving brokers after a permanent loss of "
                   "quorum; may lose records",
           .options = std::move(options),
           .run = &Recover}};
}

}  // namespace kronika::cmd
