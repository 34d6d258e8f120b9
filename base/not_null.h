// NotNull: a pointer member that cannot be left out when its struct is initialized. Unlike a
// reference it can be assigned.
#pragma once

#include <cstddef>

#include "base/check.h"

namespace kronika {

// NOLINTBEGIN(google-explicit-constructor): it stands in for a plain pointer
template <class T>
class NotNull {
 public:
  NotNull(T* pointer) : pointer_(pointer) { KRONIKA_CHECK(pointer != nullptr); }
  NotNull(std::nullptr_t) = delete;

  operator T*() const { return pointer_; }
  T* operator->() const { return pointer_; }

 private:
  T* pointer_;
};
// NOLINTEND(google-explicit-constructor)

}  // namespace kronika
