// The keys of the node file, each with the function that reads its text form.
#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/text/utf8.h"
#include "config/data_dirs.h"
#include "config/kerberos_setters.h"
#include "config/oauth_setters.h"
#include "config/options.h"
#include "config/parts.h"
#include "config/security.h"
#include "config/setters.h"
#include "config/storage_keys.h"
#include "metadata/configs/broker_configs.h"
#include "metadata/configs/topic_configs.h"

namespace kronika::config {
namespace {

constexpr std::uint64_t kKiB = 1024;
constexpr std::uint64_t kMiB = 1024 * kKiB;
constexpr std::uint64_t kGiB = 1024 * kMiB;

template <class Take>
Status EachPart(std::string_view text, Take&& take) {
  for (const std::string_view part : PartsOf(text)) KRONIKA_TRY(take(part));
  return {};
}

Status SetListeners(std::vector<metadata::Listener>& field, std::string_view text) {
  field.clear();
  return EachPart(text, [&](std::string_view part) -> Status {
    const auto cut = part.find("://");
    if (cut == std::string_view::npos)
      return RefuseValue(fmt::format("'{}' is not NAME://HOST:PORT", part));
    const std::string_view name = part.substr(0, cut);
    KRONIKA_TRY(CheckListenerName(name));
    KRONIKA_ASSIGN(auto address, ParseAddress(part.substr(cut + 3)));
    if (std::ranges::find(field, name, &metadata::Listener::name) != field.end()) {
      return RefuseValue(fmt::format("listener {} is specified twice", name));
    }
    field.push_back({.name = std::string(name), .address = std::move(address)});
    return {};
  });
}

Status SetPeers(std::vector<Peer>& field, std::string_view text) {
  field.clear();
  return EachPart(text, [&](std::string_view part) -> Status {
    const auto at = part.find('@');
    if (at == std::string_view::npos)
      return RefuseValue(fmt::format("'{}' is not ID@HOST:PORT", part));
    KRONIKA_ASSIGN(const auto id, ParseCount(part.substr(0, at), {.min = 0, .max = 0x7fffffff}));
    KRONIKA_ASSIGN(auto address, ParseAddress(part.substr(at + 1)));
    const BrokerId broker{static_cast<std::int32_t>(id)};
    if (std::ranges::find(field, broker, &Peer::broker) != field.end()) {
      return RefuseValue(fmt::format("broker {} is specified twice", broker.value));
    }
    field.push_back({.broker = broker, .address = std::move(address)});
    return {};
  });
}

Status SetHosts(std::vector<std::string>& field, std::string_view text) {
  field.clear();
  return EachPart(text, [&](std::string_view part) -> Status {
    if (part.find_first_of(":/* ") != std::string_view::npos)
      return RefuseValue(
          fmt::format("'{}' is not a host name; leave out scheme, port and *", part));
    field.emplace_back(part);
    return {};
  });
}

// "name=value,name=value"; a part without '=' belongs to the value before it (lists have commas,
// too).
Status SetConfigs(metadata::ConfigMap& field, std::string_view text,
                  std::span<const metadata::ConfigDefinition> table) {
  metadata::ConfigMap given;
  std::string* last = nullptr;
  KRONIKA_TRY(EachPart(text, [&](std::string_view part) -> Status {
    const auto equals = part.find('=');
    if (equals == std::string_view::npos) {
      if (!last) return RefuseValue(fmt::format("'{}' is not NAME=VALUE", part));
      *last += fmt::format(",{}", part);
      return {};
    }
    last = &given[std::string(part.substr(0, equals))];
    *last = part.substr(equals + 1);
    return {};
  }));
  for (auto& [name, value] : given) {
    if (const auto* definition = metadata::FindConfig(table, name))
      value = metadata::NormalConfigValue(*definition, value);
  }
  KRONIKA_TRY(metadata::CheckConfigs(table, given));
  for (auto& [name, value] : given) field.insert_or_assign(name, std::move(value));
  return {};
}

constexpr OptionDefinition kTable[] = {
    {"node_id", "integer", "(required)", "0 to 2147483647",
     "ID of this broker. Must be unique in the cluster.",
     [](Options& o, std::string_view text) {
       return SetCount(o.node_id.value, text, {0, 0x7fffffff});
     }},
    {"rack", "text", "", "any text",
     "Rack of this broker, optionally as zone/host. Replicas are spread across racks. Empty: no "
     "rack.",
     [](Options& o, std::string_view text) -> Status {
       // It becomes a string of protobuf, which would never be understood.
       if (!IsUtf8(text))
         return RefuseValue(
             fmt::format("'{}' is not UTF-8; write it in that encoding", ToUtf8(text)));
       o.rack = text;
       return {};
     }},
    {"data_dir", "text", "(required)", "a directory",
     "Directory for the journal (the write-ahead log), log segments and metadata. Initialize it "
     "with `kronika format`.",
     [](Options& o, std::string_view text) { return SetPath(o.data_dir, text); }},
    {"data_dirs", "list", "", "directories",
     "Further directories for log segments, one on each further disk.", &SetDataDirs},
    {"journal_dir", "text", "", "a directory",
     "Directory for the journal on a device of its own, which must be as durable as that of "
     "data_dir. Empty: the journal is in data_dir.",
     [](Options& o, std::string_view text) { return SetPath(o.journal_device.dir, text); }},
    {"listeners", "list", "PLAINTEXT://127.0.0.1:9092", "NAME://HOST:PORT",
     "Addresses on which the broker listens for Kafka clients.",
     [](Options& o, std::string_view text) { return SetListeners(o.listeners, text); }},
    {"advertised_listeners", "list", "", "NAME://HOST:PORT",
     "Addresses that clients use to connect, by listener name. Empty: the same as listeners. "
     "Wildcard addresses such as 0.0.0.0 are rejected.",
     [](Options& o, std::string_view text) { return SetListeners(o.advertised_listeners, text); }},
    {"peer_listener", "address", "127.0.0.1:9192", "HOST:PORT",
     "Address on which the broker listens for other brokers. Use 0.0.0.0:9192 if they run on other "
     "hosts.",
     [](Options& o, std::string_view text) { return SetAddress(o.peer_listener, text); }},
    {"peer_transport", "choice", "sockets", "sockets, accept_grpc, grpc",
     "Transport for inter-broker connections. grpc works through HTTP/2 proxies, but has more "
     "overhead. To switch a running cluster, set accept_grpc first, with a rolling restart for "
     "each step.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.peer_transport, text,
                        {{"sockets", PeerTransport::kSockets},
                         {"accept_grpc", PeerTransport::kAcceptGrpc},
                         {"grpc", PeerTransport::kGrpc}});
     }},
    {"admin_listener", "address", "127.0.0.1:9644", "HOST:PORT",
     "Address of the admin HTTP server: /livez, /readyz, /metrics, /v1/status and /console/.",
     [](Options& o, std::string_view text) { return SetAddress(o.admin_listener, text); }},
    {"console", "choice", "local", "local, open, off",
     "Who can access the web console, which displays records: this machine only (local), anyone "
     "who can reach admin_listener (open), or nobody (off).",
     [](Options& o, std::string_view text) {
       return SetChoice(o.console, text,
                        {{"local", ConsoleMode::kLocal},
                         {"open", ConsoleMode::kOpen},
                         {"off", ConsoleMode::kOff}});
     }},
    {"console_hosts", "list", "", "HOST",
     "Additional host names under which browsers may open the console, such as that of a proxy.",
     [](Options& o, std::string_view text) { return SetHosts(o.console_hosts, text); }},
    {"console_changes", "choice", "authenticated", "authenticated, anonymous",
     "Who can make changes in the console: users who have logged in (authenticated), or on a "
     "broker "
     "without security also anyone else, as through the Kafka port (anonymous).",
     [](Options& o, std::string_view text) {
       return SetChoice(o.console_changes, text,
                        {{"authenticated", ConsoleChanges::kAuthenticated},
                         {"anonymous", ConsoleChanges::kAnonymous}});
     }},
    {"schema_registry_listener", "address", "", "HOST:PORT",
     "Address of the schema registry, usually with port 8081. Empty: this broker runs none.",
     &SetRegistryListener},
    {"console_schema_registry_url", "text", "", "an http:// or https:// URL",
     "Another schema registry, with which the console decodes records. Empty: the built-in one.",
     &SetSchemaRegistryUrl},
    {"console_schema_registry_login_file", "text", "", "a file with USER:PASSWORD",
     "Credentials for console_schema_registry_url. Empty: none.",
     &SetSchemaRegistryFile<&ExternalRegistry::login_file>},
    {"console_schema_registry_ca_file", "text", "", "a PEM file",
     "CA certificates for console_schema_registry_url. Empty: the system's.",
     &SetSchemaRegistryFile<&ExternalRegistry::ca_file>},
    {"cluster_peers", "list", "", "ID@HOST:PORT",
     "Addresses of other brokers, tried in addition to those in the founding text and the cluster "
     "metadata. This broker's own entry is the address that it advertises to the others.",
     [](Options& o, std::string_view text) { return SetPeers(o.cluster_peers, text); }},
    {"durability", "choice", "fsync", "fsync",
     "With fsync, a record is acknowledged once a quorum of its replicas has synced it to disk.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.durability, text, (const Named<std::string>[]){{"fsync", "fsync"}});
     }},
    {"journal_files", "integer", "8", "4 to 1024",
     "Number of files in the journal (the write-ahead log), whose total size is fixed.",
     [](Options& o, std::string_view text) { return SetCount(o.journal_files, text, {4, 1024}); }},
    {"journal_file_bytes", "size", "64MiB", "16MiB to 1GiB",
     "Size of one journal file. A record batch is limited to 5/8 of this size, and to about a "
     "twelfth of the whole journal.",
     [](Options& o, std::string_view text) -> Status {
       KRONIKA_TRY(SetSize(o.journal_file_bytes, text, {16 * kMiB, kGiB}));
       if (o.journal_file_bytes % kMiB == 0) return {};
       return RefuseValue(fmt::format("{} is not a whole number of MiB", text));
     }},
    {"journal_io", "choice", "auto", "auto, uring, thread",
     "I/O method for journal writes: io_uring, or a thread that calls pwritev and fdatasync. auto "
     "uses io_uring if it is available.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.journal_device.io, text,
                        {{"auto", JournalIo::kAuto},
                         {"uring", JournalIo::kUring},
                         {"thread", JournalIo::kThread}});
     }},
    {"slow_sync_ms", "integer", "10", "0 to 60000",
     "Disk reads of consumers, uploads, compaction, scrubbing and snapshots are throttled while "
     "journal syncs take longer than both this and twice their usual time. 0 disables throttling.",
     [](Options& o, std::string_view text) { return SetCount(o.slow_sync_ms, text, {0, 60000}); }},
    {"memory_budget_bytes", "size", "auto", "auto, or 256MiB to 1024GiB",
     "Total memory for requests, fetches, caches and replication. auto is three quarters of the "
     "container's memory limit, or of the machine's memory.",
     [](Options& o, std::string_view text) {
       return SetSizeOrAuto(o.memory_budget_bytes, text, {256 * kMiB, 1024 * kGiB});
     }},
    {"tail_cache_bytes", "size", "auto", "auto, or 16MiB to 1024GiB",
     "Size of the cache for the newest records of all partitions. auto is 256MiB, or less if the "
     "memory budget is small.",
     [](Options& o, std::string_view text) {
       return SetSizeOrAuto(o.tail_cache_bytes, text, {16 * kMiB, 1024 * kGiB});
     }},
    {"disk_reserve_bytes", "size", "1GiB", "0 to 1024GiB",
     "Minimum free space in each data directory. Below it, partitions led by this broker reject "
     "produce "
     "requests with KAFKA_STORAGE_ERROR; reads continue.",
     [](Options& o, std::string_view text) {
       return SetSize(o.disk_reserve_bytes, text, {0, 1024 * kGiB});
     }},
    {"workers", "integer", "auto", "auto, or 1 to 64",
     "Number of threads that serve clients and other brokers. One runs the broker's logic; the "
     "others read, encrypt and send large messages, and as many again validate produced batches. "
     "auto is half of the available cores, at most 8.",
     &SetWorkers},
    {"shards", "integer", "auto", "auto, 0, or a power of two from 2 to 64",
     "Number of threads that own partitions, each with a journal of its own. As many network "
     "threads serve Produce and Fetch. With 0, one thread does both. A changed number takes effect "
     "at the next start. With auto, a new data directory chooses by cores, memory and free disk "
     "space, and an existing one keeps its number.",
     &SetShards},
    {"reserved_cores", "integer", "0", "0 to 4096",
     "Number of cores that are reserved for this broker, such as a pod's CPU request. A new data "
     "directory chooses its shards by no more than these. With 0, all usable cores count.",
     [](Options& o, std::string_view text) { return SetCount(o.reserved_cores, text, {0, 4096}); }},
    {"allow_insecure", "list", "false",
     "true, false, or names of listeners, peer, admin, registry, listeners",
     "Ports that may accept connections from other machines without encryption or authentication. "
     "The word listeners allows all ports but peer; admin and registry then admit without a login "
     "only those whom a Kafka listener does.",
     &SetAllowInsecure},
    {"listener_protocols", "list", "", "NAME:PROTOCOL",
     "Security protocol of each listener: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL. A listener "
     "named after a protocol needs no entry; any other defaults to PLAINTEXT.",
     &SetListenerProtocols},
    {"tls_certificate", "text", "", "a PEM file",
     "Server certificate presented to clients, followed by its intermediate certificates. All "
     "certificate and key files are reloaded when they change.",
     &SetKeyFile<&Options::tls_certificate>},
    {"tls_key", "text", "", "a PEM file", "Unencrypted private key for tls_certificate.",
     &SetKeyFile<&Options::tls_key>},
    {"tls_client_authority", "text", "", "a PEM file",
     "CA certificates used to verify client certificates (mTLS).",
     &SetKeyFile<&Options::tls_client_authority>},
    {"tls_client_auth", "list", "none", "none, requested, required, also as NAME:VALUE",
     "Whether clients must present a certificate (mTLS). A value without a listener name applies "
     "to all SSL listeners, but not to SASL_SSL listeners.",
     &SetClientAuth},
    {"tls_principal_rules", "list", "DEFAULT", "DEFAULT, RULE:PATTERN/REPLACEMENT/[L|U]",
     "Rules that map a certificate's subject to a user name, as in Kafka's "
     "ssl.principal.mapping.rules.",
     &SetPrincipalRules},
    {"peer_tls", "choice", "off", "off, accept, dial, require",
     "Mutual TLS (mTLS) between brokers. To enable it in a running cluster, set accept, dial and "
     "require in turn, with a rolling restart for each. Only require rejects unauthenticated "
     "connections.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.peer_tls, text,
                        {{"off", PeerTls::kOff},
                         {"accept", PeerTls::kAccept},
                         {"dial", PeerTls::kDial},
                         {"require", PeerTls::kRequire}});
     }},
    {"peer_tls_certificate", "text", "", "a PEM file",
     "Certificate presented to other brokers. It identifies the cluster and this broker.",
     &SetKeyFile<&Options::peer_tls_certificate>},
    {"peer_tls_key", "text", "", "a PEM file", "Unencrypted private key for peer_tls_certificate.",
     &SetKeyFile<&Options::peer_tls_key>},
    {"peer_tls_authority", "text", "", "a PEM file",
     "CA certificates used to verify other brokers. These CAs must issue broker certificates only.",
     &SetKeyFile<&Options::peer_tls_authority>},
    {"admin_tls", "boolean", "false", "true, false",
     "Whether admin_listener and schema_registry_listener serve only HTTPS, using tls_certificate. "
     "Otherwise they serve HTTP, and also HTTPS if a listener uses TLS.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.admin_tls, text, {{"true", true}, {"false", false}});
     }},
    {"admin_login", "choice", "auto", "auto, required, passwords",
     "When admin_listener and schema_registry_listener require authentication: while ACLs are "
     "enforced and from callers whom the Kafka listeners require it of (auto), or always "
     "(required). With passwords, they always do, and accept passwords even if no listener does.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.admin_login, text,
                        {{"auto", AdminLogin::kAuto},
                         {"required", AdminLogin::kRequired},
                         {"passwords", AdminLogin::kPasswords}});
     }},
    {"sasl_mechanisms", "list", "", "SCRAM-SHA-256, SCRAM-SHA-512, PLAIN, OAUTHBEARER, GSSAPI",
     "Enabled SASL mechanisms. PLAIN and OAUTHBEARER are offered over TLS only. Empty: both SCRAM "
     "mechanisms and PLAIN, plus OAUTHBEARER if oauth_keys is set, and GSSAPI if kerberos_keytab "
     "is.",
     &SetSaslMechanisms},
    {"sasl_plain_without_tls", "boolean", "false", "true, false",
     "Whether SASL_PLAINTEXT listeners offer PLAIN too, which sends passwords unencrypted.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.sasl_plain_without_tls, text, {{"true", true}, {"false", false}});
     }},
    {"oauth_keys", "text", "", "a JWKS file or an https:// URL",
     "Public keys used to verify OAuth tokens.", &SetOauthKeys},
    {"oauth_keys_ca_file", "text", "", "a PEM file",
     "CA certificates for the URL in oauth_keys. Empty: the system's.",
     [](Options& o, std::string_view text) { return SetKeyPath(o.oauth_keys.ca_file, text); }},
    {"oauth_keys_refresh_seconds", "integer", "3600", "1 to 86400",
     "Interval between fetches of the URL in oauth_keys.",
     [](Options& o, std::string_view text) {
       return SetCount(o.oauth_keys.refresh_seconds, text, {1, 86400});
     }},
    {"oauth_issuer", "text", "", "any text", "Required value of an OAuth token's iss claim.",
     &SetOauthIssuer},
    {"oauth_audience", "text", "", "any text",
     "Audience that an OAuth token's aud claim must contain.", &SetOauthAudience},
    {"oauth_audiences", "list", "", "texts without commas",
     "Several accepted audiences. If set, it replaces oauth_audience.", &SetOauthAudiences},
    {"oauth_algorithms", "list", "", "RS, PS or ES with 256, 384 or 512",
     "Accepted signature algorithms for OAuth tokens, such as RS256.", &SetOauthAlgorithms},
    {"oauth_principal_claim", "text", "sub", "any text",
     "OAuth token claim that contains the user name.", &SetText<&Options::oauth_principal_claim>},
    {"oauth_groups_claim", "text", "", "a claim, or a path such as realm_access.roles",
     "OAuth token claim that lists the user's groups, which ACLs can name as Group:NAME. Empty: "
     "none.",
     &SetOauthGroupsClaim},
    {"oauth_groups_delimiter", "text", "", "punctuation such as a comma, space or none",
     "Separator of the groups if that claim is a string; none: it is one group. Empty: a string "
     "that may hold several groups refuses the token.",
     &SetOauthGroupsDelimiter},
    {"kerberos_keytab", "text", "", "a keytab file",
     "Keys used to verify Kerberos tickets. The file is read for each login.", &SetKerberosKeytab},
    {"kerberos_principal", "text", "", "SERVICE/HOST@REALM",
     "Service principal of this broker. Empty: any principal in kerberos_keytab.",
     &SetKerberosText<&KerberosOptions::principal>},
    {"kerberos_default_realm", "text", "", "a realm",
     "Realm whose principals the rule DEFAULT maps. Empty: default_realm in krb5.conf.",
     &SetKerberosText<&KerberosOptions::default_realm>},
    {"kerberos_principal_rules", "list", "DEFAULT",
     "Kafka's sasl.kerberos.principal.to.local.rules",
     "Rules that map a Kerberos principal to a user name.", &SetKerberosRules},
    {"delegation_token_secret_file", "text", "", "a file with at least 32 characters",
     "Secret from which the passwords of delegation tokens are derived; the same on all brokers. "
     "Empty: delegation tokens are disabled.",
     &SetKeyFile<&Options::delegation_token_secret_file>},
    {"super_users", "list", "", "User:NAME",
     "Principals that are authorized for all operations on this broker, regardless of ACLs.",
     &SetSuperUsers},
    {"login_timeout_seconds", "integer", "30", "1 to 3600",
     "Time allowed for the TLS handshake and authentication before a connection is closed.",
     [](Options& o, std::string_view text) {
       return SetCount(o.login_limits.timeout_seconds, text, {1, 3600});
     }},
    {"logins_per_address", "integer", "1000", "1 to 10000",
     "Maximum number of connections from one IP address that have not yet completed the TLS "
     "handshake and authentication.",
     [](Options& o, std::string_view text) {
       return SetCount(o.login_limits.per_address, text, {1, 10'000});
     }},
    {"login_rate_per_address", "integer", "1000", "1 to 1000000",
     "Maximum number of new connections per second from one IP address to listeners with TLS or "
     "SASL.",
     [](Options& o, std::string_view text) {
       return SetCount(o.login_limits.rate_per_address, text, {1, 1'000'000});
     }},
    {"storage_url", "text", "", "s3://BUCKET/PREFIX",
     "Bucket and prefix for tiered storage. Must be the same on all brokers. Empty: no tiered "
     "storage.",
     &SetStorageUrl},
    {"storage_endpoint", "text", "", "http(s)://HOST:PORT",
     "S3 endpoint of the object store. Empty: AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, or the "
     "region's Amazon S3 endpoint.",
     &SetStorageEndpoint<&S3Options::endpoint>},
    {"storage_region", "text", "", "a region",
     "The bucket's region. Empty: AWS_REGION, AWS_DEFAULT_REGION, or us-east-1.",
     &SetStorageText<&S3Options::region>},
    {"storage_path_style", "choice", "auto", "auto, true, false",
     "Whether to use path-style instead of virtual-hosted-style URLs. auto uses path style if an "
     "endpoint is set or the bucket name contains a dot.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.storage.path_style, text,
                        {{"auto", std::nullopt}, {"true", true}, {"false", false}});
     }},
    {"storage_ca_file", "text", "", "a PEM file",
     "CA certificates used to verify the object store. Empty: AWS_CA_BUNDLE, or the system's trust "
     "store.",
     &SetStorageFile<&S3Options::ca_file>},
    {"storage_encryption", "text", "", "AES256, aws:kms or aws:kms:dsse",
     "Server-side encryption requested for uploads. Empty: the bucket's default.",
     &SetStorageText<&S3Options::encryption>},
    {"storage_encryption_kms_key", "text", "", "a key's id, alias or ARN",
     "KMS key for storage_encryption. Empty: the object store's default key.",
     &SetStorageText<&S3Options::kms_key>},
    {"storage_credentials_file", "text", "", "a file",
     "Credentials for the bucket, as an AWS credentials file or an env file. Changes need no "
     "restart. If no source of credentials is configured, the AWS_* environment variables are "
     "used.",
     &SetStorageFile<&S3Options::credentials_file>},
    {"storage_web_identity_file", "text", "", "a file",
     "File with a web identity token, which is exchanged for temporary credentials of "
     "storage_role_arn.",
     &SetStorageFile<&S3Options::web_identity_file>},
    {"storage_role_arn", "text", "", "an ARN",
     "IAM role to assume with the web identity token. Empty: AWS_ROLE_ARN.",
     &SetStorageText<&S3Options::role_arn>},
    {"storage_sts_endpoint", "text", "", "http(s)://HOST:PORT",
     "STS endpoint at which the web identity token is exchanged. Empty: AWS_ENDPOINT_URL_STS, "
     "AWS_ENDPOINT_URL, or AWS STS.",
     &SetStorageEndpoint<&S3Options::sts_endpoint>},
    {"storage_instance_metadata", "text", "", "http(s)://HOST:PORT",
     "Instance metadata service that provides credentials for this instance's IAM role; on EC2, "
     "http://169.254.169.254. Empty: not used.",
     &SetStorageEndpoint<&S3Options::instance_metadata>},
    {"storage_timeout_seconds", "integer", "60", "1 to 3600",
     "Timeout for one upload or other request to the object store, including retries.",
     [](Options& o, std::string_view text) -> Status {
       KRONIKA_ASSIGN(const auto seconds, ParseCount(text, {1, 3600}));
       o.storage.timeout = std::chrono::seconds(seconds);
       return {};
     }},
    {"storage_cache_bytes", "size", "auto", "auto, or 32MiB to 1024GiB",
     "Size of the cache for records read from the bucket. auto is 256MiB, or less if the memory "
     "budget is small.",
     [](Options& o, std::string_view text) {
       return SetSizeOrAuto(o.storage_cache_bytes, text, {32 * kMiB, 1024 * kGiB});
     }},
    {"mirror_profiles_dir", "text", "", "a directory",
     "Directory of source profiles for mirrors: one client properties file NAME.properties each.",
     [](Options& o, std::string_view text) { return SetPath(o.mirror_profiles_dir, text); }},
    {"log_file", "text", "", "a file",
     "File to which the broker appends log messages. SIGHUP reopens it, for log rotation. Empty: "
     "standard error.",
     [](Options& o, std::string_view text) { return SetPath(o.log_output.file, text); }},
    {"log_level", "choice", "info", "trace, debug, info, warn, error, off",
     "Minimum severity of the messages that are logged.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.log_level, text,
                        {{"trace", LogLevel::kTrace},
                         {"debug", LogLevel::kDebug},
                         {"info", LogLevel::kInfo},
                         {"warn", LogLevel::kWarn},
                         {"error", LogLevel::kError},
                         {"off", LogLevel::kOff}});
     }},
    {"log_format", "choice", "text", "text, json",
     "Format of log messages: plain text, or one JSON object per line.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.log_output.format, text,
                        {{"text", LogFormat::kText}, {"json", LogFormat::kJson}});
     }},
    {"topic_defaults", "map", "", "Kafka's topic config names",
     "Default configs for topics that do not override them.",
     [](Options& o, std::string_view text) {
       return SetConfigs(o.topic_defaults, text, metadata::TopicConfigs());
     }},
    {"broker_defaults", "map", "", "Kafka's broker config names",
     "Broker configs, under the names that Kafka uses.",
     [](Options& o, std::string_view text) {
       return SetConfigs(o.broker_defaults, text, metadata::BrokerConfigs());
     }},
};
static_assert(std::size(kTable) == 83);

}  // namespace

std::span<const OptionDefinition> OptionTable() {
  return kTable;
}

}  // namespace kronika::config
