// `kronika schema compatibility`, `mode` and `adopt`.
//
// Main thread.
#include <fmt/format.h>

#include <algorithm>

#include "base/plural.h"
#include "base/text/split.h"
#include "client/registry/registry_changes.h"
#include "cmd/kronika/schema/schema_commands.h"
#include "config/parts.h"

namespace kronika::cmd {
namespace {

using client::RegistryClient;
using client::RegistrySetting;

struct SettingKind {
  RegistrySetting setting;
  std::string_view title;
  std::string_view key;
  std::string_view values;
};

constexpr SettingKind kLevelSetting{RegistrySetting::kCompatibility, "COMPATIBILITY",
                                    "compatibility", client::kCompatibilityLevels};
constexpr SettingKind kModeSetting{RegistrySetting::kMode, "MODE", "mode",
                                   "READWRITE|READONLY|READONLY_OVERRIDE|IMPORT"};

template <const SettingKind& kKind>
int SchemaSetting(const Arguments& arguments, const RegistryClient& registry, Format format) {
  const std::string& subject = arguments.Text("SUBJECT");
  if (arguments.Has("--reset") && (subject.empty() || arguments.Has("--set")))
    return UsageError({ErrorCode::kInvalidArgument,
                       "this option requires a subject, and cannot be combined with --set",
                       "--reset"});
  if (const std::string& value = arguments.Text("--set");
      arguments.Has("--set") &&
      !std::ranges::contains(SplitAt(kKind.values, '|'), config::InCapitals(value)))
    return UsageError({ErrorCode::kInvalidArgument,
                       fmt::format("'{}' is not one of {}", value, kKind.values), "--set"});
  client::SettingChange change{.setting = kKind.setting,
                               .subject = subject,
                               .reset = arguments.Has("--reset"),
                               .force = arguments.Has("--force"),
                               .dry_run = arguments.Has(kDryRunOption.name)};
  if (arguments.Has("--set")) change.value = config::InCapitals(arguments.Text("--set"));
  const auto effective = client::ChangeSetting(registry, change);
  if (!effective) return RegistryError(effective.error());
  if (arguments.Has(kDryRunOption.name)) PrintMessage("dry run: nothing was changed");
  Table table({{"SUBJECT", "subject"}, {kKind.title, kKind.key}, {"SOURCE", "source"}});
  table.Add({subject, effective->value, effective->is_of_subject ? "subject" : "global"});
  Print(format, table);
  return kExitOk;
}

Table AdoptionProblems(const schema::Json& report) {
  Table table({{"SUBJECT", "subject"},
               {"VERSION", "version", CellKind::kNumber},
               {"ID", "id", CellKind::kNumber},
               {"PROBLEM", "message"}});
  const auto number = [](const schema::Json& json) {
    return std::string(json.is_number() ? json.text() : "");
  };
  for (const schema::Json& problem : report["problems"].items()) {
    table.Add({std::string(problem["subject"].text()), number(problem["version"]),
               number(problem["id"]), std::string(problem["message"].text())});
  }
  return table;
}

int SchemaAdopt(const Arguments& arguments, const RegistryClient& registry, Format format) {
  const bool dry_run = arguments.Has(kDryRunOption.name);
  const std::string query = arguments.Has("--force") && !dry_run ? "?force=true" : "";
  const auto report = registry.Call(dry_run ? "GET" : "POST", "/kronika/adoption" + query);
  if (!report) return RegistryError(report.error());
  const auto count = [&](std::string_view name) { return (*report)[name].AsInteger().value_or(0); };
  const bool adopted = (*report)["adopted"].is_true();
  const Table problems = AdoptionProblems(*report);
  if (ForPeople(format)) {
    PrintLine(fmt::format("topic _schemas has {}, {}, {} and {}",
                          Plural(count("subjects"), "subject"), Plural(count("schemas"), "schema"),
                          Plural(count("ignoredRecords"), "ignored record"),
                          Plural(count("problemCount"), "problem")));
    if (!problems.empty()) Print(format, problems);
    PrintLine(adopted   ? "the topic is adopted: only this cluster's registry writes it"
              : dry_run ? "the topic is not adopted; stop the other registry before you adopt it"
                        : "the topic was not adopted; --force adopts it despite these problems");
  } else {
    kafka::JsonText json;
    json.BeginObject();
    AddField(json, "adopted", adopted);
    AddField(json, "subjects", count("subjects"));
    AddField(json, "schemas", count("schemas"));
    AddField(json, "ignored_records", count("ignoredRecords"));
    AddField(json, "problem_count", count("problemCount"));
    AddField(json, "problems", problems);
    json.EndObject();
    PrintDocument(format, json.Take());
  }
  if (dry_run) return count("problemCount") == 0 ? kExitOk : kExitUnhealthy;
  return adopted ? kExitOk : kExitError;
}

}  // namespace

CommandList SchemaSettingCommands() {
  constexpr Option kSubject{.name = "SUBJECT",
                            .help = "The subject; without it, the global setting"};
  constexpr Option kReset{
      .name = "--reset",
      .help = "Remove the subject's own setting, so that the global one applies"};
  return {
      {.noun = "schema",
       .verb = "compatibility",
       .help = "Show or set the compatibility level of a subject or the registry",
       .options = WithRegistryOptions(
           {kSubject,
            {.name = "--set", .value = kLevelSetting.values, .help = "The new level"},
            kReset,
            kDryRunOption}),
       .run = &WithRegistry<SchemaSetting<kLevelSetting>>},
      {.noun = "schema",
       .verb = "mode",
       .help = "Show or set the mode of a subject or the registry",
       .options = WithRegistryOptions(
           {kSubject,
            {.name = "--set", .value = kModeSetting.values, .help = "The new mode"},
            kReset,
            {.name = "--force", .help = "Enter the mode IMPORT even if schemas exist"},
            kDryRunOption}),
       .run = &WithRegistry<SchemaSetting<kModeSetting>>},
      {.noun = "schema",
       .verb = "adopt",
       .help = "Let Kronika's registry take over the topic _schemas from another registry",
       .options = WithRegistryOptions(
           {{.name = "--force", .help = "Adopt the topic even if some schemas cannot be served"},
            kDryRunOption},
           "300000"),
       .run = &WithRegistry<SchemaAdopt>}};
}

}  // namespace kronika::cmd
