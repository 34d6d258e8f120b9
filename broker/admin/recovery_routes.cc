// See recovery_routes.h.
#include "broker/admin/recovery_routes.h"

#include <charconv>

namespace kronika::broker::admin {
namespace {

using Step = RecoveryRequest::Step;

template <class Number>
bool ReadLastWord(const HttpRequest& request, Number& out) {
  const std::string_view word = request.path().substr(request.path().rfind('/') + 1);
  const auto parsed = std::from_chars(word.data(), word.data() + word.size(), out);
  return parsed.ec == std::errc{} && parsed.ptr == word.data() + word.size();
}

}  // namespace

HttpAnswer AnswerSurvey(const HttpRequest& request, const Source& source) {
  return source.Recover({.step = Step::kSurvey}, request.caller);
}

HttpAnswer AnswerHold(const HttpRequest& request, const Source& source) {
  RecoveryRequest hold{.step = Step::kHold};
  if (!ReadLastWord(request, hold.generation.value))
    return {.status = 400, .body = "a generation is expected\n"};
  return source.Recover(hold, request.caller);
}

HttpAnswer AnswerPlan(const HttpRequest& request, const Source& source) {
  RecoveryRequest part{.step = Step::kPlan, .bytes = request.body};
  if (!ReadLastWord(request, part.position))
    return {.status = 400, .body = "a position is expected\n"};
  return source.Recover(part, request.caller);
}

HttpAnswer AnswerBegin(const HttpRequest& request, const Source& source) {
  return source.Recover({.step = Step::kBegin}, request.caller);
}

}  // namespace kronika::broker::admin
