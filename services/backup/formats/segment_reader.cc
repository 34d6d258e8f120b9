// See segment_reader.h.
#include "services/backup/formats/segment_reader.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/crc32c.h"
#include "services/backup/formats/remote_log.h"
#include "wal/log/segment/names.h"

namespace kronika::backup {
namespace {

constexpr std::size_t kReadBytes = 1 << 20;
constexpr std::size_t kDownloadBytes = 16 << 20;
constexpr std::size_t kBatchBytesMax = client::kResponseBytesMax;
// A batch of any format has that many, up to the number of its format.
constexpr std::size_t kBatchBytesMin = 17;

}  // namespace

std::string PathOfSegment(const std::string& folder, std::int64_t base_offset) {
  return folder + "/" + wal::SegmentFileName(base_offset, wal::SegmentFile::kLog);
}

Result<SegmentReader> SegmentReader::Open(std::string path, std::optional<std::uint64_t> bytes) {
  KRONIKA_ASSIGN(auto file, OpenToRead(path));
  if (bytes > file.bytes) {
    return Fail(ErrorCode::kCorruption,
                fmt::format("the file is truncated: it has {} bytes of {}", file.bytes, *bytes),
                path);
  }
  file.bytes = bytes.value_or(file.bytes);
  return SegmentReader(std::move(path), std::move(file));
}

std::unexpected<Error> SegmentReader::Damaged(const std::string& why) const {
  return Fail(ErrorCode::kCorruption, fmt::format("{}, at position {}", why, position_), path_);
}

Status SegmentReader::Fill(std::size_t bytes) {
  if (unread_.size() >= bytes) return {};
  const std::uint64_t left = file_.bytes - position_;
  if (bytes > left || bytes > kBatchBytesMax) return Damaged("a batch is truncated");
  if (download_) {
    const auto size = std::min<std::uint64_t>(left, std::max(bytes, kDownloadBytes));
    KRONIKA_ASSIGN(unread_, download_(position_, size));
    return {};
  }
  unread_ = Slice::Allocate(std::min<std::uint64_t>(left, std::max(bytes, kReadBytes)));
  for (std::size_t at = 0; at < unread_.size();) {
    const MutableBytes to = unread_.mutable_bytes().subspan(at);
    const ssize_t size =
        ::pread(file_.descriptor.get(), to.data(), to.size(), static_cast<off_t>(position_ + at));
    if (size < 0) return SystemFailure(path_);
    if (size == 0)
      return Fail(ErrorCode::kIo,
                  "the file shrank while it was read; stop what writes to it, and retry", path_);
    at += static_cast<std::size_t>(size);
  }
  return {};
}

Result<std::optional<Batch>> SegmentReader::Next() {
  if (position_ == file_.bytes) return std::nullopt;
  KRONIKA_TRY(Fill(kBatchBytesMin));
  if (const Status known = client::CheckMessageFormat(unread_.bytes()); !known) {
    return Fail(ErrorCode::kUnsupported,
                fmt::format("at position {}, {}", position_, known.error().text), path_);
  }
  KRONIKA_TRY(Fill(wal::kBatchHeaderBytes));
  const auto unchecked = wal::ParseBatchHeader(unread_.bytes());
  if (!unchecked) return Damaged("a batch has an invalid length");
  KRONIKA_TRY(Fill(unchecked->total_bytes));
  const auto header = wal::ParseCheckedBatch(unread_.bytes());
  if (!header) return Damaged("a batch is corrupt: " + header.error().text);
  Batch out{*header, unread_.Sub(0, header->total_bytes)};
  unread_ = unread_.Sub(header->total_bytes, unread_.size() - header->total_bytes);
  position_ += header->total_bytes;
  crc_ = crc32c::Extend(crc_, out.bytes.bytes());
  return out;
}

Result<std::optional<Batch>> LogReader::Next() {
  for (; segment_ < log_.segments.size(); ++segment_, reader_.reset()) {
    const StoredSegment& segment = log_.segments[segment_];
    if (!reader_ && log_.remote) reader_.emplace(log_.remote->open(segment_));
    if (!reader_) {
      KRONIKA_ASSIGN(
          auto opened,
          SegmentReader::Open(PathOfSegment(log_.folder, segment.base_offset), segment.bytes));
      reader_.emplace(std::move(opened));
    }
    auto batch = reader_->Next();
    if (!batch) return batch;
    if (*batch) {
      const wal::BatchHeader& header = (*batch)->header;
      if (header.base_offset < std::max(next_offset_, segment.base_offset) ||
          header.next_offset() > log_.end)
        return reader_->Damaged(fmt::format("offset {} is out of order", header.base_offset));
      next_offset_ = header.next_offset();
      return batch;
    }
    // A batch's own CRC does not cover its offset.
    if (segment.crc && segment.crc != reader_->crc())
      return reader_->Damaged("the file's checksum does not match the manifest");
  }
  return std::nullopt;
}

}  // namespace kronika::backup
