// See ballast.h.
#include "broker/replicas/ballast.h"

#include <cstring>
#include <string>
#include <utility>

#include "base/planted.h"

namespace kronika::broker {
namespace {

constexpr std::uint64_t kChunkBytes = std::uint64_t{1} << 20;

std::string Path() {
  return std::string(kBallastFile);
}

// Under this name it is not whole yet.
std::string TemporaryPath() {
  return Path() + ".tmp";
}

}  // namespace

void Ballast::OnFree(std::uint64_t free_bytes) {
  if (bytes_ == 0 || KRONIKA_PLANTED("no-ballast")) return;
  if (state_ == State::kUnknown) return Find();
  if (state_ == State::kThere && free_bytes < bytes_ / 4) return GiveBack();
  const std::uint64_t enough = reserve_bytes_ + reserve_bytes_ / 8 + bytes_;
  if (state_ == State::kMissing && free_bytes >= enough) Make();
}

void Ballast::Find() {
  state_ = State::kBusy;
  files_.Open(Path(), {}, lifetime_.Guard([this](Result<std::unique_ptr<File>> file) {
    // If there is none, the rest, or one of another disk_reserve_bytes, a new one takes its place.
    state_ = file && (*file)->Size() == bytes_ ? State::kThere : State::kMissing;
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
  Slice zeros = Slice::Allocate(std::min(kChunkBytes, bytes_ - written), kBlockBytes);
  std::memset(zeros.mutable_bytes().data(), 0, zeros.size());
  const std::uint64_t next = written + zeros.size();
  File& part = *file;
  part.Write(written, {std::move(zeros)}, Durability::kBuffered,
             lifetime_.Guard([this, file, next](Status status) {
               status ? Write(file, next) : Made(std::move(status));
             }));
}

void Ballast::Made(Status status) {
  if (status) {
    state_ = State::kThere;
    return;
  }
  log_.Warn("no room can be held on the data directory's disk: {}", status.error().Describe());
  files_.Remove(TemporaryPath(),
                lifetime_.Guard([this](const Status&) { state_ = State::kMissing; }));
}

void Ballast::GiveBack() {
  state_ = State::kBusy;
  log_.Warn("the data directory's disk is full: {} bytes that were held for this are free now",
            bytes_);
  files_.Open(Path(), {}, lifetime_.Guard([this](Result<std::unique_ptr<File>> file) {
    state_ = State::kMissing;
    if (!file) return;
    const std::shared_ptr<File> held = std::move(*file);
    held->Truncate(std::min(kRestBytes, bytes_), [held](const Status&) {});
  }));
}

}  // namespace kronika::broker
