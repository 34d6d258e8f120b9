// `kronika config`: looks at a node file without starting anything.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <ranges>
#include <utility>

#include "base/crypto/tls_context.h"
#include "base/runtime/asio_loop.h"
#include "broker/shard/journal_set.h"
#include "cmd/cli/command.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/daemon/disks/further_dirs.h"
#include "cmd/daemon/disks/protective_settings.h"
#include "cmd/daemon/login_setup.h"
#include "cmd/daemon/memory.h"
#include "cmd/daemon/node_file.h"
#include "cmd/daemon/shard_count.h"
#include "config/check.h"
#include "config/memory_budget.h"
#include "metadata/identity/identity_file.h"
#include "wal/rocks_kv.h"

namespace kronika::cmd {
namespace {

// An empty data directory proves nothing: the packages and the image come with one.
bool IsBrokersHost(const config::Options& options) {
  std::error_code ignored;
  return !options.data_dir.empty() &&
         std::filesystem::exists(std::filesystem::path(options.data_dir) / metadata::kIdentityFile,
                                 ignored);
}

bool UsesClientTls(const config::Options& options) {
  return options.admin_tls || std::ranges::any_of(options.listeners, [&](const auto& listener) {
           return UsesTls(options.ProtocolOf(listener.name));
         });
}

bool IsDenied(const std::string& path) {
  return ::access(path.c_str(), R_OK) != 0 && errno == EACCES;
}

// A node file may be checked on another machine, or by a user who may not read keys.
Status CheckTlsFiles(const TlsFiles& files, bool needed_here) {
  if (files.certificate.empty()) return {};
  const auto pem = ReadTlsFiles(files);
  if (!pem) {
    const bool denied =
        IsDenied(files.certificate) || IsDenied(files.key) || IsDenied(files.authority);
    if (needed_here && !denied) return std::unexpected(pem.error());
    std::fprintf(stderr, "kronika: note: certificates are not checked: %s\n",
                 pem.error().Describe().c_str());
    return {};
  }
  KRONIKA_ASSIGN(const auto context, TlsContext::Make(*pem, files));
  return context->CheckChainValidNow(files.certificate);
}

// Whether a new directory would get shards from the part of this resource that two of them have.
bool IsEnoughForShards(const config::Options& options, const HostResources& host,
                       std::uint64_t HostResources::* resource) {
  HostResources ample{UINT32_MAX, UINT64_MAX, UINT64_MAX, UINT64_MAX};
  ample.*resource = host.*resource / (*options.shards / 2);
  return ChooseShards(options, ample).shards > 0;
}

void WarnOfTooManyShards(const config::Options& options) {
  const HostResources host = MeasureHost(options);
  if (!IsEnoughForShards(options, host, &HostResources::memory_budget_bytes)) {
    PrintMessage(
        fmt::format("warning: shards: a memory budget of {} MiB is too small for {} shards; lower "
                    "shards, or raise memory_budget_bytes or the memory limit",
                    host.memory_budget_bytes >> 20, *options.shards));
  }
  if (!IsEnoughForShards(options, host, &HostResources::descriptors)) {
    PrintMessage(
        fmt::format("warning: shards: an open file limit of {} is too low for {} shards; lower "
                    "shards, or start the broker with a higher limit",
                    host.descriptors, *options.shards));
  }
}

// None: the store cannot be read, for example by this user.
std::optional<std::uint32_t> ReadStoredShardCount(const std::string& store_folder) {
  AsioLoop loop;
  const auto store = RocksKv::Open({.path = store_folder, .read_only = true}, loop);
  if (!store) return std::nullopt;
  const auto set = broker::JournalSet::Load(**store);
  return set ? std::optional(set->shards) : std::nullopt;
}

void SuggestShards(const config::Options& options, const std::string& file) {
  const std::uint32_t shards = ChooseShards(options, MeasureHost(options)).shards;
  if (shards == 0) return;
  const std::string store_folder = options.data_dir + "/store";
  std::error_code error;
  const bool is_new = !std::filesystem::exists(store_folder + "/CURRENT", error) && !error;
  // With auto, a new directory chooses by itself.
  if (is_new ? !options.shards : ReadStoredShardCount(store_folder) != 0U) return;
  PrintMessage(
      fmt::format("note: this broker has no shards, so one thread serves all its partitions. To "
                  "use more cores, put `{}{}` into the node configuration file and restart the "
                  "broker",
                  config::IsPropertiesFile(file) ? "kronika.shards=" : "shards: ", shards));
}

// A broker starts without an offline directory, so that is only a warning.
Status ReportDataDirs(const config::Options& options) {
  if (options.data_dirs.paths.empty()) return {};
  const auto plan = PreviewDataDirs(options);
  if (!plan) {
    if (plan.error().code == ErrorCode::kInvalidArgument) return std::unexpected(plan.error());
    PrintMessage("note: the further data directories are not checked: " + plan.error().Describe());
    return {};
  }
  for (const std::string& note : plan->notes) PrintMessage("note: at the next start: " + note);
  for (const std::string& path : plan->not_taken)
    PrintMessage("warning: " + DescribeNotTaken(path));
  for (const broker::DataDirSpec& dir : plan->specs | std::views::drop(1)) {
    if (!dir.is_listed) continue;
    PrintMessage(dir.is_online() ? fmt::format("note: data directory {} is usable", dir.path)
                                 : fmt::format("warning: data directory {} is offline: {}",
                                               dir.path, dir.offline_because));
  }
  return {};
}

std::vector<Error> ProblemsOfNodeFile(const Arguments& arguments, std::string_view given) {
  const auto sources = ReadNodeSources(arguments, given);
  if (!sources) return {sources.error()};
  config::CheckReport report = config::CheckSources(*sources);
  PrintConfigWarnings(report, sources->yaml_name);
  const config::Options& options = report.options;
  if (report.problems.empty()) {
    const auto budget = config::DivideMemory(options, UsableMemory());
    if (!budget.warning.empty()) PrintMessage("warning: " + budget.warning);
    if (options.shards.value_or(0) > 0) {
      WarnOfTooManyShards(options);
    } else if (IsBrokersHost(options)) {
      SuggestShards(options, sources->yaml_name);
    }
    if (const Status dirs = ReportDataDirs(options); !dirs) report.problems.push_back(dirs.error());
  }
  const ProtectiveSettings protective(options, sources->yaml_name);
  for (Error& problem : protective.Problems(true)) report.problems.push_back(std::move(problem));
  if (protective.has_new_authorizer()) {
    PrintMessage(
        "warning: with authorizer.class.name the broker does not start unless its cluster enforces "
        "ACLs, which is not checked here; see `kronika rights show`");
  }
  const TlsFiles clients{.certificate = options.tls_certificate,
                         .key = options.tls_key,
                         .authority = options.tls_client_authority};
  const TlsFiles peers{.certificate = options.peer_tls_certificate,
                       .key = options.peer_tls_key,
                       .authority = options.peer_tls_authority};
  for (const auto& [files, used] : {std::pair(clients, UsesClientTls(options)),
                                    std::pair(peers, options.peer_tls != config::PeerTls::kOff)}) {
    if (const Status checked = CheckTlsFiles(files, used && IsBrokersHost(options)); !checked)
      report.problems.push_back(checked.error());
  }
  if (const auto secret = ReadTokenSecret(options); !secret)
    report.problems.push_back(secret.error());
  const std::string& keytab = options.kerberos.keytab;
  if (std::error_code error; !keytab.empty() && !std::filesystem::exists(keytab, error) && !error)
    PrintMessage("warning: kerberos_keytab: " + keytab + " does not exist on this machine");
  return std::move(report.problems);
}

int Check(const Arguments& arguments) {
  const std::string_view given = arguments.Has("FILE") ? "FILE" : "--config";
  if (arguments.Has("FILE") == arguments.Has("--config")) {
    PrintError({ErrorCode::kInvalidArgument,
                "expected one node configuration file: kronika config check FILE"});
    return kExitUsage;
  }
  const std::vector<Error> problems = ProblemsOfNodeFile(arguments, given);
  for (const Error& problem : problems) PrintError(problem);
  if (!problems.empty()) return kExitUsage;
  std::puts("the node configuration file is valid");
  return kExitOk;
}

std::vector<Option> CheckOptions() {
  std::vector<Option> out = NodeFileOptions();
  out.front().required = false;  // --config FILE, as `start` has it
  out.insert(out.begin(), {.name = "FILE", .help = "The node configuration file (YAML)"});
  return out;
}

int Help(const Arguments&) {
  std::fputs(config::HelpText().c_str(), stdout);
  return kExitOk;
}

int Example(const Arguments&) {
  std::fputs(config::ExampleYaml().c_str(), stdout);
  return kExitOk;
}

}  // namespace

CommandList ConfigCommands() {
  return {{.noun = "config",
           .verb = "check",
           .help = "Validate a node configuration file; exit code 2 if it is invalid",
           .options = CheckOptions(),
           .run = &Check},
          {.noun = "config",
           .verb = "keys",
           .help = "List the keys of the node configuration file",
           .run = &Help},
          {.noun = "config",
           .verb = "example",
           .help = "Print an example node configuration file",
           .run = &Example}};
}

}  // namespace kronika::cmd
