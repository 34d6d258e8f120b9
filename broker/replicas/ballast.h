// Ballast: a file that holds some room on the data directory's disk and gives it back when there is
// none. What frees a full disk has to be written first: a manifest without the deleted segments.
//
//   free < a quarter of it ──▶ cut by half, down to a rest
//   free >= the reserve, it, and an eighth ──▶ made again
//
// A program that has filled the disk also takes what is given back, as long as it runs. So the cuts
// come after growing pauses: one that comes after its end lets the broker free its own files.
//
// On the main loop. The rest is for a start on a full disk: the process removes the file then,
// before anything else.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string_view>

#include "base/disk/files.h"
#include "base/lifetime.h"
#include "base/log.h"

namespace kronika::broker {

inline constexpr std::string_view kBallastFile = "room.reserved";

class Ballast {
 public:
  // `files` are those of the whole data directory; 0 bytes: there is none.
  Ballast(Files& files, Log& log, std::uint64_t bytes, std::uint64_t reserve_bytes)
      : files_(files), log_(log), bytes_(bytes), reserve_bytes_(reserve_bytes) {}

  static constexpr std::uint64_t kRestBytes = std::uint64_t{1} << 20;

  // An eighth of disk_reserve_bytes, and no more than 64 MiB.
  static std::uint64_t BytesFor(std::uint64_t reserve_bytes) {
    constexpr std::uint64_t kMost = std::uint64_t{64} << 20;
    return std::min(reserve_bytes / 8, kMost) / kBlockBytes * kBlockBytes;
  }

  // Once a second.
  void OnFree(std::uint64_t free_bytes);

 private:
  enum class State : std::uint8_t { kUnknown, kBusy, kKnown };
  void Find();
  void Make();
  void Write(std::shared_ptr<File> file, std::uint64_t written);
  void Made(Status status);
  void GiveBack();

  Files& files_;
  Log& log_;
  const std::uint64_t bytes_;
  const std::uint64_t reserve_bytes_;
  State state_ = State::kUnknown;
  std::uint64_t held_bytes_ = 0;
  std::uint64_t pause_seconds_ = 0;  // between the last cut and the next
  std::uint64_t seconds_since_cut_ = 0;
  std::uint64_t seconds_until_retry_ = 0;  // after it could not be made
  bool has_zeros_ = false;  // as earlier releases wrote it; it is replaced when there is room
  Lifetime lifetime_;
};

}  // namespace kronika::broker
