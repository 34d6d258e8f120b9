// The writing of a record, as typed or as a copy of another; see changes.h.
#include <fmt/format.h>

#include "base/text/base64.h"
#include "base/text/split.h"
#include "client/partitioner.h"
#include "client/producer.h"
#include "client/registry/schema_encoder.h"
#include "services/console/changes.h"

namespace kronika::web {
namespace {

constexpr std::string_view kAsPlainText = "text";

// A key or a value, as the visitor typed it.
struct TypedPart {
  std::string name;
  std::string_view text;
  std::string_view schema;  // VERSION, VERSION:MESSAGE, kAsPlainText, or empty
};

Status RequireNoSchema(const Result<client::RegisteredSchema>& latest, const std::string& subject) {
  if (!latest && latest.error().code == ErrorCode::kNotFound) return {};
  return Fail(ErrorCode::kInvalidArgument,
              latest ? "the topic has a schema; open the dialog again to encode the record with it"
                     : "cannot check whether the topic has a schema: " + Sentence(latest.error()),
              "subject " + subject);
}

Result<std::string> EncodeTyped(const std::string& topic, const TypedPart& part, Inquiry& inquiry) {
  const SchemaAccess& access = inquiry.visitor().schemas;
  if (part.schema == kAsPlainText || (part.schema.empty() && !access.has_registry()))
    return std::string(part.text);
  KRONIKA_ASSIGN(auto registry,
                 access.Connect(SchemaAccess::Purpose::kBrowse, inquiry.CallDeadline()));
  const std::string subject = topic + "-" + part.name;
  if (part.schema.empty()) {
    KRONIKA_TRY(RequireNoSchema(registry.GetVersion(subject, client::kLatestVersion), subject));
    return std::string(part.text);
  }
  std::string_view message = part.schema;
  const auto version = ParseNatural(TakePart(message, ':'));
  if (!version || *version > INT32_MAX)
    return Fail(ErrorCode::kInvalidArgument, "a version or 'text' is expected",
                "parameter '" + part.name + "_schema'");
  client::SchemaCache schemas(std::move(registry));
  const auto encoder = client::SchemaEncoder::Fetch(
      schemas, {.subject = subject, .version = static_cast<std::int32_t>(*version)}, part.name);
  if (encoder) return encoder->Encode(part.text, message);
  // Nothing was written, whatever kept the registry from answering.
  return Fail(client::IsDenied(encoder) ? ErrorCode::kDenied : ErrorCode::kInvalidArgument,
              Sentence(encoder.error()), "subject " + subject);
}

// Whether consumers that expect the subject's schemas can read the data.
Status CheckEncoded(client::SchemaCache& schemas, const std::string& subject,
                    const schema::Framed& framed) {
  KRONIKA_ASSIGN(const auto named, schemas.client().GetById(framed.id, subject));
  const auto version = schemas.client().LookUp(subject, named.schema, client::Normalize::kNo);
  if (!version && version.error().code == ErrorCode::kNotFound)
    return Fail(ErrorCode::kNotFound, "its schema is not a version of that subject");
  KRONIKA_TRY(version);
  KRONIKA_ASSIGN(const auto parsed, schemas.Parse(named.schema));
  std::string scratch;
  return parsed->Validate(framed.Payload(scratch));
}

// Unless the visitor has chosen to write the key or value unchecked.
Status RequireCopyMatches(const Form& form, const wal::NewRecord& record, bool is_key,
                          Inquiry& inquiry) {
  const SchemaAccess& access = inquiry.visitor().schemas;
  const auto& data = is_key ? record.key : record.value;
  if (!data || !access.has_registry() ||
      (is_key ? form.key_schema : form.value_schema) == kAsPlainText)
    return {};
  const std::string_view part = is_key ? "key" : "value";
  const std::string subject = fmt::format("{}-{}", form.topic, part);
  std::optional<Bytes> header;
  for (const auto& [name, value] : record.headers) {
    if (name != (is_key ? schema::kKeySchemaIdHeader : schema::kValueSchemaIdHeader)) continue;
    header = value ? std::optional(AsBytes(*value)) : std::nullopt;
  }
  auto registry = access.Connect(SchemaAccess::Purpose::kBrowse, inquiry.CallDeadline());
  const auto latest = registry ? registry->GetVersion(subject, client::kLatestVersion)
                               : std::unexpected(registry.error());
  if (!latest) return RequireNoSchema(latest, subject);
  client::SchemaCache schemas(std::move(*registry));
  const auto framed = schema::Unframe(AsBytes(*data), header);
  const Status matches =
      framed ? CheckEncoded(schemas, subject, *framed) : std::unexpected(framed.error());
  if (matches) return {};
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("the topic has a schema in the subject {}, and its consumers may fail on "
                          "this {}: {}",
                          subject, part, matches.error().Describe()));
}

// Such a header would override the id in the encoded data.
bool NamesAnotherSchema(const Form& form, std::string_view header) {
  const auto encodes = [](const std::string& how) { return !how.empty() && how != kAsPlainText; };
  return (header == schema::kKeySchemaIdHeader && encodes(form.key_schema)) ||
         (header == schema::kValueSchemaIdHeader && encodes(form.value_schema));
}

Result<std::int32_t> PartitionFor(const Form& form, const wal::NewRecord& record,
                                  std::int64_t partitions) {
  if (form.partition >= partitions)
    return Fail(ErrorCode::kNotFound,
                fmt::format("the topic has partitions 0 to {}", partitions - 1));
  std::int64_t choice = form.partition.value_or(record.timestamp);
  if (!form.partition && record.key) {
    const auto partitioner = client::ParsePartitioner(form.partitioner);
    if (!partitioner)
      return Fail(ErrorCode::kInvalidArgument, "java, librdkafka or crc32c is expected",
                  "parameter 'partitioner'");
    choice = client::HashOfKey(*partitioner, *record.key).value_or(0);
  }
  return static_cast<std::int32_t>(choice % partitions);
}

Status ProduceOnce(const Form& form, const wal::NewRecord& record, Inquiry& inquiry, Json& out) {
  if (!record.value) KRONIKA_TRY(RequireConfirmed(form, form.topic));
  KRONIKA_TRY(RequireNotInternal(form.topic));
  KRONIKA_TRY(inquiry.DescribeTopic(form.topic));
  KRONIKA_ASSIGN(const auto partition,
                 PartitionFor(form, record, std::ssize(inquiry.info().topics.front().partitions)));
  client::Delivery delivery;
  // It is sent once, so it cannot be stored twice.
  client::Producer producer(inquiry.cluster(), form.topic,
                            {.idempotent = false,
                             .repeat = false,
                             .delivery_timeout = inquiry.cluster().options().request_timeout},
                            [&](const client::Delivery& outcome) { delivery = outcome; });
  KRONIKA_TRY(producer.Start(inquiry.CallDeadline()));
  producer.Send(partition, {&record, 1}, 0);
  KRONIKA_TRY(producer.Flush());
  if (delivery.error) return std::unexpected(*delivery.error);
  out.Set("partition", partition);
  out.Set("offset", delivery.base_offset);
  return {};
}

}  // namespace

Status WriteRecord(const Question& question, Inquiry& inquiry, Json& out) {
  const Form& form = question.form;
  wal::NewRecord record{.timestamp = client::WallMilliseconds()};
  std::string key_bytes, value_bytes;  // the record only views them
  if (!form.key.empty()) {
    const TypedPart key{"key", form.key, form.key_schema};
    KRONIKA_ASSIGN(key_bytes, EncodeTyped(form.topic, key, inquiry));
    record.key = key_bytes;
  }
  if (!form.tombstone) {
    const TypedPart value{"value", form.text, form.value_schema};
    KRONIKA_ASSIGN(value_bytes, EncodeTyped(form.topic, value, inquiry));
    record.value = value_bytes;
  }
  for (const auto& [name, value] : form.pairs) {
    if (!NamesAnotherSchema(form, name)) record.headers.emplace_back(name, value);
  }
  return ProduceOnce(form, record, inquiry, out);
}

Status ResendRecord(const Question& question, Inquiry& inquiry, Json& out) {
  std::vector<Form::Pair> parts;
  for (const auto& [name, value] : question.form.pairs) {
    auto name_bytes = FromBase64(name);
    auto value_bytes = value ? FromBase64(*value) : std::nullopt;
    if (!name_bytes || (value && !value_bytes))
      return Fail(ErrorCode::kInvalidArgument, "names and values must be Base64");
    parts.push_back({std::move(*name_bytes), std::move(value_bytes)});
  }
  if (parts.size() < 2) return Fail(ErrorCode::kInvalidArgument, "a key and a value are required");
  wal::NewRecord record{
      .timestamp = client::WallMilliseconds(), .key = parts[0].value, .value = parts[1].value};
  for (const auto& [name, value] : std::span(parts).subspan(2))
    record.headers.emplace_back(name, value);
  for (const bool is_key : {true, false})
    KRONIKA_TRY(RequireCopyMatches(question.form, record, is_key, inquiry));
  return ProduceOnce(question.form, record, inquiry, out);
}

}  // namespace kronika::web
