// ParseJson and CheckJson, on nlohmann's SAX parser, which does not recurse; see json_document.h.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/text/utf8.h"
#include "schema/json_document.h"

namespace kronika::schema {
namespace {

void MergeRepeatedNames(std::vector<JsonMember>& members) {
  if (members.size() < 2) return;
  std::map<std::string_view, std::size_t> positions;
  std::size_t kept = 0;
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (const auto first = positions.find(members[i].name); first != positions.end()) {
      members[first->second].value = std::move(members[i].value);
      continue;
    }
    if (kept != i) members[kept] = std::move(members[i]);
    positions.emplace(members[kept].name, kept);
    ++kept;
  }
  members.resize(kept);
}

// The library's message without its identifier and without the echo of the input, which may be
// long.
std::string SyntaxErrorText(std::string_view what) {
  constexpr std::size_t kLengthMax = 200;
  if (const auto end = what.find("] "); end != what.npos) what.remove_prefix(end + 2);
  if (constexpr std::string_view kPrefix = "parse error "; what.starts_with(kPrefix)) {
    what.remove_prefix(kPrefix.size());
  }
  what = what.substr(0, std::min(what.find("; last read"), kLengthMax));
  return fmt::format("invalid JSON{}{}", what.starts_with("at ") ? " " : ": ", ToUtf8(what));
}

// Receives the parser's events. The names of its functions are the library's.
class DocumentBuilder {
 public:
  DocumentBuilder(std::size_t depth_max, bool build) : depth_max_(depth_max), build_(build) {}

  bool null() { return !build_ || Add(Json()); }
  bool boolean(bool value) { return !build_ || Add(Json::Bool(value)); }
  bool number_integer(std::int64_t value) { return !build_ || Add(Json::Integer(value)); }
  bool number_unsigned(std::uint64_t value) {
    return !build_ || Add(Json::Number(std::to_string(value)));
  }
  bool number_float(double, const std::string& digits) {
    return !build_ || Add(Json::Number(digits));
  }
  bool string(const std::string& text) { return !build_ || Add(Json::String(text)); }
  bool binary(const nlohmann::json::binary_t&) { return false; }
  bool key(const std::string& name) {
    if (build_) open_.back().members.push_back({name, Json()});
    return true;
  }
  bool start_object(std::size_t) { return Open(); }
  bool start_array(std::size_t) { return Open(); }
  bool end_object() {
    std::vector<JsonMember> members = std::move(open_.back().members);
    open_.pop_back();
    MergeRepeatedNames(members);
    return !build_ || Add(Json::Object(std::move(members)));
  }
  bool end_array() {
    std::vector<Json> items = std::move(open_.back().items);
    open_.pop_back();
    return !build_ || Add(Json::Array(std::move(items)));
  }
  bool parse_error(std::size_t, const std::string&, const std::exception& error) {
    problem_ = SyntaxErrorText(error.what());
    return false;
  }

  Json TakeDocument() { return std::move(document_); }
  const std::string& problem() const { return problem_; }

 private:
  // An array or an object. An object has a member by the time a value arrives.
  struct Container {
    std::vector<Json> items;
    std::vector<JsonMember> members;
  };

  bool Open() {
    if (open_.size() == depth_max_) {
      problem_ = fmt::format("the JSON is nested more than {} levels deep", depth_max_);
      return false;
    }
    open_.emplace_back();
    return true;
  }

  bool Add(Json value) {
    if (open_.empty()) {
      document_ = std::move(value);
    } else if (open_.back().members.empty()) {
      open_.back().items.push_back(std::move(value));
    } else {
      open_.back().members.back().value = std::move(value);
    }
    return true;
  }

  std::size_t depth_max_;
  bool build_;
  std::vector<Container> open_;
  Json document_;
  std::string problem_;
};

Result<Json> RunParser(std::string_view text, const JsonLimits& limits, bool build) {
  if (text.size() > limits.bytes_max) {
    return Fail(ErrorCode::kInvalidArgument, fmt::format("the JSON has {} bytes; the limit is {}",
                                                         text.size(), limits.bytes_max));
  }
  // The library would take it for the end of the text.
  if (const auto zero = text.find('\0'); zero != text.npos) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("invalid JSON: byte {} is zero; the text must be UTF-8", zero + 1));
  }
  DocumentBuilder builder(limits.depth_max, build);
  if (!nlohmann::json::sax_parse(text.begin(), text.end(), &builder,
                                 nlohmann::json::input_format_t::json, /*strict=*/true,
                                 limits.allow_comments)) {
    return Fail(ErrorCode::kInvalidArgument, builder.problem());
  }
  return builder.TakeDocument();
}

}  // namespace

Result<Json> ParseJson(std::string_view text, const JsonLimits& limits) {
  return RunParser(text, limits, /*build=*/true);
}

Status CheckJson(std::string_view text, const JsonLimits& limits) {
  KRONIKA_TRY(RunParser(text, limits, /*build=*/false));
  return {};
}

}  // namespace kronika::schema
