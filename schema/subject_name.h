// The names of subjects. ":.eu:orders-value" is the subject "orders-value" of the context ".eu",
// which has its own schema ids and settings. Code names a context by its prefix, ":.eu:". That of
// the default context is empty.
//
// Pure; any thread. Source: Confluent's documentation of schema contexts.
#pragma once

#include <string>
#include <string_view>

namespace kronika::schema {

// Only in the prefix of a search.
inline constexpr std::string_view kAnyContext = ":*:";
// It has no subjects, and its settings apply to all contexts.
inline constexpr std::string_view kGlobalContext = ":.__GLOBAL:";

// Whether it begins with a context, which may be the default one, ":.:".
bool IsQualified(std::string_view subject);
// The one spelling, which the functions below expect: no ":.:", and a colon behind a context.
std::string NormalSubject(std::string_view subject);

std::string_view ContextOf(std::string_view subject);
// Empty if `subject` names only a context.
std::string_view WithoutContext(std::string_view subject);
// ".eu", or "." for the default context.
std::string_view NameOfContext(std::string_view context);
// Whether it is in the context of `prefix`, and begins with the rest.
bool MatchesPrefix(std::string_view subject, std::string_view prefix);

// What a reference or an alias means in `context`; `subject` may have any spelling. Nothing leads
// from a named context to the default one.
std::string QualifiedSubject(std::string_view context, std::string_view subject);

}  // namespace kronika::schema
