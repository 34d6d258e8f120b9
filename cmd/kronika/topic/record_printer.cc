// Printing records; see record_printer.h.
#include "cmd/kronika/topic/record_printer.h"

#include <absl/strings/escaping.h>

#include <cstdio>

#include "base/text/utf8.h"
#include "cmd/cli/terminal/output.h"

namespace kronika::cmd {
namespace {

void PrintForPrograms(Format format, const std::string& topic, std::int32_t partition,
                      const wal::RecordView& record) {
  kafka::JsonText json;
  json.BeginObject();
  if (!topic.empty()) AddField(json, "topic", topic);
  AddField(json, "partition", partition);
  AddField(json, "offset", record.offset);
  AddField(json, "timestamp", record.timestamp);
  AddRecordBytes(json, "key", record.key);
  AddRecordBytes(json, "value", record.value);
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
  PrintDocument(format, json.Take());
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
  if (!arguments.Has("--format-string")) return out;
  if (format != Format::kTable || arguments.Has("--key-separator"))
    return Fail(ErrorCode::kInvalidArgument, "cannot be combined with --format or --key-separator",
                "--format-string");
  KRONIKA_ASSIGN(out.format_string, FormatString::Parse(arguments.Text("--format-string"), topic));
  return out;
}

void RecordPrinter::Print(std::int32_t partition, const wal::RecordView& record) const {
  if (format_string) return PrintData(format_string->Render(partition, record));
  if (!ForPeople(format)) return PrintForPrograms(format, topic, partition, record);
  std::string line;
  if (format == Format::kWide) {
    if (!topic.empty()) line = topic + "\t";
    for (const std::int64_t number : {std::int64_t{partition}, record.offset, record.timestamp})
      line += std::to_string(number) + "\t";
  }
  if (!key_separator.empty()) {
    if (record.key) line += AsText(*record.key);
    line += key_separator;
  }
  if (record.value) line += AsText(*record.value);
  PrintData(line + '\n');
}

bool RecordPrinter::OutputIsGone() {
  std::fflush(stdout);
  return std::ferror(stdout) != 0;
}

}  // namespace kronika::cmd
