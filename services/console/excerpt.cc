// See excerpt.h.
#include "services/console/excerpt.h"

#include <absl/strings/escaping.h>

namespace kronika::web {
namespace {

constexpr std::int32_t kSchemaIdHeadersMax = 1000;  // that are searched for a schema's id

std::optional<SchemaData> SchemaDataOf(const std::optional<Bytes>& data,
                                       std::optional<Bytes> header, std::size_t bytes_max) {
  if (!data) return std::nullopt;
  const auto framed = schema::Unframe(*data, header);
  if (!framed) return std::nullopt;
  // Small integers begin with zeros, too.
  if (const auto* id = std::get_if<std::int32_t>(&framed->id); id && *id <= 0) return std::nullopt;
  SchemaData out{.id = framed->id};
  std::string scratch;
  if (framed->header_rest.size() + framed->body.size() <= bytes_max)
    out.payload = AsText(framed->Payload(scratch));
  return out;
}

void KeepPayloads(const wal::RecordView& record, std::size_t bytes_max, RecordExcerpt& out) {
  std::optional<Bytes> key_header;
  std::optional<Bytes> value_header;
  for (const auto& header : FirstHeaders(record, kSchemaIdHeadersMax)) {
    if (header.key == schema::kKeySchemaIdHeader) key_header = header.value;
    if (header.key == schema::kValueSchemaIdHeader) value_header = header.value;
  }
  out.key.by_schema = SchemaDataOf(record.key, key_header, bytes_max);
  out.value.by_schema = SchemaDataOf(record.value, value_header, bytes_max);
}

void AddSchemaData(const SchemaData& data, Json& out) {
  out.Set("id", schema::Describe(data.id));
  if (data.json.empty()) return out.Set("problem", data.problem);
  out.Set("type", data.type);
  out.Set("message", data.message);
  out.Set("json", data.json);
  out.Set("cut", data.json_is_cut);
}

void Add(std::string_view name, const Excerpt& excerpt, Json& out) {
  if (!excerpt.size) return;
  out.Object(name, [&] {
    out.Set("size", excerpt.size);
    out.Set("shown", excerpt.bytes.size());
    if (excerpt.by_schema) out.Object("schema", [&] { AddSchemaData(*excerpt.by_schema, out); });
    if (IsReadable(excerpt.bytes)) return out.Set("text", excerpt.bytes);
    out.Set("hex", absl::BytesToHexString(excerpt.bytes));
  });
}

}  // namespace

// The cut is moved back to the start of a character, so that text stays UTF-8.
Excerpt Cut(const std::optional<Bytes>& bytes, std::size_t bytes_max) {
  if (!bytes) return {};
  const std::string_view all = AsText(*bytes);
  std::size_t end = std::min(all.size(), bytes_max);
  while (end < all.size() && end + 3 > bytes_max && (all[end] & 0xc0) == 0x80) --end;
  return {.bytes = std::string(all.substr(0, end)), .size = all.size()};
}

RecordExcerpt ExcerptOf(std::int32_t partition, const wal::RecordView& record,
                        const ExcerptLimits& limits) {
  RecordExcerpt out{.partition = partition,
                    .offset = record.offset,
                    .timestamp = record.timestamp,
                    .key = Cut(record.key, limits.bytes_max),
                    .value = Cut(record.value, limits.bytes_max),
                    .header_count = record.header_count};
  for (const auto& header : FirstHeaders(record, limits.headers_max))
    out.headers.emplace_back(Cut(AsBytes(header.key), limits.header_bytes_max),
                             Cut(header.value, limits.header_bytes_max));
  if (limits.payload_bytes_max > 0) KeepPayloads(record, limits.payload_bytes_max, out);
  return out;
}

void Shorten(RecordExcerpt& record, std::size_t bytes_max) {
  for (Excerpt* part : {&record.key, &record.value}) {
    part->bytes = Cut(AsBytes(part->bytes), bytes_max).bytes;
    if (!part->by_schema) continue;
    SchemaData& data = *part->by_schema;
    data.json_is_cut = data.json_is_cut || data.json.size() > bytes_max;
    data.json = Cut(AsBytes(data.json), bytes_max).bytes;
  }
}

std::size_t BytesHeld(const RecordExcerpt& record) {
  std::size_t sum = sizeof(record);
  for (const Excerpt* part : {&record.key, &record.value}) {
    sum += part->bytes.size();
    if (!part->by_schema) continue;
    sum += part->by_schema->json.size();
    if (part->by_schema->payload) sum += part->by_schema->payload->size();
  }
  for (const auto& header : record.headers)
    sum += sizeof(header) + header.first.bytes.size() + header.second.bytes.size();
  return sum;
}

bool IsReadable(std::string_view text) {
  return IsUtf8(text) && std::ranges::none_of(text, [](unsigned char byte) {
           return (byte < ' ' && byte != '\t' && byte != '\n' && byte != '\r') || byte == 0x7f;
         });
}

std::vector<wal::RecordHeader> FirstHeaders(wal::RecordView record, std::int32_t count) {
  record.header_count = std::min(record.header_count, count);
  return wal::ParseHeaders(record);
}

void AddRecord(const RecordExcerpt& record, Json& out) {
  out.Set("partition", record.partition);
  out.Set("offset", record.offset);
  out.Set("timestamp", record.timestamp);
  Add("key", record.key, out);
  Add("value", record.value, out);
  out.Set("header_count", record.header_count);
  out.Objects("headers", record.headers, [&](const auto& header) {
    Add("key", header.first, out);
    Add("value", header.second, out);
  });
}

}  // namespace kronika::web
