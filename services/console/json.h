// Json: one JSON object for the page. Its texts are always UTF-8.
//
// Any thread; one writer belongs to one.
#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/text/utf8.h"
#include "proto/kafka/json.h"

namespace kronika::web {

inline constexpr std::size_t kRowsPerPage = 50;

class Json {
 public:
  Json() { text_.BeginObject(); }

  // A text, a number, a boolean, or an optional or a vector of those.
  template <class T>
  void Set(std::string_view name, const T& value) {
    text_.Key(name);
    Write(value);
  }
  // `fill()` sets the members.
  template <class Fill>
  void Object(std::string_view name, Fill fill) {
    text_.Key(name);
    text_.BeginObject();
    fill();
    text_.EndObject();
  }
  // An array with one object for each row; `fill(row)` sets its members.
  template <class Rows, class Fill>
  void Objects(std::string_view name, const Rows& rows, Fill fill) {
    text_.Key(name);
    text_.BeginArray();
    for (const auto& row : rows) {
      text_.BeginObject();
      fill(row);
      text_.EndObject();
    }
    text_.EndArray();
  }
  // The rows of the page `wanted`, or of the last one; sets "paging".
  template <class Row>
  std::span<const Row> Page(const std::vector<Row>& rows, std::optional<std::int64_t> wanted) {
    const std::size_t last = rows.empty() ? 0 : (rows.size() - 1) / kRowsPerPage;
    const std::size_t page = std::min(static_cast<std::size_t>(wanted.value_or(0)), last);
    Object("paging", [&] {
      Set("page", page);
      Set("size", kRowsPerPage);
      Set("total", rows.size());
    });
    const auto rest = std::span(rows).subspan(page * kRowsPerPage);
    return rest.first(std::min(rest.size(), kRowsPerPage));
  }

  std::string Take() {
    text_.EndObject();
    return text_.Take();
  }

 private:
  void Write(std::string_view text) { text_.Value(ToUtf8(text)); }
  // As a string: a number in JavaScript has only 53 bits.
  void Write(std::int64_t number) { text_.Value(std::to_string(number)); }
  void Write(double number) { text_.Value(number); }
  template <std::integral T>
  void Write(T value) {
    text_.Value(value);
  }
  template <class T>
  void Write(const std::optional<T>& value) {
    if (!value) return text_.Null();
    Write(*value);
  }
  template <class T>
  void Write(const std::vector<T>& values) {
    text_.BeginArray();
    for (const auto& value : values) Write(value);
    text_.EndArray();
  }

  kafka::JsonText text_;
};

}  // namespace kronika::web
