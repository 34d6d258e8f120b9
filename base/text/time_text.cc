// Reading times; see time_text.h.
#include "base/text/time_text.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <charconv>
#include <chrono>
#include <sstream>

namespace kronika {
namespace {

// A text that is read from the front; after the first mismatch nothing matches any more.
class Scanner {
 public:
  explicit Scanner(std::string_view text) : text_(text) {}
  bool ok() const { return ok_; }
  bool done() const { return ok_ && text_.empty(); }
  bool Skip(char wanted) {
    if (!ok_ || text_.empty() || text_.front() != wanted) return false;
    text_.remove_prefix(1);
    return true;
  }
  // At least one digit and at most nine.
  std::int64_t AnyNumber() {
    std::size_t count = 0;
    while (count < text_.size() && count < 10 && IsDigit(text_[count])) ++count;
    if (count == 0 || count > 9) ok_ = false;
    return ok_ ? Take(count) : 0;
  }
  char Letter() {
    if (!ok_ || text_.empty()) {
      ok_ = false;
      return '\0';
    }
    const char letter = text_.front();
    text_.remove_prefix(1);
    return letter;
  }

 private:
  static bool IsDigit(char c) { return c >= '0' && c <= '9'; }
  std::int64_t Take(std::size_t count) {
    std::int64_t value = 0;
    std::from_chars(text_.data(), text_.data() + count, value);
    text_.remove_prefix(count);
    return value;
  }

  std::string_view text_;
  bool ok_ = true;
};

constexpr std::int64_t kSecond = 1'000;
constexpr std::int64_t kMinute = 60 * kSecond;
constexpr std::int64_t kHour = 60 * kMinute;
constexpr std::int64_t kDay = 24 * kHour;

std::int64_t UnitOf(char letter, bool in_time) {
  switch (letter) {
    case 'D':
      return in_time ? 0 : kDay;
    case 'H':
      return in_time ? kHour : 0;
    case 'M':
      return in_time ? kMinute : 0;
    case 'S':
      return in_time ? kSecond : 0;
    case 'd':
      return kDay;
    case 'h':
      return kHour;
    case 'm':
      return kMinute;
    case 's':
      return kSecond;
    default:
      return 0;
  }
}

}  // namespace

Result<std::int64_t> ParseDateTime(std::string_view text) {
  // The pattern settles the form, since parse() alone would take 26-11-21 for the year 26.
  const RE2 form(R"((\d{4}-\d\d-\d\d)(?:[T ](\d\d:[0-5]\d)(?::(\d\d)(?:\.(\d+))?)?)"
                 R"((?:Z|([+-](?:0\d|1[0-8])):?([0-5]\d))?)?)");
  std::string date, clock, seconds, fraction, zone_hours, zone_minutes;
  const bool has_form = RE2::FullMatch(std::string(text), form, &date, &clock, &seconds, &fraction,
                                       &zone_hours, &zone_minutes);
  std::istringstream in(fmt::format("{} {}:{:0>2}.{:0<3.3} {:0>2}{:0>2}", date,
                                    clock.empty() ? "00:00" : clock, seconds, fraction, zone_hours,
                                    zone_minutes));
  std::chrono::sys_time<std::chrono::milliseconds> time;
  if (has_form && in >> std::chrono::parse("%F %T %z", time))
    return time.time_since_epoch().count();
  return Fail(ErrorCode::kInvalidArgument,
              "'" + std::string(text) + "' is not a time like 2026-11-21T17:05:00Z");
}

Result<std::int64_t> ParseDuration(std::string_view text) {
  Scanner in(text);
  const bool iso = in.Skip('P');
  bool in_time = false;
  bool good = true;
  std::int64_t total = 0;
  do {
    if (iso && !in_time && in.Skip('T')) in_time = true;
    const std::int64_t number = in.AnyNumber();
    const char letter = in.Letter();
    const bool upper = letter >= 'A' && letter <= 'Z';
    const std::int64_t unit = UnitOf(letter, in_time);
    good =
        good && unit != 0 && upper == iso && !__builtin_add_overflow(total, number * unit, &total);
  } while (in.ok() && good && !in.done());
  if (!in.done() || !good) {
    return Fail(ErrorCode::kInvalidArgument,
                "'" + std::string(text) + "' is not a duration like 90s, 2h, 7d or P1DT2H");
  }
  return total;
}

}  // namespace kronika
