// Segment: one .log file and its side files, as far as they are known and written.
//
// Used from the partition's loop; shared with the operations under way on it.
// 1. `bytes` and `chunks` describe what was written (and, after a restart, what the manifest
//    names); nothing of the file beyond is looked at.
// 2. Side files (.sums, .index, .timeindex) are kept as bytes to append and written at a checkpoint
//    or close, because before that no manifest names what they describe. A few index entries
//    may wait for a later checkpoint; a restart forgets them, which leaves the indexes sparser.
// 3. A file that was written and not synced is held open.
// 4. A segment that a compaction made is found under the name of that compaction, else under
//    Kafka's; the rename is atomic and comes when no reader uses the files of Kafka's name any
//    more. A reader holds the segment, so its files stay.
// 5. A deleted index fails no write and no sync. The manifest describes it as if it were there, so
//    a start or a scrub finds the loss; it is also noted as damage when the segment ends.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/disk/files.h"
#include "wal/log/segment/chunk_sums.h"
#include "wal/log/segment/index_builder.h"
#include "wal/log/segment/manifest.h"
#include "wal/log/segment/names.h"
#include "wal/log/segment/open_files.h"

namespace kronika::wal {

// The bytes of a side file: how much is written, and what comes behind it.
struct SideFile {
  FilePrefix written;
  std::string pending;
};

// What reads found wrong in a segment's files, until it is repaired (repair.h).
struct SegmentDamage {
  Error first;
  std::set<std::size_t> chunks = {};  // by number
  bool sums = false;
  bool indexes = false;
};

class Segment : public std::enable_shared_from_this<Segment> {
 public:
  struct Place {
    std::string directory;
    GroupId group;
    std::uint32_t index_interval_bytes = 4096;
  };
  // As the manifest says; its chunks are loaded when first needed.
  Segment(Place place, const SegmentManifest& manifest);
  // New and empty; `compaction` is the number of the one that makes it, 0 for none.
  Segment(Place place, std::int64_t base_offset, std::int64_t first_append_time_ms,
          std::uint32_t compaction = 0);

  std::int64_t base_offset() const { return base_offset_; }
  std::uint32_t bytes() const { return bytes_; }
  std::int64_t max_timestamp() const { return index_.position().max_timestamp; }
  std::int64_t first_append_time_ms() const { return first_append_time_ms_; }
  // Of its last batch; in no manifest, so it is known only if that was written in this life.
  const std::optional<std::int64_t>& last_append_time_ms() const { return last_append_time_ms_; }
  void SetLastAppendTime(std::int64_t ms) { last_append_time_ms_ = ms; }
  bool chunks_loaded() const { return chunks_loaded_; }
  const std::vector<Chunk>& chunks() const { return chunks_; }
  std::string Path(SegmentFile file) const;
  // Its files have Kafka's names. At first unknown after a restart, and false.
  bool has_final_names() const { return has_final_names_; }
  void SetFinalNames() { has_final_names_ = true; }
  std::string FinalPath(SegmentFile file) const;
  // The number of the compaction that made it; 0: none.
  std::uint32_t compaction() const { return compaction_; }
  // Batches may be missing between others.
  bool sparse() const { return sparse_; }
  void MarkSparse() { sparse_ = true; }
  // Of a new one that is copied from batches which no compaction has touched.
  void MarkDense() { sparse_ = false; }
  // Null: none is known.
  SegmentDamage* damage() { return damage_.get(); }
  SegmentDamage& NoteDamage(const Error& error);
  // Counts a repair, and forgets the damage if nothing is left of it.
  void ForgetRepaired();
  // A read that meets damage is done again if this has grown meanwhile: its bytes may be old.
  std::uint32_t repairs() const { return repairs_; }
  // Replaced by a compaction; it ended at that offset.
  const std::optional<std::int64_t>& replaced_end() const { return replaced_end_; }
  void SetReplaced(std::int64_t end_offset) { replaced_end_ = end_offset; }
  // Its records up to its end are deleted, and its .log is about to be removed (early_removal.h).
  // That is not synced any more, and a failed read of it is no damage.
  void Abandon(std::int64_t end_offset);
  bool is_abandoned() const { return is_abandoned_; }
  // What decides how much of it a full disk may free early (early_removal.h).
  struct RemovalState {
    bool ends_a_manifest = false;
    bool was_written_ahead = false;  // the journal may refer to bytes beyond `stored_bytes`
    bool was_stored = false;  // a manifest that names it was made durable since the log was opened
    std::uint32_t stored_bytes = 0;  // the stored manifest covers at least so much of the .log
    std::uint32_t hole_bytes = 0;    // punched at the front of the .log by this process
  };
  RemovalState& removal() { return removal_; }
  const RemovalState& removal() const { return removal_; }
  // As of the last WriteSideFiles(), which nothing was appended since.
  SegmentManifest Describe() const;
  // The .log or the .sums is written and not synced.
  bool dirty() const { return log_unsynced_ || sums_unsynced_; }
  std::uint32_t unsynced_bytes() const { return log_unsynced_ ? bytes_ - unsynced_from_ : 0; }
  bool indexes_unsynced() const { return indexes_unsynced_; }
  // An earlier life may have left them in the page cache alone.
  void MarkIndexesUnsynced() { indexes_unsynced_ = true; }
  // The indexes count only if the .index has `index_bytes_min` pending.
  bool side_files_due(std::size_t index_bytes_min = 0) const;

  // Reads and checks the entries of `.sums`; nothing if they are there. kCorruption.
  void LoadChunks(OpenFiles& files, Done<void> done);
  // What LoadChunks makes of the file's `bytes`. kCorruption.
  Result<std::vector<Chunk>> DecodeSums(Bytes bytes) const;
  // Chunk `number` with its sum, batches and offsets checked; it ends at `next_offset`.
  // kCorruption.
  void ReadChunk(OpenFiles& files, std::size_t number, std::int64_t next_offset, Done<Slice> done,
                 ReadSpeed speed = ReadSpeed::kFull);

  // A chunk of `batches` was written by `file` at bytes(); null: the file is synced up to the
  // end of it. Chunks are loaded.
  void Appended(const Slices& batches, std::shared_ptr<File> file);
  // The segment takes no more: the last entry of its .timeindex.
  void FinishTimeIndex();
  // Appends what is due to the side files; creates them if they are new.
  void WriteSideFiles(OpenFiles& files, Done<void> done, std::size_t index_bytes_min = 0);
  // `.log` and `.sums`; with `indexes` the indexes, too: once, when the segment takes no more.
  // Completes inside the call if there is nothing to sync.
  void Sync(OpenFiles& files, bool indexes, Callback<void> done);

  // The indexes as they were read from disk do not match the manifest: they are made again from
  // `batches` on.
  void ResetIndexes();
  void IndexAgain(const Slice& chunk_bytes, std::uint32_t position);
  // In its place for a chunk that cannot be read: its sums tell the first offset and largest time.
  void IndexDamaged(const Chunk& chunk);
  SideFile& side(SegmentFile file);

 private:
  // That of a segment which has left the log is not the log's, and becomes kUnavailable.
  bool IsDamageOfLog(Error& error) const;
  void OpenFile(OpenFiles& files, SegmentFile file, Done<std::shared_ptr<File>> done);
  void ReadChunkFrom(const std::shared_ptr<File>& file, std::size_t number,
                     std::int64_t next_offset, Done<Slice> done, ReadSpeed speed);
  Error ChunkFailed(std::size_t number, Error error);
  void WriteSideFile(OpenFiles& files, SegmentFile file, bool appends, Done<void> done);
  void SyncIndex(OpenFiles& files, SegmentFile index, Done<void> done);
  // Success if `error` of opening an index says that it is gone.
  Status NoteIfIndexIsLost(const Error& error);
  void SideFileWritten(SegmentFile file, const Slice& bytes, std::shared_ptr<File> opened);

  Place place_;
  std::int64_t base_offset_;
  std::uint32_t bytes_ = 0;
  RemovalState removal_;
  std::uint32_t unsynced_from_ = 0;
  std::int64_t first_append_time_ms_ = 0;
  std::optional<std::int64_t> last_append_time_ms_;
  std::vector<Chunk> chunks_;
  bool chunks_loaded_ = false;
  SideFile sums_, offset_index_, time_index_;
  IndexBuilder index_;
  std::int64_t last_written_time_entry_ = index_.position().last_time_entry;
  bool side_files_exist_ = false;
  std::shared_ptr<File> log_unsynced_, sums_unsynced_;
  bool indexes_unsynced_ = false;
  std::uint32_t compaction_ = 0;
  std::uint32_t repairs_ = 0;
  bool sparse_ = false;
  bool has_final_names_ = true;
  bool is_abandoned_ = false;
  std::optional<std::int64_t> replaced_end_;
  std::unique_ptr<SegmentDamage> damage_;
};

enum class Density : std::uint8_t { kDense, kSparse };
// The chunk's batches as the sum and the offsets say: one behind the other without a gap, or, where
// compaction took some, in order. kCorruption otherwise.
Status VerifyChunk(const Chunk& chunk, std::int64_t next_offset, Density density, Bytes bytes);

}  // namespace kronika::wal
