// See catalog.h.
#include "wal/remote/catalog.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "wal/remote/fields.h"

namespace kronika::wal {
namespace {

constexpr std::uint64_t kFanOut = 16;

std::string KeyIn(const RemoteFolder& folder, std::uint32_t chain, const Span& span) {
  return folder.Prefix() +
         ExtentName{chain, span.end_offset, span.last.generation, span.last.nonce, span.last.claim}
             .ToString();
}

// Before the 17th extent the last 16 become one span, before the 257th the last 256, and so on.
// The trailer of that extent has them apart: a second way to them if their last object is lost.
void MergeLastSpans(std::vector<Span>& spans, std::uint64_t sequence) {
  std::uint64_t width = 1;
  for (; sequence > 0 && sequence % kFanOut == 0; sequence /= kFanOut) width *= kFanOut;
  for (; spans.size() > 1; spans.pop_back()) {
    const Span& last = spans.back();
    Span& merged = spans[spans.size() - 2];
    if (merged.extents + last.extents > width) return;
    merged.end_offset = last.end_offset;
    merged.end_position = last.end_position;
    merged.max_timestamp = std::max(merged.max_timestamp, last.max_timestamp);
    merged.youngest_ms = std::max(merged.youngest_ms, last.youngest_ms);
    merged.extents += last.extents;
    merged.last = last.last;
  }
}

bool Follows(const Span& span, const Span& before) {
  return span.base_offset == before.end_offset && span.position == before.end_position;
}

bool FitsInto(const Catalog& catalog, const Extent& extent) {
  const bool begins_chain =
      extent.chain == std::uint64_t{catalog.chain} + 1 && !catalog.serves_reads();
  if (extent.sequence != catalog.sequence || (extent.chain != catalog.chain && !begins_chain))
    return false;
  if (begins_chain || catalog.spans.empty()) return extent.span.base_offset <= catalog.start_offset;
  return extent.kind == catalog.kind && Follows(extent.span, catalog.spans.back());
}

bool IsSound(const Span& span) {
  return span.base_offset >= 0 && span.base_offset <= span.end_offset &&
         span.end_offset < INT64_MAX / 2 && span.position <= span.end_position &&
         span.extents > 0 &&
         span.extents <= static_cast<std::uint64_t>(
                             std::max<std::int64_t>(span.end_offset - span.base_offset, 1)) &&
         span.last.trailer_bytes <= kTrailerBytesMax;
}

bool HasSoundSpans(const Catalog& catalog) {
  const std::vector<Span>& spans = catalog.spans;
  for (std::size_t i = 0; i < spans.size(); ++i) {
    if (!IsSound(spans[i]) || spans[i].last.trailer_bytes == 0 ||
        spans[i].base_offset == spans[i].end_offset)
      return false;
    if (i > 0 && !Follows(spans[i], spans[i - 1])) return false;
  }
  return spans.empty() ||
         (!catalog.folders.empty() && spans[0].base_offset <= catalog.start_offset &&
          catalog.start_offset < spans[0].end_offset);
}

}  // namespace

std::string Extent::Key() const {
  return KeyIn(folder, chain, span);
}

void Extent::Encode(LeWriter& out) const {
  FieldWriter{out}(*this);
}

Result<Extent> Extent::Decode(LeReader& in) {
  Extent out;
  FieldReader{in}(out);
  if (in.ok() && out.kind <= ChainKind::kBackup && IsSound(out.span) && out.span.extents == 1)
    return out;
  return Fail(ErrorCode::kCorruption, "the list of uploaded objects is inconsistent", "extent");
}

// A restore aborts what is unended, and the records that it replaced are gone.
bool Catalog::is_whole() const {
  const auto may_have_replaced = [this](const UnendedTransaction& each) {
    return each.first_offset < compacted_to;
  };
  return end_offset() >= compacted_to && std::ranges::none_of(unended, may_have_replaced);
}

std::string Catalog::KeyOf(const Span& span) const {
  KRONIKA_CHECK(!folders.empty());
  std::size_t at = folders.size() - 1;
  while (at > 0 && folders[at].from >= span.end_offset) --at;
  return KeyIn(folders[at].folder, chain, span);
}

bool Catalog::Add(const Extent& extent, std::int64_t now_ms) {
  if (!FitsInto(*this, extent)) return false;
  if (std::exchange(chain, extent.chain) != extent.chain) {
    spans.clear();
    compacted_to = 0;
  }
  if (folders.empty() || folders.back().folder != extent.folder)
    folders.push_back({extent.folder, extent.span.base_offset});
  kind = extent.kind;
  disabled = false;
  claim = extent.span.last.claim;
  generation = extent.span.last.generation;
  if (extent.span.base_offset == extent.span.end_offset) return true;
  MergeLastSpans(spans, sequence++);
  spans.push_back(extent.span);
  compacted_to = std::max(compacted_to, extent.compacted_to);
  committed_ms = now_ms;
  unended = extent.unended;
  Trim(start_offset);
  return true;
}

void Catalog::Trim(std::int64_t offset) {
  start_offset = std::max(start_offset, offset);
  std::erase_if(spans, [this](const Span& span) { return span.end_offset <= start_offset; });
  std::erase_if(aborted, [this](const auto& each) { return each.marker_offset < start_offset; });
  if (spans.empty()) unended.clear();
  if (is_whole()) oldest_chain = chain;
}

void Catalog::Disable() {
  disabled = true;
  if (kind == ChainKind::kTier) return;
  oldest_chain = ++chain;
  spans.clear();
  unended.clear();
  compacted_to = 0;
}

void Catalog::Adopt(std::int32_t epoch) {
  adopted_to = end_offset();
  adopted_epoch = epoch;
  committed_ms = compacted_to = 0;
  generation = {};
  disabled =
      true;  // else a topic that is restored with tiering off would delete all that it adopts
  std::int64_t marker_offset = adopted_to;
  for (const UnendedTransaction& each : unended)
    aborted.push_back({each.producer_id, each.first_offset, marker_offset++});
}

std::string Catalog::Encode() const {
  LeWriter out;
  FieldWriter{out}(*this);
  return out.Take();
}

Result<Catalog> Catalog::Decode(Bytes bytes) {
  LeReader in(bytes);
  Catalog out;
  FieldReader{in}(out);
  if (in.ok() && in.left() == 0 && out.kind <= ChainKind::kBackup && out.start_offset >= 0 &&
      out.start_offset < INT64_MAX / 2 && out.oldest_chain <= out.chain && HasSoundSpans(out))
    return out;
  return Fail(ErrorCode::kCorruption, "the list of uploaded objects is inconsistent", "catalog");
}

}  // namespace kronika::wal
