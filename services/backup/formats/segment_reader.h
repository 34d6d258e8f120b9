// Reading the batches of segment files, each with its CRC checked.
//
// One thread at a time; blocks. A batch's length is believed only as far as the file has bytes.
// Errors name the file and the position. kCorruption: damaged or cut off; kUnsupported: a message
// format before 2.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "client/fetcher.h"
#include "services/backup/formats/contents.h"
#include "services/backup/formats/files.h"

namespace kronika::backup {

using Batch = client::FetchedBatch;

std::string PathOfSegment(const std::string& folder, std::int64_t base_offset);

class SegmentReader {
 public:
  // With `bytes`, only that many of the file are read, and it has to have them.
  static Result<SegmentReader> Open(std::string path,
                                    std::optional<std::uint64_t> bytes = std::nullopt);
  // Of a segment that is no file. `download` gives exactly the bytes that it is asked for.
  using Download = std::function<Result<Slice>(std::uint64_t position, std::uint64_t bytes)>;
  SegmentReader(std::string name, std::uint64_t bytes, Download download)
      : path_(std::move(name)), file_{.bytes = bytes}, download_(std::move(download)) {}

  // None at the end.
  Result<std::optional<Batch>> Next();

  // Behind the last batch that was given.
  std::uint64_t position() const { return position_; }
  // Of the bytes up to there.
  std::uint32_t crc() const { return crc_; }
  std::unexpected<Error> Damaged(const std::string& why) const;

 private:
  SegmentReader(std::string path, OpenFile file) : path_(std::move(path)), file_(std::move(file)) {}
  // Makes `unread_` hold that many bytes.
  Status Fill(std::size_t bytes);

  std::string path_;
  OpenFile file_;
  Download download_;
  std::uint64_t position_ = 0;
  std::uint32_t crc_ = 0;
  Slice unread_;
};

// All segments of a log. Checks also that offsets rise and stay below its end, and the files' sums.
class LogReader {
 public:
  // `log` outlives the reader.
  explicit LogReader(const StoredLog& log) : log_(log) {}
  Result<std::optional<Batch>> Next();

 private:
  const StoredLog& log_;
  std::size_t segment_ = 0;
  std::optional<SegmentReader> reader_;
  std::int64_t next_offset_ = 0;
};

}  // namespace kronika::backup
