// See ballast.h.
#include "broker/replicas/ballast.h"

#include <cstring>
#include <string>
#include <utility>

#include "base/rng.h"

namespace kronika::broker {
namespace {

constexpr std::uint64_t kChunkBytes = std::uint64_t{1} << 20;
constexpr std::uint64_t kFirstCutPauseSeconds = 15;

std::string Path() {
  return std::string(kBallastFile);
}

// Under this name it is not whole yet.
std::string TemporaryPath() {
  return Path() + ".tmp";
}

// A file system can neither compress these nor share them between chunks.
Slice RandomChunk(std::uint64_t position, std::uint64_t bytes) {
  Slice out = Slice::Allocate(bytes, kBlockBytes);
  std::byte* const data = out.mutable_bytes().data();
  SeededRng rng(position);
  for (std::uint64_t at = 0; at + sizeof(std::uint64_t) <= bytes; at += sizeof(std::uint64_t)) {
    const std::uint64_t word = rng.Next();
    std::memcpy(data + at, &word, sizeof(word));
  }
  return out;
}

}  // namespace

void Ballast::OnFree(std::uint64_t free_bytes) {
  if (bytes_ == 0) return;
  if (state_ == State::kUnknown) return Find();
  if (state_ == State::kBusy) return;
  const bool may_cut = ++seconds_since_cut_ >= pause_seconds_ && held_bytes_ > kRestBytes;
  if (may_cut && free_bytes < bytes_ / 4) return GiveBack();
  const std::uint64_t enough = reserve_bytes_ + reserve_bytes_ / 8 + bytes_;
  const bool is_due = held_bytes_ != bytes_ || has_zeros_;
  if (seconds_until_retry_ > 0) --seconds_until_retry_;
  if (is_due && free_bytes >= enough && seconds_until_retry_ == 0) Make();
}

void Ballast::Find() {
  state_ = State::kBusy;
  files_.Open(Path(), {}, lifetime_.Guard([this](Result<std::unique_ptr<File>> file) {
    state_ = State::kKnown;
    held_bytes_ = file ? (*file)->Size() : 0;
    if (!file) return;
    const std::shared_ptr<File> held = std::move(*file);
    held->Read(0, kBlockBytes, lifetime_.Guard([this, held](const Result<Slice>& first) {
      has_zeros_ = first && first->text().find_first_not_of('\0') == std::string_view::npos;
    }));
  }));
}

void Ballast::Make() {
  state_ = State::kBusy;
  // A crash may have left a part.
  files_.Remove(TemporaryPath(), lifetime_.Guard([this](const Status&) {
    files_.Create(TemporaryPath(), {}, lifetime_.Guard([this](Result<std::unique_ptr<File>> file) {
      if (!file) return Made(std::unexpected(file.error()));
      Write(std::move(*file), 0);
    }));
  }));
}

void Ballast::Write(std::shared_ptr<File> file, std::uint64_t written) {
  if (written == bytes_) {
    File& whole = *file;
    return whole.Sync(lifetime_.Guard([this, file](Status synced) {
      if (!synced) return Made(std::move(synced));
      files_.Rename(TemporaryPath(), Path(),
                    lifetime_.Guard([this](Status renamed) { Made(std::move(renamed)); }));
    }));
  }
  Slice chunk = RandomChunk(written, std::min(kChunkBytes, bytes_ - written));
  const std::uint64_t next = written + chunk.size();
  // Synced, so that each chunk is an extent of its own: btrfs frees only whole ones.
  File& part = *file;
  part.Write(written, {std::move(chunk)}, Durability::kSynced,
             lifetime_.Guard([this, file, next](Status status) {
               status ? Write(file, next) : Made(std::move(status));
             }));
}

void Ballast::Made(Status status) {
  if (status) {
    state_ = State::kKnown;
    held_bytes_ = bytes_;
    pause_seconds_ = 0;
    has_zeros_ = false;
    return;
  }
  log_.Warn(
      "cannot allocate the emergency reserve of disk space in the data directory: {}; it will be "
      "retried",
      status.error().Describe());
  // Under a quota the disk seems to have room, and each attempt takes what is left of it.
  if (status.error().code == ErrorCode::kNoSpace) seconds_until_retry_ = 60;
  files_.Remove(TemporaryPath(),
                lifetime_.Guard([this](const Status&) { state_ = State::kUnknown; }));
}

void Ballast::GiveBack() {
  state_ = State::kBusy;
  const std::uint64_t kept = std::max(kRestBytes, held_bytes_ / 2 / kChunkBytes * kChunkBytes);
  log_.Warn(
      "the data directory's disk is full: released {} bytes of the emergency reserve; free disk "
      "space now",
      held_bytes_ - kept);
  held_bytes_ = kept;
  seconds_since_cut_ = 0;
  pause_seconds_ = std::max(kFirstCutPauseSeconds, 4 * pause_seconds_);
  files_.Open(Path(), {}, lifetime_.Guard([this](Result<std::unique_ptr<File>> file) {
    state_ = State::kKnown;
    if (!file) return;
    const std::shared_ptr<File> held = std::move(*file);
    held->Truncate(held_bytes_, [held](const Status&) {});
  }));
}

}  // namespace kronika::broker
