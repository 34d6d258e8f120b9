// InputLines: the lines of a text as people save it: with or without a byte order mark, in UTF-8 or
// (with its mark) UTF-16, with or without carriage returns. What was recognised is told once.
//
// One thread. Text without a mark is taken as it is, whatever its encoding. A carriage return
// alone ends no line, since records may hold one.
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

  // The next line without its end; false behind the last one. kInvalidArgument: it is no UTF-16, or
  // longer than kLineBytesMax.
  Result<bool> Next(std::string& line);
  // Whether a part of another line is there already.
  bool more_waits() const { return in_.rdbuf()->in_avail() > 0; }

 private:
  void Recognise();
  bool ReadBytes(std::string& bytes);
  bool ReadUnits(std::string& bytes);
  void TakeReturns(std::string& line);

  std::istream& in_;
  Notice notice_;
  bool begun_ = false;
  std::string first_;           // bytes that were read to recognise the text, and belong to it
  const char* wide_ = nullptr;  // the name of its encoding, if that is UTF-16
  bool told_returns_ = false;
  bool told_lone_returns_ = false;
  std::uint64_t number_ = 0;
};

}  // namespace kronika::cmd
