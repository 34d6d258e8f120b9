// FormatString: how `topic consume --format-string` prints a record. The placeholders are kcat's.
//
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "wal/record_reader.h"

namespace kronika::cmd {

class FormatString {
 public:
  // kInvalidArgument: an unknown placeholder or escape, with its position.
  static Result<FormatString> Parse(std::string_view text, std::string_view topic);
  std::string Render(std::int32_t partition, const wal::RecordView& record) const;

 private:
  struct Piece {
    std::string text;
    char placeholder = '\0';  // what follows the text; '\0': nothing
  };
  std::vector<Piece> pieces_;
};

}  // namespace kronika::cmd
