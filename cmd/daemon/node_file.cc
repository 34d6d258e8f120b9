// The node file's sources; see node_file.h.
#include "cmd/daemon/node_file.h"

#include <fmt/format.h>

#include <unistd.h>

#include <cstdio>

#include "base/disk/read_file.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/cli/terminal/printable.h"
#include "config/server_properties.h"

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

// A file of Apache Kafka says much that has no meaning here.
void TellIgnored(const std::string& path, const std::string& text) {
  const auto translated = config::FromServerProperties(config::ParseProperties(text));
  if (!translated || translated->ignored.empty()) return;  // what is wrong is told by Load()
  std::fprintf(stderr, "kronika: ignoring these settings in %s:\n", path.c_str());
  for (const auto& [name, why] : translated->ignored)
    std::fprintf(stderr, "  %s\n", Printable(name + ": " + why).c_str());
}

}  // namespace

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
  if (config::IsPropertiesFile(sources.yaml_name)) TellIgnored(sources.yaml_name, sources.yaml);
  auto options = config::Load(sources);
  if (!options && !arguments.Has(option))
    options.error().text += "; without --config FILE, keys come from KRONIKA_<KEY> and --set";
  return options;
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

}  // namespace kronika::cmd
