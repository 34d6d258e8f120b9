// Ownership of OpenSSL's objects, and its error queue; for the files that call OpenSSL.
#pragma once

#include <openssl/err.h>

#include <memory>
#include <string>

namespace kronika::openssl {

template <auto kFree>
struct FreeWith {
  void operator()(auto* object) const { kFree(object); }
};

template <class T, auto kFree>
using Owned = std::unique_ptr<T, FreeWith<kFree>>;

// The reason of the first error of this thread; empties the queue.
inline std::string TakeError() {
  const char* const reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return reason != nullptr ? reason : "unknown OpenSSL error";
}

}  // namespace kronika::openssl
