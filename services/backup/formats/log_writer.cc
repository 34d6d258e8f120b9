// See log_writer.h.
#include "services/backup/formats/log_writer.h"

#include <fcntl.h>

#include "base/crc32c.h"

namespace kronika::backup {
namespace {

constexpr std::uint64_t kSegmentBytes = 1 << 30;
constexpr std::size_t kWriteBytes = 256 << 10;

}  // namespace

Status LogWriter::Begin(std::int64_t start) {
  file_ = {};
  unwritten_.clear();
  for (; !log_.segments.empty(); log_.segments.pop_back()) {
    if (::unlink(path().c_str()) != 0) return SystemFailure(path());
  }
  log_.start = log_.end = start;
  return Roll(start);
}

Status LogWriter::Append(const Batch& batch) {
  const StoredSegment& last = log_.segments.back();
  // Kafka's indexes count offsets from the segment's base, in 32 bits.
  if (last.bytes >= kSegmentBytes || batch.header.last_offset() - last.base_offset > INT32_MAX)
    KRONIKA_TRY(Roll(batch.header.base_offset));
  unwritten_ += batch.bytes.text();
  crc_ = crc32c::Extend(crc_, batch.bytes.bytes());
  log_.segments.back().bytes += batch.bytes.size();
  log_.end = batch.header.next_offset();
  return unwritten_.size() < kWriteBytes ? Status() : Flush();
}

Status LogWriter::Suspend() {
  KRONIKA_TRY(Close());
  unwritten_.shrink_to_fit();
  return {};
}

Result<StoredLog> LogWriter::Finish(std::int64_t end) {
  if (end > log_.end) KRONIKA_TRY(Roll(end));
  log_.end = end;
  KRONIKA_TRY(Close());
  KRONIKA_TRY(SyncFolder(log_.folder));
  return log_;
}

Status LogWriter::Roll(std::int64_t base_offset) {
  KRONIKA_TRY(Close());
  log_.segments.push_back({base_offset});
  crc_ = 0;
  KRONIKA_ASSIGN(file_, CreateFile(path(), readers_));
  return {};
}

Status LogWriter::Flush() {
  if (!file_.valid()) file_ = Descriptor(::open(path().c_str(), O_WRONLY | O_APPEND | O_CLOEXEC));
  if (!file_.valid()) return SystemFailure(path());
  KRONIKA_TRY(WriteAll(file_, unwritten_, path()));
  unwritten_.clear();
  // Gigabytes that go to the disk at once would hold up the syncs of a broker on the same disk.
  // This only begins the write; Close() learns how it went.
  ::sync_file_range(file_.get(), 0, 0, SYNC_FILE_RANGE_WRITE);
  return {};
}

Status LogWriter::Close() {
  if (!file_.valid() && unwritten_.empty()) return {};
  KRONIKA_TRY(Flush());
  if (::fsync(file_.get()) != 0) return SystemFailure(path());
  // The page cache is better spent on what consumers read.
  ::posix_fadvise(file_.get(), 0, 0, POSIX_FADV_DONTNEED);
  log_.segments.back().crc = crc_;
  file_ = {};
  return {};
}

}  // namespace kronika::backup
