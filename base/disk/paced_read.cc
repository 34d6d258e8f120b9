#include "base/disk/paced_read.h"

#include <utility>

namespace kronika {
namespace {

// It is moved to the pool and back, so that the last reference always ends on the loop.
using PacedReadPtr = std::shared_ptr<PacedRead>;

enum class ReadPermit : std::uint8_t { kUnthrottled, kIfCached, kGranted };

void SubmitPacedRead(PacedReadPtr read, ReadPermit permit);

Result<CountedRead> ExecutePacedRead(const PacedRead& read, ReadPermit permit) {
  const PosixFile& file = *read.handle->file;
  const bool granted = permit == ReadPermit::kGranted;
  // All of it: an earlier piece may still be with another thread, and a miss would read ahead.
  if (granted) file.Prefetch(read.position, read.size);
  KRONIKA_ASSIGN(CountedRead counted, file.ReadCounted(read.position, read.size));
  if (read.speed == ReadSpeed::kDropBehind)
    file.DropBehind(read.position, granted ? read.size : counted.disk_bytes);
  KRONIKA_TRY(read.check(counted.bytes.bytes()));
  if (granted && file.options().direct) counted.disk_bytes = 0;  // the grant has covered them
  return counted;
}

void ScheduleUncachedRead(const PacedReadPtr& read) {
  if (!read->handle->open) return;
  auto grant = [read = read](std::uint64_t from, std::uint64_t to) mutable {
    if (!read->handle->open) return;
    if (to == read->size) return SubmitPacedRead(std::move(read), ReadPermit::kGranted);
    read->pool->Submit([file = read->handle->file, at = read->position + from, bytes = to - from] {
      file->Prefetch(at, bytes);
    });
  };
  read->pacer->Schedule(read->speed, read->size, std::move(grant));
}

// Read-ahead that began before the throttling keeps itself going: reading one window starts the
// next. So the read waits for what it has caused, and then drops that window.
void StopReadAhead(const PacedReadPtr& read, CountedRead counted) {
  const std::uint64_t ahead = counted.disk_bytes;
  auto grant = [read, ahead, bytes = std::move(counted.bytes)](std::uint64_t, std::uint64_t to) {
    if (to < ahead) return;
    read->pool->Submit([read = read, ahead, bytes]() mutable {
      read->handle->file->Evict(read->position + read->size, 2 * ahead);
      Loop& loop = read->loop;
      loop.Post([read = std::move(read), bytes] {
        if (read->handle->open) read->done(bytes);
      });
    });
  };
  read->pacer->Schedule(read->speed, ahead, std::move(grant));
}

void FinishPacedRead(const PacedReadPtr& read, ReadPermit permit, Result<CountedRead> result) {
  if (!read->handle->open) return;
  if (!result) return read->done(std::unexpected(std::move(result).error()));
  if (permit != ReadPermit::kUnthrottled && result->disk_bytes > DiskPacer::kPieceBytesMin)
    return StopReadAhead(read, std::move(*result));
  read->pacer->OnDiskRead(result->disk_bytes);
  read->done(std::move(result->bytes));
}

void SubmitPacedRead(PacedReadPtr read, ReadPermit permit) {
  WorkerPool& pool = *read->pool;
  pool.Submit([read = std::move(read), permit]() mutable {
    Loop& loop = read->loop;
    if (permit == ReadPermit::kIfCached &&
        read->handle->file->NeedsDisk(read->position, read->size))
      return loop.Post([read = std::move(read)] { ScheduleUncachedRead(read); });
    Result<CountedRead> result = ExecutePacedRead(*read, permit);
    loop.Post([read = std::move(read), permit, result = std::move(result)]() mutable {
      FinishPacedRead(read, permit, std::move(result));
    });
  });
}

}  // namespace

void StartPacedRead(PacedRead request) {
  const auto permit =
      request.pacer->IsThrottling() ? ReadPermit::kIfCached : ReadPermit::kUnthrottled;
  SubmitPacedRead(std::make_shared<PacedRead>(std::move(request)), permit);
}

}  // namespace kronika
