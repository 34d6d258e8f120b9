// See record_schemas.h.
#include "cmd/kronika/topic/record_schemas.h"

#include <fmt/format.h>

#include <utility>

#include "cmd/cli/profiles.h"
#include "cmd/cli/registry_arguments.h"
#include "cmd/cli/terminal/output.h"
#include "schema/json_writer.h"

namespace kronika::cmd {
namespace {

// In the other cases the record or its schema is at fault, and asking again would not help.
bool IsRegistryFailure(ErrorCode code) {
  return code != ErrorCode::kInvalidArgument && code != ErrorCode::kNotFound &&
         code != ErrorCode::kUnsupported;
}

}  // namespace

std::vector<Option> WithDecodeOptions(std::vector<Option> options) {
  options.insert(
      options.end(),
      {{.name = "--decode",
        .help = "Print Avro, Protobuf and JSON Schema values as JSON, using the schema registry"},
       {.name = "--decode-keys", .help = "The same for keys"},
       kRegistryOption});
  return options;
}

std::vector<Option> WithEncodeOptions(std::vector<Option> options) {
  options.insert(
      options.end(),
      {{.name = "--value-schema",
        .value = "SCHEMA",
        .help = "Read values as JSON and encode them with this schema: latest (of the subject "
                "TOPIC-value), SUBJECT:VERSION or id:ID"},
       {.name = "--key-schema",
        .value = "SCHEMA",
        .help = "The same for keys; latest is that of the subject TOPIC-key"},
       {.name = "--value-message",
        .value = "NAME",
        .help = "Protobuf message type of the values; defaults to the first in the schema"},
       {.name = "--key-message", .value = "NAME", .help = "The same for keys"},
       kRegistryOption});
  return options;
}

Result<std::shared_ptr<RecordDecoder>> RecordDecoder::Read(const Arguments& arguments,
                                                           std::string topic) {
  if (!arguments.Has("--decode") && !arguments.Has("--decode-keys")) return nullptr;
  KRONIKA_ASSIGN(auto registry, ReadRegistryClient(arguments));
  return std::make_shared<RecordDecoder>(std::move(registry), arguments, std::move(topic));
}

RecordDecoder::RecordDecoder(client::RegistryClient registry, const Arguments& arguments,
                             std::string topic)
    : schemas_(std::move(registry)),
      keys_(arguments.Has("--decode-keys")),
      values_(arguments.Has("--decode")),
      topic_(std::move(topic)) {}

Result<DecodedRecord> RecordDecoder::Decode(std::int32_t partition, const wal::RecordView& record) {
  DecodedRecord out;
  KRONIKA_ASSIGN(out.key, DecodePart(Part::kKey, partition, record));
  KRONIKA_ASSIGN(out.value, DecodePart(Part::kValue, partition, record));
  return out;
}

Result<std::optional<client::DecodedData>> RecordDecoder::DecodePart(
    Part part, std::int32_t partition, const wal::RecordView& record) {
  constexpr std::uint64_t kFailuresReported = 10;
  const bool is_key = part == Part::kKey;
  const std::optional<Bytes>& data = is_key ? record.key : record.value;
  if (!data || !(is_key ? keys_ : values_)) return std::nullopt;
  std::optional<Bytes> id_header;
  for (const wal::RecordHeader& header : wal::ParseHeaders(record)) {
    if (header.key == (is_key ? schema::kKeySchemaIdHeader : schema::kValueSchemaIdHeader))
      id_header = header.value;
  }
  auto decoded = schemas_.Decode(*data, id_header, topic_ + (is_key ? "-key" : "-value"));
  if (decoded) return std::move(*decoded);
  if (IsRegistryFailure(decoded.error().code)) return std::unexpected(decoded.error());
  if (++failures_ <= kFailuresReported) {
    PrintMessage(fmt::format("cannot decode the {} at offset {} of {}-{}: {}",
                             is_key ? "key" : "value", record.offset, topic_, partition,
                             decoded.error().text));
  }
  return std::nullopt;
}

Status RecordDecoder::Outcome() const {
  if (failures_ == 0) return {};
  return Fail(
      ErrorCode::kInvalidArgument,
      fmt::format("{} of the keys and values could not be decoded, and {} printed unchanged",
                  failures_, failures_ == 1 ? "was" : "were"),
      "topic " + topic_);
}

Result<RecordEncoder> RecordEncoder::Read(const Arguments& arguments, bool has_keys) {
  RecordEncoder out;
  KRONIKA_ASSIGN(out.key_, ReadTarget(arguments, "key"));
  KRONIKA_ASSIGN(out.value_, ReadTarget(arguments, "value"));
  if (out.key_ && !has_keys) {
    return Fail(ErrorCode::kInvalidArgument,
                "this option requires record keys: specify --key-separator or --key",
                "--key-schema");
  }
  if (out.key_ || out.value_) {
    KRONIKA_ASSIGN(out.registry_, ReadRegistryClient(arguments));
  }
  return out;
}

Result<std::optional<RecordEncoder::Target>> RecordEncoder::ReadTarget(const Arguments& arguments,
                                                                       std::string name) {
  const std::string option = "--" + name + "-schema", message = "--" + name + "-message";
  if (!arguments.Has(option)) {
    if (!arguments.Has(message)) return std::nullopt;
    return Fail(ErrorCode::kInvalidArgument, "this option requires " + option, message);
  }
  Target target{.name = std::move(name), .message = arguments.Text(message)};
  const std::string& text = arguments.Text(option);
  target.choice.subject = arguments.Text("TOPIC") + "-" + target.name;
  if (text.starts_with("id:")) {
    target.choice.version = std::nullopt;
    KRONIKA_ASSIGN(target.choice.id, ParseSchemaId(text.substr(3), option));
  } else if (text.contains(':')) {
    KRONIKA_ASSIGN(auto chosen, ParseSubjectVersion(text, option));
    target.choice.subject = std::move(chosen.subject);
    target.choice.version = chosen.version;
  } else if (text != "latest") {
    return Fail(ErrorCode::kInvalidArgument,
                "'" + text + "' is not latest, SUBJECT:VERSION or id:ID", option);
  }
  return target;
}

Status RecordEncoder::FetchSchemas() {
  if (!registry_) return {};
  client::SchemaCache schemas(*registry_);
  for (std::optional<Target>* target : {&key_, &value_}) {
    if (!*target) continue;
    if (const Status fetched = Fetch(schemas, **target); !fetched)
      return Fail(fetched.error().code, fetched.error().text, "--" + (*target)->name + "-schema");
  }
  return {};
}

Status RecordEncoder::Fetch(client::SchemaCache& schemas, Target& target) {
  KRONIKA_ASSIGN(target.encoder, client::SchemaEncoder::Fetch(schemas, target.choice, target.name));
  if (!target.message.empty() && target.encoder->format() != schema::Format::kProtobuf) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("the schema's type is {}, so --{}-message does not apply",
                            Name(target.encoder->format()), target.name));
  }
  return {};
}

Result<InputRecord> RecordEncoder::ParseJsonLine(std::string_view line) const {
  if (!registry_) return ParseJsonRecord(line);
  // Each format limits the depth of its values.
  KRONIKA_ASSIGN(const schema::Json object,
                 schema::ParseJson(line, {.bytes_max = line.size(), .depth_max = 1024}));
  std::vector<schema::JsonMember> members;
  for (const auto& [name, value] : object.members()) {
    const std::string part = name.substr(0, name.find('_'));
    const bool encoded = (part == "key" && key_) || (part == "value" && value_);
    if (encoded &&
        (name == part + "_schema_id" || name == part + "_schema_guid" || name == part + "_message"))
      continue;
    if (encoded && name != part) {
      return Fail(
          ErrorCode::kInvalidArgument,
          fmt::format("the field '{:.40}' cannot be combined with --{}-schema", name, part));
    }
    // A null that was decoded by a schema is a value, and not a tombstone.
    const bool as_text = encoded && (!value.is_null() || !object[part + "_schema_id"].is_null() ||
                                     !object[part + "_schema_guid"].is_null());
    members.push_back({name, as_text ? schema::Json::String(CompactJson(value)) : value});
  }
  KRONIKA_ASSIGN(auto record,
                 ParseJsonRecord(CompactJson(schema::Json::Object(std::move(members)))));
  record.key_message = object["key_message"].text();
  record.value_message = object["value_message"].text();
  return record;
}

Status RecordEncoder::Encode(InputRecord& record) const {
  if (key_) KRONIKA_TRY(EncodePart(*key_, record.key_message, record.key));
  if (value_) KRONIKA_TRY(EncodePart(*value_, record.value_message, record.value));
  // A copied header would override the id in the data.
  std::erase_if(record.headers, [&](const auto& header) {
    return (key_ && header.first == schema::kKeySchemaIdHeader) ||
           (value_ && header.first == schema::kValueSchemaIdHeader);
  });
  return {};
}

Status RecordEncoder::EncodePart(const Target& target, std::string_view message,
                                 std::optional<std::string>& data) {
  if (!data) return {};
  KRONIKA_ASSIGN(data,
                 target.encoder->Encode(*data, target.message.empty() ? message : target.message));
  return {};
}

}  // namespace kronika::cmd
