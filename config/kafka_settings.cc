// See kafka_settings.h. The rows are in kafka_setting_table.cc.
#include "config/kafka_settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "base/text/parse_number.h"
#include "config/parts.h"
#include "config/property_advice.h"
#include "metadata/configs/broker_configs.h"

namespace kronika::config {
namespace {

constexpr std::string_view kSettingsPageStart = R"(# Kafka's broker settings

This page lists every broker setting of Apache Kafka 4.4, and what it does in Kronika's
`server.properties` or as a variable of the [container image](../reference/containers.md#settings).
`kronika config check FILE` names the ignored settings of a file.

| fate | meaning |
|---|---|
| honoured | It works. [Configure](../reference/configs.md) has the defaults and limits. |
| no effect | The broker starts without it. Clients gain no rights by that, and no data is lost. |
| protective | It cannot be honoured, so clients could do more, or less data would be kept. |

**A protective setting stops a broker's start.** Follow the note, and then remove the setting.
Only if the data directory has already run with the same value does the broker start, and warn in
its log and in `kronika cluster health` (`protective_setting_ignored`). A directory of an earlier
release has no record of that. It counts as having run with a file that has not changed since its
last start.

`authorizer.class.name` is accepted if the cluster enforces ACLs: create it with `--rights enforce`
or `--initial-rights enforce`, or run `kronika rights enforce` before you add the line. Otherwise
the broker exits before it serves a client. If the mode is changed later, health warns.
The image [honours it](../reference/containers.md#security), and never starts with a protective,
TLS or SASL setting that it cannot honour.

A setting in the form `listener.name.NAME.SETTING` is protective under the same conditions, if NAME
is a client listener. Settings that Kafka 4.4 does not have are ignored, with a note at startup.

| settings | fate | note |
|---|---|---|
)";

std::optional<std::int64_t> NumberInSetting(std::string_view text) {
  text = Trimmed(text);
  if (text.starts_with('+')) text.remove_prefix(1);
  return ParseWhole<std::int64_t>(text);
}

// A count of 0 blocks the host in Kafka. Ignoring a count above the general limit admits nobody.
bool LowersConnectionLimit(std::string_view overrides, const Properties& properties) {
  const auto given = properties.find("max.connections.per.ip");
  const auto general = NumberInSetting(given == properties.end() ? "" : given->second)
                           .value_or(metadata::BrokerSettings().connections_per_address_max);
  return std::ranges::any_of(PartsOf(overrides), [&](std::string_view entry) {
    return NumberInSetting(entry.substr(entry.rfind(':') + 1)).value_or(0) < general;
  });
}

// A malformed number counts as dangerous, since nobody knows what was meant.
bool IsDangerous(const Danger& danger, std::string_view value, const Properties& properties) {
  if (value.empty()) return false;
  const auto number = NumberInSetting(value);
  const std::string text = InCapitals(value), operand = InCapitals(danger.operand);
  switch (danger.values) {
    case Danger::kNoValue:
      return false;
    case Danger::kAnyValue:
      return true;
    case Danger::kBelow:
      return !number || number < NumberInSetting(operand);
    case Danger::kAbove:
      return !number || number > NumberInSetting(operand);
    case Danger::kWithout:
      return std::ranges::count(PartsOf(text), std::string_view(operand)) == 0;
    case Danger::kOtherThan:
      return std::ranges::none_of(PartsOf(operand), [&](std::string_view harmless) {
        // Only Kafka's own class counts, not another of that name.
        return harmless.starts_with('.')
                   ? text.starts_with("ORG.APACHE.KAFKA.") && text.ends_with(harmless)
                   : text == harmless;
      });
    case Danger::kLowerOverride:
      return LowersConnectionLimit(value, properties);
  }
  return true;
}

bool MattersWith(const Danger& danger, SecurityProtocol protocol) {
  if (danger.listeners == Danger::kTls) return UsesTls(protocol);
  return danger.listeners != Danger::kSasl || UsesSasl(protocol);
}

// The row that `name` sets for `listener`, alone or with all others; null if there is none.
const KafkaSetting* FindSettingOfListener(std::string_view name, std::string_view listener) {
  const std::string prefix = fmt::format("LISTENER.NAME.{}.", listener);
  if (!InCapitals(name).starts_with(prefix)) return FindKafkaSetting(name);
  name.remove_prefix(prefix.size());
  if (const KafkaSetting* setting = FindKafkaSetting(name)) return setting;
  return FindKafkaSetting(name.substr(name.find('.') + 1));  // behind a SASL mechanism
}

std::string DescribeDangerousValues(const Danger& danger) {
  switch (danger.values) {
    case Danger::kNoValue:
    case Danger::kAnyValue:
      break;
    case Danger::kBelow:
      return fmt::format(" below {}", danger.operand);
    case Danger::kAbove:
      return fmt::format(" above {}", danger.operand);
    case Danger::kWithout:
      return fmt::format(" without `{}`", danger.operand);
    case Danger::kOtherThan: {
      auto harmless = PartsOf(danger.operand);
      for (std::string_view& each : harmless) each.remove_prefix(each.starts_with('.') ? 1 : 0);
      return fmt::format(" unless it is `{}`", fmt::join(harmless, "` or `"));
    }
    case Danger::kLowerOverride:
      return " with a count below `max.connections.per.ip`";
  }
  return "";
}

std::string DescribeFate(const KafkaSetting& setting) {
  const Danger& danger = setting.danger;
  if (danger.values == Danger::kNoValue) return setting.is_honoured ? "honoured" : "no effect";
  std::string out = setting.is_honoured ? "honoured; for a single listener " : "";
  out += "**protective**" + DescribeDangerousValues(danger);
  if (danger.listeners == Danger::kAnyProtocol) return out;
  return out + (danger.listeners == Danger::kTls ? ", with TLS" : ", with SASL");
}

}  // namespace

const KafkaSetting* FindKafkaSetting(std::string_view name) {
  const auto table = KafkaSettings();
  const auto found = std::ranges::lower_bound(table, name, {}, &KafkaSetting::name);
  return found == table.end() || found->name != name ? nullptr : &*found;
}

const KafkaSetting* FindLostProtection(std::string_view name, const Properties& properties,
                                       const ListenerProtocols& listeners) {
  const auto property = properties.find(name);
  if (property == properties.end()) return nullptr;
  const ListenerProtocols by_default = {{"PLAINTEXT", SecurityProtocol::kPlaintext}};
  for (const auto& [listener, protocol] : listeners.empty() ? by_default : listeners) {
    const KafkaSetting* setting = FindSettingOfListener(name, listener);
    if (setting && MattersWith(setting->danger, protocol) &&
        IsDangerous(setting->danger, Trimmed(property->second), properties))
      return setting;
  }
  return nullptr;
}

std::string ExplainProtectiveSetting(std::string_view why) {
  return fmt::format(
      "Kronika cannot honour this setting, which restricts clients or keeps data: {}. Remove it to "
      "start without it (docs/reference/kafka-settings.md)",
      why);
}

std::string KafkaSettingsPage() {
  // Settings with the same fate and note share a row.
  struct Row {
    std::string fate_and_note;
    std::vector<std::string_view> names;
  };
  std::vector<Row> rows;
  for (const KafkaSetting& setting : KafkaSettings()) {
    const std::string text =
        fmt::format("{} | {}", DescribeFate(setting), InPropertiesForm(setting.why, {}));
    const auto same = std::ranges::find(rows, text, &Row::fate_and_note);
    (same == rows.end() ? rows.emplace_back(Row{text, {}}) : *same).names.push_back(setting.name);
  }
  std::string out(kSettingsPageStart);
  for (const Row& row : rows)
    out += fmt::format("| `{}` | {} |\n", fmt::join(row.names, "`, `"), row.fate_and_note);
  return out;
}

}  // namespace kronika::config
