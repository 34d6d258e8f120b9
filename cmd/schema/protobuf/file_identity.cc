// See file_identity.h.
#include "cmd/schema/protobuf/file_identity.h"

#include "cmd/schema/protobuf/import_plan.h"

namespace kronika::schema {

FileIdentity::FileIdentity(const pb::FileDescriptor& file, const ProtoForm& form,
                           std::string_view text)
    : file_(file),
      indexes_(file, form),
      canonical_text_(PrintProtoFile(file, {})),
      is_text_(form.is_text),
      states_indexes_(!form.is_text || !form.spelled_entries.empty()),
      is_ambiguous_(indexes_.Positions(Numbering::kText) !=
                    indexes_.Positions(Numbering::kDescriptor)) {
  // Our printers keep protoc's indexes. Confluent's moves every map in front of the messages, so
  // only the count in the text has a meaning there.
  if (is_ambiguous_ && text != canonical_text_ &&
      text != PrintProtoFile(file, {.entries = MapEntries::kImplied}))
    numbering_ = Numbering::kText;
}

Numbering FileIdentity::NumberingOfSender(Normalization normalization) const {
  // Only Java's clients send text; the others send descriptors.
  return normalization == Normalization::kByClient && is_text_ ? Numbering::kWithoutMaps
                                                               : Numbering::kDescriptor;
}

std::string FileIdentity::TextToStore(Normalization normalization) const {
  if (normalization == Normalization::kNone) return canonical_text_;
  const bool counts_maps = NumberingOfSender(normalization) == Numbering::kDescriptor;
  return PrintProtoFile(file_, {.order = DeclarationOrder::kSorted,
                                .entries = counts_maps ? MapEntries::kInPlace : MapEntries::kLast});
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
  const auto at_most = [&](Likeness best) { return is_whole ? best : Likeness::kApproximate; };
  if (counts_as(stored.numbering_)) {
    if (!is_whole) return Likeness::kApproximate;
    const PrintStyle style{
        .order = normalized ? DeclarationOrder::kSorted : DeclarationOrder::kAsWritten,
        .entries = MapEntries::kLast};
    const bool identical = PrintProtoFile(file_, style) == PrintProtoFile(stored.file_, style);
    return identical ? Likeness::kIdentical : Likeness::kSame;
  }
  if (!states_indexes_ || (normalized && stored.is_ambiguous_))
    return at_most(Likeness::kEquivalent);
  return normalized || counts_as(Numbering::kDescriptor) ? Likeness::kApproximate
                                                         : Likeness::kDifferent;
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
