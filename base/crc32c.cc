#include "base/crc32c.h"

#include <isa-l/crc.h>

#include <array>
#include <cstring>

#include "base/check.h"

#if defined(__x86_64__)
#include <nmmintrin.h>
#include <wmmintrin.h>
#elif defined(__ARM_FEATURE_CRC32)
#include <arm_acle.h>
#endif

namespace kronika::crc32c {
namespace {

// A CRC is a polynomial modulo Castagnoli's, with x^0 in the highest bit.
constexpr std::uint32_t kOne = 1U << 31;

constexpr std::uint32_t TimesX(std::uint32_t value) {
  return value >> 1 ^ (-(value & 1) & 0x82f63b78U);
}

constexpr std::uint32_t Multiply(std::uint32_t left, std::uint32_t right) {
  std::uint32_t product = 0;
  for (; left != 0; left <<= 1, right = TimesX(right)) product ^= -(left >> 31) & right;
  return product;
}

// [place][digit]: the factor by which digit * 256^place further bytes move a CRC.
constexpr auto kShifts = [] {
  std::array<std::array<std::uint32_t, 256>, 4> shifts{};
  std::uint32_t step = kOne >> 8;
  for (auto& place : shifts) {
    place[0] = kOne;
    for (std::size_t digit = 1; digit < 256; ++digit)
      place[digit] = Multiply(place[digit - 1], step);
    step = Multiply(place.back(), step);
  }
  return shifts;
}();

constexpr std::array<std::uint32_t, 256> MakeTable() {
  std::array<std::uint32_t, 256> table{};
  for (std::uint32_t i = 0; i < 256; ++i) {
    std::uint32_t crc = i;
    for (int bit = 0; bit < 8; ++bit) crc = TimesX(crc);
    table[i] = crc;
  }
  return table;
}
constexpr auto kTable = MakeTable();

template <auto multiply>
std::uint32_t Shift(std::uint32_t crc, std::uint32_t bytes) {
  for (std::size_t place = 0; bytes != 0; ++place, bytes >>= 8)
    crc = multiply(kShifts[place][bytes & 0xff], crc);
  return crc;
}

#if defined(__x86_64__)
// The instruction for CRCs takes the product's higher powers modulo the polynomial.
__attribute__((target("sse4.2,pclmul"))) std::uint32_t MultiplyHardware(std::uint32_t left,
                                                                        std::uint32_t right) {
  const __m128i both = _mm_set_epi64x(left, right);
  const auto product =
      static_cast<std::uint64_t>(_mm_cvtsi128_si64(_mm_clmulepi64_si128(both, both, 1))) << 1;
  return _mm_crc32_u32(0, static_cast<std::uint32_t>(product)) ^
         static_cast<std::uint32_t>(product >> 32);
}
#endif

}  // namespace

// ISA-L has no such function, and zlib's is for another polynomial.
std::uint32_t Combine(std::uint32_t crc, Summed next) {
#if defined(__x86_64__)
  if (__builtin_cpu_supports("pclmul")) return Shift<MultiplyHardware>(crc, next.size) ^ next.crc;
#endif
  return Shift<Multiply>(crc, next.size) ^ next.crc;
}

std::uint32_t ExtendPortable(std::uint32_t crc, Bytes bytes) {
  crc = ~crc;
  for (auto byte : bytes) crc = crc >> 8 ^ kTable[(crc ^ static_cast<std::uint32_t>(byte)) & 0xff];
  return ~crc;
}

#if defined(__x86_64__)
bool HardwareAvailable() {
  return __builtin_cpu_supports("sse4.2");
}

__attribute__((target("sse4.2"))) std::uint32_t ExtendHardware(std::uint32_t crc, Bytes bytes) {
  std::uint64_t state = static_cast<std::uint32_t>(~crc);
  const std::byte* at = bytes.data();
  std::size_t left = bytes.size();
  for (; left >= 8; left -= 8, at += 8) {
    std::uint64_t word;
    std::memcpy(&word, at, 8);
    state = _mm_crc32_u64(state, word);
  }
  auto narrow = static_cast<std::uint32_t>(state);
  for (; left > 0; --left, ++at) narrow = _mm_crc32_u8(narrow, static_cast<std::uint8_t>(*at));
  return ~narrow;
}
#elif defined(__ARM_FEATURE_CRC32)
bool HardwareAvailable() {
  return true;
}

std::uint32_t ExtendHardware(std::uint32_t crc, Bytes bytes) {
  crc = ~crc;
  for (auto byte : bytes) crc = __crc32cb(crc, static_cast<std::uint8_t>(byte));
  return ~crc;
}
#else
bool HardwareAvailable() {
  return false;
}
std::uint32_t ExtendHardware(std::uint32_t crc, Bytes bytes) {
  return ExtendPortable(crc, bytes);
}
#endif

std::uint32_t Extend(std::uint32_t crc, Bytes bytes) {
  // ISA-L's length is an int and its crc is not inverted at either end.
  constexpr std::size_t kStep = 1u << 30;
  crc = ~crc;
  while (!bytes.empty()) {
    auto part = bytes.first(std::min(bytes.size(), kStep));
    auto* start = reinterpret_cast<unsigned char*>(const_cast<std::byte*>(part.data()));
    crc = crc32_iscsi(start, static_cast<int>(part.size()), crc);
    bytes = bytes.subspan(part.size());
  }
  return ~crc;
}

}  // namespace kronika::crc32c
