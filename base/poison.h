// Lets AddressSanitizer see into pooled blocks: bytes that wait for their next use are poisoned, as
// freed memory is. Without AddressSanitizer the functions are empty.
//
// A pool holds the only slice that spans its whole block, and lends shorter ones. It calls these
// functions on its own thread; what it lent may be released on any. buffer.cc implements them.
#pragma once

#include "base/buffer.h"

#ifdef __SANITIZE_ADDRESS__
#define KRONIKA_ADDRESS_SANITIZER
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define KRONIKA_ADDRESS_SANITIZER
#endif
#endif

namespace kronika {

#ifdef KRONIKA_ADDRESS_SANITIZER

// What a pool adds to a block so that no slice that it lends is the whole.
inline constexpr std::size_t kPoolGuardBytes = 8;
// After lending: the first `bytes` of `whole` are poisoned when the last lent slice is released.
void PoisonWhenReturned(const Slice& whole, std::size_t bytes);
// While nothing is lent: the first `bytes` of `whole` can be used again, and the others cannot.
void UnpoisonForReuse(const Slice& whole, std::size_t bytes);

#else

inline constexpr std::size_t kPoolGuardBytes = 0;
inline void PoisonWhenReturned(const Slice&, std::size_t) {}
inline void UnpoisonForReuse(const Slice&, std::size_t) {}

#endif

}  // namespace kronika
