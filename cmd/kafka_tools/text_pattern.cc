// See text_pattern.h.
#include "cmd/kafka_tools/text_pattern.h"
#include <re2/re2.h>

#include "base/text/re2_syntax.h"

namespace kronika::cmd {

struct TextPattern::Compiled {
  explicit Compiled(const std::string& text) : expression(ToRe2Syntax(text), RE2::Quiet) {}
  RE2 expression;
};

Result<TextPattern> TextPattern::Compile(const std::string& expression) {
  TextPattern out;
  out.compiled_ = std::make_shared<const Compiled>(expression);
  const RE2& made = out.compiled_->expression;
  if (made.ok()) return out;
  std::string why = made.error().substr(0, made.error().find(": "));
  // RE2 for Java words these two otherwise.
  if (made.error_code() == RE2::ErrorMissingBracket) why = "missing closing ]";
  if (made.error_code() == RE2::ErrorMissingParen) why = "missing closing )";
  return Fail(ErrorCode::kInvalidArgument, why, expression);
}

bool TextPattern::MatchesWhole(std::string_view text) const {
  return RE2::FullMatch({text.data(), text.size()}, compiled_->expression);
}

std::vector<std::string_view> TextPattern::Split(std::string_view text) const {
  std::vector<std::string_view> out;
  re2::StringPiece match;
  while (compiled_->expression.Match({text.data(), text.size()}, 0, text.size(), RE2::UNANCHORED,
                                     &match, 1) &&
         !match.empty()) {
    out.push_back(text.substr(0, static_cast<std::size_t>(match.data() - text.data())));
    text.remove_prefix(out.back().size() + match.size());
  }
  out.push_back(text);
  while (out.size() > 1 && out.back().empty()) out.pop_back();
  return out;
}

}  // namespace kronika::cmd
