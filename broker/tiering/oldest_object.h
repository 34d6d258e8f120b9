// Finds where the objects of a partition's folder begin, without a listing from the folder's start:
// in a versioned bucket that would pass a delete marker for every object that ever was.
//
// On the shard's loop. Objects are deleted in the order of their keys, so those that are left have
// no gap. The search goes back from a key, some hundred extents at a time by what their trailers
// say, until a step brings no earlier object.
#pragma once

#include <string>

#include "base/objects/object_store.h"
#include "wal/remote/object_names.h"

namespace kronika::broker {

// A ListRequest::start_after for the extents that end at this offset or later, and for later
// chains.
std::string KeyBefore(const wal::RemoteFolder& folder, std::uint32_t chain,
                      std::int64_t end_offset);

// Gives a start_after that passes over no object; an empty one where the trailers do not tell.
void FindOldestObject(ObjectStore& store, const wal::RemoteFolder& folder, std::string from,
                      Done<std::string> done);

}  // namespace kronika::broker
