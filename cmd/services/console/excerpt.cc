// See excerpt.h.
#include "cmd/services/console/excerpt.h"

#include <absl/strings/escaping.h>

namespace kronika::web {
namespace {

constexpr std::size_t kHeaderBytesMax = 1024;

// The cut is moved back to the start of a character, so that text stays UTF-8.
Excerpt Cut(const std::optional<Bytes>& bytes, std::size_t bytes_max) {
  if (!bytes) return {};
  const std::string_view all = AsText(*bytes);
  std::size_t end = std::min(all.size(), bytes_max);
  while (end < all.size() && end + 3 > bytes_max && (all[end] & 0xc0) == 0x80) --end;
  return {.bytes = std::string(all.substr(0, end)), .size = all.size()};
}

bool IsReadable(std::string_view text) {
  return IsUtf8(text) && std::ranges::none_of(text, [](unsigned char byte) {
           return (byte < ' ' && byte != '\t' && byte != '\n' && byte != '\r') || byte == 0x7f;
         });
}

void Add(std::string_view name, const Excerpt& excerpt, Json& out) {
  if (!excerpt.size) return;
  out.Object(name, [&] {
    out.Set("size", excerpt.size);
    out.Set("shown", excerpt.bytes.size());
    if (IsReadable(excerpt.bytes)) return out.Set("text", excerpt.bytes);
    out.Set("hex", absl::BytesToHexString(excerpt.bytes));
  });
}

}  // namespace

RecordExcerpt ExcerptOf(std::int32_t partition, const wal::RecordView& record,
                        const ExcerptLimits& limits) {
  RecordExcerpt out{.partition = partition,
                    .offset = record.offset,
                    .timestamp = record.timestamp,
                    .key = Cut(record.key, limits.bytes_max),
                    .value = Cut(record.value, limits.bytes_max),
                    .header_count = record.header_count};
  for (const auto& header : FirstHeaders(record, limits.headers_max))
    out.headers.emplace_back(Cut(AsBytes(header.key), kHeaderBytesMax),
                             Cut(header.value, kHeaderBytesMax));
  return out;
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
