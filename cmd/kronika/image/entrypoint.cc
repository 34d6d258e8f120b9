// See entrypoint.h. Main thread, which is the only one: the process becomes `kronika start`.
#include "cmd/kronika/image/entrypoint.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <filesystem>

#include "base/disk/read_file.h"
#include "base/text/split.h"
#include "cmd/cli/small_files.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/daemon/folder_owner.h"
#include "cmd/daemon/node_file.h"
#include "cmd/kronika/image/dedicated_controllers.h"
#include "cmd/kronika/image/earlier_volume.h"
#include "cmd/kronika/image/start_log.h"
#include "cmd/kronika/image/translation.h"
#include "cmd/kronika/image/volume.h"
#include "cmd/kronika/image/zookeeper_claim.h"
#include "config/parts.h"

namespace kronika::cmd {
namespace container {
namespace {

// Returns only if it fails.
Status ReplaceProcess(std::vector<std::string> words) {
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  execvp(words.front().c_str(), pointers.data());
  return FileFailure(words.front());
}

// The vendors' images put the variables over a mounted file.
Result<Settings> ReadContainerSettings(const Arguments& arguments, const Environment& environment) {
  config::Properties file;
  if (arguments.Has("--config")) {
    KRONIKA_ASSIGN(file, config::ReadProperties(arguments.Text("--config")));
  }
  Settings out = ReadVariables(environment, std::move(file));
  for (const std::string& line : arguments.List("--override")) {
    for (const auto& [name, value] : config::ParseProperties(line)) {
      out.properties[name] = value;
      out.origins[name] = name;
    }
  }
  return out;
}

Result<std::string> FindDataDirectory(const Arguments& arguments, const Settings& settings,
                                      const Environment& environment) {
  if (const auto own = environment.find("KRONIKA_DATA_DIR"); own != environment.end())
    return ChooseVolume({.own = own->second});
  const std::string log_dirs = settings.Get("log.dirs") + "," + settings.Get("log.dir");
  const auto parts = config::PartsOf(log_dirs);
  KRONIKA_ASSIGN(const auto mounts, ReadFileBytes("/proc/self/mounts"));
  return ChooseVolume({.own = arguments.Text("--data-dir"),
                       .log_dirs = {parts.begin(), parts.end()},
                       .vendors = arguments.List("--vendor-dir"),
                       .mounts = mounts});
}

Result<std::vector<std::string>> FindFurtherDirectories(const Settings& settings,
                                                        const std::string& first) {
  const std::string log_dirs =
      settings.Get(settings.Get("log.dirs").empty() ? "log.dir" : "log.dirs");
  const auto parts = config::PartsOf(log_dirs);
  KRONIKA_ASSIGN(const auto mounts, ReadFileBytes("/proc/self/mounts"));
  auto further = ChooseFurtherVolumes(
      {.own = first, .log_dirs = {parts.begin(), parts.end()}, .mounts = mounts}, first);
  for (const std::string_view entry : parts) {
    if (parts.size() > 1 && entry != first && std::ranges::count(further, entry) == 0)
      PrintMessage(fmt::format(
          "warning: ignoring {} in log.dirs, because no volume is mounted there", entry));
  }
  return further;
}

Status CheckPlan(const StartPlan& plan) {
  for (const std::string& problem : plan.problems) PrintProblem(problem);
  if (!plan.problems.empty())
    return Fail(ErrorCode::kInvalidArgument,
                "the broker was not started. The variable for a property a.b is KAFKA_A_B, and for "
                "kronika.key it is KRONIKA_KEY; see docs/reference/containers.md");
  const auto text = ReadFileBytes(plan.options.data_dir + "/identity");
  if (!text) return {};
  // The broker reports a damaged file, with advice.
  const auto identity = metadata::DecodeIdentity(*text);
  return identity ? CheckAccessUnchanged(plan.access, *identity) : Status();
}

// Only verifiers are written, not the passwords.
Status WriteInitialAccess(const std::string& path, const InitialAccess& initial) {
  metadata::FoundingAccess access;
  for (const auto& [name, password] : initial.passwords) {
    KRONIKA_ASSIGN(const auto verifiers, metadata::NewAdministrator(name, Secret(password)));
    access.users.insert(access.users.end(), verifiers.begin(), verifiers.end());
  }
  return WriteSmallFile(path, metadata::AccessLines(access));
}

// It will hold private keys, in a folder that other users may share.
Status MakePrivateDirectory(const std::string& path) {
  std::error_code absent;
  std::filesystem::remove_all(path, absent);
  return mkdir(path.c_str(), 0700) == 0 ? Status() : FileFailure(path);
}

bool IsListening(std::uint16_t port) {
  for (const auto& [table, digits] : {std::pair{"/proc/net/tcp", 8}, {"/proc/net/tcp6", 32}}) {
    const std::string row = fmt::format(":{:04X} {:0{}}:0000 0A ", port, 0, digits);
    if (ReadFileBytes(table, {.bytes_max = 64 << 20}).value_or("").contains(row)) return true;
  }
  return false;
}

// Testcontainers and scripts wait for one of these phrases of Kafka's log. A child prints them once
// the broker has opened its last client port, which it does only when it is ready, and the initial
// topics exist.
void AnnounceWhenReady(const StartPlan& plan) {
  const config::Options& options = plan.options;
  constexpr useconds_t kPollMicroseconds = 20'000;
  const pid_t broker = getpid();
  if (fork() != 0) return;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  while (getppid() == broker && !IsListening(options.listeners.back().address.port))
    usleep(kPollMicroseconds);
  if (getppid() == broker) CreateInitialTopics(plan.topics, options.cluster_peers.size());
  if (getppid() == broker)
    std::printf(
        "kronika: ready. For tools that wait for Kafka's log: Transitioning from RECOVERY "
        "to RUNNING; [KafkaServer id=%d] started (kafka.server.KafkaServer); Kafka Server "
        "started\n",
        options.node_id.value);
  std::fflush(stdout);
  _exit(0);
}

Status StartFromSettings(Settings settings, const Surroundings& surroundings) {
  const StartPlan plan = PlanStart(std::move(settings), surroundings);
  for (const std::string& note : plan.notes) PrintMessage(note);
  if (!plan.problems.empty() && HasEntry(surroundings.data_dir, "identity")) {
    PrintMessage(
        "warning: this volume has the data of a cluster. Do not empty it, whatever the advice "
        "below says; go back to the settings with which it last ran, such as its replication "
        "factor");
  }
  KRONIKA_TRY(CheckPlan(plan));
  PrintMessage("the data directory is " + plan.options.data_dir);
  KRONIKA_TRY(BecomeOwnerOf(plan.options.data_dir));
  KRONIKA_TRY(MakePrivateDirectory(surroundings.run_dir));
  for (const auto& [path, content] : plan.files) KRONIKA_TRY(WriteSmallFile(path, content));
  std::vector<std::string> words = {"kronika", "start", "--config", plan.config_path,
                                    "--bootstrap"};
  if (!plan.cluster_id.empty()) words.push_back("--cluster-id=" + plan.cluster_id);
  if (plan.access.enforces_acls) words.emplace_back("--initial-rights=enforce");
  if (!plan.access.passwords.empty()) {
    KRONIKA_TRY(WriteInitialAccess(surroundings.run_dir + "/users", plan.access));
    words.push_back("--initial-users=" + surroundings.run_dir + "/users");
  }
  KRONIKA_TRY(MarkVolume(plan.options.data_dir));
  if (plan.controllers && !HasEntry(plan.options.data_dir, "identity"))
    KRONIKA_TRY(AwaitDedicatedController(*plan.controllers));
  if (plan.zookeeper) {
    ZooKeeperClaim claim(*plan.zookeeper, plan.options.data_dir);
    KRONIKA_TRY(claim.Acquire());
    KRONIKA_TRY(claim.KeepWhileRunning());
  }
  AnnounceWhenReady(plan);
  return ReplaceProcess(std::move(words));
}

// Runs this command again as the owner of a vendor's directory. Succeeds if that does not apply.
Status RestartAsVendorUser(const std::string& directory) {
  std::vector<std::string> words = CommandToBecomeVendorUser(directory);
  if (words.empty()) return {};
  KRONIKA_ASSIGN(const auto own, ReadFileBytes("/proc/self/cmdline"));
  for (const std::string_view word : SplitAt(own, '\0')) words.emplace_back(word);
  PrintMessage(fmt::format("switching to the user who owns {}", directory));
  return ReplaceProcess(std::move(words));
}

// On a volume to which they do not apply.
Status IgnoreSettings(const Settings& settings, const std::string& directory) {
  if (const auto protective = FindProtectiveVariables(settings); !protective.empty()) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("{} would be ignored, because an earlier image created {}, so clients "
                            "could do more or less data would be kept. Replace them with KRONIKA_* "
                            "variables and `kronika config set` (docs/reference/containers.md), or "
                            "remove them. The volume was not changed",
                            fmt::join(protective, ", "), directory));
  }
  for (const auto& [property, variable] : settings.origins)
    PrintMessage(
        fmt::format("warning: ignoring {}, because an earlier image created {}; use "
                    "KRONIKA_* variables, or an empty volume",
                    variable, directory));
  return {};
}

Status StartContainer(const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto sources, ReadNodeSources({}, ""));
  KRONIKA_ASSIGN(auto settings, ReadContainerSettings(arguments, sources.environment));
  if (const auto port = DedicatedControllerPort(settings))
    return ReplaceProcess({"kronika-controller", *port});
  KRONIKA_ASSIGN(const auto directory, FindDataDirectory(arguments, settings, sources.environment));
  const bool own =
      directory == arguments.Text("--data-dir") || sources.environment.contains("KRONIKA_DATA_DIR");
  if (own && (settings.properties.empty() || IgnoresVendorSettings(directory))) {
    KRONIKA_TRY(IgnoreSettings(settings, directory));
    return ReplaceProcess({arguments.Text("--otherwise")});
  }
  KRONIKA_TRY(RestartAsVendorUser(directory));
  KRONIKA_ASSIGN(auto further_dirs, FindFurtherDirectories(settings, directory));
  utsname system{};
  uname(&system);
  return StartFromSettings(
      std::move(settings),
      {.environment = sources.environment,
       .host_name = system.nodename,
       .read_file = [](const std::string& path) { return ReadFileBytes(path); },
       .data_dir = directory,
       .further_dirs = std::move(further_dirs),
       .run_dir =
           fmt::format("{}/kronika-{}-{}", arguments.Text("--run-dir"), system.nodename, getpid()),
       .admin_listener = arguments.Text("--admin-listener"),
       .peer_listener = arguments.Text("--peer-listener")});
}

int RunEntrypoint(const Arguments& arguments) {
  const Error error = StartContainer(arguments).error();
  PrintError(error);
  return error.code == ErrorCode::kInvalidArgument ? kExitUsage : kExitError;
}

}  // namespace
}  // namespace container

CommandList EntrypointCommands() {
  return {{.noun = "entrypoint",
           .help = "For the container image: start a broker from the variables of a Kafka image",
           .options = {{.name = "--data-dir",
                        .value = "DIR",
                        .help = "The image's own volume",
                        .required = true},
                       {.name = "--vendor-dir",
                        .value = "DIR",
                        .help = "The data directory of a Kafka image; repeatable",
                        .repeated = true},
                       {.name = "--run-dir",
                        .value = "DIR",
                        .help = "Where to put generated files",
                        .required = true},
                       {.name = "--admin-listener",
                        .value = "HOST:PORT",
                        .help = "The admin port of a broker without security",
                        .required = true},
                       {.name = "--peer-listener",
                        .value = "HOST:PORT",
                        .help = "The inter-broker port of a single broker",
                        .required = true},
                       {.name = "--otherwise",
                        .value = "PROGRAM",
                        .help = "What to run if no Kafka settings apply",
                        .required = true},
                       {.name = "--config", .value = "FILE", .help = "A mounted server.properties"},
                       {.name = "--override",
                        .value = "NAME=VALUE",
                        .help = "Override a property; repeatable",
                        .repeated = true}},
           .run = &container::RunEntrypoint}};
}

}  // namespace kronika::cmd
