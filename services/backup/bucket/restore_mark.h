// RestoreMark: the kronika.restore of a topic that comes from uploads. It names each partition's
// last extent, so that a restore goes on with the same logs although the source has uploaded more.
//
//   <id of the source's topic>.<"adopt" or "copy">.<Base64 of three bytes for each partition>
//
// Pure. A config is too short for more than 8,000 partitions; their mark has only a sum.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "wal/remote/object_names.h"

namespace kronika::backup {

// Tells an extent from the few that follow it.
using ExtentPin = std::uint32_t;
inline constexpr ExtentPin kNoExtent = 0;
ExtentPin PinOf(const wal::ExtentName& name);

struct RestoreMark {
  Uuid topic;
  bool copies = false;
  std::vector<ExtentPin> pins = {};
  bool operator==(const RestoreMark&) const = default;

  std::string ToString() const;
  // None: it is a backup's mark, or has only a sum.
  static std::optional<RestoreMark> Parse(std::string_view text);
};

}  // namespace kronika::backup
