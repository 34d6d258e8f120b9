// See subject_name.h.
#include "schema/subject_name.h"

namespace kronika::schema {

bool IsQualified(std::string_view subject) {
  return subject.starts_with(":.") || subject.starts_with(kAnyContext);
}

std::string NormalSubject(std::string_view subject) {
  while (subject.starts_with(":.:")) subject.remove_prefix(3);
  if (subject == ":.") return "";
  std::string out(subject);
  if (IsQualified(subject) && !subject.substr(1).contains(':')) out += ':';
  return out;
}

std::string_view ContextOf(std::string_view subject) {
  return subject.substr(0, IsQualified(subject) ? subject.find(':', 1) + 1 : 0);
}

std::string_view WithoutContext(std::string_view subject) {
  return subject.substr(ContextOf(subject).size());
}

std::string_view NameOfContext(std::string_view context) {
  return context.empty() ? "." : context.substr(1, context.size() - 2);
}

bool MatchesPrefix(std::string_view subject, std::string_view prefix) {
  return (ContextOf(prefix) == kAnyContext || ContextOf(prefix) == ContextOf(subject)) &&
         WithoutContext(subject).starts_with(WithoutContext(prefix));
}

std::string QualifiedSubject(std::string_view context, std::string_view subject) {
  std::string normal = NormalSubject(subject);
  if (context.empty() || IsQualified(normal)) return normal;
  return std::string(context).append(subject);
}

}  // namespace kronika::schema
