// See segment.h.
#include "wal/log/segment/segment.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "wal/log/segment/side_by_side.h"

namespace kronika::wal {
namespace {

std::unexpected<Error> Damaged(std::string text, const std::string& path) {
  return Fail(ErrorCode::kCorruption, std::move(text), path);
}

constexpr SegmentFile kSideFiles[] = {SegmentFile::kSums, SegmentFile::kIndex,
                                      SegmentFile::kTimeIndex};

// Both indexes wait until the .index has enough pending (invariant 2).
bool IndexesWait(const SideFile& offset_index, std::size_t index_bytes_min) {
  return offset_index.pending.size() < index_bytes_min;
}

// Returns the CRC of all bytes, which follows from those of the batches without a second pass.
Result<std::uint32_t> VerifyBatches(const Chunk& chunk, std::int64_t next_offset, Density density,
                                    Bytes bytes) {
  std::uint32_t crc = 0;
  std::int64_t offset = chunk.base_offset;
  while (!bytes.empty()) {
    KRONIKA_ASSIGN(const auto header, ParseCheckedBatch(bytes));
    const bool sparse = density == Density::kSparse && header.base_offset > offset;
    if (header.base_offset != offset && !sparse)
      return Fail(ErrorCode::kCorruption,
                  "the segment is corrupt: a batch has an unexpected offset");
    offset = header.next_offset();
    crc = ExtendCrcOverBatch(crc, bytes.first(header.total_bytes));
    bytes = bytes.subspan(header.total_bytes);
  }
  if (density == Density::kSparse ? offset > next_offset : offset != next_offset)
    return Fail(ErrorCode::kCorruption,
                "the segment is corrupt: a chunk ends at an unexpected offset");
  return crc;
}

}  // namespace

Segment::Segment(Place place, const SegmentManifest& manifest)
    : place_(std::move(place)),
      base_offset_(manifest.base_offset),
      bytes_(manifest.bytes),
      removal_{.stored_bytes = manifest.bytes},
      first_append_time_ms_(manifest.first_append_time_ms),
      index_(manifest.base_offset, place_.index_interval_bytes,
             {manifest.max_timestamp, manifest.offset_of_max_timestamp, manifest.last_time_entry}),
      side_files_exist_(true),
      compaction_(manifest.compaction),
      sparse_(manifest.sparse),
      has_final_names_(manifest.compaction == 0) {
  sums_.written = manifest.sums;
  offset_index_.written = manifest.index;
  time_index_.written = manifest.time_index;
}

Segment::Segment(Place place, std::int64_t base_offset, std::int64_t first_append_time_ms,
                 std::uint32_t compaction)
    : place_(std::move(place)),
      base_offset_(base_offset),
      first_append_time_ms_(first_append_time_ms),
      chunks_loaded_(true),
      index_(base_offset, place_.index_interval_bytes, {}),
      compaction_(compaction),
      sparse_(compaction != 0),
      has_final_names_(compaction == 0) {}

std::string Segment::FinalPath(SegmentFile file) const {
  return place_.directory + "/" + SegmentFileName(base_offset_, file);
}

std::string Segment::Path(SegmentFile file) const {
  if (has_final_names_) return FinalPath(file);
  return place_.directory + "/" + CompactedFileName(base_offset_, file, compaction_);
}

// Invariant 4: whether it was renamed, and when, does not show.
void Segment::OpenFile(OpenFiles& files, SegmentFile file, Done<std::shared_ptr<File>> done) {
  if (has_final_names_) return files.Get(FinalPath(file), std::move(done));
  auto opened = [self = shared_from_this(), &files, file,
                 done = std::move(done)](Result<std::shared_ptr<File>> found) mutable {
    if (found || found.error().code != ErrorCode::kNotFound) return done(std::move(found));
    files.Get(self->FinalPath(file), std::move(done));
  };
  files.Get(Path(file), std::move(opened));
}

SideFile& Segment::side(SegmentFile file) {
  switch (file) {
    case SegmentFile::kLog:
      break;
    case SegmentFile::kSums:
      return sums_;
    case SegmentFile::kIndex:
      return offset_index_;
    case SegmentFile::kTimeIndex:
      return time_index_;
  }
  KRONIKA_CHECK(false, "the .log is no side file");
  std::unreachable();
}

void Segment::Abandon(std::int64_t end_offset) {
  is_abandoned_ = true;
  replaced_end_ = end_offset;
  log_unsynced_.reset();  // an open file keeps its room
}

bool Segment::side_files_due(std::size_t index_bytes_min) const {
  if (!side_files_exist_ || !sums_.pending.empty()) return true;
  if (IndexesWait(offset_index_, index_bytes_min)) return false;
  return !offset_index_.pending.empty() || !time_index_.pending.empty();
}

SegmentManifest Segment::Describe() const {
  const auto& position = index_.position();
  return {.base_offset = base_offset_,
          .bytes = bytes_,
          .sums = sums_.written,
          .index = offset_index_.written,
          .time_index = time_index_.written,
          .max_timestamp = position.max_timestamp,
          .offset_of_max_timestamp = position.offset_of_max_timestamp,
          .last_time_entry = last_written_time_entry_,
          .first_append_time_ms = first_append_time_ms_,
          .compaction = compaction_,
          .sparse = sparse_};
}

Status VerifyChunk(const Chunk& chunk, std::int64_t next_offset, Density density, Bytes bytes) {
  if (bytes.size() != chunk.length)
    return Fail(ErrorCode::kCorruption,
                "the file is shorter than recorded in the partition's manifest");
  const auto crc = VerifyBatches(chunk, next_offset, density, bytes);
  if ((crc ? *crc : crc32c::Value(bytes)) != chunk.data_crc)
    return Fail(ErrorCode::kCorruption, "a chunk's checksum does not match");
  return crc ? Status() : std::unexpected(crc.error());
}

SegmentDamage& Segment::NoteDamage(const Error& error) {
  if (!damage_) damage_ = std::make_unique<SegmentDamage>(SegmentDamage{.first = error});
  return *damage_;
}

bool Segment::IsDamageOfLog(Error& error) const {
  if (error.code == ErrorCode::kCorruption && replaced_end_) error.code = ErrorCode::kUnavailable;
  return error.code == ErrorCode::kCorruption;
}

void Segment::ForgetRepaired() {
  ++repairs_;
  if (damage_ && damage_->chunks.empty() && !damage_->sums && !damage_->indexes) damage_.reset();
}

Result<std::vector<Chunk>> Segment::DecodeSums(Bytes bytes) const {
  if (bytes.size() != sums_.written.bytes || crc32c::Value(bytes) != sums_.written.crc)
    return Damaged("the segment's checksums differ from the manifest", Path(SegmentFile::kSums));
  auto chunks = DecodeChunks({place_.group, base_offset_}, bytes, bytes_);
  if (!chunks) return Damaged(chunks.error().text, Path(SegmentFile::kSums));
  return chunks;
}

void Segment::LoadChunks(OpenFiles& files, Done<void> done) {
  KRONIKA_CHECK(!chunks_loaded_);
  const std::string path = Path(SegmentFile::kSums);
  auto decode = [self = shared_from_this(), done = std::move(done)](Result<Slice> read) mutable {
    if (read && self->chunks_loaded_) return done({});
    auto chunks = read ? self->DecodeSums(read->bytes()) : std::unexpected(read.error());
    if (!chunks) {
      if (self->IsDamageOfLog(chunks.error())) self->NoteDamage(chunks.error()).sums = true;
      return done(std::unexpected(std::move(chunks).error()));
    }
    self->chunks_ = std::move(*chunks);
    self->chunks_loaded_ = true;
    done({});
  };
  auto read = [self = shared_from_this(), path, decode = std::move(decode)](auto file) mutable {
    if (!file) {
      return decode(
          file.error().code == ErrorCode::kNotFound
              ? Result<Slice>(
                    Damaged("the file is listed in the partition's manifest, but is missing", path))
              : Result<Slice>(std::unexpected(file.error())));
    }
    auto held = *file;
    held->Read(0, self->sums_.written.bytes,
               [held, decode = std::move(decode)](Result<Slice> bytes) mutable {
                 decode(std::move(bytes));
               });
  };
  OpenFile(files, SegmentFile::kSums, std::move(read));
}

void Segment::ReadChunk(OpenFiles& files, std::size_t number, std::int64_t next_offset,
                        Done<Slice> done, ReadSpeed speed) {
  KRONIKA_CHECK(chunks_loaded_ && number < chunks_.size());
  auto read = [self = shared_from_this(), number, next_offset, speed,
               done = std::move(done)](Result<std::shared_ptr<File>> file) mutable {
    if (file) return self->ReadChunkFrom(*file, number, next_offset, std::move(done), speed);
    if (file.error().code == ErrorCode::kNotFound)
      file = Damaged("the file is listed in the partition's manifest, but is missing",
                     self->Path(SegmentFile::kLog));
    done(std::unexpected(self->ChunkFailed(number, std::move(file).error())));
  };
  OpenFile(files, SegmentFile::kLog, std::move(read));
}

void Segment::ReadChunkFrom(const std::shared_ptr<File>& file, std::size_t number,
                            std::int64_t next_offset, Done<Slice> done, ReadSpeed speed) {
  const Chunk chunk = chunks_[number];
  const bool sparse = sparse_;
  auto verify = [chunk, next_offset, sparse](Bytes bytes) {
    return VerifyChunk(chunk, next_offset, sparse ? Density::kSparse : Density::kDense, bytes);
  };
  auto verified = [self = shared_from_this(), file, chunk, number, next_offset, sparse, speed,
                   repairs = repairs_, done = std::move(done)](Result<Slice> read) mutable {
    if (read) return done(std::move(read));
    if (read.error().code == ErrorCode::kCorruption) {
      if (repairs != self->repairs_ || sparse != self->sparse_)
        return self->ReadChunkFrom(file, number, next_offset, std::move(done), speed);
      read = Damaged(read.error().text + " at position " + std::to_string(chunk.position),
                     self->Path(SegmentFile::kLog));
    }
    done(std::unexpected(self->ChunkFailed(number, std::move(read).error())));
  };
  file->ReadChecked(chunk.position, chunk.length, speed, verify, std::move(verified));
}

Error Segment::ChunkFailed(std::size_t number, Error error) {
  if (IsDamageOfLog(error)) NoteDamage(error).chunks.insert(number);
  return error;
}

void Segment::Appended(const Slices& batches, std::shared_ptr<File> file) {
  KRONIKA_CHECK(chunks_loaded_ && !batches.empty());
  for (const Slice& batch : batches) batch.Prefetch();
  Chunk chunk{.position = bytes_, .data_crc = ChunkDataCrc(batches)};
  IndexBytes out;
  bool first = true;
  for (const Slice& batch : batches) {
    const auto header = ParseBatchHeader(batch.bytes());
    KRONIKA_CHECK(header.has_value());
    // A segment begins at its base, and so does its first chunk, whatever was taken there.
    if (std::exchange(first, false))
      chunk.base_offset = chunks_.empty() ? base_offset_ : header->base_offset;
    chunk.max_timestamp = std::max(chunk.max_timestamp, header->max_timestamp);
    index_.Add(*header, chunk.end_position(), out);
    chunk.length += static_cast<std::uint32_t>(batch.size());
  }
  bytes_ = chunk.end_position();
  chunks_.push_back(chunk);
  sums_.pending += EncodeChunk({place_.group, base_offset_}, chunk);
  offset_index_.pending += out.index;
  time_index_.pending += out.time_index;
  if (!log_unsynced_) unsynced_from_ = chunk.position;
  log_unsynced_ = std::move(file);
}

void Segment::FinishTimeIndex() {
  IndexBytes out;
  index_.Finish(out);
  time_index_.pending += out.time_index;
}

void Segment::ResetIndexes() {
  index_ = IndexBuilder(base_offset_, place_.index_interval_bytes, {});
  offset_index_ = {};
  time_index_ = {};
  last_written_time_entry_ = kNoTimestamp;
}

void Segment::IndexAgain(const Slice& chunk_bytes, std::uint32_t position) {
  IndexBytes out;
  for (std::size_t at = 0; at < chunk_bytes.size();) {
    const auto header = ParseBatchHeader(chunk_bytes.bytes().subspan(at));
    KRONIKA_CHECK(header.has_value(), "the chunk was verified");
    index_.Add(*header, position + static_cast<std::uint32_t>(at), out);
    at += header->total_bytes;
  }
  offset_index_.pending += out.index;
  time_index_.pending += out.time_index;
}

void Segment::IndexDamaged(const Chunk& chunk) {
  BatchHeader header{};
  header.base_offset = chunk.base_offset;
  header.max_timestamp = chunk.max_timestamp;
  header.total_bytes = chunk.length;
  IndexBytes out;
  index_.Add(header, chunk.position, out);
  offset_index_.pending += out.index;
  time_index_.pending += out.time_index;
}

void Segment::WriteSideFile(OpenFiles& files, SegmentFile file, bool appends, Done<void> done) {
  auto write = [self = shared_from_this(), file, appends,
                done = std::move(done)](auto opened) mutable {
    if (!opened && (file == SegmentFile::kSums || opened.error().code != ErrorCode::kNotFound))
      return done(std::unexpected(std::move(opened).error()));
    if (!appends) return done({});
    const Slice bytes = Slice::CopyOf(std::exchange(self->side(file).pending, {}));
    if (!opened) {  // invariant 5
      self->SideFileWritten(file, bytes, nullptr);
      return done({});
    }
    const std::uint32_t position = self->side(file).written.bytes;
    auto written = [self, file, bytes, held = *opened,
                    done = std::move(done)](Status status) mutable {
      if (status) self->SideFileWritten(file, bytes, std::move(held));
      done(std::move(status));
    };
    (*opened)->Write(position, {bytes}, Durability::kBuffered, std::move(written));
  };
  if (side_files_exist_) {
    OpenFile(files, file, std::move(write));
  } else {
    files.Create(Path(file), std::move(write));
  }
}

void Segment::SideFileWritten(SegmentFile file, const Slice& bytes, std::shared_ptr<File> opened) {
  FilePrefix& prefix = side(file).written;
  prefix.bytes += static_cast<std::uint32_t>(bytes.size());
  prefix.crc = crc32c::Extend(prefix.crc, bytes.bytes());
  if (file == SegmentFile::kTimeIndex) last_written_time_entry_ = index_.position().last_time_entry;
  if (file == SegmentFile::kSums) {
    sums_unsynced_ = std::move(opened);
  } else {
    indexes_unsynced_ = true;
  }
}

void Segment::WriteSideFiles(OpenFiles& files, Done<void> done, std::size_t index_bytes_min) {
  std::vector<Step> steps;
  for (SegmentFile file : kSideFiles) {
    const bool appends = file == SegmentFile::kSums || !IndexesWait(offset_index_, index_bytes_min);
    if (side_files_exist_ && (!appends || side(file).pending.empty())) continue;
    steps.emplace_back([self = shared_from_this(), &files, file, appends](Done<void> next) {
      self->WriteSideFile(files, file, appends, std::move(next));
    });
  }
  KRONIKA_CHECK(!steps.empty(), "only if side_files_due()");
  RunSideBySide(std::move(steps),
                [self = shared_from_this(), done = std::move(done)](Status status) mutable {
                  if (status) self->side_files_exist_ = true;
                  done(std::move(status));
                });
}

Status Segment::NoteIfIndexIsLost(const Error& error) {
  if (error.code != ErrorCode::kNotFound) return std::unexpected(error);
  NoteDamage({ErrorCode::kCorruption, "the index is missing", error.where}).indexes = true;
  return {};
}

void Segment::SyncIndex(OpenFiles& files, SegmentFile index, Done<void> done) {
  auto self = shared_from_this();
  OpenFile(files, index, [self, &files, index, done = std::move(done)](auto file) mutable {
    if (!file) return done(self->NoteIfIndexIsLost(file.error()));
    auto held = *file;
    held->Sync([self, &files, index, held, done = std::move(done)](const Status& synced) mutable {
      if (synced) return done({});
      files.Forget(self->Path(index));
      // A repair renames a synced file over this one, whose own sync may then fail.
      if (self->damage_ && self->damage_->indexes) return done({});
      // So does that of a deleted file. If it is still there, the disk has failed.
      self->OpenFile(files, index,
                     [self, synced, done = std::move(done)](const auto& again) mutable {
                       done(again ? synced : self->NoteIfIndexIsLost(again.error()));
                     });
    });
  });
}

void Segment::Sync(OpenFiles& files, bool indexes, Callback<void> done) {
  std::vector<Step> steps;
  auto self = shared_from_this();
  for (auto slot : {&Segment::log_unsynced_, &Segment::sums_unsynced_}) {
    if (!((*this).*slot)) continue;
    steps.push_back([self, slot](Done<void> next) {
      auto file = (*self).*slot;
      file->Sync([self, slot, file, next = std::move(next)](Status status) mutable {
        if (!((*self).*slot)) return next({});  // abandoned: the sync of a removed file fails
        // A file is let go of only when its sync came back well.
        if (status) ((*self).*slot).reset();
        next(std::move(status));
      });
    });
  }
  for (SegmentFile index : {SegmentFile::kIndex, SegmentFile::kTimeIndex}) {
    if (!indexes || !indexes_unsynced_) continue;
    steps.push_back(
        [self, &files, index](Done<void> next) { self->SyncIndex(files, index, std::move(next)); });
  }
  // Only indexes were made again, and those are not synced while the segment grows.
  if (steps.empty()) return done({});
  RunSideBySide(std::move(steps), [self, indexes, done = std::move(done)](Status status) mutable {
    if (status && indexes) self->indexes_unsynced_ = false;
    done(std::move(status));
  });
}

}  // namespace kronika::wal
