// What AddressSanitizer sees of pooled blocks. Other builds have no such tests.
#include "base/poison.h"

#ifdef KRONIKA_ADDRESS_SANITIZER

#include <gtest/gtest.h>
#include <sanitizer/asan_interface.h>

#include <algorithm>
#include <optional>

#include "base/bytes.h"
#include "base/net/frame_reader.h"
#include "base/net/kept_block.h"

namespace kronika {
namespace {

bool IsPoisoned(const std::byte* at) {
  return __asan_address_is_poisoned(at) != 0;
}

TEST(Poison, AKeptBlockIsPoisonedBetweenItsUses) {
  KeptBlock kept(8192);
  for (const std::size_t size : {8192U, 4096U, 8192U}) {
    Slice piece = kept.Take(size, 4096);
    Slice copy = piece;
    const std::byte* const first = piece.data();
    piece = Slice();
    std::ranges::fill(copy.mutable_bytes(), std::byte{1});
    EXPECT_TRUE(IsPoisoned(first + size));
    copy = Slice();
    EXPECT_TRUE(IsPoisoned(first) && IsPoisoned(first + size - 1));
  }
}

TEST(Poison, WhatOutlivesItsPoolStaysUsable) {
  std::optional<KeptBlock> kept(8192);
  const Slice piece = kept->Take(100, 16);
  Slice copy = piece;
  kept.reset();
  copy = Slice();
  EXPECT_FALSE(IsPoisoned(piece.data()));
}

// The frames do not divide the block, so that parts are moved to its front.
TEST(Poison, AFrameIsPoisonedWhenItIsReleased) {
  constexpr std::size_t kFrameBytes = 1001;
  FrameReader reader(kFrameBytes);
  std::vector<std::byte> sent(kFrameBytes + 4, std::byte{7});
  StoreBe(sent.data(), static_cast<std::int32_t>(kFrameBytes));
  for (int count = 0; count < 20; ++count) {
    for (Bytes left = sent; !left.empty();) {
      const MutableBytes room = reader.Prepare();
      const std::size_t size = std::min(room.size(), left.size());
      std::ranges::copy(left.first(size), room.data());
      reader.Commit(size);
      left = left.subspan(size);
    }
    Slice frame = reader.Next().value().value();
    EXPECT_TRUE(std::ranges::equal(frame.bytes(), Bytes(sent).subspan(4)));
    const std::byte* const first = frame.data();
    frame = Slice();
    EXPECT_TRUE(IsPoisoned(first));
  }
}

}  // namespace
}  // namespace kronika

#endif
