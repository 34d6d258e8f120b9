// TextPattern: a regular expression of RE2, whose syntax Kafka's brokers have for subscriptions.
//
// Any thread. Matching takes linear time and no stack, so the text may be a record of any size.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>
#include "base/result.h"

namespace kronika::cmd {

class TextPattern {
 public:
  // kInvalidArgument: the text says what is wrong, as "missing closing ]".
  static Result<TextPattern> Compile(const std::string& expression);

  bool MatchesWhole(std::string_view text) const;
  // The parts between matches; empty ones at the end are dropped, as in Java.
  std::vector<std::string_view> Split(std::string_view text) const;

 private:
  struct Compiled;
  std::shared_ptr<const Compiled> compiled_;
};

}  // namespace kronika::cmd
