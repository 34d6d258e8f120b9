// See stores.h.
#include "cmd/kronika/image/stores.h"

#include <algorithm>

#include "client/net/key_store.h"
#include "config/parts.h"

namespace kronika::cmd::container {
namespace {

constexpr const char* kSecretsFolder = "/etc/kafka/secrets/";

class StoreConversion {
 public:
  StoreConversion(Settings& settings, const Surroundings& surroundings)
      : settings_(settings), surroundings_(surroundings) {}

  config::Properties Run() {
    TakeBitnamiSettings();
    if (!surroundings_.environment.contains("KRONIKA_TLS_CERTIFICATE"))
      Convert("keystore", {"key", "certificate.chain"});
    if (AsksForCertificates() &&
        !surroundings_.environment.contains("KRONIKA_TLS_CLIENT_AUTHORITY"))
      Convert("truststore", {"certificates"});
    std::erase_if(settings_.properties, [](const auto& entry) {
      return entry.first.starts_with("ssl.keystore.") || entry.first.starts_with("ssl.key.") ||
             entry.first.starts_with("ssl.truststore.");
    });
    return std::move(files_);
  }

 private:
  // Empty for an empty path, and after a problem.
  std::string Read(const std::string& property, const std::string& path) {
    if (path.empty()) return "";
    const auto content = surroundings_.ReadText(path);  // no binary store begins like a mark
    if (!content) {
      const bool was_read = content.error().code == ErrorCode::kInvalidArgument;
      const char* advice = "; mount the file so that the container's user can read it";
      settings_.Refuse(property, content.error().Describe() + (was_read ? "" : advice));
    }
    return content.value_or("");
  }

  std::string PathInSecrets(const std::string& property) const {
    const std::string name = settings_.Get(property);
    return name.empty() ? "" : kSecretsFolder + name;
  }

  std::string FindBitnamiFile(const std::string& name) const {
    for (const char* folder :
         {"/opt/bitnami/kafka/config/certs/", "/bitnami/kafka/config/certs/"}) {
      const auto content = surroundings_.read_file(folder + name);
      if (content || content.error().code != ErrorCode::kNotFound) return folder + name;
    }
    return "";
  }

  void TakeBitnamiSettings() {
    const bool pem = config::InCapitals(settings_.Take("tls.type")) == "PEM";
    const std::string extension = pem ? ".pem" : ".jks";
    const std::string password = settings_.Take("certificate.password");
    const std::string key_store = FindBitnamiFile("kafka.keystore" + extension);
    settings_.SetDefault("ssl.keystore.location", key_store);
    settings_.SetDefault("ssl.keystore.password", password);
    settings_.SetDefault("ssl.truststore.location", settings_.Take("tls.truststore.file"));
    settings_.SetDefault("ssl.truststore.location",
                         FindBitnamiFile("kafka.truststore" + extension));
    settings_.SetDefault("ssl.truststore.password", password);
    if (pem)
      settings_.SetDefault("ssl.keystore.key",
                           Read("tls.type", FindBitnamiFile("kafka.keystore.key")));
    settings_.SetDefault("ssl.client.auth", settings_.Take("tls.client.auth"));
    if (settings_.for_bitnami || !key_store.empty())
      settings_.SetDefault("ssl.client.auth", "required");
    for (const auto& [property, variable] : settings_.origins) {
      for (const KafkaListener& each : settings_.ClientListeners(UsesTls)) {
        if (variable == "KAFKA_TLS_" + each.name + "_CLIENT_AUTH")
          settings_.SetDefault(each.Prefix() + "ssl.client.auth", settings_.Take(property));
      }
    }
  }

  bool AsksForCertificates() const {
    return surroundings_.environment.contains("KRONIKA_TLS_CLIENT_AUTH") ||
           std::ranges::any_of(settings_.ClientListeners(UsesTls), [&](const KafkaListener& each) {
             std::string mode = settings_.Get(each.Prefix() + "ssl.client.auth");
             if (mode.empty() && !UsesSasl(each.protocol)) mode = settings_.Get("ssl.client.auth");
             return !mode.empty() && config::InCapitals(mode) != "NONE";
           });
  }

  // The content decides the format: since Java 9, keytool writes PKCS12 also to a *.jks.
  void Convert(const std::string& kind, std::initializer_list<const char*> inline_parts) {
    const std::string prefix = "ssl." + kind + ".";
    const bool in_secrets = !settings_.Get(prefix + "filename").empty();
    const std::string property = prefix + (in_secrets ? "filename" : "location");
    const std::string path = in_secrets ? PathInSecrets(property) : settings_.Get(property);
    std::string password = Read(prefix + "credentials", PathInSecrets(prefix + "credentials"));
    password.erase(password.find_last_not_of("\r\n") + 1);
    if (password.empty()) password = settings_.Get(prefix + "password");
    std::string content = Read(property, path);
    for (const char* part : inline_parts) {
      std::string text = settings_.Get(prefix + part);
      for (auto at = text.find("\\n"); at != std::string::npos; at = text.find("\\n", at))
        text.replace(at, 2, "\n");
      content += text;
    }
    if (content.empty() && path.empty()) return;
    const auto pem = client::PemOf(
        {.content = content, .password = password, .name = path.empty() ? kind : path});
    if (!pem) settings_.Refuse(property, pem.error().text);
    if (pem && pem->contains("ENCRYPTED"))
      settings_.Refuse(property,
                       "the PEM key is encrypted; decrypt it with `openssl pkey`, or "
                       "use a PKCS12 store");
    const std::string target = surroundings_.run_dir + "/" + kind + ".pem";
    files_[target] = pem.value_or("");
    if (kind == "truststore") return settings_.SetDefault("kronika.tls_client_authority", target);
    settings_.SetDefault("kronika.tls_certificate", target);
    settings_.SetDefault("kronika.tls_key", target);
  }

  Settings& settings_;
  const Surroundings& surroundings_;
  config::Properties files_;
};

}  // namespace

config::Properties ConvertStores(Settings& settings, const Surroundings& surroundings) {
  if (settings.ClientListeners(UsesTls).empty()) return {};
  return StoreConversion(settings, surroundings).Run();
}

}  // namespace kronika::cmd::container
