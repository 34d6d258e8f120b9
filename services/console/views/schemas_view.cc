// The views of a schema registry and the change that registers a schema; see views.h and changes.h.
#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include "client/registry/registry_client.h"
#include "metadata/acl/unmatchable.h"
#include "schema/text_diff.h"
#include "services/console/changes.h"

namespace kronika::web {
namespace {

using client::RegistryClient;
using Purpose = SchemaAccess::Purpose;

constexpr std::size_t kSchemaLinesMax = 20'000;
constexpr std::size_t kPastedJsonBytesMax = std::size_t{4} << 20;

Result<RegistryClient> RegistryOf(Inquiry& inquiry, Purpose purpose = Purpose::kBrowse) {
  return inquiry.visitor().schemas.Connect(purpose, inquiry.CallDeadline());
}

Status RequireSubject(const Form& form) {
  if (!form.subject.empty()) return {};
  return Fail(ErrorCode::kInvalidArgument, "a subject is needed, such as orders-value");
}

Result<client::SchemaText> SchemaOf(const Form& form) {
  KRONIKA_TRY(RequireSubject(form));
  const auto format = schema::FormatNamed(form.type);
  if (!format)
    return Fail(ErrorCode::kInvalidArgument, "AVRO, PROTOBUF or JSON is expected",
                "parameter 'type'");
  client::SchemaText out{.format = *format, .text = form.text};
  for (const auto& [name, value] : form.pairs) {
    const std::string target = value.value_or("");
    const std::size_t colon = target.rfind(':');
    const auto version =
        colon == std::string::npos ? std::nullopt : ParseNatural(target.substr(colon + 1));
    if (!version || *version > INT32_MAX) {
      return Fail(ErrorCode::kInvalidArgument, "write it as NAME=SUBJECT:VERSION",
                  fmt::format("reference '{:.200}'", name));
    }
    out.references.push_back({name, target.substr(0, colon), static_cast<std::int32_t>(*version)});
  }
  return out;
}

Result<client::RegisteredSchema> VersionOf(const RegistryClient& registry,
                                           const std::string& subject,
                                           std::optional<std::int64_t> version) {
  return registry.GetVersion(subject,
                             static_cast<std::int32_t>(version.value_or(client::kLatestVersion)));
}

// The visitor may lack the right to see the global level.
std::optional<std::string> CompatibilityOf(const RegistryClient& registry,
                                           std::string_view subject) {
  const auto own = registry.GetSetting(client::RegistrySetting::kCompatibility, subject);
  if (!own || *own) return own.value_or(std::nullopt);
  return registry.GetInheritedSetting(client::RegistrySetting::kCompatibility, subject)
      .value_or(std::nullopt);
}

// The references are part of the comparison, since a new version may change nothing else.
std::string TextToCompare(const client::SchemaText& schema) {
  std::string text;
  for (const auto& [name, subject, version] : schema.references)
    text += fmt::format("// reference {}={}:{}\n", name, subject, version);
  return text + schema::DisplayText(schema.format, schema.text);
}

void AddDifferences(schema::TextVersions texts, Inquiry& inquiry, Json& out) {
  using Change = schema::DiffLine::Change;
  auto lines = schema::DiffLines(texts);
  if (lines.size() > kSchemaLinesMax) {
    lines.resize(kSchemaLinesMax);
    inquiry.Note(fmt::format("Only the first {} lines are shown.", kSchemaLinesMax));
  }
  out.Objects("lines", lines, [&](const schema::DiffLine& line) {
    out.Set("text", line.text);
    if (line.change != Change::kNone) out.Set("added", line.change == Change::kAdded);
  });
}

}  // namespace

Status ShowSubjects(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_ASSIGN(const auto registry, RegistryOf(inquiry));
  KRONIKA_ASSIGN(auto subjects, registry.ListSubjects());
  const Filter filter(question.form.filter);
  std::erase_if(subjects, [&](const std::string& subject) { return !filter.Matches(subject); });
  bool asking = true;
  out.Objects("subjects", out.Page(subjects, question.form.page), [&](const std::string& subject) {
    out.Set("subject", subject);
    if (!asking) return;
    const auto latest = registry.GetVersion(subject, client::kLatestVersion);
    if (latest) {
      out.Set("version", latest->version);
      out.Set("id", latest->id);
      out.Set("type", Name(latest->schema.format));
    } else if (latest.error().code != ErrorCode::kNotFound &&
               latest.error().code != ErrorCode::kDenied) {
      asking = false;
      inquiry.Note("Some versions are not shown: " + Sentence(latest.error()));
    }
  });
  return {};
}

Status ShowSchema(const Question& question, Inquiry& inquiry, Json& out) {
  const Form& form = question.form;
  KRONIKA_TRY(RequireSubject(form));
  KRONIKA_ASSIGN(const auto registry, RegistryOf(inquiry));
  KRONIKA_ASSIGN(const auto versions, registry.ListVersions(form.subject));
  KRONIKA_ASSIGN(const auto shown, VersionOf(registry, form.subject, form.version));
  out.Set("versions", versions);
  out.Set("version", shown.version);
  out.Set("id", shown.id);
  out.Set("type", Name(shown.schema.format));
  out.Set("compatibility", CompatibilityOf(registry, form.subject));
  out.Set("text", schema::DisplayText(shown.schema.format, shown.schema.text));
  out.Objects("references", shown.schema.references, [&](const client::SchemaReference& reference) {
    out.Set("name", reference.name);
    out.Set("subject", reference.subject);
    out.Set("version", reference.version);
  });
  if (!form.base) return {};
  KRONIKA_ASSIGN(const auto base, VersionOf(registry, form.subject, form.base));
  AddDifferences({.before = TextToCompare(base.schema), .after = TextToCompare(shown.schema)},
                 inquiry, out);
  return {};
}

Status ShowTopicSchemas(const Question& question, Inquiry& inquiry, Json& out) {
  if (!inquiry.visitor().schemas.has_registry()) return {};
  const auto registry = RegistryOf(inquiry);
  for (const char* part : {"key", "value"}) {
    const std::string subject = question.form.topic + "-" + part;
    const Result<client::RegisteredSchema> latest =
        registry ? VersionOf(*registry, subject, std::nullopt) : std::unexpected(registry.error());
    if (!latest && latest.error().code == ErrorCode::kNotFound) continue;
    out.Object(part, [&] {
      out.Set("subject", subject);
      if (!latest) return out.Set("problem", Sentence(latest.error()));
      out.Set("version", latest->version);
      out.Set("type", Name(latest->schema.format));
      out.Set("text", schema::DisplayText(latest->schema.format, latest->schema.text));
    });
  }
  return {};
}

Status CheckSchema(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_TRY(metadata::CheckNoOuterBlanks("subject", question.form.subject));
  KRONIKA_ASSIGN(const auto schema, SchemaOf(question.form));
  KRONIKA_ASSIGN(const auto registry, RegistryOf(inquiry));
  KRONIKA_ASSIGN(const auto verdict,
                 registry.CheckCompatibility(question.form.subject, schema, std::nullopt,
                                             client::Normalize::kNo));
  out.Set("compatible", verdict.compatible);
  out.Set("messages", verdict.messages);
  return {};
}

Status RegisterSchema(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_TRY(metadata::CheckNoOuterBlanks("subject", question.form.subject));
  KRONIKA_ASSIGN(const auto schema, SchemaOf(question.form));
  KRONIKA_ASSIGN(const auto registry, RegistryOf(inquiry, Purpose::kChange));
  KRONIKA_ASSIGN(const auto id,
                 registry.Register(question.form.subject, schema, client::Normalize::kNo));
  out.Set("id", id);
  return {};
}

Status DecodeAvro(const Question& question, Inquiry&, Json& out) {
  const Form& form = question.form;
  if (form.key.size() % 2 != 0 || !std::ranges::all_of(form.key, &absl::ascii_isxdigit))
    return Fail(ErrorCode::kInvalidArgument, "hex digits are expected", "parameter 'key'");
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"  // Debian 12 lacks the replacement
  const std::string data = absl::HexStringToBytes(form.key);
#pragma GCC diagnostic pop
  Bytes payload = AsBytes(data);
  if (form.type == "framed") {
    KRONIKA_ASSIGN(const auto framed, schema::Unframe(payload));
    out.Set("id", schema::Describe(framed.id));
    payload = framed.body;
  }
  if (form.text.empty()) return {};
  KRONIKA_ASSIGN(const auto parsed,
                 schema::Parse({.text = form.text, .origin = schema::Origin::kStored}));
  KRONIKA_ASSIGN(const auto json, parsed->PayloadToJson(payload));
  if (json.size() > kPastedJsonBytesMax)
    return Fail(ErrorCode::kInvalidArgument, "the data is too large for the console");
  out.Set("json", json);
  return {};
}

}  // namespace kronika::web
