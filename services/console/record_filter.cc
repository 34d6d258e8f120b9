// See record_filter.h.
#include "services/console/record_filter.h"

#include <charconv>
#include <cstring>

#include "base/text/split.h"
#include "services/console/record_fields.h"

namespace kronika::web {
namespace {

constexpr std::int32_t kHeadersSearchedMax = 1000;
constexpr std::size_t kSearchedBytesMax = RecordDecoder::kJsonBytesMax;

// Of pairs of digits with spaces between them, as the list shows binary data. A single pair is more
// likely a number, and would occur in most such data.
std::string BytesOfSpacedHex(std::string_view text) {
  std::string out;
  for (const std::string_view pair : SplitAt(text, ' ')) {
    unsigned char byte = 0;
    if (pair.size() != 2 || std::from_chars(pair.begin(), pair.end(), byte, 16).ptr != pair.end())
      return {};
    out += static_cast<char>(byte);
  }
  return out.size() > 1 ? out : std::string();
}

}  // namespace

RecordFilter::RecordFilter(const Form& form, Inquiry& inquiry, client::Moment deadline)
    : inquiry_(inquiry),
      deadline_(deadline),
      is_empty_(form.filter.empty()),
      text_(form.filter),
      hex_bytes_(BytesOfSpacedHex(form.filter)),
      key_format_(form.keys),
      decoder_(inquiry, form.topic, deadline) {
  if (inquiry.visitor().schemas.has_registry()) limits_.payload_bytes_max = kSearchedBytesMax;
  for (Comparison& each : ParseComparisons(form.filter)) {
    limits_.bytes_max = kSearchedBytesMax;
    if (each.field.starts_with(kHeaderFieldPrefix)) limits_.headers_max = kHeadersSearchedMax;
    conditions_.push_back({std::move(each)});
  }
}

bool RecordFilter::Matches(const wal::RecordView& record) {
  if (is_empty_ || MatchesBytes(record)) return true;
  if (conditions_.empty() && limits_.payload_bytes_max == 0) return false;
  if (IsOutOfTime()) return false;
  RecordExcerpt excerpt = ExcerptOf(0, record, limits_);
  decoder_.Decode(excerpt);
  if (MatchesDecoded(excerpt.key) || MatchesDecoded(excerpt.value) || MatchesFields(excerpt))
    return true;
  // Keys are left out: many integers only seem to name a schema.
  if (const auto& data = excerpt.value.by_schema) {
    if (data->json.empty()) NoteUnsearched(data->problem);
    if (data->json_is_cut) NoteUnsearched("their JSON is larger than 1 MiB");
  }
  return false;
}

void RecordFilter::Describe(Json& out) const {
  out.Objects("comparisons", conditions_, [&](const Condition& each) {
    out.Set("field", each.comparison.field);
    out.Set("sign", each.comparison.sign);
    out.Set("operand", each.comparison.operand);
    out.Set("is_text", each.comparison.ComparesText());
    out.Set("seen", each.field_was_seen);
  });
}

bool RecordFilter::MatchesBytes(const wal::RecordView& record) const {
  const auto has = [&](const std::optional<Bytes>& bytes) {
    const std::string_view data = AsText(bytes.value_or(Bytes{}));
    if (text_.Matches(data)) return true;
    return !hex_bytes_.empty() && !data.empty() &&
           ::memmem(data.data(), data.size(), hex_bytes_.data(), hex_bytes_.size()) != nullptr &&
           !IsReadable(data);
  };
  if (has(record.key) || has(record.value)) return true;
  const auto number = record.key ? KeyAsNumber(AsText(*record.key), key_format_) : std::nullopt;
  if (number && text_.Matches(*number)) return true;
  return std::ranges::any_of(FirstHeaders(record, kHeadersSearchedMax), [&](const auto& header) {
    return text_.Matches(header.key) || has(header.value);
  });
}

bool RecordFilter::MatchesDecoded(const Excerpt& part) const {
  return part.by_schema && text_.Matches(part.by_schema->json);
}

bool RecordFilter::MatchesFields(const RecordExcerpt& record) {
  if (conditions_.empty()) return false;
  RecordFields fields(record, key_format_);
  bool all_hold = true;
  for (Condition& each : conditions_) {
    // One record can hold half a million values, and a filter a hundred comparisons.
    if (IsOutOfTime()) return false;
    const auto values = fields.Find(each.comparison.field);
    each.field_was_seen = each.field_was_seen || !values.empty();
    all_hold = all_hold && each.comparison.Holds(values);
  }
  if (fields.met_cut_data()) NoteUnsearched("fields are compared only in data of up to 1 MiB");
  return all_hold && !fields.met_cut_data();
}

bool RecordFilter::IsOutOfTime() {
  if (client::Now() < deadline_) return false;
  NoteUnsearched("the search took too long");
  return true;
}

void RecordFilter::NoteUnsearched(const std::string& why) {
  if (!std::exchange(noted_, true))
    inquiry_.Note("Some records were searched only as bytes, so matches may be missing: " + why);
}

}  // namespace kronika::web
