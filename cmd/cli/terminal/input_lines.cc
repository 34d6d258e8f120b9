// See input_lines.h.
#include "cmd/cli/terminal/input_lines.h"

#include <array>
#include <utility>

#include "base/text/utf8.h"

namespace kronika::cmd {

// A line without its end, or more than kLineBytesMax of it; false if nothing is left.
bool InputLines::ReadBytes(std::string& bytes) {
  bytes.clear();
  std::array<char, 4096> part;
  while (bytes.size() <= kLineBytesMax) {
    in_.getline(part.data(), part.size());
    const bool ended = in_.good();  // then the count includes the line feed
    bytes.append(part.data(), static_cast<std::size_t>(in_.gcount()) - (ended ? 1 : 0));
    if (ended) return true;
    if (in_.eof() || in_.bad()) break;
    in_.clear();
  }
  return !bytes.empty();
}

Result<bool> InputLines::Next(std::string& line) {
  ++number_;
  const auto refuse = [this](std::string why) {
    return Fail(ErrorCode::kInvalidArgument, std::move(why), "line " + std::to_string(number_));
  };
  const bool more = ReadBytes(line);
  if (in_.bad()) return refuse("the input cannot be read");
  if (!more) return false;
  if (line.size() > kLineBytesMax) {
    return refuse("the line is larger than " + std::to_string(kLineBytesMax >> 20) +
                  " MiB, which is the limit; only a line feed ends a line");
  }
  if (number_ == 1) {
    const auto text = WithoutByteOrderMark(line);
    if (!text) return refuse(text.error().text);
    if (text->size() < line.size())
      notice_("the input begins with a byte order mark, which is removed");
    line.erase(0, line.size() - text->size());
    if (line.empty() && in_.eof()) return false;
  }
  TakeReturns(line);
  return true;
}

void InputLines::TakeReturns(std::string& line) {
  const bool at_end = line.ends_with('\r');
  if (at_end) line.pop_back();
  if (line.contains('\r')) {
    if (std::exchange(told_lone_returns_, true)) return;
    notice_("line " + std::to_string(number_) +
            " contains a carriage return, which is not treated as a line ending; to split lines "
            "there, pass the input through `tr '\\r' '\\n'`");
  } else if (at_end && !std::exchange(told_returns_, true)) {
    notice_("lines end with a carriage return, which is removed");
  }
}

}  // namespace kronika::cmd
