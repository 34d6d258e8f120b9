// Every broker setting of Apache Kafka 4.4, and what becomes of it in a server.properties.
//
// A setting is *protective* if Kronika ignores it, although clients could then do more than under
// Kafka, or less data would be kept. Such a setting stops a start. If the data directory has
// already run with it, it is a warning in the log and in health (decision 0106). Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "config/security_properties.h"

namespace kronika::config {

// Protective only until the cluster enforces ACLs, which the file cannot show.
inline constexpr std::string_view kAuthorizerSetting = "authorizer.class.name";

// The values with which an ignored setting is protective. An empty value never is.
struct Danger {
  enum Values : std::uint8_t {
    kNoValue,
    kAnyValue,
    kBelow,          // a number below `operand`
    kAbove,          // a number above it
    kWithout,        // a list that lacks `operand`
    kOtherThan,      // none of the texts that `operand` lists; ".Name" is that class of Kafka
    kLowerOverride,  // HOST:COUNT,... with a count below max.connections.per.ip
  };
  // What a client listener must use for the setting to matter in Kafka.
  enum Listeners : std::uint8_t { kAnyProtocol, kTls, kSasl };

  Values values = kNoValue;
  std::string_view operand = {};
  Listeners listeners = kAnyProtocol;
};

struct KafkaSetting {
  std::string_view name;
  bool is_honoured = false;
  Danger danger = {};  // of an honoured setting: where it is given as listener.name.NAME.SETTING
  std::string_view why = {};  // it is ignored, with the way out; names keys as the node file does
};

// Sorted by name.
std::span<const KafkaSetting> KafkaSettings();
// Null: Kafka 4.4 has no such setting.
const KafkaSetting* FindKafkaSetting(std::string_view name);

// For the property `name` of `properties`, which is being ignored: its row if it is protective
// there, else null. `listeners` are those of clients.
const KafkaSetting* FindLostProtection(std::string_view name, const Properties& properties,
                                       const ListenerProtocols& listeners);

// For a protective setting that stops a start.
std::string ExplainProtectiveSetting(std::string_view why);

// docs/reference/kafka-settings.md
std::string KafkaSettingsPage();

}  // namespace kronika::config
