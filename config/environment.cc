// See environment.h.
#include "config/environment.h"

#include <fmt/format.h>

#include <algorithm>

#include "config/options.h"
#include "config/parts.h"
#include "config/property_advice.h"
#include "metadata/configs/topic_configs.h"

namespace kronika::config {
namespace {

constexpr std::string_view kEnvironmentPrefix = "KRONIKA_";

// Read by the client commands, or by the scripts that build and test the broker.
constexpr std::string_view kOtherVariables[] = {
    "admin",        "bin",  "brokers",   "command_config", "earlier", "faults",
    "fresh_inside", "jobs", "kafka_jar", "planted",        "registry"};

// In lower case and without the prefix; empty if the variable has another prefix.
std::string NameOfVariable(std::string_view variable) {
  if (!variable.starts_with(kEnvironmentPrefix)) return "";
  std::string name(variable.substr(kEnvironmentPrefix.size()));
  std::ranges::transform(name, name.begin(),
                         [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; });
  return name;
}

// Kubernetes sets these for every service whose name begins with "kronika".
bool IsServiceLink(std::string_view variable, std::string_view value) {
  return variable.ends_with("_SERVICE_HOST") || variable.contains("_SERVICE_PORT") ||
         (variable.contains("_PORT") && (variable.contains("_TCP") || value.starts_with("tcp://")));
}

std::string AdviceForVariable(std::string name, const std::string& value) {
  std::ranges::replace(name, '_', '.');
  for (const std::string_view prefix : {"broker.defaults.", "topic.defaults.", "cfg."}) {
    if (name.starts_with(prefix)) name.erase(0, prefix.size());
  }
  if (const auto key = KeyOfProperty(name); !key.empty())
    return fmt::format("use KRONIKA_{}", InCapitals(key));
  if (const auto* config = metadata::FindConfig(metadata::TopicConfigs(), name))
    name = config->synonym;
  for (const std::string& property : {name, "kronika." + name}) {
    const auto maps = FromServerProperties({{property, value}}).options.maps;
    if (maps.empty()) continue;
    const auto& [key, configs] = *maps.begin();
    return fmt::format("use KRONIKA_{}={}={} (separate several configs with commas)",
                       InCapitals(key), configs.begin()->first, configs.begin()->second);
  }
  return "use KRONIKA_<KEY> for a key that `kronika config keys` lists, and "
         "KRONIKA_BROKER_DEFAULTS=NAME=VALUE or KRONIKA_TOPIC_DEFAULTS=NAME=VALUE for Kafka "
         "configs";
}

}  // namespace

std::string_view NearestKey(std::string_view name) {
  std::vector<std::string_view> names;
  for (const auto& definition : OptionTable()) names.push_back(definition.name);
  return metadata::NearestName(names, name);
}

std::string KeyOfVariable(std::string_view variable) {
  std::string name = NameOfVariable(variable);
  // Other programs' variables may share the prefix: only what looks like a mistyped key is an
  // error.
  const std::string_view nearest = NearestKey(name);
  if (nearest.empty()) return "";
  // Any three letters are near enough to "tls", but KRONIKA_ADMIN_URL is no slip.
  if (nearest.ends_with("_tls") &&
      name.find_first_not_of("tls", name.size() - 3) != std::string::npos)
    return "";
  // Nor is KRONIKA_STORAGE_DIR, or the KRONIKA_STORAGE_PORT that Kubernetes sets for a service.
  if (nearest == "storage_url" && name.starts_with("storage_") && !name.starts_with("storage_ur"))
    return "";
  return name;
}

std::string UnknownVariableWarning(std::string_view variable, const std::string& value) {
  const std::string name = NameOfVariable(variable);
  if (name.empty() || name.starts_with("test_") || std::ranges::count(kOtherVariables, name) > 0 ||
      IsServiceLink(variable, value))
    return "";
  return fmt::format("ignoring the unknown variable {}; {}", variable,
                     AdviceForVariable(name, value));
}

}  // namespace kronika::config
