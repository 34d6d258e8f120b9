// See inspect_compare.h.
#include "services/mirror/inspect_compare.h"

#include <algorithm>

namespace kronika::mirror::inspect {
namespace {

std::uint64_t HashOrZero(const std::optional<Bytes>& bytes) {
  return bytes ? std::hash<std::string_view>{}(AsText(*bytes)) | 1U : 0;
}

std::string_view DescribeMismatch(const RecordDigest& source, const RecordDigest& copy) {
  if (source.marker != copy.marker) return "only one cluster has a transaction marker here";
  if (source.key != copy.key) return "the keys differ";
  // A marker's key says commit or abort. Each cluster writes its own aborts in a planned switch.
  if (source.marker) return "";
  if (source.value != copy.value) return "the values differ";
  if (source.headers != copy.headers) return "the headers differ";
  return source.timestamp != copy.timestamp ? "the timestamps differ" : "";
}

}  // namespace

RecordDigest DigestRecord(const wal::RecordView& record, bool marker) {
  return {.offset = record.offset,
          .timestamp = record.timestamp,
          .key = HashOrZero(record.key),
          .value = HashOrZero(record.value),
          .headers = HashOrZero(record.header_bytes),
          .marker = marker};
}

void CompareRecords(std::span<const RecordDigest> source, std::span<const RecordDigest> copy,
                    bool compacted, VerifiedRange& out) {
  while (!source.empty() || !copy.empty()) {
    Side side = Side::kBoth;
    if (copy.empty() || (!source.empty() && source.front().offset < copy.front().offset)) {
      side = Side::kSource;
    } else if (source.empty() || copy.front().offset < source.front().offset) {
      side = Side::kMirror;
    }
    const RecordDigest& record = side == Side::kMirror ? copy.front() : source.front();
    std::string_view text;
    if (side == Side::kBoth) {
      text = DescribeMismatch(record, copy.front());
    } else if (!compacted) {
      text = side == Side::kSource ? "only the source has this record"
                                   : "only the mirror has this record";
    }
    if (!text.empty()) {
      out.difference = Difference{record.offset, std::string(text)};
      return;
    }
    if (side == Side::kBoth && !record.marker) ++out.records;
    if (compacted && record.key != 0)
      out.keys.push_back({record.key, record.offset, side, record.value == 0});
    if (side != Side::kMirror) source = source.subspan(1);
    if (side != Side::kSource) copy = copy.subspan(1);
  }
}

void KeyFold::Apply(std::span<const KeyUpdate> updates) {
  for (const KeyUpdate& update : updates) {
    Latest& latest = keys_[update.key];
    const std::int64_t offset = update.tombstone ? -1 : update.offset;
    if (update.side != Side::kMirror) latest.source = offset;
    if (update.side != Side::kSource) latest.copy = offset;
  }
}

void KeyFold::Supersede(std::span<const KeyUpdate> updates) {
  for (const KeyUpdate& update : updates) keys_.erase(update.key);
}

std::optional<Difference> KeyFold::FirstDifference() const {
  std::optional<Difference> first;
  for (const auto& [key, latest] : keys_) {
    const std::int64_t offset = std::max(latest.source, latest.copy);
    if (latest.source == latest.copy || (first && first->offset < offset)) continue;
    first = Difference{offset, offset == latest.source
                                   ? "this record is the latest of its key only in the source"
                                   : "this record is the latest of its key only in the mirror"};
  }
  return first;
}

}  // namespace kronika::mirror::inspect
