// See completion_names.h.
#include "cmd/kronika/completion_names.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <csignal>
#include <cstdlib>

#include "client/consumer_groups.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/profiles.h"
#include "config/options.h"
#include "metadata/configs/group_configs.h"
#include "metadata/configs/live_configs.h"
#include "metadata/configs/protection.h"

namespace kronika::cmd {
namespace {

using metadata::ConfigDefinition;

constexpr unsigned kLookupSecondsMax = 2;
// Shorter than the whole, so that a second bootstrap server gets its turn.
constexpr std::string_view kLookupRequestMs = "1000";

// Timeouts of requests do not cover DNS, Kerberos or a token provider.
void ExitAfterLookupTime() {
  std::signal(SIGALRM, [](int) { std::_Exit(kExitOk); });
  alarm(kLookupSecondsMax);
}

Result<client::ClientOptions> FindClusterOf(const Arguments& given) {
  if (given.Has("--admin"))
    return Fail(ErrorCode::kNotFound, "an admin port does not name its cluster's brokers");
  const Command lookup{.noun = {}, .help = {}, .options = WithClientOptions({}), .run = nullptr};
  Arguments arguments;
  for (const std::string_view name :
       {std::string_view("--brokers"), kProfileOption.name, kCommandConfigOption.name}) {
    if (given.Has(name)) arguments.Add(name, given.Text(name));
  }
  arguments.Add("--timeout-ms", std::string(kLookupRequestMs));
  KRONIKA_TRY(AddDefaults(lookup, arguments));
  KRONIKA_ASSIGN(auto setup, ReadClientSetup(arguments));
  return std::move(setup.options);
}

Result<std::vector<Candidate>> AskForTopicNames(const Arguments& given, bool with_internal) {
  KRONIKA_ASSIGN(auto options, FindClusterOf(given));
  KRONIKA_ASSIGN(const auto info, client::Cluster(std::move(options)).Describe(std::nullopt));
  std::vector<Candidate> out;
  for (const auto& topic : info.topics) {
    if (with_internal || !topic.internal) out.push_back({topic.name});
  }
  return out;
}

Result<std::vector<Candidate>> AskForGroupNames(const Arguments& given) {
  KRONIKA_ASSIGN(auto options, FindClusterOf(given));
  client::Cluster cluster(std::move(options));
  KRONIKA_TRY(cluster.DescribeBrokers());  // ListGroups() would retry a refused connection
  KRONIKA_ASSIGN(const auto groups, client::ListGroups(cluster, {}));
  std::vector<Candidate> out;
  for (const auto& each : groups) out.push_back({each.group});
  return out;
}

bool NeedsQuoting(const Candidate& candidate) {
  constexpr std::string_view kPlainMarks = "._-:/@+,";
  return candidate.word.starts_with('-') ||
         !std::ranges::all_of(candidate.word, [&](unsigned char c) {
           return std::isalnum(c) != 0 || kPlainMarks.contains(static_cast<char>(c));
         });
}

std::vector<ConfigDefinition> BrokerConfigsFor(const Command& command) {
  std::vector<std::string_view> names{metadata::kCordonConfig};
  for (const auto& each : metadata::AccessSwitches()) names.push_back(each.name);
  for (const auto& each : metadata::BrokerConfigs()) names.push_back(each.name);
  for (const auto& each : metadata::TopicConfigs()) names.push_back(each.synonym);
  std::vector<ConfigDefinition> out;
  for (const std::string_view name : names) {
    const auto found = name.empty() ? std::nullopt : metadata::FindBrokerConfig(name);
    if (found && (command.verb != "set" || metadata::IsDynamicBrokerConfig(name)))
      out.push_back(*found);
  }
  return out;
}

// Empty if `option` takes no config.
std::vector<ConfigDefinition> ConfigsFor(const Command& command, const Option& option,
                                         const Arguments& given) {
  const std::string_view placeholder = PlaceholderOf(option);
  if (placeholder != "KEY" && placeholder != "KEY=VALUE" && placeholder != "SETTING") return {};
  if (option.name == "--header" || command.noun == "quota") return {};
  if (option.name == "--set") {
    std::vector<ConfigDefinition> out;
    for (const auto& key : config::OptionTable())
      out.push_back({.name = key.name, .default_value = {}, .documentation = key.documentation});
    return out;
  }
  if (command.noun == "config" && !given.Has("--topic")) return BrokerConfigsFor(command);
  const auto table = command.noun == "group" ? metadata::GroupConfigs() : metadata::TopicConfigs();
  std::vector<ConfigDefinition> out(table.begin(), table.end());
  if (command.noun != "group")
    out.push_back(*metadata::FindTopicConfig(metadata::kProtectedConfig));
  return out;
}

// With `takes_value`, "NAME=" until the name is typed, and then "NAME=CHOICE".
std::vector<Candidate> OfferConfigs(const std::vector<ConfigDefinition>& configs, bool takes_value,
                                    std::string_view typed) {
  std::vector<Candidate> out;
  for (const ConfigDefinition& each : configs) {
    const std::string word = fmt::format("{}{}", each.name, takes_value ? "=" : "");
    if (!typed.contains('=')) {
      out.push_back({word, each.documentation.substr(0, each.documentation.find(". "))});
    } else if (takes_value) {
      const bool is_boolean = each.type == metadata::ConfigType::kBoolean;
      for (const auto choice : SplitAt(is_boolean ? "true,false" : each.one_of, ','))
        out.push_back({word + std::string(choice)});
    }
  }
  return out;
}

bool NamesExistingTopic(const Command& command, std::string_view placeholder) {
  if (command.verb == "create" || command.verb == "undelete") return false;
  return placeholder == "TOPIC" || placeholder == "TOPIC[:P,...]" || placeholder == "PARTITION";
}

}  // namespace

std::vector<Candidate> FindNames(const Command& command, const Option& option,
                                 const Arguments& given, std::string_view typed) {
  const std::string_view placeholder = PlaceholderOf(option);
  const bool is_group = placeholder == "GROUP";
  if (!is_group && !NamesExistingTopic(command, placeholder))
    return OfferConfigs(ConfigsFor(command, option, given), placeholder != "KEY", typed);
  ExitAfterLookupTime();
  auto names = is_group ? AskForGroupNames(given) : AskForTopicNames(given, !typed.empty());
  alarm(0);
  if (!names) return {};
  std::erase_if(*names, NeedsQuoting);
  return std::move(*names);
}

}  // namespace kronika::cmd
