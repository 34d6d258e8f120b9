// ObjectStore: the objects below one prefix of a bucket. Real: s3_store; in tests and the
// simulator: fake_object_store.
//
// Called on one loop. It never blocks, and completes on that loop, never inside the call. A store
// that is destroyed completes nothing any more.
// 1. Keys are relative to the prefix, and have only letters, digits and "/_.-".
// 2. Every call ends within a deadline, its retries included. A Put or Delete that failed may have
//    taken effect, or may still do so.
// 3. A Put succeeds only after the store has verified the body's checksum.
// 4. What Get returns is not checked: the caller has sums of its own.
// 5. A listing may lack a new object, and may still have a deleted one.
// 6. Puts do not hold up the other calls.
//
// Errors: kNotFound (only of Get: the bucket has no such key), kDenied (keys or rights),
// kInvalidArgument (no such bucket, a bad key), kCorruption (a range beyond the object's end, an
// answer that cannot be read), kTimedOut and kUnavailable.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/buffer.h"
#include "base/result.h"

namespace kronika {

// Never empty. Every Get has one, so no answer is larger than its caller expects.
struct ByteRange {
  std::uint64_t position = 0;
  std::uint64_t bytes = 0;
};

struct ListRequest {
  std::string prefix;
  std::string start_after = {};
  std::uint32_t keys_max = 1000;  // at most 1,000
};

struct ListedObject {
  std::string key;
  std::uint64_t bytes = 0;
  bool operator==(const ListedObject&) const = default;
};

struct ObjectPage {
  std::vector<ListedObject> objects;  // ascending by the bytes of their keys
  bool truncated = false;             // more follow behind the last one; never without objects
};

enum class ObjectCall : std::uint8_t { kPut, kGet, kList, kDelete };
inline constexpr std::array<std::string_view, 4> kObjectCallNames = {"put", "get", "list",
                                                                     "delete"};

struct ObjectCallCounts {
  std::uint64_t requests = 0;  // as the store bills them: each retry is one
  std::uint64_t failures = 0;  // calls that ended with an error
  std::uint64_t bytes = 0;     // of the objects that were written or read
};

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;
  virtual void Put(std::string key, Slices body, Done<void> done) = 0;
  // A Put that may spread its use of processor and network over that time.
  virtual void PutPaced(std::string key, Slices body, std::chrono::nanoseconds, Done<void> done) {
    Put(std::move(key), std::move(body), std::move(done));
  }
  // Exactly the bytes of `range`.
  virtual void Get(std::string key, ByteRange range, Done<Slice> done) = 0;
  virtual void List(ListRequest request, Done<ObjectPage> done) = 0;
  // A key that does not exist is no error.
  virtual void Delete(std::string key, Done<void> done) = 0;

  // For people, such as "s3://records/production". It has no secret.
  virtual const std::string& location() const = 0;
  virtual ObjectCallCounts counts(ObjectCall call) const = 0;
};

}  // namespace kronika
