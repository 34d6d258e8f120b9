// RecordExcerpt: a copy of as much of a record as the page shows.
//
// Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "schema/framing.h"
#include "services/console/json.h"
#include "wal/record_reader.h"

namespace kronika::web {

// A key or a value that seems to name a schema. RecordDecoder sets `json` or `problem`.
struct SchemaData {
  schema::SchemaId id;
  std::optional<std::string> payload;  // none: it is too large
  std::string_view type = {};          // of the schema
  std::string message = {};            // the full name of its Protobuf type
  std::string json = {};
  bool json_is_cut = false;
  std::string problem = {};
};

// The beginning of a key, a value or a part of a header.
struct Excerpt {
  std::string bytes;
  std::optional<std::size_t> size;  // of the whole; none: it is null
  std::optional<SchemaData> by_schema = {};

  bool is_cut() const { return bytes.size() < size.value_or(0); }
};

struct ExcerptLimits {
  std::size_t bytes_max = 256;  // of the key, and of the value
  std::int32_t headers_max = 0;
  std::size_t header_bytes_max = 1024;  // of each name, and of each value
  std::size_t payload_bytes_max = 0;    // of what is kept to be decoded; 0: there is no registry
};

struct RecordExcerpt {
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int64_t timestamp = 0;
  Excerpt key;
  Excerpt value;
  std::int32_t header_count = 0;
  std::vector<std::pair<Excerpt, Excerpt>> headers;
};

RecordExcerpt ExcerptOf(std::int32_t partition, const wal::RecordView& record,
                        const ExcerptLimits& limits);
// The first bytes, cut between two characters if they are text.
Excerpt Cut(const std::optional<Bytes>& bytes, std::size_t bytes_max);
// Cuts its key and value, and their JSON, further.
void Shorten(RecordExcerpt& record, std::size_t bytes_max);
// About how much memory it takes.
std::size_t BytesHeld(const RecordExcerpt& record);
// Whether the page shows these bytes as text, and not in hex.
bool IsReadable(std::string_view text);
// A record can have millions of headers, and the list of all would be many times its size.
std::vector<wal::RecordHeader> FirstHeaders(wal::RecordView record, std::int32_t count);
// Bytes become {size, shown, text} if they are readable UTF-8, otherwise {size, shown, hex}.
// With a schema they also have "schema": {id, type, message, json, cut} or {id, problem}.
void AddRecord(const RecordExcerpt& record, Json& out);

}  // namespace kronika::web
