#include "base/buffer.h"

#include <sys/mman.h>

#include <new>

#include "base/check.h"
#include "base/poison.h"

#ifdef KRONIKA_ADDRESS_SANITIZER
#include <sanitizer/asan_interface.h>
#endif

namespace kronika {

#ifdef KRONIKA_ADDRESS_SANITIZER
namespace {

// Stands right before a block's first byte: what PoisonWhenReturned() asked for.
using LentBytes = std::atomic<std::size_t>;
constexpr std::size_t kLentFieldBytes = sizeof(LentBytes);

LentBytes& LentBytesOf(const std::byte* first) {
  return *reinterpret_cast<LentBytes*>(const_cast<std::byte*>(first) - kLentFieldBytes);
}

// Before the count falls, since the pool may use the block again from then on. The bytes are read
// before the count, to leave out what the pool lends meanwhile, and after it, in case the pool has
// let go. Two slices that are released at the same instant may leave the block unpoisoned.
void PoisonIfLastLent(const std::byte* first, bool whole,
                      const std::atomic<std::uint32_t>& references) {
  LentBytes& lent = LentBytesOf(first);
  if (whole) return lent.store(0);
  const std::size_t bytes = lent;
  if (bytes > 0 && references == 2 && lent > 0) ASAN_POISON_MEMORY_REGION(first, bytes);
}

}  // namespace

void PoisonWhenReturned(const Slice& whole, std::size_t bytes) {
  KRONIKA_CHECK(whole.size() == whole.block_size() && bytes <= whole.size());
  LentBytesOf(whole.data()) = bytes;
}

void UnpoisonForReuse(const Slice& whole, std::size_t bytes) {
  KRONIKA_CHECK(whole.unique());
  PoisonWhenReturned(whole, 0);
  ASAN_POISON_MEMORY_REGION(whole.data(), whole.size());
  ASAN_UNPOISON_MEMORY_REGION(whole.data(), bytes);
}
#else
constexpr std::size_t kLentFieldBytes = 0;
#endif

struct Slice::Block {
  std::atomic<std::uint32_t> references{1};
  std::size_t size = 0;
  std::align_val_t alignment{};
  std::size_t header = 0;  // distance from the allocation's start to the first byte
};

Slice Slice::Allocate(std::size_t size, std::size_t alignment) {
  if (alignment < alignof(Block)) alignment = alignof(Block);
  std::size_t header = (sizeof(Block) + kLentFieldBytes + alignment - 1) / alignment * alignment;
  auto* memory =
      static_cast<std::byte*>(::operator new(header + size, std::align_val_t(alignment)));
  return Adopt({memory, header + size}, std::align_val_t(alignment), header);
}

Slice Slice::InHugePages(std::size_t size_min) {
  constexpr std::size_t kHugePage = 2 << 20, kHeader = 4096;
  const std::size_t whole = (kHeader + size_min + kHugePage - 1) / kHugePage * kHugePage;
  auto* memory = static_cast<std::byte*>(::operator new(whole, std::align_val_t(kHugePage)));
  ::madvise(memory, whole, MADV_DONTNEED);  // small pages that are there already would stay
  ::madvise(memory, whole, MADV_HUGEPAGE);
  return Adopt({memory, whole}, std::align_val_t(kHugePage), kHeader);
}

Slice Slice::Adopt(MutableBytes memory, std::align_val_t alignment, std::size_t header) {
  Slice out;
  out.data_ = memory.data() + header;
  out.size_ = memory.size() - header;
  out.block_ =
      new (memory.data()) Block{.size = out.size_, .alignment = alignment, .header = header};
#ifdef KRONIKA_ADDRESS_SANITIZER
  new (out.data_ - kLentFieldBytes) LentBytes(0);
#endif
  return out;
}

Slice Slice::CopyOf(Bytes bytes) {
  Slice out = Allocate(bytes.size());
  if (!bytes.empty()) std::memcpy(out.data_, bytes.data(), bytes.size());
  return out;
}

void Slice::Retain() noexcept {
  block_->references.fetch_add(1, std::memory_order_relaxed);
}

void Slice::Release() noexcept {
#ifdef KRONIKA_ADDRESS_SANITIZER
  PoisonIfLastLent(reinterpret_cast<std::byte*>(block_) + block_->header, size_ == block_->size,
                   block_->references);
#endif
  if (block_->references.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  const std::align_val_t alignment = block_->alignment;
  block_->~Block();
  ::operator delete(static_cast<void*>(block_), alignment);
}

Slice Slice::Sub(std::size_t position, std::size_t size) const {
  KRONIKA_CHECK(position <= size_ && size <= size_ - position);
  Slice out(*this);
  out.data_ += position;
  out.size_ = size;
  return out;
}

std::size_t Slice::block_size() const {
  return block_ ? block_->size : 0;
}

bool Slice::unique() const {
  return block_ && block_->references.load(std::memory_order_acquire) == 1;
}

std::size_t TotalSize(const Slices& slices) {
  std::size_t out = 0;
  for (const auto& slice : slices) out += slice.size();
  return out;
}

Slice Detached(Slice slice) {
  return slice.block_size() > 2 * slice.size() ? Slice::CopyOf(slice.bytes()) : std::move(slice);
}

Slice Flatten(const Slices& slices) {
  if (slices.size() == 1) return slices.front();
  Slice out = Slice::Allocate(TotalSize(slices));
  std::size_t at = 0;
  for (const auto& slice : slices) {
    if (!slice.empty()) std::memcpy(out.mutable_bytes().data() + at, slice.data(), slice.size());
    at += slice.size();
  }
  return out;
}

}  // namespace kronika
