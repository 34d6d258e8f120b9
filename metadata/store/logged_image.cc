// See logged_image.h.
#include "metadata/store/logged_image.h"

#include <utility>

#include "metadata/store/codec.h"

namespace kronika::metadata {

ImagePtr WithEntries(ImagePtr image, std::span<const raft::Entry> entries) {
  for (const raft::Entry& entry : entries) {
    if (entry.index <= image->applied) continue;
    auto next = WithApplied(*image, entry.index);
    if (entry.type == raft::EntryType::kData) {
      if (const auto records = DecodeRecords(entry.payload.bytes()))
        next = Apply(*image, entry.index, *records).value_or(next);
    }
    image = std::move(next);
  }
  return image;
}

}  // namespace kronika::metadata
