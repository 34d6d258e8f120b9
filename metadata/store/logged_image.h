// The image that a metadata log amounts to, including the entries that are not known as committed.
//
// Pure; any thread.
#pragma once

#include <span>

#include "metadata/image/image.h"
#include "raft/core/node.h"

namespace kronika::metadata {

// Skips the entries that `image` has. One that does not apply is void here as everywhere.
ImagePtr WithEntries(ImagePtr image, std::span<const raft::Entry> entries);

}  // namespace kronika::metadata
