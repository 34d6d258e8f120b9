// See profiles.h.
#include "cmd/cli/profiles.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>

#include "base/disk/read_file.h"
#include "client/registry/registry_transport.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/small_files.h"
#include "cmd/cli/terminal/yaml_text.h"
#include "config/yaml.h"

namespace kronika::cmd {
namespace {

struct AddressKind {
  std::string_view key;
  std::string_view option;
  const char* variable;
  std::string Profile::* field;
  bool several;
};
constexpr AddressKind kKinds[] = {
    {"brokers", "--brokers", "KRONIKA_BROKERS", &Profile::brokers, true},
    {"admin", "--admin", "KRONIKA_ADMIN", &Profile::admin, false}};
// Optional, and not a HOST:PORT.
constexpr AddressKind kRegistryKind{"registry", kRegistryOption.name, "KRONIKA_REGISTRY",
                                    &Profile::registry, true};

std::string Variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

Result<std::string> PathOf(const std::string& file) {
  if (const auto base = Variable("XDG_CONFIG_HOME"); !base.empty())
    return base + "/kronika/" + file;
  if (const auto home = Variable("HOME"); !home.empty()) return home + "/.config/kronika/" + file;
  return Fail(ErrorCode::kInvalidArgument,
              "profiles need a directory: set HOME or XDG_CONFIG_HOME");
}

bool IsProfileName(std::string_view name) {
  return !name.empty() && name.front() != '.' && name.front() != '-' &&
         std::ranges::all_of(name, [](unsigned char c) {
           return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-';
         });
}

Result<std::string> FileOf(const std::string& name) {
  if (IsProfileName(name)) return PathOf("profiles/" + name + ".yaml");
  return Fail(ErrorCode::kInvalidArgument,
              "'" + name +
                  "' is not a valid profile name: use letters, digits and '_', and after the first "
                  "character also '.' and '-'");
}

std::unexpected<Error> ProfileFailure(const Error& error, const std::string& name) {
  if (error.code != ErrorCode::kNotFound) return std::unexpected(error);
  return Fail(ErrorCode::kNotFound, "there is no such profile; `kronika profile list` lists them",
              "profile " + name);
}

Status CheckAddress(const AddressKind& kind, const std::string& text, const std::string& where) {
  if (text.empty()) return {};
  if (kind.key == kRegistryKind.key) {
    const auto urls = client::ParseRegistryUrls(text);
    return urls ? Status() : Fail(ErrorCode::kInvalidArgument, urls.error().text, where);
  }
  const auto parsed = kind.several ? ParseBrokers(text, where) : ParseAddresses(text, where);
  if (!parsed) return Fail(ErrorCode::kInvalidArgument, parsed.error().text, where);
  if (kind.several || !text.contains(',')) return {};
  return Fail(ErrorCode::kInvalidArgument, "'" + text + "' is more than one HOST:PORT", where);
}

// Empty: no source names one.
Result<std::string> FindAddress(const AddressKind& kind, const Arguments& arguments) {
  Result<std::string> name = arguments.Text("--profile");
  if (!arguments.Has("--profile")) {
    std::string set = Variable(kind.variable);
    KRONIKA_TRY(CheckAddress(kind, set, kind.variable));
    if (!set.empty()) return set;
    name = ProfileInUse();
    if (!name || name->empty()) return name;
  }
  KRONIKA_ASSIGN(const auto profile, ReadProfile(*name));
  if (const std::string& address = profile.*kind.field; !address.empty()) return address;
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("the profile has no address for {0}: specify that option, or save it "
                          "with `kronika profile set {1} {0} HOST:PORT`",
                          kind.option, *name),
              "profile " + *name);
}

Status AddCommandConfig(const AddressKind& kind, Arguments& arguments) {
  if (arguments.Has(kCommandConfigOption.name)) return {};
  std::string path = Variable("KRONIKA_COMMAND_CONFIG");
  Result<std::string> name = arguments.Text("--profile");
  const bool elsewhere = arguments.Has(kind.option) || !Variable(kind.variable).empty();
  if (name->empty() && path.empty() && !elsewhere) name = ProfileInUse();
  if (!name) return std::unexpected(name.error());
  if (!name->empty()) {
    KRONIKA_ASSIGN(const auto profile, ReadProfile(*name));
    path = profile.command_config;
  }
  if (!path.empty()) arguments.Add(kCommandConfigOption.name, std::move(path));
  return {};
}

// The profile in use names the registry of its own brokers only.
Status AddRegistry(bool has_other_brokers, Arguments& arguments) {
  if (arguments.Has(kRegistryKind.option)) return {};
  Result<std::string> name = arguments.Text("--profile");
  if (!arguments.Has("--profile")) {
    if (std::string set = Variable(kRegistryKind.variable); !set.empty()) {
      arguments.Add(kRegistryKind.option, std::move(set));
      return {};
    }
    if (!has_other_brokers) name = ProfileInUse();
  }
  if (!name) return std::unexpected(name.error());
  if (name->empty()) return {};
  KRONIKA_ASSIGN(auto profile, ReadProfile(*name));
  arguments.Add(kRegistryKind.option, std::move(profile.registry));
  return {};
}

}  // namespace

std::vector<std::string> ProfileNames() {
  std::vector<std::string> out;
  std::error_code error;
  for (std::filesystem::directory_iterator at(PathOf("profiles").value_or(""), error), end;
       !error && at != end; at.increment(error)) {
    std::string name = at->path().stem().string();
    if (at->path().extension() == ".yaml" && IsProfileName(name)) out.push_back(std::move(name));
  }
  std::ranges::sort(out);
  return out;
}

Result<Profile> ReadProfile(const std::string& name) {
  KRONIKA_ASSIGN(const auto file, FileOf(name));
  const auto text = ReadTextFile(file);
  if (!text) return ProfileFailure(text.error(), name);
  KRONIKA_ASSIGN(auto read, config::ReadYaml(*text, file));
  Profile out;
  for (const auto& kind : {kKinds[0], kKinds[1], kRegistryKind}) {
    if (auto found = read.values.extract(std::string(kind.key))) out.*kind.field = found.mapped();
    KRONIKA_TRY(CheckAddress(kind, out.*kind.field, file));
  }
  if (auto found = read.values.extract("command_config")) out.command_config = found.mapped();
  if (read.values.empty() && read.maps.empty()) return out;
  const auto& key = read.values.empty() ? read.maps.begin()->first : read.values.begin()->first;
  return Fail(
      ErrorCode::kInvalidArgument,
      "'" + key + "' is not understood; a profile has brokers, admin, registry and command_config",
      file);
}

Status WriteProfile(const std::string& name, const Profile& profile) {
  KRONIKA_ASSIGN(const auto file, FileOf(name));
  kafka::JsonText json;
  json.BeginObject();
  for (const auto& kind : {kKinds[0], kKinds[1], kRegistryKind}) {
    KRONIKA_TRY(CheckAddress(kind, profile.*kind.field, std::string(kind.option)));
    AddField(json, kind.key, profile.*kind.field);
  }
  if (!profile.command_config.empty()) {
    AddField(json, "command_config", profile.command_config);
  }
  json.EndObject();
  return WriteSmallFile(file, JsonToYaml(json.Take()) + "\n");
}

Status DeleteProfile(const std::string& name) {
  KRONIKA_ASSIGN(const auto file, FileOf(name));
  if (unlink(file.c_str()) != 0) return ProfileFailure(FileFailure(file).error(), name);
  return ProfileInUse().value_or("") == name ? UseProfile("") : Status{};
}

Result<std::string> ProfileInUse() {
  const auto file = PathOf("profile");
  // A service user may have no home, or that of somebody else, which it cannot look into.
  if (!file || access(file->c_str(), F_OK) != 0) return std::string();
  KRONIKA_ASSIGN(auto text, ReadTextFile(*file));
  return text.substr(0, text.find_first_of("\r\n"));
}

Status UseProfile(const std::string& name) {
  KRONIKA_ASSIGN(const auto file, PathOf("profile"));
  return WriteSmallFile(file, name + "\n");
}

Status AddAddresses(const Command& command, Arguments& arguments) {
  const auto takes = [&](std::string_view name) {
    return std::ranges::count(command.options, name, &Option::name) > 0;
  };
  if (takes(kProfileOption.name) && takes(kRegistryKind.option)) {
    const AddressKind& brokers = kKinds[0];
    const bool with_brokers = takes(brokers.option);
    if (!with_brokers) KRONIKA_TRY(AddCommandConfig(kRegistryKind, arguments));
    const bool elsewhere = arguments.Has(brokers.option) || !Variable(brokers.variable).empty();
    KRONIKA_TRY(AddRegistry(with_brokers && elsewhere, arguments));
  }
  for (const auto& kind : kKinds) {
    if (!takes(kProfileOption.name) || !takes(kind.option)) continue;
    KRONIKA_TRY(AddCommandConfig(kind, arguments));
    if (arguments.Has(kind.option)) continue;
    KRONIKA_ASSIGN(auto address, FindAddress(kind, arguments));
    if (!address.empty()) arguments.Add(kind.option, std::move(address));
  }
  return {};
}

Status AddDefaults(const Command& command, Arguments& arguments) {
  KRONIKA_TRY(AddAddresses(command, arguments));
  for (const Option& option : command.options) {
    if (!arguments.Has(option.name) && !option.default_value.empty())
      arguments.Add(option.name, std::string(option.default_value));
  }
  return {};
}

}  // namespace kronika::cmd
