// `kronika schema check`, `register` and `delete`.
//
// Main thread.
#include <fmt/format.h>

#include "client/registry/registry_changes.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/cli/terminal/question.h"
#include "cmd/kronika/schema/schema_commands.h"
#include "metadata/acl/unmatchable.h"

namespace kronika::cmd {
namespace {

using client::Deletion;
using client::RegistryClient;

client::Normalize ReadNormalize(const Arguments& arguments) {
  return arguments.Has("--normalize") ? client::Normalize::kYes : client::Normalize::kNo;
}

int SchemaCheck(const Arguments& arguments, const RegistryClient& registry, Format format) {
  const std::string& subject = arguments.Text("SUBJECT");
  const auto version = ReadSchemaVersion(arguments, "--version");
  if (!version) return UsageError(version.error());
  const auto text = ReadSchemaFile(arguments);
  if (!text) return UsageError(text.error());
  const auto verdict =
      registry.CheckCompatibility(subject, *text, *version, ReadNormalize(arguments));
  if (!verdict) return RegistryError(verdict.error());
  // A misspelled subject would pass in silence.
  if (const auto versions = registry.ListVersions(subject);
      !versions && versions.error().code == ErrorCode::kNotFound)
    PrintMessage(fmt::format("note: subject {} has no versions to compare with", subject));
  if (ForPeople(format)) {
    PrintLine(fmt::format("the schema is {}compatible with subject {}",
                          verdict->compatible ? "" : "not ", Printable(subject)));
    for (const std::string& message : verdict->messages) PrintLine("  " + Printable(message));
  } else {
    kafka::JsonText json;
    json.BeginObject();
    AddField(json, "subject", subject);
    AddField(json, "compatible", verdict->compatible);
    AddList(json, "messages", verdict->messages);
    json.EndObject();
    PrintDocument(format, json.Take());
  }
  return verdict->compatible ? kExitOk : kExitUnhealthy;
}

int SchemaRegister(const Arguments& arguments, const RegistryClient& registry, Format format) {
  const std::string& subject = arguments.Text("SUBJECT");
  if (const Status named = metadata::CheckNoOuterBlanks("subject", subject); !named)
    return UsageError(named.error());
  if (arguments.Has(kDryRunOption.name)) {
    const int checked = SchemaCheck(arguments, registry, format);
    return checked == kExitUnhealthy ? kExitError : checked;
  }
  const auto text = ReadSchemaFile(arguments);
  if (!text) return UsageError(text.error());
  const auto id = registry.Register(subject, *text, ReadNormalize(arguments));
  if (!id) return RegistryError(id.error());
  // Older registries answer with the id alone. The schema is registered even if this fails.
  const auto found = registry.LookUp(subject, *text, ReadNormalize(arguments));
  Table table({{"SUBJECT", "subject"},
               {"VERSION", "version", CellKind::kNumber},
               {"ID", "id", CellKind::kNumber}});
  table.Add({subject, found ? std::to_string(found->version) : "", std::to_string(*id)});
  PrintOutcome(
      format,
      fmt::format("the schema is registered {} subject {}, with id {}",
                  found ? fmt::format("as version {} of", found->version) : "under", subject, *id),
      table);
  return kExitOk;
}

int SchemaDelete(const Arguments& arguments, const RegistryClient& registry, Format format) {
  const std::string& subject = arguments.Text("SUBJECT");
  const bool permanent = arguments.Has("--permanent"), dry_run = arguments.Has(kDryRunOption.name);
  const Deletion deletion = permanent ? Deletion::kPermanent : Deletion::kSoft;
  auto version = ReadSchemaVersion(arguments, "--version");
  if (!version) return UsageError(version.error());
  const auto versions = client::VersionsToDelete(registry, subject, *version, deletion);
  if (!versions) return RegistryError(versions.error());
  // After the soft deletion, "latest" would mean another version.
  if (*version) *version = versions->front();
  if (!dry_run) {
    if (permanent && !WarnAndAsk("records that use a permanently deleted schema can no longer be "
                                 "decoded, unless another subject has it",
                                 arguments.Has("--force")))
      return kExitError;
    const Status deleted = client::DeleteVersions(registry, subject, *version, deletion);
    if (!deleted) return RegistryError(deleted.error());
  }
  Table table({{"SUBJECT", "subject"},
               {"VERSIONS", "versions", CellKind::kNumbers},
               {"PERMANENT", "permanent", CellKind::kYesOrNo},
               {"DRY-RUN", "dry_run", CellKind::kYesOrNo}});
  table.Add({subject, JoinNumbers(*versions), permanent ? "yes" : "no", dry_run ? "yes" : "no"});
  const bool one = versions->size() == 1;
  PrintOutcome(format,
               fmt::format("version{} {} of subject {} {} {}", one ? "" : "s",
                           JoinNumbers(*versions), subject,
                           dry_run ? "would be"
                           : one   ? "is"
                                   : "are",
                           permanent ? "permanently deleted" : "soft-deleted"),
               table);
  return kExitOk;
}

}  // namespace

CommandList SchemaChangeCommands() {
  constexpr Option kFile{
      .name = "FILE", .help = "The schema's file; - for standard input", .required = true};
  constexpr Option kNormalize{.name = "--normalize",
                              .help = "Let the registry normalize the schema first"};
  return {
      {.noun = "schema",
       .verb = "check",
       .help = "Check a schema against a subject's compatibility level; exit code 10 if it fails",
       .options = WithRegistryOptions(
           {kSubjectArgument,
            kFile,
            kSchemaTypeOption,
            kSchemaReferenceOption,
            kNormalize,
            {.name = "--version", .value = "N", .help = "Check against this version only"}}),
       .run = &WithRegistry<SchemaCheck>},
      {.noun = "schema",
       .verb = "register",
       .help = "Register a schema as a subject's next version, unless the subject has it",
       .options = WithRegistryOptions({kSubjectArgument, kFile, kSchemaTypeOption,
                                       kSchemaReferenceOption, kNormalize, kDryRunOption}),
       .run = &WithRegistry<SchemaRegister>},
      {.noun = "schema",
       .verb = "delete",
       .help = "Delete a subject or one of its versions",
       .options = WithRegistryOptions(
           {kSubjectArgument,
            {.name = "--version", .value = "N", .help = "Only this version, or latest"},
            {.name = "--permanent",
             .help = "Also remove the schemas, so that their ids can no longer be looked up"},
            {.name = "--force", .help = "Do not ask for confirmation"},
            kDryRunOption}),
       .run = &WithRegistry<SchemaDelete>}};
}

}  // namespace kronika::cmd
