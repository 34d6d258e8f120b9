// The parts of a broker that deal with the bucket as a whole. On the broker's loop.
#pragma once

namespace kronika::broker {

struct BucketParts {};

}  // namespace kronika::broker
