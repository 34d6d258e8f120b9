// See client_properties.h.
#include "services/host/client_properties.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <sstream>

#include "base/crypto/kerberos.h"
#include "base/disk/read_file.h"
#include "client/net/key_store.h"
#include "client/net/sasl.h"
#include "client/net/tls_client.h"
#include "client/net/token_endpoint.h"
#include "client/registry/registry_transport.h"
#include "config/jaas.h"
#include "config/parts.h"

namespace kronika::host {
namespace {

namespace fs = std::filesystem;
using config::Properties;
using Names = std::initializer_list<const char*>;

std::unexpected<Error> Invalid(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, std::move(text));
}

std::string Trimmed(std::string text) {
  absl::StripAsciiWhitespace(&text);
  return text;
}

// The first value that one of `names` has.
std::string Take(Properties& properties, Names names) {
  std::string out;
  for (const char* name : names) {
    if (auto node = properties.extract(name); node && out.empty()) out = Trimmed(node.mapped());
  }
  return out;
}

std::string TakeUpperCase(Properties& properties, Names names) {
  return absl::AsciiStrToUpper(Take(properties, names));
}

// A wrong value is quoted only if it is one word: a lost line end may have put a secret into it.
std::string InsteadOf(const std::string& value) {
  if (value.starts_with('"')) return ", without quotes";
  return value.empty() || value.find_first_of(" \t=:\"") != std::string::npos ? ""
                                                                              : ", not " + value;
}

// librdkafka also takes a folder of certificates.
Result<std::string> ReadStore(const std::string& path) {
  constexpr ReadLimits kLimits{.bytes_max = std::size_t{16} << 20};
  std::error_code error;
  if (!fs::is_directory(path, error)) return ReadFileBytes(path, kLimits);
  std::string out;
  for (fs::directory_iterator at(path, error), end; !error && at != end; at.increment(error)) {
    // As in OpenSSL, only the names that `openssl rehash` makes count.
    const std::string suffix = at->path().extension();
    if (suffix.size() == 2 && absl::ascii_isdigit(suffix[1]))
      out += ReadFileBytes(at->path(), kLimits).value_or("");
  }
  if (out.empty())
    return Invalid(path + " is a directory; specify the file, or run `openssl rehash` on it");
  return out;
}

// The first of `names` that is set: a file if the name ends in "location", otherwise PEM text.
Status TakeStore(Properties& properties, Names names, client::KeyStore& store) {
  for (const char* name : names) {
    const std::string value = Take(properties, {name});
    if (value.empty() || !store.content.empty()) continue;
    if (!std::string_view(name).ends_with("location") || value.contains("-----BEGIN")) {
      store = {.content = value, .name = name};
      continue;
    }
    const auto content = ReadStore(value);
    if (!content && value.contains('='))
      return Invalid(
          fmt::format("{} does not name a file; each property needs a line of its own", name));
    if (!content) return Invalid(fmt::format("{}: {}", name, content.error().Describe()));
    if (content->empty()) return Invalid(fmt::format("{}: {} is empty", name, value));
    store = {.content = *content, .name = value};
  }
  return {};
}

Status TakeStores(Properties& properties, client::TlsSettings& out) {
  // "probe" is librdkafka's word for the system's authorities.
  if (const auto place = Take(properties, {"ssl.ca.location"}); place != "probe")
    properties["ssl.ca.location"] = place;
  KRONIKA_TRY(TakeStore(
      properties,
      {"ssl.truststore.certificates", "ssl.ca.pem", "ssl.ca.location", "ssl.truststore.location"},
      out.trusted));
  KRONIKA_TRY(TakeStore(properties,
                        {"ssl.keystore.certificate.chain", "ssl.certificate.pem",
                         "ssl.certificate.location", "ssl.keystore.location"},
                        out.certificate));
  KRONIKA_TRY(
      TakeStore(properties, {"ssl.keystore.key", "ssl.key.pem", "ssl.key.location"}, out.key));
  Take(properties, {"ssl.truststore.type", "ssl.keystore.type"});  // the content tells
  out.trusted.password = Take(properties, {"ssl.truststore.password"});
  out.key.password = Take(properties, {"ssl.key.password"});
  out.certificate.password = Take(properties, {"ssl.keystore.password"});
  if (out.certificate.password.empty()) out.certificate.password = out.key.password;
  return {};
}

Result<std::shared_ptr<const client::TlsClient>> TakeTls(Properties& properties) {
  if (TakeUpperCase(properties, {"enable.ssl.certificate.verification"}) == "FALSE") {
    return Invalid(
        "enable.ssl.certificate.verification=false is not supported; specify the broker's "
        "certificate or its CA in ssl.ca.location");
  }
  for (const char* name : {"ssl.crl.location", "ssl.engine.factory.class"}) {
    if (!Take(properties, {name}).empty()) return Invalid(fmt::format("{} is not supported", name));
  }
  client::TlsSettings settings;
  KRONIKA_TRY(TakeStores(properties, settings));
  if (const char* name = "ssl.endpoint.identification.algorithm"; properties.contains(name)) {
    const std::string algorithm = TakeUpperCase(properties, {name});
    settings.verify_host_name = !algorithm.empty() && algorithm != "NONE";
  }
  const bool only_tls12 = TakeUpperCase(properties, {"ssl.protocol"}) == "TLSV1.2";
  const std::string enabled = TakeUpperCase(properties, {"ssl.enabled.protocols"});
  settings.allow_tls12 = enabled.empty() || enabled.contains("TLSV1.2");
  settings.allow_tls13 = !only_tls12 && (enabled.empty() || enabled.contains("TLSV1.3"));
  if (!settings.allow_tls12 && !settings.allow_tls13)
    return Invalid("ssl.enabled.protocols and ssl.protocol must allow TLSv1.2 or TLSv1.3");
  return client::TlsClient::Make(settings);
}

// Java has the provider's trust store among the JAAS options; the brokers' store does not apply.
Result<std::string> TakeProviderCa(Properties& properties, Properties& jaas) {
  if (const auto place = Take(properties, {"https.ca.location"}); place != "probe")
    properties["https.ca.location"] = place;
  client::KeyStore store;
  KRONIKA_TRY(TakeStore(properties, {"https.ca.pem", "https.ca.location"}, store));
  KRONIKA_TRY(TakeStore(jaas, {"ssl.truststore.certificates", "ssl.truststore.location"}, store));
  store.password = Take(jaas, {"ssl.truststore.password"});
  return client::PemOf(store);
}

Result<std::string> TakeSaslExtensions(Properties& properties, const Properties& jaas) {
  constexpr std::string_view kOption = "extension_";
  const std::string list = Take(properties, {"sasl.oauthbearer.extensions"});
  std::vector<std::string> pairs;
  for (const std::string_view pair : config::PartsOf(list)) pairs.emplace_back(pair);
  for (const auto& [name, value] : jaas) {
    if (name.starts_with(kOption)) pairs.push_back(name.substr(kOption.size()) + "=" + value);
  }
  std::string out;
  for (const std::string& pair : pairs) {
    if (!pair.contains('=') || pair.starts_with('=') || pair.starts_with("auth=") ||
        pair.contains('\1'))
      return Invalid("a SASL extension must have the form NAME=VALUE, with a name other than auth");
    out += pair + '\1';
  }
  return out;
}

Result<client::Login> TakeProviderLogin(Properties& properties, const std::string& url) {
  if (const Status valid = CheckProviderUrl(url); !valid)
    return Invalid("sasl.oauthbearer.token.endpoint.url: " + valid.error().text);
  Properties jaas;
  if (const std::string text = Take(properties, {"sasl.jaas.config"}); !text.empty()) {
    KRONIKA_ASSIGN(jaas, config::ParseJaas(text));
  }
  const auto take = [&](Names names, const char* jaas_name) {
    const std::string value = Take(properties, names);
    return value.empty() ? Take(jaas, {jaas_name}) : value;
  };
  std::string id = take(
      {"sasl.oauthbearer.client.credentials.client.id", "sasl.oauthbearer.client.id"}, "clientId");
  std::string secret =
      take({"sasl.oauthbearer.client.credentials.client.secret", "sasl.oauthbearer.client.secret"},
           "clientSecret");
  if (id.empty() || secret.empty()) {
    return Invalid(
        "a token endpoint needs clientId and clientSecret in sasl.jaas.config, or "
        "sasl.oauthbearer.client.id and sasl.oauthbearer.client.secret; for other grants, save the "
        "token and specify it as file:/PATH");
  }
  if (TakeUpperCase(properties, {"sasl.oauthbearer.header.urlencode"}) == "TRUE") {
    id = PercentEncoded(id);
    secret = PercentEncoded(secret);
  }
  Take(properties, {"sasl.oauthbearer.method"});
  client::Login out{.mechanism = "OAUTHBEARER"};
  KRONIKA_ASSIGN(out.token_extensions, TakeSaslExtensions(properties, jaas));
  KRONIKA_ASSIGN(auto ca_pem, TakeProviderCa(properties, jaas));
  out.token_endpoint = std::make_shared<client::TokenEndpoint>(
      client::TokenEndpointOptions{.url = url,
                                   .credentials = Secret(id + ":" + secret),
                                   .scope = take({"sasl.oauthbearer.scope"}, "scope"),
                                   .ca_pem = std::move(ca_pem)});
  return out;
}

Result<client::Login> TakeTokenLogin(Properties& properties) {
  Take(properties, {"sasl.login.callback.handler.class"});
  const std::string url = Take(properties, {"sasl.oauthbearer.token.endpoint.url"});
  if (url.empty()) {
    return Invalid(
        "OAUTHBEARER needs a token: set sasl.oauthbearer.token.endpoint.url=file:/PATH, or set it "
        "to the provider's https:// URL");
  }
  if (!url.starts_with("file:")) return TakeProviderLogin(properties, url);
  Take(properties, {"sasl.jaas.config"});
  const std::string path = url.substr(url.starts_with("file://") ? 7 : 5);
  if (std::error_code ignored; !fs::exists(path, ignored))
    return Invalid("sasl.oauthbearer.token.endpoint.url does not name an existing file");
  if (const auto token = client::ReadToken(path); !token) return Invalid(token.error().Describe());
  return client::Login{.mechanism = "OAUTHBEARER", .token_file = path};
}

Result<client::Login> TakeKerberosLogin(Properties& properties) {
  KerberosClientOptions options{.service_name = Take(properties, {"sasl.kerberos.service.name"}),
                                .principal = Take(properties, {"sasl.kerberos.principal"}),
                                .keytab = Take(properties, {"sasl.kerberos.keytab"})};
  if (const std::string text = Take(properties, {"sasl.jaas.config"}); !text.empty()) {
    KRONIKA_ASSIGN(const auto jaas, config::ParseKerberosJaas(text));
    if (options.service_name.empty()) options.service_name = jaas.service_name;
    if (!jaas.service_name.empty() && jaas.service_name != options.service_name)
      return Invalid("serviceName and sasl.kerberos.service.name differ; keep one of them");
    options.principal = jaas.principal;
    options.keytab = jaas.keytab;
    options.ticket_cache = jaas.ticket_cache;
  }
  if (options.service_name.empty()) options.service_name = "kafka";
  if (std::error_code ignored; !options.keytab.empty() && !fs::exists(options.keytab, ignored))
    return Invalid("the keytab must be an existing file" + InsteadOf(options.keytab));
  return client::Login{.mechanism = "GSSAPI",
                       .kerberos = std::make_shared<KerberosClient>(std::move(options))};
}

// GSSAPI is the default mechanism of Kafka's clients, so their files often do not name it.
bool HasKerberosSettings(const Properties& properties) {
  return std::ranges::any_of(properties, [](const auto& property) {
    return property.first.starts_with("sasl.kerberos.") ||
           property.second.contains("Krb5LoginModule");
  });
}

Result<client::Login> TakeLogin(Properties& properties) {
  client::Login out{.mechanism = TakeUpperCase(properties, {"sasl.mechanism", "sasl.mechanisms"})};
  if (out.mechanism == "OAUTHBEARER") return TakeTokenLogin(properties);
  if (out.mechanism == "GSSAPI" || (out.mechanism.empty() && HasKerberosSettings(properties)))
    return TakeKerberosLogin(properties);
  if (out.mechanism != "SCRAM-SHA-256" && out.mechanism != "SCRAM-SHA-512" &&
      out.mechanism != "PLAIN") {
    return Invalid(
        "sasl.mechanism must be SCRAM-SHA-256, SCRAM-SHA-512, PLAIN, OAUTHBEARER or GSSAPI" +
        InsteadOf(out.mechanism));
  }
  out.user = Take(properties, {"sasl.username"});
  out.password = Secret(Take(properties, {"sasl.password"}));
  if (const std::string jaas = Take(properties, {"sasl.jaas.config"}); !jaas.empty()) {
    KRONIKA_ASSIGN(auto options, config::ParseJaas(jaas));
    if (!out.user.empty() && out.user != options["username"])
      return Invalid("sasl.jaas.config and sasl.username name different users; keep one of them");
    out.user = options["username"];
    out.password = Secret(options["password"]);
    if (absl::EqualsIgnoreCase(options["tokenauth"], "true"))
      out.token_extensions = "tokenauth=true\1";
  }
  if (out.user.empty() || out.password.empty()) {
    return Invalid(
        "SASL authentication needs username and password in sasl.jaas.config (continued lines end "
        "with a backslash), or sasl.username and sasl.password");
  }
  return out;
}

// Without a trust store of its own, the registry has that of the brokers.
Status TakeRegistryStores(Properties& own, Properties& kafka, client::RegistryEndpoint& out) {
  client::TlsSettings stores;
  KRONIKA_TRY(TakeStores(own, stores));
  if (stores.trusted.content.empty()) {
    client::TlsSettings of_brokers;
    KRONIKA_TRY(TakeStores(kafka, of_brokers));
    stores.trusted = std::move(of_brokers.trusted);
  }
  const client::KeyStore& key_store = stores.key.content.empty() ? stores.certificate : stores.key;
  KRONIKA_ASSIGN(out.ca_pem, client::PemOf(stores.trusted));
  KRONIKA_ASSIGN(out.certificate_pem, client::PemOf(stores.certificate));
  KRONIKA_ASSIGN(const std::string key, client::PemOf(key_store));
  if (key.contains("ENCRYPTED"))
    return Invalid(key_store.name + ": for the schema registry, use PKCS12 or an unencrypted key");
  out.key_pem = Secret(key);
  return {};
}

Status TakeRegistryProvider(Properties& properties, client::RegistryEndpoint& out) {
  const std::string url = Take(properties, {"bearer.auth.issuer.endpoint.url"});
  if (const Status valid = CheckProviderUrl(url); !valid)
    return Invalid("bearer.auth.issuer.endpoint.url: " + valid.error().text);
  const std::string id = Take(properties, {"bearer.auth.client.id"});
  const std::string secret = Take(properties, {"bearer.auth.client.secret"});
  if (id.empty() || secret.empty())
    return Invalid("a token endpoint needs bearer.auth.client.id and bearer.auth.client.secret");
  Properties no_jaas;
  KRONIKA_ASSIGN(auto ca_pem, TakeProviderCa(properties, no_jaas));
  out.token_endpoint = std::make_shared<client::TokenEndpoint>(
      client::TokenEndpointOptions{.url = url,
                                   .credentials = Secret(id + ":" + secret),
                                   .scope = Take(properties, {"bearer.auth.scope"}),
                                   .ca_pem = std::move(ca_pem)});
  return {};
}

Status TakeRegistryLogin(Properties& properties, client::RegistryEndpoint& out) {
  const std::string basic = TakeUpperCase(properties, {"basic.auth.credentials.source"});
  const std::string bearer = TakeUpperCase(properties, {"bearer.auth.credentials.source"});
  if (bearer == "OAUTHBEARER") return TakeRegistryProvider(properties, out);
  if (basic == "SASL_INHERIT" || bearer == "SASL_OAUTHBEARER_INHERIT") {
    KRONIKA_ASSIGN(const client::Login login, TakeLogin(properties));
    if (login.kerberos) return Invalid("a schema registry cannot inherit a Kerberos login");
    if (!login.user.empty())
      out.user_and_password = Secret(fmt::format("{}:{}", login.user, login.password.Reveal()));
    out.token_file = login.token_file;
    out.token_endpoint = login.token_endpoint;
    out.requires_tls = TakeUpperCase(properties, {"security.protocol"}) == "SASL_SSL" ||
                       login.mechanism.starts_with("SCRAM");
    return {};
  }
  if (!basic.empty() && basic != "USER_INFO")
    return Invalid("basic.auth.credentials.source must be USER_INFO or SASL_INHERIT" +
                   InsteadOf(basic));
  if (!bearer.empty() && bearer != "STATIC_TOKEN") {
    return Invalid(
        "bearer.auth.credentials.source must be STATIC_TOKEN, OAUTHBEARER or "
        "SASL_OAUTHBEARER_INHERIT" +
        InsteadOf(bearer));
  }
  out.user_and_password = Secret(Take(properties, {"basic.auth.user.info"}));
  out.token = Secret(Take(properties, {"bearer.auth.token"}));
  if (out.user_and_password.empty()) return {};
  if (!out.token.empty())
    return Invalid("keep only one of basic.auth.user.info and bearer.auth.token");
  if (out.user_and_password.Reveal().contains(':')) return {};
  return Invalid("basic.auth.user.info must have the form USER:PASSWORD");
}

// Only librdkafka has these names, and its files know no escapes.
std::string WithLiteralBackslashes(const std::string& text) {
  std::string out;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line); out += '\n') {
    const std::string start = Trimmed(line);
    const bool literal = start.starts_with("sasl.username") || start.starts_with("sasl.password") ||
                         start.starts_with("sasl.oauthbearer.client.secret");
    for (const char letter : line) out.append(literal && letter == '\\' ? 2 : 1, letter);
  }
  return out;
}

}  // namespace

Result<Properties> ReadClientProperties(const std::string& path) {
  KRONIKA_ASSIGN(const auto text, ReadTextFile(path));
  if (text.starts_with("-----BEGIN")) return Invalid(path + ": this is PEM, not a properties file");
  Properties out = config::ParseProperties(WithLiteralBackslashes(text));
  for (auto& [name, value] : out) {
    const bool is_tls = name.starts_with("ssl.") || name.starts_with("https.") ||
                        name.starts_with("schema.registry.ssl.");
    if (!is_tls || !name.ends_with(".location") || value.empty()) continue;
    const fs::path beside = fs::path(path).parent_path() / Trimmed(value);
    if (std::error_code ignored; fs::exists(beside, ignored)) value = beside;
  }
  return out;
}

Result<client::Security> TakeSecurity(Properties& properties) {
  const std::string protocol = TakeUpperCase(properties, {"security.protocol"});
  if (protocol == "PLAINTEXT") return client::Security{};
  for (const auto& [name, value] : properties) {
    if (!name.starts_with("ssl.") && !name.starts_with("sasl.")) continue;
    if (protocol.empty()) {
      return Invalid(
          "ssl.* and sasl.* have no effect without security.protocol; set it to SSL, SASL_SSL, "
          "SASL_PLAINTEXT or PLAINTEXT");
    }
    if (value.contains("${") && properties.contains("config.providers"))
      return Invalid(name + ": config.providers are not supported; write the value itself");
  }
  const bool encrypts = protocol == "SSL" || protocol == "SASL_SSL";
  const bool logs_in = protocol == "SASL_PLAINTEXT" || protocol == "SASL_SSL";
  if (!encrypts && !logs_in && !protocol.empty()) {
    return Invalid("security.protocol must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL" +
                   InsteadOf(protocol));
  }
  client::Security out;
  if (logs_in) {
    KRONIKA_ASSIGN(out.login, TakeLogin(properties));
  }
  if (encrypts) {
    KRONIKA_ASSIGN(out.tls, TakeTls(properties));
  }
  return out;
}

Result<client::RegistryEndpoint> RegistryEndpointOf(Properties properties) {
  constexpr std::string_view kPrefix = "schema.registry.";
  Properties own;
  for (const auto& [name, value] : properties) {
    if (name.starts_with(kPrefix)) own[name.substr(kPrefix.size())] = value;
  }
  client::RegistryEndpoint out;
  if (const std::string urls = Take(own, {"url"}); !urls.empty()) {
    KRONIKA_ASSIGN(out.urls, client::ParseRegistryUrls(urls));
  }
  KRONIKA_TRY(TakeRegistryStores(own, properties, out));
  own.merge(properties);
  KRONIKA_TRY(TakeRegistryLogin(own, out));
  for (const auto& [name, header] :
       {std::pair("bearer.auth.logical.cluster", "target-sr-cluster"),
        std::pair("bearer.auth.identity.pool.id", "Confluent-Identity-Pool-Id")}) {
    const std::string value = Take(own, {name});
    if (value.find_first_of("\r\n") != value.npos)
      return Invalid(fmt::format("{} contains a line break", name));
    if (!value.empty()) out.headers.push_back(fmt::format("{}: {}", header, value));
  }
  return out;
}

}  // namespace kronika::host
