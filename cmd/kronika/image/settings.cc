// See settings.h.
#include "cmd/kronika/image/settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/utf8.h"
#include "config/parts.h"

namespace kronika::cmd::container {
namespace {

constexpr std::string_view kVariablePrefix = "KAFKA_", kBitnamiPrefix = "KAFKA_CFG_";

char ToLowerAscii(char letter) {
  return letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter - 'A' + 'a') : letter;
}

// One underscore stands for '.', two for '_' and three for '-'.
std::string PropertyOfVariable(std::string_view name) {
  constexpr std::string_view kSeparators = "._-";
  std::string out;
  while (!name.empty()) {
    const auto count = std::min({name.find_first_not_of('_'), name.size(), kSeparators.size()});
    out += count == 0 ? ToLowerAscii(name.front()) : kSeparators[count - 1];
    name.remove_prefix(std::max<std::size_t>(count, 1));
  }
  return out;
}

// Kubernetes sets these for every service whose name begins with "kafka".
bool IsKubernetesLink(std::string_view name, std::string_view value) {
  return name.ends_with("_SERVICE_HOST") || name.contains("_SERVICE_PORT") ||
         (name.contains("_PORT") && (name.contains("_TCP") || name.contains("_UDP") ||
                                     value.starts_with("tcp://") || value.starts_with("udp://")));
}

// KAFKA_LISTENER_NAME_SASL_SSL_... is meant for the listener SASL_SSL, not for "sasl.ssl".
void RestoreListenerNames(Settings& settings) {
  auto listeners = settings.Listeners();
  if (listeners.empty()) listeners = settings.Listeners("advertised.listeners");
  std::ranges::sort(listeners, std::greater{}, &KafkaListener::name);  // A_B_C before A_B
  for (const KafkaListener& listener : listeners) {
    std::string dotted = listener.Prefix();
    std::ranges::replace_if(dotted, [](char c) { return c == '_' || c == '-'; }, '.');
    for (const auto& [name, origin] : config::Properties(settings.origins)) {
      if (!name.starts_with(dotted)) continue;
      const std::string restored = listener.Prefix() + name.substr(dotted.size());
      settings.properties.insert_or_assign(restored, settings.Take(name));
      settings.origins.erase(name);
      settings.origins[restored] = origin;
    }
  }
}

SecurityProtocol ProtocolInMap(const std::string& map, std::string_view listener) {
  std::string_view protocol = listener;
  for (const std::string_view entry : config::PartsOf(map)) {
    const auto colon = entry.find(':');
    if (colon != std::string_view::npos && config::Trimmed(entry.substr(0, colon)) == listener)
      protocol = config::Trimmed(entry.substr(colon + 1));
  }
  return ParseSecurityProtocol(protocol).value_or(SecurityProtocol::kPlaintext);
}

}  // namespace

Result<std::string> Surroundings::ReadText(const std::string& path) const {
  KRONIKA_ASSIGN(const auto bytes, read_file(path));
  KRONIKA_ASSIGN(const auto text, WithoutByteOrderMark(bytes));
  return std::string(text);
}

bool Surroundings::IsFirstStart() const {
  const auto identity = read_file(data_dir + "/identity");
  return !identity && identity.error().code == ErrorCode::kNotFound;
}

std::string Surroundings::VariableOr(const std::string& variable, std::string otherwise) const {
  const auto found = environment.find(variable);
  return found == environment.end() ? std::move(otherwise) : found->second;
}

std::string KafkaListener::Prefix() const {
  std::string out = "listener.name." + name + ".";
  std::ranges::transform(out, out.begin(), ToLowerAscii);
  return out;
}

std::string Settings::Get(const std::string& property) const {
  const auto found = properties.find(property);
  return found == properties.end() ? "" : std::string(config::Trimmed(found->second));
}

std::string Settings::Take(const std::string& property) {
  std::string value = Get(property);
  properties.erase(property);
  return value;
}

void Settings::SetDefault(const std::string& property, const std::string& value) {
  if (!value.empty() && Get(property).empty()) properties[property] = value;
}

std::string Settings::OriginOf(const std::string& property) const {
  const auto found = origins.find(property);
  return found == origins.end() ? property : found->second;
}

void Settings::Refuse(const std::string& property, std::string_view why) {
  std::string problem = fmt::format("{}: {}", OriginOf(property), why);
  if (!std::ranges::contains(problems, problem)) problems.push_back(std::move(problem));
}

std::vector<KafkaListener> Settings::Listeners(const std::string& property) const {
  const std::string text = Get(property);
  const std::string map = config::InCapitals(Get("listener.security.protocol.map"));
  const std::string controllers = config::InCapitals(Get("controller.listener.names"));
  std::vector<KafkaListener> out;
  for (const std::string_view entry : config::PartsOf(text)) {
    const auto scheme = entry.find("://"), colon = entry.rfind(':');
    if (scheme == std::string_view::npos || colon == scheme) return {};
    const std::string name = config::InCapitals(entry.substr(0, scheme));
    out.push_back({.name = name,
                   .host = std::string(entry.substr(scheme + 3, colon - scheme - 3)),
                   .port = std::string(entry.substr(colon + 1)),
                   .protocol = ProtocolInMap(map, name),
                   .for_controllers = std::ranges::contains(config::PartsOf(controllers), name)});
  }
  return out;
}

std::vector<KafkaListener> Settings::ClientListeners(bool (*uses)(SecurityProtocol)) const {
  auto out = Listeners();
  std::erase_if(out,
                [&](const auto& each) { return each.for_controllers || !uses(each.protocol); });
  return out;
}

Settings ReadVariables(const Environment& environment, config::Properties file) {
  Settings out;
  out.properties = std::move(file);
  for (const auto& [name, value] : out.properties) out.origins[name] = name;
  for (const auto& [variable, value] : environment) {
    const bool unprefixed = variable == "CLUSTER_ID" || variable == "ALLOW_PLAINTEXT_LISTENER";
    if (!unprefixed && !variable.starts_with(kVariablePrefix)) continue;
    if (IsKubernetesLink(variable, value)) continue;
    std::string_view name = variable;
    if (name.starts_with(kBitnamiPrefix)) {
      out.for_bitnami = true;
      name.remove_prefix(kBitnamiPrefix.size());
    } else if (name.starts_with(kVariablePrefix)) {
      name.remove_prefix(kVariablePrefix.size());
    }
    const std::string property = PropertyOfVariable(name);
    if (out.OriginOf(property).starts_with(kBitnamiPrefix)) continue;
    // A block scalar of YAML ends with a line break, and may have one after each list entry.
    std::string text = value.substr(0, value.find_last_not_of(" \t\r\n") + 1);
    if (!property.contains("ssl.") && !property.ends_with("jaas.config"))
      std::ranges::replace(text, '\n', ' ');
    out.properties[property] = text;
    out.origins[property] = variable;
  }
  RestoreListenerNames(out);
  return out;
}

}  // namespace kronika::cmd::container
