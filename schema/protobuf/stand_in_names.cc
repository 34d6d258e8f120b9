// See stand_in_names.h. The letter behind the mark says what it stands for: H a hyphen, D nothing,
// and F nothing up to the next X.
#include "schema/protobuf/stand_in_names.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.pb.h>

#include <algorithm>
#include <vector>

namespace kronika::schema {
namespace {

bool IsDecimalDigit(char c) {
  return c >= '0' && c <= '9';
}

bool BeginsIdentifier(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
}

bool IsPartOfWord(char c) {
  return BeginsIdentifier(c) || IsDecimalDigit(c) || c == '.' || c == '-';
}

// The length of the comment, string, word or single character at the front of `text`.
std::size_t LengthOfPiece(std::string_view text) {
  const auto through = [&](std::string_view end) {
    return std::min(text.find(end, 2), text.size() - end.size()) + end.size();
  };
  if (text.starts_with("//")) return through("\n");
  if (text.starts_with("/*")) return through("*/");
  if (text.front() == '"' || text.front() == '\'') {
    std::size_t at = 1;
    while (at < text.size() && text[at] != text.front()) at += text[at] == '\\' ? 2 : 1;
    return std::min(at + 1, text.size());
  }
  return std::max<std::size_t>(1, std::ranges::find_if_not(text, IsPartOfWord) - text.begin());
}

// Tells a name with a scope from a number, such as -1.e5.
bool IsQualifiedName(std::string_view word) {
  const std::size_t dot = word.rfind('.');
  if (dot == std::string_view::npos) return false;
  return word.find('.') != dot || std::ranges::any_of(word.substr(0, dot), BeginsIdentifier);
}

template <class Change>
void ChangeNames(pb::Message& declaration, bool with_own_names, const Change& change) {
  const pb::Reflection& reflection = *declaration.GetReflection();
  std::vector<const pb::FieldDescriptor*> fields;
  reflection.ListFields(declaration, &fields);
  for (const pb::FieldDescriptor* field : fields) {
    const std::string& name = field->name();
    if (field->is_repeated() && field->message_type() != nullptr) {
      for (int i = 0; i < reflection.FieldSize(declaration, field); ++i)
        ChangeNames(*reflection.MutableRepeatedMessage(&declaration, field, i), with_own_names,
                    change);
    } else if (name == "package" || name == "type_name" || name == "extendee" ||
               name == "input_type" || name == "output_type" ||
               (with_own_names && name == "name")) {
      reflection.SetString(&declaration, field, change(reflection.GetString(declaration, field)));
    }
  }
}

}  // namespace

std::string StandInForName(std::string_view name) {
  std::string out;
  for (const char c : name) {
    if (IsDecimalDigit(c) && (out.empty() || out.back() == '.')) out.append(kStandInMark) += 'D';
    if (c == '-') out += kStandInMark;
    out += c == '-' ? 'H' : c;
  }
  return out;
}

std::string StandInSuffix(int field_number) {
  return fmt::format("{}F{}X", kStandInMark, static_cast<unsigned>(field_number));
}

std::string WithStandIns(std::string_view text) {
  std::string out;
  std::string_view last_word;
  int braces = 0;
  while (!text.empty()) {
    const std::string_view piece = text.substr(0, LengthOfPiece(text));
    text.remove_prefix(piece.size());
    if (!IsPartOfWord(piece.front())) {
      braces += static_cast<int>(piece == "{") - static_cast<int>(piece == "}");
      if (piece == "=" && last_word != "default") last_word = piece;
      if (piece == ";" || piece == "{" || piece == "," || piece == ":") last_word = {};
      out += piece;
      continue;
    }
    if ((last_word == "package" && braces == 0) ||
        (last_word == "=" && (piece == "-inf" || piece == "-nan"))) {
      out += StandInForName(piece);
    } else if (IsQualifiedName(piece)) {
      const std::size_t dot = piece.rfind('.');
      out.append(StandInForName(piece.substr(0, dot))).append(piece.substr(dot));
    } else {
      out += piece;
    }
    last_word = piece;
  }
  return out;
}

void PutStandIns(pb::FileDescriptorProto& file) {
  ChangeNames(file, /*with_own_names=*/false, StandInForName);
}

std::string RealNames(std::string text) {
  if (!text.contains(kStandInMark)) return text;
  std::string out;
  std::string_view rest = text;
  for (std::size_t at = 0; (at = rest.find(kStandInMark)) != std::string_view::npos;) {
    out += rest.substr(0, at);
    rest.remove_prefix(at + kStandInMark.size());
    if (rest.starts_with('H')) out += '-';
    if (rest.starts_with('F'))
      rest.remove_prefix(std::min(rest.find_first_not_of("F0123456789"), rest.size()));
    // An error may have cut the stand-in off.
    if (rest.substr(0, 1).find_first_of("HDX") == 0) rest.remove_prefix(1);
  }
  return out.append(rest);
}

void PutRealNames(pb::FileDescriptorProto& file) {
  ChangeNames(file, /*with_own_names=*/true, RealNames);
}

}  // namespace kronika::schema
