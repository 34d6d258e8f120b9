// The regular expressions of JSON Schemas, which are ECMAScript's, compiled by RE2 so that a match
// takes linear time.
//
// One thread; what it returns may be used by any. Source: ECMA-262, "RegExp Objects".
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string_view>

#include "base/result.h"

namespace re2 {
class RE2;
}

namespace kronika::schema::json {

using Regex = std::shared_ptr<const re2::RE2>;

// Compiles the patterns of one schema, each once, and bounds their memory.
class PatternCompiler {
 public:
  // `pattern` outlives the compiler. kUnsupported: RE2 cannot run it, as with a lookahead.
  Result<Regex> Compile(std::string_view pattern);
  // The most that the patterns so far can take.
  std::size_t bytes() const { return bytes_; }

 private:
  std::map<std::string_view, Regex> compiled_;
  std::size_t bytes_ = 0;
};

}  // namespace kronika::schema::json
