// See payload_reader.h.
#include "wal/journal/payload_reader.h"

#include <fmt/format.h>

#include "base/crc32c.h"
#include "wal/journal/room.h"

namespace kronika::wal {
namespace {

class PayloadReading : public std::enable_shared_from_this<PayloadReading> {
 public:
  PayloadReading(Files& segments, Lifetime::Watch owner, std::vector<JournalEntry> entries,
                 Done<std::vector<JournalEntry>> done)
      : segments_(segments),
        owner_(std::move(owner)),
        entries_(std::move(entries)),
        done_(std::move(done)) {}

  void ReadNext() {
    if (owner_.ended()) return;
    while (next_ < entries_.size() && !entries_[next_].reference) ++next_;
    if (next_ == entries_.size()) return done_(std::move(entries_));
    if (!file_ || path_ != next().path) return Open();
    const std::size_t wanted = AdjacentBytes();
    file_->Read(next().position, wanted,
                [self = shared_from_this(), wanted](const Result<Slice>& read) {
                  // No damage: the disk may work again at the next start.
                  if (!read) return self->done_(std::unexpected(read.error()));
                  self->Take(*read, wanted);
                });
  }

 private:
  const PayloadReference& next() const { return *entries_[next_].reference; }

  void Open() {
    path_ = next().path;
    segments_.Open(path_, {}, [self = shared_from_this()](Result<std::unique_ptr<File>> file) {
      if (!file && file.error().code == ErrorCode::kNotFound) return self->Damaged("is missing");
      if (!file) return self->done_(std::unexpected(std::move(file).error()));
      self->file_ = std::move(*file);
      self->ReadNext();
    });
  }

  std::size_t AdjacentBytes() const {
    std::size_t bytes = 0;
    for (std::size_t i = next_; i < entries_.size() && bytes < kReadRunBytesMax; ++i) {
      const auto& reference = entries_[i].reference;
      if (!reference || reference->position != next().position + bytes || reference->path != path_)
        break;
      bytes += reference->bytes;
    }
    return bytes;
  }

  void Take(const Slice& read, std::size_t wanted) {
    for (std::size_t at = 0; at < wanted; ++next_) {
      if (at + next().bytes > read.size()) return Damaged("is truncated");
      Slice payload = read.Sub(at, next().bytes);
      if (crc32c::Value(payload.bytes()) != next().crc) return Damaged("has a wrong checksum");
      at += payload.size();
      entries_[next_].payload = std::move(payload);
    }
    ReadNext();
  }

  void Damaged(std::string_view how) {
    done_(Fail(ErrorCode::kCorruption,
               fmt::format("the batch of entry {} at position {} {}", entries_[next_].index.value,
                           next().position, how),
               path_));
  }

  Files& segments_;
  const Lifetime::Watch owner_;
  std::vector<JournalEntry> entries_;
  Done<std::vector<JournalEntry>> done_;
  std::size_t next_ = 0;
  std::string path_;
  std::unique_ptr<File> file_;
};

}  // namespace

void ReadPayloads(Files& segments, Lifetime::Watch owner, std::vector<JournalEntry> entries,
                  Callback<std::vector<JournalEntry>> done) {
  std::make_shared<PayloadReading>(segments, std::move(owner), std::move(entries), std::move(done))
      ->ReadNext();
}

}  // namespace kronika::wal
