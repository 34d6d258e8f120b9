// See access.h.
#include "cmd/kronika/image/access.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cmd/kronika/image/jaas_file.h"
#include "config/jaas.h"
#include "config/parts.h"

namespace kronika::cmd::container {
namespace {

std::vector<std::string> SplitBitnamiList(std::string text) {
  std::ranges::replace_if(text, [](char c) { return c == ';' || c == ' '; }, ',');
  const auto parts = config::PartsOf(text);
  return {parts.begin(), parts.end()};
}

// The vendors paste a value into a properties file, where a backslash continues the line.
std::string JoinContinuedLines(std::string text) {
  for (auto at = text.find("\\\n"); at != std::string::npos; at = text.find("\\\n", at))
    text.erase(at, 1);
  return text;
}

class UserCollection {
 public:
  UserCollection(Settings& settings, const Surroundings& surroundings)
      : settings_(settings), surroundings_(surroundings) {}

  config::Properties Run() {
    const JaasSections sections = ReadJaasFile();
    for (const KafkaListener& listener : settings_.ClientListeners(UsesSasl)) {
      const config::Properties users = UsersOf(listener, sections);
      if (!passwords_.empty() && !users.empty() && users != passwords_)
        settings_.Refuse("listeners",
                         "the SASL listeners have different JAAS users, but a user of Kronika can "
                         "log in on all listeners; give them the same users");
      if (!users.empty()) passwords_ = users;
    }
    AddBitnamiUsers("client.users", "client.passwords");
    if (!settings_.Get("inter.broker.password").empty())
      AddBitnamiUsers("inter.broker.user", "inter.broker.password");
    AddScramUsers();
    for (const auto& [name, password] : passwords_) {
      if (name.empty() || name.find_first_of(" \t\r\n") != std::string::npos || password.empty())
        settings_.Refuse("user '" + name + "'", "needs a name without blanks, and a password");
    }
    return std::move(passwords_);
  }

 private:
  JaasSections ReadJaasFile() {
    constexpr std::string_view kFlag = "-Djava.security.auth.login.config=";
    std::vector<std::string> paths = {"/opt/bitnami/kafka/config/kafka_jaas.conf",
                                      "/bitnami/kafka/config/kafka_jaas.conf"};
    const bool named = settings_.Get("opts").contains(kFlag);
    if (named) {
      std::string path = settings_.Take("opts");
      path.erase(0, path.find_first_not_of("=\"'", path.rfind(kFlag) + kFlag.size()));
      paths = {path.substr(0, path.find_first_of(" \t\"'"))};
    }
    for (const std::string& path : paths) {
      const auto text = surroundings_.ReadText(path);
      if (!text && !named && text.error().code == ErrorCode::kNotFound) continue;
      const auto sections = text ? ParseJaasFile(*text) : std::unexpected(text.error());
      if (sections) return *sections;
      settings_.Refuse("JAAS file " + path, sections.error().text);
    }
    return {};
  }

  // As in Kafka, a listener's properties win over its section, and that over KafkaServer.
  config::Properties ModulesOf(const KafkaListener& listener, const JaasSections& sections) {
    config::Properties out;  // by class
    const auto add = [&](const std::string& text) {
      if (!text.empty()) out.emplace(text.substr(0, text.find_first_of(" \t\n")), text);
    };
    for (const auto& [name, value] : config::Properties(settings_.properties)) {
      if (name.starts_with(listener.Prefix()) && name.ends_with("sasl.jaas.config"))
        add(JoinContinuedLines(settings_.Take(name)));
    }
    auto section =
        std::ranges::find(sections, listener.name + ".KAFKASERVER",
                          [](const auto& each) { return config::InCapitals(each.first); });
    if (section == sections.end()) section = sections.find("KafkaServer");
    if (section == sections.end()) return out;
    std::ranges::for_each(section->second, add);
    return out;
  }

  config::Properties UsersOf(const KafkaListener& listener, const JaasSections& sections) {
    constexpr std::string_view kUserOption = "user_";
    config::Properties out;
    for (const auto& [name, text] : ModulesOf(listener, sections)) {
      if (const auto options = config::ParseJaas(text); !options) {
        settings_.Refuse("listener " + listener.name, options.error().text);
      } else if (name.ends_with(".PlainLoginModule")) {
        for (const auto& [option, password] : *options) {
          if (option.starts_with(kUserOption)) out[option.substr(kUserOption.size())] = password;
        }
      } else if (name.ends_with(".Krb5LoginModule")) {
        settings_.SetDefault("sasl.enabled.mechanisms", "GSSAPI");
        settings_.SetDefault(listener.Prefix() + "gssapi.sasl.jaas.config", text);
      } else if (!name.ends_with(".ScramLoginModule") &&
                 !name.ends_with(".OAuthBearerLoginModule")) {
        settings_.Refuse("listener " + listener.name,
                         "its JAAS module is not one of Kafka's, and Java classes are not loaded; "
                         "use a mechanism of docs/secure/login.md");
      }
    }
    return out;
  }

  void Add(const std::string& name, const std::string& password) {
    if (passwords_.emplace(name, password).first->second != password)
      settings_.Refuse("user '" + name + "'", "has two different passwords; keep one of them");
  }

  void AddBitnamiUsers(const std::string& of_names, const std::string& of_passwords) {
    auto names = SplitBitnamiList(settings_.Take(of_names));
    const auto passwords = SplitBitnamiList(settings_.Take(of_passwords));
    if (names.empty() && !passwords.empty()) names = {"user"};
    if (names.size() != passwords.size())
      return settings_.Refuse(of_names, "give as many passwords as users");
    for (std::size_t i = 0; i < names.size(); ++i) Add(names[i], passwords[i]);
  }

  // The image's kafka-storage passes each MECHANISM=[name=N,password=P] as a numbered variable.
  void AddScramUsers() {
    for (const auto& [property, origin] : settings_.origins) {
      if (!property.starts_with("add.scram.")) continue;
      std::string text = settings_.Take(property);
      text.erase(0, text.find('[') + 1);
      if (text.ends_with(']')) text.pop_back();
      config::Properties fields;
      for (const std::string_view field : config::PartsOf(text)) {
        std::string_view value = field.substr(field.find('=') + 1);
        if (value.starts_with('"') && value.ends_with('"'))
          value = value.substr(1, value.size() - 2);
        fields.emplace(field.substr(0, field.find('=')), value);
      }
      Add(fields["name"], fields["password"]);
    }
  }

  Settings& settings_;
  const Surroundings& surroundings_;
  config::Properties passwords_;
};

bool TakeAuthorizer(Settings& settings) {
  const std::string name = settings.Take("authorizer.class.name");
  if (name.empty()) return false;
  if (name != "org.apache.kafka.metadata.authorizer.StandardAuthorizer" &&
      name != "kafka.security.authorizer.AclAuthorizer")
    settings.Refuse("authorizer.class.name",
                    "Java classes are not loaded; for Kafka's ACLs, use "
                    "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
  if (config::InCapitals(settings.Take("allow.everyone.if.no.acl.found")) == "TRUE")
    settings.Refuse("allow.everyone.if.no.acl.found",
                    fmt::format("Kronika denies whatever no ACL allows; set it to false, or remove "
                                "{} to allow everything",
                                settings.OriginOf("authorizer.class.name")));
  settings.SetDefault("kronika.super_users", settings.Take("super.users"));
  return true;
}

}  // namespace

InitialAccess TakeAccess(Settings& settings, const Surroundings& surroundings) {
  InitialAccess out;
  out.enforces_acls = TakeAuthorizer(settings);
  if (settings.ClientListeners(UsesSasl).empty()) return out;
  out.passwords = UserCollection(settings, surroundings).Run();
  if (out.passwords.empty())
    settings.notes.emplace_back(
        "the settings define no SASL user, and there is no default user; existing users stay "
        "valid, and `kronika user` manages them");
  return out;
}

Status CheckAccessUnchanged(const InitialAccess& wanted, const metadata::Identity& identity) {
  if (wanted.enforces_acls && identity.access.rights != metadata::RightsMode::kEnforce)
    return Fail(ErrorCode::kInvalidArgument,
                "the authorizer was added after the cluster was created, and would have no effect; "
                "start without it and run `kronika rights enforce`, or use empty volumes");
  // A broker that joined later has no record of the first users.
  if (wanted.passwords.empty() || !identity.founds()) return {};
  std::set<std::string> seen;
  bool same = true;
  for (const auto& [user, verifier] : identity.access.users) {
    if (!seen.insert(user).second) continue;
    const auto found = wanted.passwords.find(user);
    same =
        same && found != wanted.passwords.end() && MatchesPassword(verifier, Secret(found->second));
  }
  if (same && seen.size() == wanted.passwords.size()) return {};
  return Fail(ErrorCode::kInvalidArgument,
              "the users or passwords were changed after the cluster was created, which would have "
              "no effect; remove all users from the settings and manage them with `kronika user`, "
              "or use empty volumes");
}

}  // namespace kronika::cmd::container
