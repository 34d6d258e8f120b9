#include "tests/chaos/disks/sweep/dirty_pages.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <utility>

namespace kronika::sweep {
namespace {

// A model that goes wrong in silence would let every case pass.
void Require(bool holds, const char* what) {
  if (holds) return;
  std::perror(what);
  std::abort();
}

struct stat StatusOf(int descriptor) {
  struct stat status = {};
  Require(::fstat(descriptor, &status) == 0, "disk sweep: fstat");
  return status;
}

// How many of `size` bytes from `position` on the file has.
std::size_t BytesWithin(int descriptor, off_t position, std::size_t size) {
  const off_t left = std::max<off_t>(StatusOf(descriptor).st_size - position, 0);
  return std::min(size, static_cast<std::size_t>(left));
}

}  // namespace

DirtyPages::File& DirtyPages::Track(int descriptor) {
  File& file = files_[StatusOf(descriptor).st_ino];
  if (file.descriptor < 0) file.descriptor = ::open(LinkOf(descriptor).c_str(), O_RDWR | O_CLOEXEC);
  Require(file.descriptor >= 0, "disk sweep: open");
  return file;
}

void DirtyPages::NoteWrite(int descriptor, off_t position, std::size_t size) {
  File& file = Track(descriptor);
  std::string bytes(BytesWithin(descriptor, position, size), '\0');
  Require(::pread(file.descriptor, bytes.data(), bytes.size(), position) == std::ssize(bytes),
          "disk sweep: pread");
  file.writes.push_back({.position = position, .size = size, .bytes = std::move(bytes)});
}

void DirtyPages::NoteError(int descriptor, int error) {
  Track(descriptor).pending_error = error;
}

void DirtyPages::NoteErrorOfAll(int error) {
  for (auto& [inode, file] : files_) file.pending_error = error;
}

int DirtyPages::PendingError(int descriptor) const {
  const auto found = files_.find(StatusOf(descriptor).st_ino);
  return found == files_.end() ? 0 : found->second.pending_error;
}

void DirtyPages::Settle(int descriptor, bool is_durable) {
  const auto node = files_.extract(StatusOf(descriptor).st_ino);
  if (node.empty()) return;
  if (!is_durable) Revert(node.mapped());
  ::close(node.mapped().descriptor);
}

void DirtyPages::SettleAll() {
  std::erase_if(files_, [](const auto& entry) {
    if (entry.second.pending_error != 0) return false;
    ::close(entry.second.descriptor);
    return true;
  });
}

void DirtyPages::Revert(const File& file) {
  for (auto write = file.writes.rbegin(); write != file.writes.rend(); ++write) {
    std::string bytes = write->bytes;
    bytes.resize(BytesWithin(file.descriptor, write->position, write->size));
    Require(
        ::pwrite(file.descriptor, bytes.data(), bytes.size(), write->position) == std::ssize(bytes),
        "disk sweep: pwrite");
  }
}

}  // namespace kronika::sweep
