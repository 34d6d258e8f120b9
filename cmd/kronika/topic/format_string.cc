// See format_string.h.
#include "cmd/kronika/topic/format_string.h"

#include <fmt/format.h>

#include <utility>

namespace kronika::cmd {
namespace {

std::string SizeOrMinusOne(const std::optional<Bytes>& bytes) {
  return bytes ? std::to_string(bytes->size()) : "-1";
}

std::string HeadersAsText(const wal::RecordView& record) {
  std::string out;
  for (const auto& header : wal::ParseHeaders(record)) {
    out.append(out.empty() ? "" : ",").append(header.key).append("=");
    out.append(header.value ? AsText(*header.value) : "NULL");
  }
  return out;
}

std::string FillPlaceholder(char placeholder, std::int32_t partition,
                            const wal::RecordView& record) {
  switch (placeholder) {
    case 'k':
      return std::string(AsText(record.key.value_or(Bytes())));
    case 's':
    case 'v':  // rpk's spelling
      return std::string(AsText(record.value.value_or(Bytes())));
    case 'K':
      return SizeOrMinusOne(record.key);
    case 'S':
      return SizeOrMinusOne(record.value);
    case 'p':
      return std::to_string(partition);
    case 'o':
      return std::to_string(record.offset);
    case 'T':
      return std::to_string(record.timestamp);
    case 'h':
      return HeadersAsText(record);
    default:
      return {};
  }
}

}  // namespace

Result<FormatString> FormatString::Parse(std::string_view text, std::string_view topic) {
  constexpr std::string_view kPlaceholders = "ksvKSpoTh";
  constexpr std::string_view kEscapes = "nrt\\";
  constexpr std::string_view kEscaped = "\n\r\t\\";
  if (text.empty())
    return Fail(ErrorCode::kInvalidArgument, "must not be empty", "--format-string");
  FormatString out;
  std::string plain;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%' && text[i] != '\\') {
      plain += text[i];
      continue;
    }
    const std::string_view pair = text.substr(i++, 2);
    const char letter = pair.size() == 2 ? pair[1] : '\0';
    if (pair == "%%") {
      plain += '%';
    } else if (pair == "%t") {
      plain += topic;
    } else if (pair[0] == '%' && kPlaceholders.contains(letter)) {
      out.pieces_.push_back({std::exchange(plain, {}), letter});
    } else if (pair[0] == '\\' && kEscapes.contains(letter)) {
      plain += kEscaped[kEscapes.find(letter)];
    } else {
      return Fail(
          ErrorCode::kInvalidArgument,
          fmt::format(
              R"('{}' at position {} is not one of %k %s %K %S %t %p %o %T %h %% \n \r \t \\)",
              pair, i),
          "--format-string");
    }
  }
  out.pieces_.push_back({plain});
  return out;
}

std::string FormatString::Render(std::int32_t partition, const wal::RecordView& record) const {
  std::string out;
  for (const Piece& piece : pieces_)
    out.append(piece.text).append(FillPlaceholder(piece.placeholder, partition, record));
  return out;
}

}  // namespace kronika::cmd
