// `kronika schema list`, `show` and `compare`.
//
// Main thread.
#include <fmt/format.h>

#include <algorithm>

#include "client/registry/schema_cache.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/kronika/schema/schema_commands.h"
#include "schema/subject_name.h"
#include "schema/text_diff.h"

namespace kronika::cmd {
namespace {

using client::Deleted;
using client::RegistryClient;

Deleted ReadDeleted(const Arguments& arguments) {
  return arguments.Has("--deleted") ? Deleted::kInclude : Deleted::kHide;
}

// Empty if the registry does not say.
std::string NumberCell(std::int32_t number) {
  return number > 0 ? std::to_string(number) : "";
}

// Also if there are none, because the whole subject is deleted.
template <class Name>
Result<std::vector<Name>> OrNone(Result<std::vector<Name>> listed) {
  if (!listed && listed.error().code == ErrorCode::kNotFound) return std::vector<Name>();
  return listed;
}

Result<Table> SubjectTable(const RegistryClient& registry, Deleted deleted) {
  KRONIKA_ASSIGN(const auto subjects, registry.ListSubjects(deleted));
  KRONIKA_ASSIGN(const auto live, deleted == Deleted::kHide ? subjects : registry.ListSubjects());
  Table table({{"SUBJECT", "subject"},
               {"DELETED", "deleted", CellKind::kYesOrNo,
                deleted == Deleted::kHide ? ShownIn::kWide : ShownIn::kAll}});
  for (const std::string& subject : subjects)
    table.Add({subject, std::ranges::binary_search(live, subject) ? "no" : "yes"});
  return table;
}

Result<Table> VersionTable(const RegistryClient& registry, std::string_view subject,
                           Deleted deleted) {
  KRONIKA_ASSIGN(const auto versions, registry.ListVersions(subject, deleted));
  KRONIKA_ASSIGN(const auto live,
                 deleted == Deleted::kHide ? versions : OrNone(registry.ListVersions(subject)));
  Table table({{"VERSION", "version", CellKind::kNumber},
               {"ID", "id", CellKind::kNumber},
               {"TYPE", "type"},
               {"GUID", "guid", CellKind::kText, ShownIn::kWide},
               {"DELETED", "deleted", CellKind::kYesOrNo,
                deleted == Deleted::kHide ? ShownIn::kWide : ShownIn::kAll}});
  for (const std::int32_t version : versions) {
    KRONIKA_ASSIGN(const auto found, registry.GetVersion(subject, version, deleted));
    table.Add({std::to_string(version), std::to_string(found.id),
               std::string(Name(found.schema.format)),
               found.guid ? schema::FormatGuid(*found.guid) : "",
               std::ranges::binary_search(live, version) ? "no" : "yes"});
  }
  return table;
}

int SchemaList(const Arguments& arguments, const RegistryClient& registry, Format format) {
  const auto table = arguments.Has("SUBJECT")
                         ? VersionTable(registry, arguments.Text("SUBJECT"), ReadDeleted(arguments))
                         : SubjectTable(registry, ReadDeleted(arguments));
  if (!table) return RegistryError(table.error());
  Print(format, *table);
  return kExitOk;
}

std::string ReferenceText(const client::SchemaReference& reference) {
  return fmt::format(
      "{}={}:{}", reference.name, reference.subject,
      reference.version == client::kLatestVersion ? "latest" : std::to_string(reference.version));
}

// With a line feed at its end.
std::string ReadableText(const client::SchemaText& text) {
  std::string shown = schema::DisplayText(text.format, text.text);
  if (!shown.ends_with('\n')) shown += '\n';
  return shown;
}

void PrintSchema(const client::RegisteredSchema& found, Format format) {
  Table facts({{"SUBJECT", "subject"},
               {"VERSION", "version", CellKind::kNumber},
               {"ID", "id", CellKind::kNumber},
               {"GUID", "guid"},
               {"TYPE", "type"}});
  facts.Add({found.subject, NumberCell(found.version), NumberCell(found.id),
             found.guid ? schema::FormatGuid(*found.guid) : "",
             std::string(Name(found.schema.format))});
  if (ForPeople(format)) {
    if (format == Format::kWide) PrintLine(facts.ToText(format));
    for (const auto& reference : found.schema.references)
      PrintMessage("note: the schema has the reference " + ReferenceText(reference));
    return PrintData(ReadableText(found.schema));
  }
  Table references(
      {{"NAME", "name"}, {"SUBJECT", "subject"}, {"VERSION", "version", CellKind::kNumber}});
  for (const auto& [name, subject, version] : found.schema.references)
    references.Add({name, subject, std::to_string(version)});
  kafka::JsonText json;
  json.BeginObject();
  facts.AddFields(json, 0);
  AddField(json, "references", references);
  AddField(json, "schema", found.schema.text);
  json.EndObject();
  PrintDocument(format, json.Take());
}

int SchemaShow(const Arguments& arguments, const RegistryClient& registry, Format format) {
  const bool by_id = arguments.Has("--id");
  const std::string subject = schema::NormalSubject(arguments.Text("SUBJECT"));
  const bool has_subject = !schema::WithoutContext(subject).empty();
  if (by_id == has_subject || (by_id && arguments.Has("--version")))
    return UsageError(
        {ErrorCode::kInvalidArgument, "specify either a subject and version, or --id"});
  const auto version = ReadSchemaVersion(arguments, "--version");
  if (!version) return UsageError(version.error());
  const auto id = by_id ? ParseSchemaId(arguments.Text("--id"), "--id") : schema::SchemaId();
  if (!id) return UsageError(id.error());
  const auto found = by_id ? registry.GetById(*id, subject)
                           : registry.GetVersion(subject, version->value_or(client::kLatestVersion),
                                                 ReadDeleted(arguments));
  if (!found) return RegistryError(found.error());
  PrintSchema(*found, format);
  return kExitOk;
}

struct ComparedSchema {
  std::string label;
  std::int32_t version = 0;  // 0: a file
  client::SchemaCache::Parsed parsed = {};
  std::string text = {};  // in canonical form, so that spelling makes no difference
};

Result<ComparedSchema> Prepare(client::SchemaCache& schemas, const client::SchemaText& text,
                               ComparedSchema out) {
  auto parsed = schemas.Parse(text);
  if (!parsed) return Fail(parsed.error().code, parsed.error().Describe(), out.label);
  out.parsed = std::move(*parsed);
  for (const auto& reference : text.references)
    out.text += "// reference " + ReferenceText(reference) + "\n";
  out.text += ReadableText({.format = text.format, .text = out.parsed->canonical_text()});
  return out;
}

Result<ComparedSchema> FetchCompared(client::SchemaCache& schemas, const std::string& subject,
                                     std::int32_t version) {
  const Deleted deleted = version == client::kLatestVersion ? Deleted::kHide : Deleted::kInclude;
  KRONIKA_ASSIGN(const auto found, schemas.client().GetVersion(subject, version, deleted));
  return Prepare(schemas, found.schema,
                 {.label = fmt::format("{}:{}", subject, found.version), .version = found.version});
}

Result<std::int32_t> VersionBefore(const RegistryClient& registry, const std::string& subject,
                                   const ComparedSchema& newer) {
  if (newer.version == 0) return client::kLatestVersion;
  KRONIKA_ASSIGN(const auto versions, registry.ListVersions(subject));
  const auto next = std::ranges::lower_bound(versions, newer.version);
  if (next != versions.begin()) return *std::prev(next);
  return Fail(ErrorCode::kNotFound,
              "there is no earlier version to compare with; specify --from or a file", newer.label);
}

// The changed lines with three lines around them. "..." stands for those that are left out.
std::string MarkedChanges(const std::vector<schema::DiffLine>& lines) {
  constexpr std::size_t kContext = 3;
  std::vector<bool> shown(lines.size());
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (lines[i].change == schema::DiffLine::Change::kNone) continue;
    for (std::size_t near = i - std::min(i, kContext); near <= i + kContext; ++near) {
      if (near < lines.size()) shown[near] = true;
    }
  }
  std::string text;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (!shown[i]) continue;
    if (i > 0 && !shown[i - 1]) text += "...\n";
    text += fmt::format("{}{}\n", " -+"[std::to_underlying(lines[i].change)], lines[i].text);
  }
  return text;
}

Result<Table> ReasonTable(const ComparedSchema& reader, const ComparedSchema& writer) {
  Table table({{"RULE", "rule"}, {"PATH", "path"}, {"DESCRIPTION", "description"}});
  if (reader.parsed->format() != writer.parsed->format()) {
    table.Add({"SCHEMA_TYPE_CHANGED", "", "the schemas have different types"});
    return table;
  }
  KRONIKA_ASSIGN(const auto reasons,
                 reader.parsed->CheckReads(*writer.parsed, schema::Policy::kStrict));
  for (const auto& [rule, path, description] : reasons) table.Add({rule, path, description});
  return table;
}

Status PrintComparison(const ComparedSchema& older, const ComparedSchema& newer, Format format) {
  const std::string changes = MarkedChanges(schema::DiffLines({older.text, newer.text}));
  KRONIKA_ASSIGN(const Table backward, ReasonTable(newer, older));
  KRONIKA_ASSIGN(const Table forward, ReasonTable(older, newer));
  if (!ForPeople(format)) {
    kafka::JsonText json;
    json.BeginObject();
    AddField(json, "from", older.label);
    AddField(json, "to", newer.label);
    AddField(json, "changes", changes);
    AddField(json, "backward_problems", backward);
    AddField(json, "forward_problems", forward);
    json.EndObject();
    PrintDocument(format, json.Take());
    return {};
  }
  const std::string from = Printable(older.label), to = Printable(newer.label);
  PrintLine(fmt::format("--- {}\n+++ {}\n{}", from, to,
                        changes.empty() ? "The schemas are the same.\n" : changes));
  const auto print_verdict = [&](std::string_view title, const Table& reasons, bool is_forward) {
    PrintLine(fmt::format("{}: {} {} read the data of {}", title, is_forward ? from : to,
                          reasons.empty() ? "can" : "cannot", is_forward ? to : from));
    if (!reasons.empty()) Print(format, reasons);
  };
  print_verdict("Backward", backward, false);
  print_verdict("Forward", forward, true);
  return {};
}

int SchemaCompare(const Arguments& arguments, const RegistryClient& registry, Format format) {
  const std::string& subject = arguments.Text("SUBJECT");
  const bool with_file = arguments.Has("FILE");
  if (with_file && arguments.Has("--to"))
    return UsageError({ErrorCode::kInvalidArgument, "cannot be combined with a file", "--to"});
  const auto from = ReadSchemaVersion(arguments, "--from"),
             to = ReadSchemaVersion(arguments, "--to");
  if (!from || !to) return UsageError(from ? to.error() : from.error());
  auto file = with_file ? ReadSchemaFile(arguments) : client::SchemaText();
  if (!file) return UsageError(file.error());
  const std::string context(schema::ContextOf(schema::NormalSubject(subject)));
  for (auto& reference : file->references)
    reference.subject = schema::QualifiedSubject(context, reference.subject);
  client::SchemaCache schemas(registry);
  const auto newer = with_file
                         ? Prepare(schemas, *file, {.label = arguments.Text("FILE")})
                         : FetchCompared(schemas, subject, to->value_or(client::kLatestVersion));
  if (!newer) return RegistryError(newer.error());
  const auto version = *from ? **from : VersionBefore(registry, subject, *newer);
  if (!version) return RegistryError(version.error());
  const auto older = FetchCompared(schemas, subject, *version);
  if (!older) return RegistryError(older.error());
  const Status printed = PrintComparison(*older, *newer, format);
  return printed ? kExitOk : OperationError(printed.error());
}

}  // namespace

CommandList SchemaReadCommands() {
  constexpr Option kDeleted{.name = "--deleted", .help = "Include what was soft-deleted"};
  return {
      {.noun = "schema",
       .verb = "list",
       .help = "List the subjects, or the versions of one subject",
       .options = WithRegistryOptions(
           {{.name = "SUBJECT", .help = "List the versions of this subject"}, kDeleted}),
       .run = &WithRegistry<SchemaList>},
      {.noun = "schema",
       .verb = "show",
       .help = "Print a schema, by subject or by id",
       .options = WithRegistryOptions(
           {{.name = "SUBJECT", .help = kSubjectArgument.help},
            {.name = "--version", .value = "N", .help = "This version instead of the latest"},
            {.name = "--id",
             .value = "ID",
             .help =
                 "The schema with this id or GUID; SUBJECT may then be its context, as in :.eu:"},
            kDeleted}),
       .run = &WithRegistry<SchemaShow>},
      {.noun = "schema",
       .verb = "compare",
       .help = "Show how two versions differ, and whether each can read the other's data",
       .options = WithRegistryOptions(
           {kSubjectArgument,
            {.name = "FILE", .help = "Use this file as the newer schema; - for standard input"},
            {.name = "--from",
             .value = "N",
             .help = "The older version; defaults to the one before the newer, or with a file to "
                     "the latest"},
            {.name = "--to", .value = "N", .help = "The newer version; defaults to the latest"},
            kSchemaTypeOption,
            kSchemaReferenceOption}),
       .run = &WithRegistry<SchemaCompare>}};
}

}  // namespace kronika::cmd
