// Result<T>: a value or an Error. `Status` is a Result without a value.
#pragma once

#include <expected>
#include <functional>
#include <string>
#include <string_view>

#include "base/error.h"

namespace kronika {

template <class T>
using Result = std::expected<T, Error>;
using Status = Result<void>;

// The completion of an asynchronous call: called exactly once, on the loop that the call was made
// from, never from inside the call itself.
template <class T>
using Done = std::move_only_function<void(Result<T>)>;

// Like Done, but it may run inside the call: after a cache hit or a rejected request, or when there
// is nothing to do. The caller must be ready for that before it calls.
template <class T>
using Callback = Done<T>;

inline std::unexpected<Error> Fail(ErrorCode code, std::string text, std::string where = {}) {
  return std::unexpected(Error{code, std::move(text), std::move(where)});
}

// Drops an error on purpose; `why` is for the reader.
template <class T>
void IgnoreError(const Result<T>&, std::string_view /*why*/) {}

// KRONIKA_TRY(expr): returns the Error of a Result from the enclosing function, for statements
// without a value.
#define KRONIKA_TRY(expr)                                            \
  do {                                                               \
    if (auto kronika_try_result = (expr); !kronika_try_result) {     \
      return std::unexpected(std::move(kronika_try_result).error()); \
    }                                                                \
  } while (false)

// KRONIKA_ASSIGN(target, expr): the same for a Result with a value, which is moved into `target`: a
// declaration, as in KRONIKA_ASSIGN(const auto text, ReadTextFile(path)), or an existing variable.
// It is several statements, so the body of an `if` or a loop needs braces.
#define KRONIKA_ASSIGN(target, ...) \
  KRONIKA_ASSIGN_VIA(KRONIKA_RESULT_AT(__LINE__), target, __VA_ARGS__)
#define KRONIKA_ASSIGN_VIA(result, target, ...)                   \
  auto result = (__VA_ARGS__);                                    \
  if (!result) return std::unexpected(std::move(result).error()); \
  target = *std::move(result)
#define KRONIKA_RESULT_AT(line) KRONIKA_JOIN(kronika_result_, line)
#define KRONIKA_JOIN(a, b) a##b

}  // namespace kronika
