// S3Client: the calls of object_store.h, blocking, with the same promises and errors.
//
// Any thread, several at once; never a loop. An error's `where` is the object's URL.
// 1. Making one reads no keys and sends nothing.
// 2. A call ends within the options' timeout, counted from `since`. It tries five times at most,
//    unless the options have `waits_out_outages`.
// 3. An attempt in which no byte moves for a quarter of that timeout is given up.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>

#include "base/objects/object_store.h"
#include "base/objects/s3_options.h"

namespace kronika {

class S3Client {
 public:
  using Clock = std::chrono::steady_clock;

  // `options` are from CompleteS3Options().
  explicit S3Client(S3Options options);
  ~S3Client();

  // Its work is paced to end `spread` after `since`, but within a sixth of the timeout.
  Status Put(std::string_view key, const Slices& body, Clock::time_point since = Clock::now(),
             Clock::duration spread = {});
  Result<Slice> Get(std::string_view key, ByteRange range, Clock::time_point since = Clock::now());
  Result<ObjectPage> List(const ListRequest& request, Clock::time_point since = Clock::now());
  Status Delete(std::string_view key, Clock::time_point since = Clock::now());

  // Sends an object with the checksums of another. kCorruption: the store has taken it.
  Status CheckThatDamageIsRefused(std::string_view key);
  // All calls end at once with kShutdown, also later ones.
  void Abort();

  const std::string& location() const { return location_; }
  ObjectCallCounts counts(ObjectCall call) const;

 private:
  struct Shared;
  class Call;

  const std::string location_;
  const std::unique_ptr<Shared> shared_;
};

}  // namespace kronika
