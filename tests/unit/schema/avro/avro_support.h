// What the tests of Avro schemas share.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "base/check.h"
#include "schema/schema.h"

namespace kronika::schema::avro_test {

using Parsed = std::shared_ptr<const Schema>;

inline Parsed Avro(std::string_view text, const std::vector<Reference>& references = {}) {
  const auto parsed = Parse({.text = text, .references = references});
  KRONIKA_CHECK(parsed.has_value(), parsed ? "" : parsed.error().text);
  return *parsed;
}

inline std::string Record(const std::string& fields, const std::string& name = "R") {
  return R"({"type":"record","name":")" + name + R"(","fields":[)" + fields + "]}";
}

inline std::string Field(const std::string& name, const std::string& type,
                         const std::string& more = "") {
  return R"({"name":")" + name + R"(","type":)" + type + more + "}";
}

// A record whose last field has the type T<count - 1>. Each Tn has `width` fields of the type
// before it, and T0 is `first`.
inline std::string Chain(int count, int width, const std::string& first) {
  std::string fields = Field("f0", Record(first, "T0"));
  for (int i = 1; i < count; ++i) {
    const std::string previous = "\"T" + std::to_string(i - 1) + "\"";
    std::string inner = Field("a", previous);
    if (width == 2) inner += "," + Field("b", previous);
    fields += "," + Field("f" + std::to_string(i), Record(inner, "T" + std::to_string(i)));
  }
  return Record(fields);
}

template <class T>
testing::AssertionResult FailsWith(const Result<T>& result, std::string_view part) {
  if (result) return testing::AssertionFailure() << "it succeeded";
  if (result.error().text.contains(part)) return testing::AssertionSuccess();
  return testing::AssertionFailure() << "it failed with: " << result.error().text;
}

}  // namespace kronika::schema::avro_test
