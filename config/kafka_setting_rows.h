// What the rows of kafka_setting_table.cc are written with: a function for each fate of a setting,
// the conditions under which it is protective, and the reasons that several rows share.
#pragma once

#include <string_view>

#include "config/kafka_settings.h"

namespace kronika::config::setting_rows {

inline constexpr std::string_view kRaft =
    "Raft replicates the records, and leaders push them to their followers";
inline constexpr std::string_view kOneKind =
    "there are no dedicated controllers; any broker can be in the metadata quorum";
inline constexpr std::string_view kLiveness = "Raft's heartbeats decide which brokers are alive";
inline constexpr std::string_view kPeers =
    "inter-broker traffic uses peer_listener; secure it with peer_tls";
inline constexpr std::string_view kCoordinator = "the coordinator has no such setting";
inline constexpr std::string_view kShareState =
    "share group state is stored in the logs of the consumed partitions";
inline constexpr std::string_view kSockets =
    "the operating system sizes the sockets' buffers and queues";
inline constexpr std::string_view kThreadPool = "Kronika has no such thread pool";
inline constexpr std::string_view kWorkers = "set kronika.shards or kronika.workers";
inline constexpr std::string_view kPurgatory =
    "waiting requests are removed as soon as they are answered";
inline constexpr std::string_view kMetadataLog =
    "the metadata log is stored in the first data directory, and manages its own size";
inline constexpr std::string_view kMetrics = "metrics are read from /metrics at the admin port";
inline constexpr std::string_view kQuotaWindow = "a quota always allows a burst of 10 s";
inline constexpr std::string_view kThrottleWindow = "throttles are not measured in windows";
inline constexpr std::string_view kSynced =
    "a quorum syncs every record to disk before it is acknowledged";
inline constexpr std::string_view kCleanerBuffer =
    "log.cleaner.dedupe.buffer.size bounds the memory of compaction";
inline constexpr std::string_view kAlwaysCompacts =
    "compaction cannot be turned off; give topics that must keep all records cleanup.policy=delete";
inline constexpr std::string_view kBucket =
    "tiered storage needs no plug-in; set storage_url (docs/operate/tiered-storage.md)";
inline constexpr std::string_view kNoLogin =
    "brokers do not log in to each other with SASL; secure their traffic with peer_tls";
inline constexpr std::string_view kOpenSsl =
    "TLS is provided by OpenSSL, with a fixed list of AEAD ciphers";
inline constexpr std::string_view kOnlyInImage =
    "only the container image reads it; otherwise use PEM files without a password";
inline constexpr std::string_view kAssignsAtOnce =
    "an assignment is computed as soon as the previous one has finished";
inline constexpr std::string_view kGroupBounds =
    "group configs have fixed bounds; use ACLs to limit who can alter them";
inline constexpr std::string_view kNoPolicies =
    "Java classes are not loaded; set a topic policy instead (docs/operate/guard-rails.md)";
inline constexpr std::string_view kOwnTokenChecks =
    "Java classes are not loaded; create users with `kronika user`, or verify OAuth tokens with a "
    "JWKS";
inline constexpr std::string_view kKeyRefresh = "set oauth_keys_refresh_seconds";
inline constexpr std::string_view kSharedByListeners =
    "all listeners share this setting; write it without the listener's name";

constexpr Danger AnyValue() {
  return {Danger::kAnyValue};
}
constexpr Danger Below(std::string_view number) {
  return {Danger::kBelow, number};
}
constexpr Danger Above(std::string_view number) {
  return {Danger::kAbove, number};
}
constexpr Danger Without(std::string_view entry) {
  return {Danger::kWithout, entry};
}
constexpr Danger OtherThan(std::string_view endings) {
  return {Danger::kOtherThan, endings};
}
constexpr Danger WithTls(Danger danger) {
  return {danger.values, danger.operand, Danger::kTls};
}
constexpr Danger WithSasl(Danger danger) {
  return {danger.values, danger.operand, Danger::kSasl};
}

constexpr KafkaSetting Honoured(std::string_view name) {
  return {.name = name, .is_honoured = true};
}
constexpr KafkaSetting HonouredUnlessPerListener(std::string_view name, Danger danger) {
  return {.name = name, .is_honoured = true, .danger = danger, .why = kSharedByListeners};
}
constexpr KafkaSetting NoEffect(std::string_view name, std::string_view why) {
  return {.name = name, .why = why};
}
constexpr KafkaSetting Protective(std::string_view name, Danger danger, std::string_view why) {
  return {.name = name, .danger = danger, .why = why};
}

}  // namespace kronika::config::setting_rows
