// `kronika start`: reads the node file and runs the daemon until SIGTERM or SIGINT.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <utility>

#include "cmd/cli/build_info.h"
#include "cmd/cli/command.h"
#include "cmd/daemon/bootstrap_plan.h"
#include "cmd/daemon/bootstrap_runner.h"
#include "cmd/daemon/daemon.h"
#include "cmd/daemon/disks/private_files.h"
#include "cmd/daemon/node_file.h"
#include "cmd/daemon/process/descriptors.h"
#include "cmd/daemon/process/signals.h"
#include "cmd/daemon/shard_count.h"
#include "config/kafka_settings.h"

namespace kronika::cmd {
namespace {

std::string DescribeSecurity(const config::Options& options) {
  std::string insecure = "this machine only";
  if (options.allow_insecure) insecure = "on every address (allow_insecure)";
  if (!options.allow_insecure_on.empty())
    insecure = fmt::format("{} on every address (allow_insecure)",
                           fmt::join(options.allow_insecure_on, " and "));
  if (!options.HasSecurity()) return "none, " + insecure;
  constexpr std::string_view kPeerTls[] = {"off", "accept", "dial", "require"};
  std::string out;
  for (const auto& listener : options.listeners)
    out += fmt::format("{}:{}, ", listener.name, Name(options.ProtocolOf(listener.name)));
  return out + fmt::format("peer_tls {}, admin_tls {}, insecure ports: {}",
                           kPeerTls[std::to_underlying(options.peer_tls)], options.admin_tls,
                           insecure);
}

void LogFirstLine(Log& log, const config::Options& options) {
  const BuildInfo& build = ThisBuild();
  log.Info(
      "kronika {} commit {} built {}; broker {}; listeners {}; admin {}; data {}; durability {}; "
      "security {}",
      build.version, build.commit, build.time, options.node_id.value,
      DescribeListeners(options.listeners), options.admin_listener.Describe(), options.data_dir,
      options.durability, DescribeSecurity(options));
  log.Info("advertising {} to clients", DescribeListeners(options.advertised_listeners));
}

constexpr std::size_t kDescriptorsUsual = 1024;

// Each shard has a journal, two loops and links to a few peers. Each loop opens each directory, in
// which a few removed files are still being truncated.
std::size_t DescriptorsOfShardsAndDirs(const config::Options& options) {
  constexpr std::size_t kBesideJournal = 36;
  constexpr std::size_t kPerDirectory = 32;
  const std::size_t shards = ExpectedShards(options);
  return (shards * (options.journal_files + kBesideJournal)) +
         (options.data_dirs.paths.size() * (shards + kPerDirectory));
}

// The process's descriptors, shared out. A limit that cannot be read is taken for the usual one.
DescriptorShares TakeDescriptors(Log& log, const config::Options& options) {
  const auto limit = RaiseDescriptorLimit();
  if (!limit)
    log.Warn("{}; assuming a limit of {} open files", limit.error().Describe(), kDescriptorsUsual);
  const std::size_t now = limit ? limit->now : kDescriptorsUsual;
  const auto shares =
      ShareDescriptors(now, options.journal_files + DescriptorsOfShardsAndDirs(options));
  log.Info(
      "the open file limit is {} ({} at startup): {} for client connections, {} for segment files",
      now, limit ? limit->before : now, shares.clients, shares.segment_files);
  if (now < kDescriptorsUsual) {
    log.Warn(
        "the open file limit of {} is low; raise the hard limit (ulimit -Hn, LimitNOFILE=) to {} "
        "or more",
        now, kDescriptorsUsual);
  }
  return shares;
}

int ReportUnfinishedBootstrap(const Error& error, const config::Options& options, SpdlogLog& log) {
  if (error.code == ErrorCode::kShutdown) {
    log.Info("stopped; the next start continues the bootstrap");
    return kExitOk;
  }
  if (!options.log_output.file.empty()) log.Error("{}", error.Describe());
  log.Flush();
  PrintError(error);
  return error.code == ErrorCode::kInvalidArgument ? kExitUsage : kExitError;
}

// None: it has to be run again.
std::optional<int> RunDaemon(const config::Options& options, ProcessState& process,
                             const Arguments& arguments) {
  auto log = SpdlogLog::Make({.path = options.log_output.file,
                              .level = options.log_level,
                              .format = options.log_output.format == config::LogFormat::kJson
                                            ? LogFormat::kJson
                                            : LogFormat::kText});
  if (!log) return PrintError(log.error());
  LogFirstLine(**log, options);
  const DescriptorShares descriptors = TakeDescriptors(**log, options);
  const auto demands_login = [&](const auto& each) { return options.DemandsLogin(each.name); };
  if (options.console == config::ConsoleMode::kOpen &&
      options.admin_login == config::AdminLogin::kAuto &&
      !std::ranges::all_of(options.listeners, demands_login)) {
    (*log)->Warn("the console is open: anyone who can connect to {} can read all records",
                 options.admin_listener.Describe());
  }
  if (options.console_changes == config::ConsoleChanges::kAnonymous) {
    (*log)->Warn("console_changes is anonymous{}",
                 options.HasSecurity()
                     ? ", but has no effect, because this broker has security"
                     : ": anyone who can open the console can change and delete topics");
  }
  if (const auto& address = options.schema_registry_listener)
    (*log)->Info("the schema registry's address is {}", address->Describe());
  if (options.sasl_plain_without_tls)
    (*log)->Warn("sasl_plain_without_tls is set: PLAIN passwords can be read on the network");
  for (const auto& [name, why] : options.lost_protections) {
    // Whether that one is honoured depends on the cluster, so health reports it.
    if (name != config::kAuthorizerSetting)
      (*log)->Warn("ignoring the protective setting {}: {}", name, why);
  }
  if (arguments.Has("--bootstrap")) {
    const Status formatted = BootstrapDataDirectory(arguments, options, **log);
    if (!formatted) return ReportUnfinishedBootstrap(formatted.error(), options, **log);
  }
  const bool dev = arguments.Has("--dev");
  std::optional<int> exit_code = Daemon(options, descriptors, std::move(*log), process, dev).Run();
  if (!exit_code && process.signals.IsStopRequested()) exit_code = kExitOk;
  // The broker and its log are closed. A service's job may still wait for a silent broker.
  if (exit_code && process.service_threads.busy()) std::_Exit(*exit_code);
  return exit_code;
}

int Start(const Arguments& arguments) {
  RestrictUmask();
  ProcessState process;
  for (const Option& option : BootstrapOptions()) {
    if (!arguments.Has(option.name) || arguments.Has("--bootstrap")) continue;
    PrintError({ErrorCode::kInvalidArgument, fmt::format("{} requires --bootstrap", option.name)});
    return kExitUsage;
  }
  const auto options = LoadNodeFile(arguments);
  if (!options) {
    PrintError(options.error());
    return kExitUsage;
  }
  process.protective_settings = ProtectiveSettings(*options, arguments.Text("--config"));
  const bool founds_enforced = arguments.Text("--initial-rights") == "enforce";
  if (founds_enforced) process.protective_settings.ExpectInitialEnforcement();
  const auto problems =
      process.protective_settings.Problems(!arguments.Has("--bootstrap") || founds_enforced);
  for (const Error& problem : problems) PrintError(problem);
  if (!problems.empty()) return kExitUsage;
  while (true) {
    if (const auto exit_code = RunDaemon(*options, process, arguments)) return *exit_code;
  }
}

}  // namespace

CommandList StartCommands() {
  std::vector<Option> options = NodeFileOptions();
  options.push_back({.name = "--dev",
                     .help = "Allow changes from the console without authentication on loopback, "
                             "as `kronika dev` does"});
  for (const Option& option : BootstrapOptions()) options.push_back(option);
  options.front().required = false;  // --config
  return {{.noun = "start",
           .help = "Run a broker until SIGTERM or SIGINT, configured by a file or by KRONIKA_<KEY> "
                   "environment variables",
           .options = std::move(options),
           .run = &Start}};
}

}  // namespace kronika::cmd
