// The node file's sources; see node_file.h.
#include "cmd/daemon/node_file.h"

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "base/disk/read_file.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/cli/terminal/printable.h"
#include "config/check.h"
#include "config/data_dirs.h"
#include "metadata/configs/live_configs.h"

namespace kronika::cmd {
namespace {

std::map<std::string, std::string> ReadEnvironment() {
  std::map<std::string, std::string> out;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text(*entry);
    const auto equals = text.find('=');
    if (equals != std::string_view::npos) {
      out.emplace(text.substr(0, equals), text.substr(equals + 1));
    }
  }
  return out;
}

}  // namespace

void PrintConfigWarnings(const config::CheckReport& report, const std::string& path) {
  if (!report.ignored.empty()) PrintMessage(fmt::format("ignoring these settings in {}:", path));
  for (const auto& [name, why] : report.ignored)
    std::fprintf(stderr, "  %s\n", Printable(name + ": " + why).c_str());
  for (const std::string& warning : report.warnings) PrintMessage("warning: " + warning);
}

std::vector<Option> NodeFileOptions() {
  return {{.name = "--config",
           .value = "FILE",
           .help = "The node configuration file (YAML), or an Apache Kafka server.properties",
           .required = true},
          {.name = "--set",
           .value = "KEY=VALUE",
           .help = "Override a key of the node configuration file; can be repeated",
           .repeated = true}};
}

Result<config::Sources> ReadNodeSources(const Arguments& arguments, std::string_view option) {
  config::Sources out{.environment = ReadEnvironment(), .overrides = arguments.List("--set")};
  if (!arguments.Has(option)) return out;
  out.yaml_name = arguments.Text(option);
  KRONIKA_ASSIGN(out.yaml, ReadTextFile(out.yaml_name));
  return out;
}

Result<config::Options> LoadNodeFile(const Arguments& arguments, std::string_view option) {
  KRONIKA_ASSIGN(const auto sources, ReadNodeSources(arguments, option));
  config::CheckReport report = config::CheckSources(sources);
  if (arguments.Has("--bootstrap"))  // that advice has been followed
    std::erase_if(report.warnings, [](const auto& text) { return text.contains("--bootstrap"); });
  PrintConfigWarnings(report, sources.yaml_name);
  if (report.problems.empty()) return std::move(report.options);
  Error first = report.problems.front();
  if (!arguments.Has(option)) {
    first.text += "; without --config FILE, keys come from KRONIKA_<KEY> and --set";
  } else if (report.problems.size() > 1) {
    first.text +=
        fmt::format(" (`kronika config check` lists all {} problems)", report.problems.size());
  }
  return std::unexpected(std::move(first));
}

std::string DescribeListeners(const std::vector<metadata::Listener>& listeners) {
  std::string out;
  for (const auto& each : listeners)
    out += fmt::format("{}{}://{}", out.empty() ? "" : ",", each.name, each.address.Describe());
  return out;
}

int PrintError(const Error& error) {
  PrintMessage(error.Describe());
  return kExitError;
}

std::string AbsoluteDataDir(const config::Options& options) {
  return config::NormalDirectory(options.data_dir);
}

metadata::ConfigMap NodeConfigsOf(const config::Options& options,
                                  const broker::DataDirSpecs& dirs) {
  std::string log_dirs = AbsoluteDataDir(options);
  for (const std::string& path : options.data_dirs.paths) {
    if (std::ranges::count(dirs, path, &broker::DataDirSpec::path) > 0) log_dirs += "," + path;
  }
  const std::string id = std::to_string(options.node_id.value);
  return {{"advertised.listeners", DescribeListeners(options.advertised_listeners)},
          {"broker.id", id},
          {"broker.rack", options.rack},
          {std::string(metadata::kStorageUrlConfig),
           options.storage.configured() ? options.storage.location.Describe() : ""},
          {"listeners", DescribeListeners(options.listeners)},
          {"log.dir", AbsoluteDataDir(options)},
          {"log.dirs", log_dirs},
          {"node.id", id}};
}

}  // namespace kronika::cmd
