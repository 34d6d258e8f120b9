// LogWriter: batches into the segment files of a new folder, named as Kafka names them.
//
// One thread at a time; blocks. The first segment is named by the log's start. Where the last batch
// does not reach the log's end, an empty segment is named by that.
#pragma once

#include <cstdint>
#include <string>

#include "services/backup/formats/segment_reader.h"

namespace kronika::backup {

// Where a copy goes.
class LogSink {
 public:
  virtual ~LogSink() = default;
  // Before the first batch; called again, it removes what was written.
  virtual Status Begin(std::int64_t start) = 0;
  // Offsets rise.
  virtual Status Append(const Batch& batch) = 0;
  // Gives up files and buffers until the next call, so that many logs can be unfinished.
  virtual Status Suspend() = 0;
  // The segments and their names are durable.
  virtual Result<StoredLog> Finish(std::int64_t end) = 0;
};

class LogWriter final : public LogSink {
 public:
  // `folder` is there, and empty.
  LogWriter(std::string folder, Readers readers) : log_{std::move(folder)}, readers_(readers) {}

  Status Begin(std::int64_t start) override;
  Status Append(const Batch& batch) override;
  Status Suspend() override;
  Result<StoredLog> Finish(std::int64_t end) override;

 private:
  std::string path() const { return PathOfSegment(log_.folder, log_.segments.back().base_offset); }
  Status Roll(std::int64_t base_offset);
  Status Flush();
  Status Close();

  StoredLog log_;
  Readers readers_;
  Descriptor file_;
  std::string unwritten_;
  std::uint32_t crc_ = 0;  // of the open segment
};

}  // namespace kronika::backup
