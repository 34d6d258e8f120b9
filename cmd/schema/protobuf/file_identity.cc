// See file_identity.h.
#include "cmd/schema/protobuf/file_identity.h"

#include "cmd/schema/protobuf/import_plan.h"

namespace kronika::schema {
namespace {

// Confluent's printer writes no comment, and puts an empty line before nested messages but not
// before the package or between top-level messages.
bool HasConfluentsLayout(std::string_view text) {
  for (const std::string_view other : {"\n//", " // ", "\n/*", "\n\npackage ", "}\n\nmessage "}) {
    if (text.contains(other)) return false;
  }
  for (std::size_t at = 0; (at = text.find("\n\n ", at)) != std::string_view::npos; ++at) {
    const std::size_t word = text.find_first_not_of(' ', at + 2);
    if (word != std::string_view::npos && text.substr(word).starts_with("message ")) return true;
  }
  return false;
}

DeclarationOrder OrderFor(Normalization normalization) {
  return normalization == Normalization::kNone ? DeclarationOrder::kAsWritten
                                               : DeclarationOrder::kSorted;
}

}  // namespace

FileIdentity::FileIdentity(const pb::FileDescriptor& file, const ProtoForm& form,
                           std::string_view text)
    : file_(file),
      indexes_(file, form),
      is_text_(form.is_text),
      states_indexes_(!form.is_text || !form.spelled_entries.empty()),
      canonical_text_(PrintProtoFile(file, StyleToStore(Normalization::kNone))),
      is_ambiguous_(indexes_.Positions(Numbering::kText) !=
                    indexes_.Positions(Numbering::kDescriptor)) {
  // Confluent's printer moves every map in front of the messages, so protoc's count is lost.
  if (is_ambiguous_ && HasConfluentsLayout(text)) numbering_ = Numbering::kText;
}

Numbering FileIdentity::NumberingOfSender(Normalization normalization) const {
  // Of the serializers, only Java's sends a text with entries.
  const bool is_java = is_text_ && states_indexes_;
  return is_java && normalization == Normalization::kByClient ? Numbering::kWithoutMaps
                                                              : Numbering::kDescriptor;
}

PrintStyle FileIdentity::StyleToStore(Normalization normalization) const {
  PrintStyle style{.order = OrderFor(normalization), .entries = MapEntries::kPlaceholders};
  if (normalization == Normalization::kByClient) style.entries = MapEntries::kImplied;
  if (states_indexes_) style.entries = MapEntries::kSpelledOut;
  if (NumberingOfSender(normalization) == Numbering::kWithoutMaps)
    style.entries = MapEntries::kLast;
  return style;
}

std::string FileIdentity::TextToStore(Normalization normalization) const {
  if (normalization == Normalization::kNone) return canonical_text_;
  return PrintProtoFile(file_, StyleToStore(normalization));
}

std::optional<std::string> FileIdentity::TextForOlderBrokers(Normalization normalization) const {
  if (StyleToStore(normalization).entries != MapEntries::kPlaceholders ||
      indexes_.Positions(Numbering::kDescriptor) == indexes_.Positions(Numbering::kWithoutMaps))
    return std::nullopt;
  return PrintProtoFile(file_, {.order = OrderFor(normalization), .entries = MapEntries::kImplied});
}

Likeness FileIdentity::LikenessOf(const FileIdentity& stored, Normalization normalization) const {
  const bool normalized = normalization != Normalization::kNone;
  const std::string& wanted = stored.Digest(normalized, PrintedOptions::kAll);
  const bool is_whole = Digest(normalized, PrintedOptions::kAll) == wanted;
  if (!is_whole && (is_text_ || Digest(normalized, PrintedOptions::kKeptByConfluent) != wanted))
    return Likeness::kDifferent;
  const auto counts_as = [&](Numbering theirs) {
    return indexes_.Positions(NumberingOfSender(normalization)) ==
           stored.indexes_.Positions(theirs);
  };
  if (counts_as(stored.numbering_)) {
    if (!is_whole) return Likeness::kApproximate;
    const PrintStyle style{.order = OrderFor(normalization), .entries = MapEntries::kLast};
    const bool identical = PrintProtoFile(file_, style) == PrintProtoFile(stored.file_, style);
    return identical ? Likeness::kIdentical : Likeness::kSame;
  }
  if (stored.is_ambiguous_ ? normalized || !states_indexes_ : normalized && !states_indexes_)
    return is_whole ? Likeness::kEquivalent : Likeness::kApproximate;
  // Release 0.4.0 counted in Confluent's texts as protoc does.
  return counts_as(Numbering::kDescriptor) ? Likeness::kApproximate : Likeness::kDifferent;
}

const std::string& FileIdentity::Digest(bool normalized, PrintedOptions options) const {
  LazyDigest& digest =
      digests_.at((normalized ? 2 : 0) + (options == PrintedOptions::kAll ? 1 : 0));
  std::call_once(digest.computed, [&] {
    const auto order = normalized ? DeclarationOrder::kFullySorted : DeclarationOrder::kGrouped;
    digest.value = ProtoDigest(
        PrintProtoFile(file_, {.order = order, .entries = MapEntries::kLast, .options = options}));
  });
  return digest.value;
}

}  // namespace kronika::schema
