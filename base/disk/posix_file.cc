#include "base/disk/posix_file.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/descriptor.h"

namespace kronika {
namespace {

// From here on a direct write saves more than its own system calls and its wait cost.
constexpr std::uint64_t kDirectBytesMin = 512 << 10;
constexpr std::uint64_t kWriteBackBytes = 256 << 10;
// The size of the page cache's largest folios, which are only dropped whole. What lies so far
// before a write is usually on the disk, too.
constexpr off_t kDropBytes = 2 << 20;

// Fills `to` with the bytes of `slices` behind the first `skip`.
void CopyPart(const Slices& slices, std::uint64_t skip, MutableBytes to) {
  for (const iovec& vector : MakeVectors(slices, skip, slices.size())) {
    const std::size_t size = std::min(vector.iov_len, to.size());
    std::memcpy(to.data(), vector.iov_base, size);
    to = to.subspan(size);
  }
}

std::uint64_t DiskBytesReadByThisThread() {
  rusage usage = {};
  ::getrusage(RUSAGE_THREAD, &usage);
  return static_cast<std::uint64_t>(usage.ru_inblock) * 512;
}

std::string ProcPathOf(int descriptor) {
  return "/proc/self/fd/" + std::to_string(descriptor);
}

// Some file systems count no links at all, so the kernel's word for it has to agree.
bool WasRemoved(int descriptor) {
  struct stat status{};
  if (::fstat(descriptor, &status) != 0 || status.st_nlink != 0) return false;
  std::error_code ignored;
  return std::filesystem::read_symlink(ProcPathOf(descriptor), ignored)
      .native()
      .ends_with(" (deleted)");
}

// The kernel syncs a removed file without an error, but no later start finds its bytes.
Status SyncData(int descriptor, const std::string& path) {
  if (::fdatasync(descriptor) != 0)
    return std::unexpected(FailedSync(ErrnoError(errno, "sync", path)));
  if (!WasRemoved(descriptor)) return {};
  return Fail(ErrorCode::kNotFound, "the file was removed or replaced while it was being written",
              path);
}

}  // namespace

std::vector<iovec> MakeVectors(const Slices& slices, std::uint64_t skip, std::size_t max) {
  std::vector<iovec> out;
  out.reserve(std::min(slices.size(), max));
  for (const auto& slice : slices) {
    if (out.size() == max) break;
    if (skip >= slice.size()) {
      skip -= slice.size();
      continue;
    }
    // The kernel only reads from these; iovec has no const.
    out.push_back({const_cast<std::byte*>(slice.data()) + skip, slice.size() - skip});
    skip = 0;
  }
  return out;
}

PosixFile::~PosixFile() {
  ::close(descriptor_);
}

Status PosixFile::Condemned() const {
  std::lock_guard lock(mutex_);
  if (condemned_) return std::unexpected(*condemned_);
  return {};
}

Status PosixFile::Conclude(Status status) {
  std::lock_guard lock(mutex_);
  if (!status && !condemned_ && !Waits(JudgeDiskError(DiskCallKind::kWrite, status.error())))
    condemned_ = status.error();
  if (condemned_) return std::unexpected(*condemned_);
  return status;
}

std::uint64_t PosixFile::size() const {
  std::lock_guard lock(mutex_);
  return size_;
}

void PosixFile::GrowTo(std::uint64_t size) {
  std::lock_guard lock(mutex_);
  size_ = std::max(size_, size);
}

std::size_t PosixFile::ReadableBytes(std::uint64_t position, std::size_t size) const {
  if (const std::uint64_t known = this->size(); size <= known && position <= known - size)
    return size;
  struct stat info = {};
  // The read itself will tell what is wrong with the file.
  if (::fstat(descriptor_, &info) != 0) return size;
  const auto end = static_cast<std::uint64_t>(info.st_size);
  if (position >= end) return 0;
  const std::uint64_t left = (end - position + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
  return static_cast<std::size_t>(std::min<std::uint64_t>(size, left));
}

// Sends each whole kWriteBackBytes that a write has completed on its way to the disk. Left to a
// checkpoint's sync, they would all stand in front of the journal's next one. This does not wait,
// and so leaves an error for the next sync to report.
void PosixFile::ManageCache(std::uint64_t position, std::uint64_t bytes,
                            Durability durability) const {
  const auto from = static_cast<off_t>(position / kWriteBackBytes * kWriteBackBytes);
  const auto to = static_cast<off_t>((position + bytes) / kWriteBackBytes * kWriteBackBytes);
  if (from == to) return;
  if (durability == Durability::kBuffered)
    ::sync_file_range(descriptor_, from, to - from, SYNC_FILE_RANGE_WRITE);
  const off_t drop_from = std::max<off_t>((from / kDropBytes) - 1, 0) * kDropBytes;
  const off_t drop_to = ((to / kDropBytes) - 1) * kDropBytes;
  if (!expects_reads_ && drop_from < drop_to)
    ::posix_fadvise(descriptor_, drop_from, drop_to - drop_from, POSIX_FADV_DONTNEED);
}

// Whole pages go straight to the disk, through a second descriptor. The two pages that are shared
// with other appends stay in the page cache, so no page is ever written both ways. Returns how
// much was written: less than all where the system has no such writes.
Result<std::uint64_t> PosixFile::AppendDirect(std::uint64_t position, const Slices& slices) {
  const Descriptor direct(::open(ProcPathOf(descriptor_).c_str(), O_WRONLY | O_DIRECT | O_CLOEXEC));
  if (!direct.valid()) return 0;
  const std::uint64_t total = TotalSize(slices);
  const auto page = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));  // up to 64 KiB on arm64
  Slice buffer = buffers_->Take();
  std::uint64_t written = 0;
  while (written < total) {
    const std::uint64_t at = position + written, left = total - written;
    const bool whole = at % page == 0 && left >= page;
    const std::size_t size =
        whole ? std::min(left, buffer.size()) / page * page : std::min(left, page - (at % page));
    CopyPart(slices, written, buffer.mutable_bytes().first(size));
    const ssize_t count =
        ::pwrite(whole ? direct.get() : descriptor_, buffer.data(), size, static_cast<off_t>(at));
    if (count < 0 && errno != EINVAL && errno != EINTR)
      return std::unexpected(ErrnoError(errno, "write", path_));
    if (count <= 0) break;
    written += static_cast<std::uint64_t>(count);
  }
  return written;
}

Status PosixFile::WriteAll(std::uint64_t position, const Slices& slices) {
  const std::uint64_t total = TotalSize(slices);
  std::uint64_t written = 0;
  if (!expects_reads_ && total >= kDirectBytesMin && position == size()) {
    KRONIKA_ASSIGN(written, AppendDirect(position, slices));
  }
  while (written < total) {
    const auto vectors = MakeVectors(slices, written, kVectorsMax);
    const ssize_t count = ::pwritev(descriptor_, vectors.data(), static_cast<int>(vectors.size()),
                                    static_cast<off_t>(position + written));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return std::unexpected(ErrnoError(errno, "write", path_));
    if (count == 0)
      return Fail(ErrorCode::kIo, "the write made no progress (0 bytes written); check the disk",
                  path_);
    written += static_cast<std::uint64_t>(count);
  }
  GrowTo(position + total);
  return {};
}

Status PosixFile::Write(std::uint64_t position, const Slices& slices, Durability durability) {
  KRONIKA_TRY(Condemned());
  auto status = CheckAligned(options_, position, slices);
  if (status) status = WriteAll(position, slices);
  if (status && durability == Durability::kSynced) status = SyncData(descriptor_, path_);
  if (status && !options_.direct) ManageCache(position, TotalSize(slices), durability);
  return Conclude(std::move(status));
}

Result<CountedRead> PosixFile::ReadCounted(std::uint64_t position, std::size_t size) const {
  const std::uint64_t before = DiskBytesReadByThisThread();
  KRONIKA_ASSIGN(Slice bytes, Read(position, size));
  return CountedRead{.bytes = std::move(bytes), .disk_bytes = DiskBytesReadByThisThread() - before};
}

Result<Slice> PosixFile::ReadDroppingBehind(std::uint64_t position, std::size_t size) const {
  KRONIKA_ASSIGN(CountedRead read, ReadCounted(position, size));
  DropBehind(position, read.disk_bytes);
  return std::move(read.bytes);
}

void PosixFile::DropBehind(std::uint64_t position, std::uint64_t disk_bytes) const {
  // The disk was last asked one read-ahead window earlier, which is about `disk_bytes`.
  const off_t to = static_cast<off_t>(position) / kDropBytes * kDropBytes;
  const off_t bytes =
      std::min(to, ((static_cast<off_t>(disk_bytes) / kDropBytes) + 2) * kDropBytes);
  if (disk_bytes > 0 && bytes > 0)
    ::posix_fadvise(descriptor_, to - bytes, bytes, POSIX_FADV_DONTNEED);
}

// mincore(2) would be exact, but systemd's system call filter for services refuses it. A sample
// that misses starts a read, so it uses a second descriptor without read-ahead.
bool PosixFile::NeedsDisk(std::uint64_t position, std::size_t size) const {
  if (options_.direct) return true;
  const Descriptor probe(::open(ProcPathOf(descriptor_).c_str(), O_RDONLY | O_CLOEXEC));
  if (size == 0 || !probe.valid()) return false;
  ::posix_fadvise(probe.get(), 0, 0, POSIX_FADV_RANDOM);
  const std::uint64_t before = DiskBytesReadByThisThread();
  const auto misses = [&](std::uint64_t at) {
    std::byte sample{};
    const iovec vector{.iov_base = &sample, .iov_len = 1};
    return ::preadv2(probe.get(), &vector, 1, static_cast<off_t>(at), RWF_NOWAIT) < 0 &&
           errno == EAGAIN;
  };
  return misses(position + size - 1) || misses(position + (size / 2)) ||
         DiskBytesReadByThisThread() > before;
}

void PosixFile::Prefetch(std::uint64_t position, std::uint64_t bytes) const {
  constexpr std::uint64_t kStepBytes = 128 << 10;  // the kernel may cut a longer request short
  if (options_.direct) return;
  for (std::uint64_t at = 0; at < bytes; at += kStepBytes) {
    ::posix_fadvise(descriptor_, static_cast<off_t>(position + at),
                    static_cast<off_t>(std::min(kStepBytes, bytes - at)), POSIX_FADV_WILLNEED);
  }
}

void PosixFile::Evict(std::uint64_t position, std::uint64_t bytes) const {
  ::posix_fadvise(descriptor_, static_cast<off_t>(position), static_cast<off_t>(bytes),
                  POSIX_FADV_DONTNEED);
}

Result<Slice> PosixFile::Read(std::uint64_t position, std::size_t size) const {
  KRONIKA_TRY(CheckAligned(options_, position, size));
  auto out = Slice::Allocate(ReadableBytes(position, size), kBlockBytes);
  std::size_t have = 0;
  while (have < out.size()) {
    const ssize_t count = ::pread(descriptor_, out.mutable_bytes().data() + have, out.size() - have,
                                  static_cast<off_t>(position + have));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return std::unexpected(ErrnoError(errno, "read", path_));
    have += static_cast<std::size_t>(count);
    // A direct read that stops within a block has met the end; going on from there would be
    // misaligned.
    if (count == 0 || (options_.direct && have % kBlockBytes != 0)) break;
  }
  return out.Sub(0, have);
}

Status PosixFile::Sync() {
  KRONIKA_TRY(Condemned());
  return Conclude(SyncData(descriptor_, path_));
}

bool PosixFile::SyncRange(unsigned flags) {
  if (::sync_file_range(descriptor_, 0, 0, flags) == 0) return Condemned().has_value();
  const int error = errno;
  if (error == ENOSYS || error == EPERM || error == EOPNOTSUPP) return false;
  return Conclude(std::unexpected(FailedSync(ErrnoError(error, "sync", path_)))).has_value();
}

bool PosixFile::StartWriteBack() {
  return SyncRange(SYNC_FILE_RANGE_WRITE);
}

bool PosixFile::AwaitWriteBack() {
  return SyncRange(SYNC_FILE_RANGE_WAIT_BEFORE);
}

Status PosixFile::PunchHole(std::uint64_t bytes) const {
  constexpr int kMode = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
  if (::fallocate(descriptor_, kMode, 0, static_cast<off_t>(bytes)) == 0) return {};
  // Never kNoSpace, on which the caller would wait.
  return std::unexpected(ErrnoIoError(errno, "fallocate", path_));
}

Status PosixFile::Truncate(std::uint64_t size) {
  KRONIKA_TRY(Condemned());
  Status status;
  if (::ftruncate(descriptor_, static_cast<off_t>(size)) != 0) {
    status = std::unexpected(ErrnoError(errno, "truncate", path_));
  } else {
    std::lock_guard lock(mutex_);
    size_ = size;
  }
  return Conclude(std::move(status));
}

}  // namespace kronika
