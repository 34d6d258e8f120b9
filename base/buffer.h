// Reference-counted bytes. A Slice is a view into a shared block; copying it copies no bytes.
//
// 1. A block's bytes are written only between its allocation and the moment the first copy of the
//    slice leaves its maker (stamping a batch header counts as making); after that they are
//    immutable. Nothing locks.
// 2. The count is atomic: slices cross threads freely.
// 3. A slice charges its *whole* block wherever memory is bounded (block_size()).
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <new>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kronika {

using Bytes = std::span<const std::byte>;
using MutableBytes = std::span<std::byte>;

inline Bytes AsBytes(std::string_view text) {
  return std::as_bytes(std::span(text.data(), text.size()));
}
inline std::string_view AsText(Bytes bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

class Slice {
 public:
  Slice() = default;
  // A fresh block of `size` bytes, uninitialised, aligned to `alignment` (a power of two).
  static Slice Allocate(std::size_t size, std::size_t alignment = 16);
  // At least `size_min` bytes, in whole pages of 4 KiB. They lie in huge pages if the kernel has
  // some, so a direct write has few pieces. Finding those may take long: the block is to be kept.
  static Slice InHugePages(std::size_t size_min);
  static Slice CopyOf(Bytes bytes);
  static Slice CopyOf(std::string_view text) { return CopyOf(AsBytes(text)); }

  Slice(const Slice& other) noexcept
      : block_(other.block_), data_(other.data_), size_(other.size_) {
    if (block_) Retain();
  }
  Slice(Slice&& other) noexcept { Swap(other); }
  Slice& operator=(Slice other) noexcept {
    Swap(other);
    return *this;
  }
  ~Slice() {
    if (block_) Release();
  }

  const std::byte* data() const { return data_; }
  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  Bytes bytes() const { return {data_, size_}; }
  std::string_view text() const { return AsText(bytes()); }

  // Only for the maker, before the bytes are shared (invariant 1).
  MutableBytes mutable_bytes() { return {data_, size_}; }

  // [position, position + size) of this slice, sharing the block. Both are CHECKed.
  Slice Sub(std::size_t position, std::size_t size) const;
  std::size_t block_size() const;
  // Equal for slices that share a block, for as long as one of them exists.
  const void* block_id() const { return block_; }
  // Asks for its first bytes and its count, so that a loop over many waits for memory only once.
  void Prefetch() const {
    __builtin_prefetch(block_);
    __builtin_prefetch(data_);
    __builtin_prefetch(data_ + std::min<std::size_t>(size_, 63));
  }
  // Whether no other slice shares the block, so that its maker may write it anew.
  bool unique() const;

 private:
  struct Block;
  static Slice Adopt(MutableBytes memory, std::align_val_t alignment, std::size_t header);
  // Of a slice with a block. Most that end have none, as they were moved from.
  void Retain() noexcept;
  void Release() noexcept;
  void Swap(Slice& other) noexcept {
    std::swap(block_, other.block_);
    std::swap(data_, other.data_);
    std::swap(size_, other.size_);
  }

  Block* block_ = nullptr;
  std::byte* data_ = nullptr;
  std::size_t size_ = 0;
};

using Slices = std::vector<Slice>;
std::size_t TotalSize(const Slices& slices);
// One contiguous slice with all bytes of `slices` (no copy when there is only one).
Slice Flatten(const Slices& slices);
// For whoever keeps `slice`: a copy if it is less than half of its block, else itself.
Slice Detached(Slice slice);

}  // namespace kronika
