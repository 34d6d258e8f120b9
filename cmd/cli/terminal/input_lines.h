// InputLines: the lines of a stream, without a byte order mark and without their ends, LF or CRLF.
// Each kind of removal is reported once.
//
// One thread. All other bytes stay as they are, even a lone carriage return: records may be binary.
#pragma once

#include <functional>
#include <istream>
#include <string>
#include <string_view>

#include "base/result.h"

namespace kronika::cmd {

class InputLines {
 public:
  using Notice = std::function<void(std::string_view)>;
  // What a Kafka broker takes in one request by default.
  static constexpr std::size_t kLineBytesMax = std::size_t{100} << 20;
  InputLines(std::istream& in, Notice notice) : in_(in), notice_(std::move(notice)) {}

  // The next line without its end; false behind the last one. kInvalidArgument: the input has the
  // mark of UTF-16 or UTF-32, or the line is longer than kLineBytesMax.
  Result<bool> Next(std::string& line);
  // Whether a part of another line is there already.
  bool more_waits() const { return in_.rdbuf()->in_avail() > 0; }

 private:
  bool ReadBytes(std::string& bytes);
  void TakeReturns(std::string& line);

  std::istream& in_;
  Notice notice_;
  bool told_returns_ = false;
  bool told_lone_returns_ = false;
  std::uint64_t number_ = 0;
};

}  // namespace kronika::cmd
