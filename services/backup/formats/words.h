// Words: takes the parts of a text from its front, one by one. Pure.
//
// Once a part is missing or is no number, ok() stays false, and what is taken is empty or 0.
#pragma once

#include <charconv>
#include <string_view>

namespace kronika::backup {

class Words {
 public:
  explicit Words(std::string_view text, char separator = ' ')
      : left_(text), separator_(separator) {}

  std::string_view Word() {
    ok_ = ok_ && !at_end_;
    const std::size_t end = left_.find(separator_);
    const std::string_view word = left_.substr(0, end);
    at_end_ = end == std::string_view::npos;
    left_.remove_prefix(at_end_ ? left_.size() : end + 1);
    return ok_ ? word : std::string_view();
  }
  template <class Integer>
  Integer Number(int base = 10) {
    const std::string_view word = Word();
    Integer out = 0;
    const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), out, base);
    ok_ = ok_ && error == std::errc() && end == word.data() + word.size();
    return ok_ ? out : 0;
  }
  void Refuse() { ok_ = false; }

  bool ok() const { return ok_; }
  bool at_end() const { return at_end_; }
  std::string_view left() const { return left_; }

 private:
  std::string_view left_;
  char separator_;
  bool at_end_ = false;
  bool ok_ = true;
};

}  // namespace kronika::backup
