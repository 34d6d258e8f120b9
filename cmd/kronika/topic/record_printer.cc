// Printing records; see record_printer.h.
#include "cmd/kronika/topic/record_printer.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <cstdio>

#include "base/text/utf8.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/kronika/topic/record_schemas.h"

namespace kronika::cmd {
namespace {

// In JSON, a decoded part goes to `embedded` as it is. In YAML it is a string, because the YAML
// library refuses deep nesting and long keys.
void AddPart(kafka::JsonText& json, const std::string& name, const std::optional<Bytes>& bytes,
             const std::optional<client::DecodedData>& decoded, std::string* embedded) {
  if (decoded && embedded != nullptr) {
    *embedded += fmt::format(",\"{}\":{}", name, decoded->json);
  } else {
    AddRecordBytes(json, name, bytes);
  }
  if (!decoded) return;
  if (!decoded->message.empty()) AddField(json, name + "_message", decoded->message);
  if (const auto* guid = std::get_if<schema::Guid>(&decoded->id)) {
    AddField(json, name + "_schema_guid", schema::FormatGuid(*guid));
  } else {
    AddField(json, name + "_schema_id", std::get<std::int32_t>(decoded->id));
  }
}

void PrintForPrograms(Format format, const std::string& topic, std::int32_t partition,
                      const wal::RecordView& record, const DecodedRecord& decoded) {
  std::string embedded;
  std::string* const embed = format == Format::kJson ? &embedded : nullptr;
  kafka::JsonText json;
  json.BeginObject();
  if (!topic.empty()) AddField(json, "topic", topic);
  AddField(json, "partition", partition);
  AddField(json, "offset", record.offset);
  AddField(json, "timestamp", record.timestamp);
  AddPart(json, "key", record.key, decoded.key, embed);
  AddPart(json, "value", record.value, decoded.value, embed);
  json.Key("headers");
  json.BeginArray();
  for (const auto& header : wal::ParseHeaders(record)) {
    json.BeginObject();
    AddField(json, "key", ToUtf8(header.key));
    AddRecordBytes(json, "value", header.value);
    json.EndObject();
  }
  json.EndArray();
  json.EndObject();
  std::string document = json.Take();
  PrintDocument(format, document.insert(document.size() - 1, embedded));
}

void PrintForPeople(const RecordPrinter& printer, std::int32_t partition,
                    const wal::RecordView& record) {
  std::string line;
  if (printer.format == Format::kWide) {
    if (!printer.topic.empty()) line = printer.topic + "\t";
    for (const std::int64_t number : {std::int64_t{partition}, record.offset, record.timestamp})
      line += std::to_string(number) + "\t";
  }
  if (!printer.key_separator.empty()) {
    if (record.key) line += AsText(*record.key);
    line += printer.key_separator;
  }
  if (record.value) line += AsText(*record.value);
  PrintData(line + '\n');
}

}  // namespace

void AddRecordBytes(kafka::JsonText& json, const std::string& name,
                    const std::optional<Bytes>& bytes) {
  json.Key(name);
  if (!bytes) return json.Null();
  const std::string_view text = AsText(*bytes);
  if (IsUtf8(text)) return json.Value(text);
  json.Value(ToUtf8(text));
  AddField(json, name + "_base64", absl::Base64Escape(absl::string_view(text.data(), text.size())));
}

Result<RecordPrinter> RecordPrinter::Read(const Arguments& arguments, Format format,
                                          const std::string& topic) {
  RecordPrinter out{.format = format, .key_separator = arguments.Text("--key-separator")};
  if (arguments.List("TOPIC").size() > 1) out.topic = topic;
  KRONIKA_ASSIGN(out.decoder, RecordDecoder::Read(arguments, topic));
  if (!arguments.Has("--format-string")) return out;
  if (format != Format::kTable || arguments.Has("--key-separator"))
    return Fail(ErrorCode::kInvalidArgument, "cannot be combined with --format or --key-separator",
                "--format-string");
  KRONIKA_ASSIGN(out.format_string, FormatString::Parse(arguments.Text("--format-string"), topic));
  return out;
}

Status RecordPrinter::Print(std::int32_t partition, const wal::RecordView& record) const {
  KRONIKA_ASSIGN(const DecodedRecord decoded,
                 decoder ? decoder->Decode(partition, record) : DecodedRecord());
  wal::RecordView shown = record;
  if (decoded.key) shown.key = AsBytes(decoded.key->json);
  if (decoded.value) shown.value = AsBytes(decoded.value->json);
  if (format_string) {
    PrintData(format_string->Render(partition, shown));
  } else if (ForPeople(format)) {
    PrintForPeople(*this, partition, shown);
  } else {
    PrintForPrograms(format, topic, partition, shown, decoded);
  }
  return {};
}

int RecordPrinter::Finish() const {
  const Status decoded = decoder ? decoder->Outcome() : Status();
  return decoded ? kExitOk : OperationError(decoded.error());
}

bool RecordPrinter::OutputIsGone() {
  std::fflush(stdout);
  return std::ferror(stdout) != 0;
}

}  // namespace kronika::cmd
