// The keys of the node file, each with the function that reads its text form.
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>

#include "base/text/utf8.h"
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

Status SetWorkers(Options& options, std::string_view text) {
  options.workers.reset();
  if (text == "auto" || SetCount(options.workers.emplace(), text, {1, 64})) return {};
  return RefuseValue(fmt::format("'{}' is not a whole number from 1 to 64, or auto", text));
}

Result<HostPort> ParseAddress(std::string_view text) {
  if (!IsUtf8(text))
    return RefuseValue(fmt::format("'{}' is not UTF-8; write it in that encoding", ToUtf8(text)));
  auto address = HostPort::Parse(text);
  if (address && address->port == 0) return RefuseValue(fmt::format("'{}' has no port", text));
  return address;
}

Status SetAddress(HostPort& field, std::string_view text) {
  KRONIKA_ASSIGN(field, ParseAddress(text));
  return {};
}

template <class Take>
Status EachPart(std::string_view text, Take&& take) {
  for (const std::string_view part : PartsOf(text)) KRONIKA_TRY(take(part));
  return {};
}

// A file of certificates or keys. A key that was pasted in its place is not repeated in the error.
template <std::string Options::* kField>
Status SetKeyFile(Options& options, std::string_view text) {
  if (text.contains("-----") || text.contains('\n') || text.contains("://"))
    return RefuseValue("the path of a file is expected, not its content or a URL");
  return SetPath(options.*kField, text);
}

template <std::string Options::* kField>
Status SetText(Options& options, std::string_view text) {
  options.*kField = text;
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
      return RefuseValue(fmt::format("listener {} is there twice", name));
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
    KRONIKA_ASSIGN(const auto id, ParseCount(part.substr(0, at), {.min = 1, .max = 0x7fffffff}));
    KRONIKA_ASSIGN(auto address, ParseAddress(part.substr(at + 1)));
    const BrokerId broker{static_cast<std::int32_t>(id)};
    if (std::ranges::find(field, broker, &Peer::broker) != field.end()) {
      return RefuseValue(fmt::format("broker {} is there twice", broker.value));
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
    {"node_id", "integer", "(required)", "1 to 2147483647",
     "This broker's number; no other broker of the cluster has it.",
     [](Options& o, std::string_view text) {
       return SetCount(o.node_id.value, text, {1, 0x7fffffff});
     }},
    {"rack", "text", "", "any text",
     "Where the broker stands, also as zone/host. Replicas are spread over racks. Empty: none.",
     [](Options& o, std::string_view text) -> Status {
       // It becomes a string of protobuf, which would never be understood.
       if (!IsUtf8(text))
         return RefuseValue(
             fmt::format("'{}' is not UTF-8; write it in that encoding", ToUtf8(text)));
       o.rack = text;
       return {};
     }},
    {"data_dir", "text", "(required)", "a folder",
     "Journal, segments and state. Made ready by `kronika format`.",
     [](Options& o, std::string_view text) { return SetPath(o.data_dir, text); }},
    {"listeners", "list", "PLAINTEXT://127.0.0.1:9092", "NAME://HOST:PORT",
     "Where Kafka clients are listened for.",
     [](Options& o, std::string_view text) { return SetListeners(o.listeners, text); }},
    {"advertised_listeners", "list", "", "NAME://HOST:PORT",
     "What clients are told to connect to, by listener name. Empty: the same as listeners. An "
     "address that can only be "
     "listened on (0.0.0.0) is refused.",
     [](Options& o, std::string_view text) { return SetListeners(o.advertised_listeners, text); }},
    {"peer_listener", "address", "127.0.0.1:9192", "HOST:PORT",
     "Where other brokers are listened for; 0.0.0.0:9192 if they are on other hosts.",
     [](Options& o, std::string_view text) { return SetAddress(o.peer_listener, text); }},
    {"peer_transport", "choice", "sockets", "sockets, accept_grpc, grpc",
     "How other brokers are dialled. grpc passes proxies that route HTTP/2, and costs more. A "
     "running cluster goes through accept_grpc, with a rolling restart for each step.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.peer_transport, text,
                        {{"sockets", PeerTransport::kSockets},
                         {"accept_grpc", PeerTransport::kAcceptGrpc},
                         {"grpc", PeerTransport::kGrpc}});
     }},
    {"admin_listener", "address", "127.0.0.1:9644", "HOST:PORT",
     "Where /livez, /readyz, /metrics, /v1/status and /console/ are.",
     [](Options& o, std::string_view text) { return SetAddress(o.admin_listener, text); }},
    {"console", "choice", "local", "local, open, off",
     "Who may see the web console, which shows records: this machine (local), "
     "everybody who reaches admin_listener (open), or nobody (off).",
     [](Options& o, std::string_view text) {
       return SetChoice(o.console, text,
                        {{"local", ConsoleMode::kLocal},
                         {"open", ConsoleMode::kOpen},
                         {"off", ConsoleMode::kOff}});
     }},
    {"console_hosts", "list", "", "HOST",
     "More host names under which browsers may open the console, such as that of a proxy.",
     [](Options& o, std::string_view text) { return SetHosts(o.console_hosts, text); }},
    {"cluster_peers", "list", "", "ID@HOST:PORT",
     "Where other brokers are, if they are not found under the addresses of the founding text and "
     "of "
     "the cluster, which are tried, too. This broker's own entry is what the others are told.",
     [](Options& o, std::string_view text) { return SetPeers(o.cluster_peers, text); }},
    {"durability", "choice", "fsync", "fsync",
     "A record is acknowledged when it is on the disks of a majority.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.durability, text, (const Named<std::string>[]){{"fsync", "fsync"}});
     }},
    {"journal_files", "integer", "8", "4 to 1024", "Files of the journal; its size is fixed.",
     [](Options& o, std::string_view text) { return SetCount(o.journal_files, text, {4, 1024}); }},
    {"journal_file_bytes", "size", "64MiB", "16MiB to 1GiB",
     "Size of one journal file. A record batch can be 5/8 of it at most, and about a twelfth of "
     "the "
     "journal.",
     [](Options& o, std::string_view text) -> Status {
       KRONIKA_TRY(SetSize(o.journal_file_bytes, text, {16 * kMiB, kGiB}));
       if (o.journal_file_bytes % kMiB == 0) return {};
       return RefuseValue(fmt::format("{} is not a whole number of MiB", text));
     }},
    {"journal_io", "choice", "auto", "auto, uring, thread",
     "How the journal is written: io_uring, or a thread with pwritev and fdatasync. auto takes the "
     "first that works.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.journal_io, text,
                        {{"auto", JournalIo::kAuto},
                         {"uring", JournalIo::kUring},
                         {"thread", JournalIo::kThread}});
     }},
    {"slow_sync_ms", "integer", "10", "0 to 60000",
     "While syncs of the journal take longer than this, consumers' reads from the disk are slowed. "
     "0: never.",
     [](Options& o, std::string_view text) { return SetCount(o.slow_sync_ms, text, {0, 60000}); }},
    {"memory_budget_bytes", "size", "auto", "auto, or 256MiB to 1024GiB",
     "Memory for requests, fetches, caches and replication together. auto: three quarters of the "
     "container's limit, or of the machine's memory.",
     [](Options& o, std::string_view text) {
       return SetSizeOrAuto(o.memory_budget_bytes, text, {256 * kMiB, 1024 * kGiB});
     }},
    {"tail_cache_bytes", "size", "auto", "auto, or 16MiB to 1024GiB",
     "Memory for the newest records of all partitions. auto: 256MiB, less in a small budget.",
     [](Options& o, std::string_view text) {
       return SetSizeOrAuto(o.tail_cache_bytes, text, {16 * kMiB, 1024 * kGiB});
     }},
    {"disk_reserve_bytes", "size", "1GiB", "0 to 1024GiB",
     "Records are refused by the partitions that this broker leads (KAFKA_STORAGE_ERROR) while "
     "less "
     "than this is free on the disk of data_dir; reads go on.",
     [](Options& o, std::string_view text) {
       return SetSize(o.disk_reserve_bytes, text, {0, 1024 * kGiB});
     }},
    {"workers", "integer", "auto", "auto, or 1 to 64",
     "Threads that serve clients and other brokers. One decides; the others read, encrypt and send "
     "what is large, and as many again check producers' batches. auto: half of the usable cores, 8 "
     "at most.",
     &SetWorkers},
    {"allow_insecure", "list", "false", "true, false, or names of listeners, peer, admin",
     "The ports that may listen beyond this machine although they lack encryption or login.",
     &SetAllowInsecure},
    {"listener_protocols", "list", "", "NAME:PROTOCOL",
     "What each listener speaks: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL. A listener with one "
     "of these names needs no entry; any other without an entry speaks PLAINTEXT.",
     &SetListenerProtocols},
    {"tls_certificate", "text", "", "a PEM file",
     "The certificate that clients see, followed by its intermediates. All files of certificates "
     "and keys are read again when they change.",
     &SetKeyFile<&Options::tls_certificate>},
    {"tls_key", "text", "", "a PEM file", "The private key of tls_certificate, without a password.",
     &SetKeyFile<&Options::tls_key>},
    {"tls_client_authority", "text", "", "a PEM file",
     "The authorities that issue clients' certificates.",
     &SetKeyFile<&Options::tls_client_authority>},
    {"tls_client_auth", "list", "none", "none, requested, required, also as NAME:VALUE",
     "Whether clients show a certificate. A value without a listener's name holds for all SSL "
     "listeners, not for SASL_SSL.",
     &SetClientAuth},
    {"tls_principal_rules", "list", "DEFAULT", "DEFAULT, RULE:PATTERN/REPLACEMENT/[L|U]",
     "How a certificate's subject becomes a user's name, as Kafka's ssl.principal.mapping.rules.",
     &SetPrincipalRules},
    {"peer_tls", "choice", "off", "off, accept, dial, require",
     "TLS between brokers. A running cluster takes the values in this order, with a rolling "
     "restart for each; only require keeps strangers out.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.peer_tls, text,
                        {{"off", PeerTls::kOff},
                         {"accept", PeerTls::kAccept},
                         {"dial", PeerTls::kDial},
                         {"require", PeerTls::kRequire}});
     }},
    {"peer_tls_certificate", "text", "", "a PEM file",
     "The certificate that other brokers see. It names the cluster and this broker.",
     &SetKeyFile<&Options::peer_tls_certificate>},
    {"peer_tls_key", "text", "", "a PEM file",
     "The private key of peer_tls_certificate, without a password.",
     &SetKeyFile<&Options::peer_tls_key>},
    {"peer_tls_authority", "text", "", "a PEM file",
     "The authorities that issue brokers' certificates, and no others.",
     &SetKeyFile<&Options::peer_tls_authority>},
    {"admin_tls", "boolean", "false", "true, false",
     "Whether admin_listener speaks HTTPS, with tls_certificate.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.admin_tls, text, {{"true", true}, {"false", false}});
     }},
    {"admin_login", "choice", "auto", "auto, required",
     "When admin_listener demands a login: while rights are enforced (auto), or always.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.admin_login, text,
                        {{"auto", AdminLogin::kAuto}, {"required", AdminLogin::kRequired}});
     }},
    {"sasl_mechanisms", "list", "", "SCRAM-SHA-256, SCRAM-SHA-512, PLAIN, OAUTHBEARER",
     "How clients may log in; PLAIN and OAUTHBEARER over TLS only. Empty: the first three, and "
     "OAUTHBEARER if oauth_keys is set.",
     &SetSaslMechanisms},
    {"oauth_keys", "text", "", "a JWKS file", "The public keys with which tokens are checked.",
     &SetKeyFile<&Options::oauth_keys>},
    {"oauth_issuer", "text", "", "any text", "What a token's iss claim must be.",
     &SetText<&Options::oauth_issuer>},
    {"oauth_audience", "text", "", "any text", "What a token's aud claim must name.",
     &SetText<&Options::oauth_audience>},
    {"oauth_algorithms", "list", "", "RS, PS or ES with 256, 384 or 512",
     "The signatures that a token may have, such as RS256.", &SetOauthAlgorithms},
    {"oauth_principal_claim", "text", "sub", "any text",
     "The claim of a token that holds the user's name.", &SetText<&Options::oauth_principal_claim>},
    {"super_users", "list", "", "User:NAME",
     "The principals that have every right on this broker, whatever the ACLs say.", &SetSuperUsers},
    {"login_timeout_seconds", "integer", "30", "1 to 3600",
     "A connection that has not finished its TLS handshake and login in this time is closed.",
     [](Options& o, std::string_view text) {
       return SetCount(o.login_timeout_seconds, text, {1, 3600});
     }},
    {"logins_per_address", "integer", "1000", "1 to 10000",
     "Most connections from one address that have not finished handshake and login.",
     [](Options& o, std::string_view text) {
       return SetCount(o.logins_per_address, text, {1, 10'000});
     }},
    {"login_rate_per_address", "integer", "1000", "1 to 1000000",
     "Most new connections a second from one address to listeners with TLS or login.",
     [](Options& o, std::string_view text) {
       return SetCount(o.login_rate_per_address, text, {1, 1'000'000});
     }},
    {"storage_url", "text", "", "s3://BUCKET/PREFIX",
     "The bucket for tiered storage, the same on all brokers. Empty: none.", &SetStorageUrl},
    {"storage_endpoint", "text", "", "http(s)://HOST:PORT",
     "The store's S3 API. Empty: AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, or Amazon's in the region.",
     &SetStorageEndpoint<&S3Options::endpoint>},
    {"storage_region", "text", "", "a region",
     "The bucket's region. Empty: AWS_REGION, AWS_DEFAULT_REGION, or us-east-1.",
     &SetStorageText<&S3Options::region>},
    {"storage_path_style", "choice", "auto", "auto, true, false",
     "Whether the bucket's name goes into the path, and not before the host. auto: if an endpoint "
     "is given, or the name has a dot.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.storage.path_style, text,
                        {{"auto", std::nullopt}, {"true", true}, {"false", false}});
     }},
    {"storage_ca_file", "text", "", "a PEM file",
     "The authorities of the store's certificate. Empty: AWS_CA_BUNDLE, or the system's.",
     &SetStorageFile<&S3Options::ca_file>},
    {"storage_encryption", "text", "", "AES256, aws:kms or aws:kms:dsse",
     "The server-side encryption that uploads ask for. Empty: the bucket's default.",
     &SetStorageText<&S3Options::encryption>},
    {"storage_encryption_kms_key", "text", "", "a key's id, alias or ARN",
     "The KMS key for storage_encryption. Empty: the store chooses one.",
     &SetStorageText<&S3Options::kms_key>},
    {"storage_credentials_file", "text", "", "a file",
     "The bucket's keys, as AWS's credentials file or an env file; it may change at any time. If "
     "no source of keys is set, the AWS_* variables count.",
     &SetStorageFile<&S3Options::credentials_file>},
    {"storage_web_identity_file", "text", "", "a file",
     "A web identity token, which is exchanged for the keys of storage_role_arn.",
     &SetStorageFile<&S3Options::web_identity_file>},
    {"storage_role_arn", "text", "", "an ARN",
     "The role for the web identity token. Empty: AWS_ROLE_ARN.",
     &SetStorageText<&S3Options::role_arn>},
    {"storage_sts_endpoint", "text", "", "http(s)://HOST:PORT",
     "Where that token is exchanged. Empty: AWS_ENDPOINT_URL_STS, AWS_ENDPOINT_URL, or Amazon's.",
     &SetStorageEndpoint<&S3Options::sts_endpoint>},
    {"storage_instance_metadata", "text", "", "http(s)://HOST:PORT",
     "The service that has the keys of this instance's role; on EC2 http://169.254.169.254. "
     "Empty: none is asked.",
     &SetStorageEndpoint<&S3Options::instance_metadata>},
    {"storage_timeout_seconds", "integer", "60", "1 to 3600",
     "The time for one upload or other request to the store, with its retries.",
     [](Options& o, std::string_view text) -> Status {
       KRONIKA_ASSIGN(const auto seconds, ParseCount(text, {1, 3600}));
       o.storage.timeout = std::chrono::seconds(seconds);
       return {};
     }},
    {"storage_cache_bytes", "size", "auto", "auto, or 32MiB to 1024GiB",
     "Memory for records that were read from the bucket. auto: 256MiB, less in a small budget.",
     [](Options& o, std::string_view text) {
       return SetSizeOrAuto(o.storage_cache_bytes, text, {32 * kMiB, 1024 * kGiB});
     }},
    {"log_file", "text", "", "a file",
     "Where log lines are added. SIGHUP opens it again, for who rotates it. Empty: standard error.",
     [](Options& o, std::string_view text) { return SetPath(o.log_file, text); }},
    {"log_level", "choice", "info", "trace, debug, info, warn, error, off",
     "The least important line that is written.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.log_level, text,
                        {{"trace", LogLevel::kTrace},
                         {"debug", LogLevel::kDebug},
                         {"info", LogLevel::kInfo},
                         {"warn", LogLevel::kWarn},
                         {"error", LogLevel::kError},
                         {"off", LogLevel::kOff}});
     }},
    {"log_format", "choice", "text", "text, json", "Lines for people, or one JSON object a line.",
     [](Options& o, std::string_view text) {
       return SetChoice(o.log_format, text,
                        {{"text", LogFormat::kText}, {"json", LogFormat::kJson}});
     }},
    {"topic_defaults", "map", "", "Kafka's topic config names",
     "What topics have that do not set it themselves.",
     [](Options& o, std::string_view text) {
       return SetConfigs(o.topic_defaults, text, metadata::TopicConfigs());
     }},
    {"broker_defaults", "map", "", "Kafka's broker config names",
     "Behaviour of the broker, under Kafka's names.",
     [](Options& o, std::string_view text) {
       return SetConfigs(o.broker_defaults, text, metadata::BrokerConfigs());
     }},
};
static_assert(std::size(kTable) == 62);

struct ByteUnit {
  std::string_view name;
  std::uint64_t bytes;
};
constexpr ByteUnit kByteUnits[] = {{"GiB", kGiB}, {"MiB", kMiB}, {"KiB", kKiB}};

}  // namespace

std::span<const OptionDefinition> OptionTable() {
  return kTable;
}

Result<std::uint64_t> ParseSize(std::string_view text) {
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  std::string_view suffix(end, static_cast<std::size_t>(text.data() + text.size() - end));
  std::uint64_t unit_bytes = suffix.empty() || suffix == "B" ? 1 : 0;
  for (const auto& unit : kByteUnits) {
    if (suffix == unit.name || suffix == unit.name.substr(0, 2)) unit_bytes = unit.bytes;
  }
  std::uint64_t bytes = 0;
  if (error != std::errc{} || unit_bytes == 0 ||
      __builtin_mul_overflow(value, unit_bytes, &bytes)) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("'{}' is not a size such as 4096, 64KiB, 64MiB or 1GiB", text));
  }
  return bytes;
}

std::string FormatSize(std::uint64_t bytes) {
  for (const auto& unit : kByteUnits) {
    if (bytes != 0 && bytes % unit.bytes == 0)
      return fmt::format("{}{}", bytes / unit.bytes, unit.name);
  }
  return fmt::format("{}", bytes);
}

}  // namespace kronika::config
