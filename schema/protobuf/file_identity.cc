// See file_identity.h.
#include "schema/protobuf/file_identity.h"

#include <algorithm>
#include <set>
#include <vector>

#include "schema/protobuf/import_plan.h"

namespace kronika::schema {
namespace {

struct TextLine {
  std::size_t indent = 0;
  std::string_view words;
  bool follows_gap = false;  // an empty line precedes it
};

// Nothing if the text has a comment or a block on one line, which no printer writes.
std::vector<TextLine> PrintedLines(std::string_view text) {
  std::vector<TextLine> lines;
  for (bool follows_gap = false; !text.empty();) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    const std::size_t indent = line.find_first_not_of(' ');
    if (indent != std::string_view::npos)
      lines.push_back({indent, line.substr(indent), follows_gap});
    follows_gap = indent == std::string_view::npos;
    // What lies between two quotes may be a string.
    for (const auto code : {line.substr(0, line.find('"')), line.substr(line.rfind('"') + 1)}) {
      if (code.contains("//") || code.contains("/*") || code.contains("; }")) return {};
    }
  }
  return lines;
}

// Confluent's printer puts an empty line before the first nested message, but not between
// messages or before the package, and no field behind a nested message.
bool HasConfluentsLayout(const std::vector<TextLine>& lines) {
  bool has_nested = false;
  std::set<std::size_t> scopes;  // the indents of the open scopes that have had a message
  for (const TextLine& line : lines) {
    scopes.erase(scopes.upper_bound(line.indent), scopes.end());
    if (line.words.starts_with("package ") && line.follows_gap) return false;
    const bool follows_message = scopes.contains(line.indent);
    if (follows_message && line.words.ends_with(';')) return false;
    if (!line.words.starts_with("message ")) continue;
    if (follows_message && line.follows_gap) return false;
    has_nested = has_nested || (line.indent > 0 && line.follows_gap);
    scopes.insert(line.indent);
  }
  return has_nested;
}

// Go's serializer puts an empty line between any two statements, even between fields, and no map
// behind a nested message. A source file in that layout cannot be distinguished.
bool HasGosLayout(const std::vector<TextLine>& lines) {
  std::set<std::size_t> scopes;  // the indents of the open scopes that have had a message
  for (std::size_t at = 1; at < lines.size(); ++at) {
    const TextLine& line = lines[at];
    if (lines[at - 1].words.ends_with(';') && line.words != "}" && !line.follows_gap) return false;
    scopes.erase(scopes.upper_bound(line.indent), scopes.end());
    if (line.words.starts_with("map<") && scopes.contains(line.indent)) return false;
    if (line.words.starts_with("message ")) scopes.insert(line.indent);
  }
  return lines.size() > 1 && lines.front().words.ends_with("\";");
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
      has_placeholders_(form.has_placeholders),
      printer_(states_indexes_ || has_placeholders_ ? Printer::kOther : PrinterOf(text)),
      canonical_text_(PrintProtoFile(file, StyleToStore(Normalization::kNone))),
      is_ambiguous_(indexes_.Positions(Numbering::kText) !=
                    indexes_.Positions(Numbering::kDescriptor)) {
  if (!is_ambiguous_ || !HasConfluentsLayout(PrintedLines(text))) return;
  numbering_ = Numbering::kText;
  confluents_text_ = text;
}

FileIdentity::Printer FileIdentity::PrinterOf(std::string_view text) {
  const std::vector<TextLine> lines = PrintedLines(text);
  if (HasGosLayout(lines)) return Printer::kGo;
  return HasConfluentsLayout(lines) ? Printer::kConfluent : Printer::kOther;
}

Numbering FileIdentity::NumberingOfSender(Normalization normalization) const {
  // Of the serializers, only Java's sends a text with entries. It counts placeholders.
  const bool is_java = is_text_ && states_indexes_ && !has_placeholders_;
  return is_java && normalization == Normalization::kByClient ? Numbering::kWithoutMaps
                                                              : Numbering::kDescriptor;
}

PrintStyle FileIdentity::StyleToStore(Normalization normalization) const {
  PrintStyle style{.order = OrderFor(normalization), .entries = MapEntries::kPlaceholders};
  // Placeholders would be a guess, which could mislead readers that are right without them.
  if (printer_ != Printer::kOther ||
      (normalization == Normalization::kByClient && !states_indexes_))
    style.entries = MapEntries::kImplied;
  if (NumberingOfSender(normalization) == Numbering::kWithoutMaps)
    style.entries = MapEntries::kLast;
  return style;
}

std::string FileIdentity::TextToStore(Normalization normalization) const {
  // Our layout would claim that the source file has its maps first.
  if (!confluents_text_.empty()) return confluents_text_;
  if (normalization == Normalization::kNone) return canonical_text_;
  return PrintProtoFile(file_, StyleToStore(normalization));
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
  // Neither of two texts is known to count differently if a printer has moved the maps of one.
  const bool may_agree =
      printer_ != Printer::kOther || (!states_indexes_ && stored.printer_ != Printer::kOther);
  const bool agrees_with_java =
      NumberingOfSender(normalization) == Numbering::kWithoutMaps && counts_as(Numbering::kText);
  if (may_agree || agrees_with_java)
    return is_whole ? Likeness::kEquivalent : Likeness::kApproximate;
  const bool found_by_confluent =
      stored.is_ambiguous_ ? normalized || !states_indexes_ : normalized && !states_indexes_;
  // Release 0.4.0 stored no placeholders. Confluent's text is read as it stands, so code that
  // counts otherwise must not get its id.
  const bool found_earlier = !stored.has_placeholders_ && stored.confluents_text_.empty() &&
                             indexes_.Positions(Numbering::kDescriptor) ==
                                 stored.indexes_.Positions(Numbering::kDescriptor);
  return found_by_confluent || found_earlier ? Likeness::kApproximate : Likeness::kDifferent;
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
