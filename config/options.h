// The node file: what one broker must be told before it can start. Everything else is cluster
// state.
//
//   table of keys ──> node file (YAML), KRONIKA_<KEY>, --set KEY=VALUE, help, kronika.yaml, docs
//
// Called from the main thread before anything runs; Options is a plain value afterwards.
// Invariants:
// 1. The table is the only list of keys. A key that is not in it is an error that names the nearest
//    one.
// 2. An Options that Load() returned is usable as it is: every value was checked, alone and with
//    the others.
// 3. Later sources win: defaults, then the file, then the environment, then --set.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/crypto/kerberos_rules.h"
#include "base/crypto/principal_rules.h"
#include "base/crypto/security_protocol.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/net/host_port.h"
#include "base/objects/s3_options.h"
#include "base/result.h"
#include "metadata/configs/config_definition.h"
#include "metadata/image/records.h"

namespace kronika::config {

enum class JournalIo : std::uint8_t { kAuto, kUring, kThread };
enum class LogFormat : std::uint8_t { kText, kJson };
enum class ConsoleMode : std::uint8_t { kLocal, kOpen, kOff };
enum class ConsoleChanges : std::uint8_t { kAuthenticated, kAnonymous };
// In the order in which a running cluster goes through them.
enum class PeerTls : std::uint8_t { kOff, kAccept, kDial, kRequire };
enum class PeerTransport : std::uint8_t { kSockets, kAcceptGrpc, kGrpc };

// A schema registry other than this broker's.
struct ExternalRegistry {
  std::string url;  // empty: there is none
  std::string login_file;
  std::string ca_file;
};
enum class AdminLogin : std::uint8_t { kAuto, kRequired, kPasswords };

struct Peer {
  BrokerId broker = kNoBroker;
  HostPort address;
  bool operator==(const Peer&) const = default;
};

struct JournalDevice {
  std::string dir;  // empty: the journal is in data_dir
  JournalIo io = JournalIo::kAuto;
};

// The directories beside data_dir, which hold only partition folders.
struct FurtherDataDirs {
  std::vector<std::string> paths;  // absolute and normal after Load()
  // They are the later entries of Kafka's log.dirs, which earlier releases ignored.
  bool are_from_log_dirs = false;
};

struct KerberosOptions {
  std::string keytab;
  std::string principal;      // empty: any in the keytab
  std::string default_realm;  // empty: that of krb5.conf
  KerberosRules rules;
};

struct OauthClaims {
  std::string issuer;
  std::vector<std::string> audiences;
};

struct OauthKeys {
  std::string location;  // path or URL of a JWKS
  std::string ca_file;
  std::uint32_t refresh_seconds = 0;

  bool empty() const { return location.empty(); }
  bool is_url() const { return location.contains("://"); }
};

struct LoginLimits {
  std::uint32_t timeout_seconds = 0;
  std::uint32_t per_address = 0;
  std::uint32_t rate_per_address = 0;
};

struct LogOutput {
  std::string file;  // empty: standard error
  LogFormat format = LogFormat::kText;
};

struct Options {
  BrokerId node_id = kNoBroker;
  std::string rack;
  std::string data_dir;
  FurtherDataDirs data_dirs;
  std::vector<metadata::Listener> listeners;  // where to listen
  std::vector<metadata::Listener>
      advertised_listeners;  // what clients are told; complete after Load()
  HostPort peer_listener;
  PeerTransport peer_transport = PeerTransport::kSockets;
  HostPort admin_listener;
  std::optional<HostPort> schema_registry_listener;  // none: the registry is off
  ConsoleMode console = ConsoleMode::kLocal;
  std::vector<std::string> console_hosts;
  ConsoleChanges console_changes = ConsoleChanges::kAuthenticated;
  ExternalRegistry console_schema_registry;
  std::vector<Peer> cluster_peers;  // beside what founding text and metadata log say
  std::string durability;           // "fsync", the only mode that exists
  std::uint32_t journal_files = 0;
  std::uint64_t journal_file_bytes = 0;
  JournalDevice journal_device;
  std::uint32_t slow_sync_ms = 0;
  std::uint64_t memory_budget_bytes = 0;  // 0: auto, as for the two caches (memory_budget.h)
  std::uint64_t tail_cache_bytes = 0;
  std::uint64_t disk_reserve_bytes = 0;
  std::optional<std::uint32_t> workers;  // none: by the number of cores
  std::uint32_t reserved_cores = 0;      // 0: not known
  std::optional<std::uint32_t> shards;   // none: as the data directory has them, or chooses them
  bool allow_insecure = false;           // on every port
  // Names of listeners, "peer", "admin", "registry" and "listeners".
  std::vector<std::string> allow_insecure_on;
  std::map<std::string, SecurityProtocol, std::less<>> listener_protocols;  // see ProtocolOf()
  std::string tls_certificate;  // paths; of the client listeners and the admin port
  std::string tls_key;
  std::string tls_client_authority;
  std::map<std::string, ClientAuth, std::less<>> tls_client_auth;  // see ClientAuthOf()
  PrincipalRules tls_principal_rules;
  PeerTls peer_tls = PeerTls::kOff;
  std::string peer_tls_certificate;
  std::string peer_tls_key;
  std::string peer_tls_authority;
  bool admin_tls = false;
  AdminLogin admin_login = AdminLogin::kAuto;
  std::vector<std::string> sasl_mechanisms;  // Kafka's names; complete after Load()
  bool sasl_plain_without_tls = false;
  OauthKeys oauth_keys;
  OauthClaims oauth_expected;
  std::vector<std::string> oauth_algorithms;
  std::string oauth_principal_claim;
  std::string oauth_groups_claim;
  std::string oauth_groups_delimiter;
  KerberosOptions kerberos;
  std::string delegation_token_secret_file;
  std::vector<std::string> super_users;  // "User:NAME"
  LoginLimits login_limits;
  S3Options storage;  // the storage_* keys; complete after Load() if it is configured
  std::uint64_t storage_cache_bytes = 0;
  std::string mirror_profiles_dir;
  LogOutput log_output;
  LogLevel log_level = LogLevel::kInfo;
  metadata::ConfigMap topic_defaults;
  metadata::ConfigMap broker_defaults;
  // The protective settings of a server.properties (kafka_settings.h), each with its way out.
  metadata::ConfigMap lost_protections;
  metadata::ConfigMap lost_protection_values;  // as the file has them

  SecurityProtocol ProtocolOf(std::string_view listener) const;
  // The listener's own entry, else for the protocol SSL the entry "".
  ClientAuth ClientAuthOf(std::string_view listener) const;
  // Whether the listener demands SASL or a client certificate.
  bool DemandsLogin(std::string_view listener) const;
  // Whether any port has TLS or a login, or there are super users.
  bool HasSecurity() const;
  // How other brokers reach this one: its own entry in cluster_peers, else peer_listener.
  HostPort PeerAddress() const;
};

// One row of the table. `set` parses the text form into the field; kInvalidArgument with a
// sentence.
struct OptionDefinition {
  std::string_view name;
  std::string_view
      type;  // "integer", "size", "text", "address", "list", "choice", "boolean", "map"
  std::string_view default_value;  // text form; "(required)" = there is none
  std::string_view range;          // for people
  std::string_view documentation;
  Status (*set)(Options& options, std::string_view value);
};

std::span<const OptionDefinition> OptionTable();

struct Sources {
  // The file's text; may be empty. Under a name that ends in .properties it is one of Apache
  // Kafka's (server_properties.h).
  std::string yaml;
  std::string yaml_name = "configuration";  // for messages
  std::map<std::string, std::string>
      environment;  // every variable; KRONIKA_<KEY> counts, and with a bucket AWS_*
  std::vector<std::string> overrides;  // "key=value", "topic_defaults.NAME=value"
};

// kInvalidArgument: one sentence that names the key, the value and what would be right.
Result<Options> Load(const Sources& sources);
// Only the bucket, for commands: storage_url is required, and no key of a broker is.
Result<S3Options> LoadStorage(const Sources& sources);

// The annotated example file, made from the table. config/kronika.yaml is a copy, held to it by a
// test.
std::string ExampleYaml();
// docs/reference/configs.md: every config with one of Kafka's names.
std::string ConfigPage();
// The table for `kronika start --help`.
std::string HelpText();

// "4096", "64KiB", "64MiB", "1GiB" (also without the B), and back in the largest unit that divides
// it.
Result<std::uint64_t> ParseSize(std::string_view text);
std::string FormatSize(std::uint64_t bytes);

}  // namespace kronika::config
