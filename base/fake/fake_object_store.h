// A bucket in memory, whose calls take a random time, overtake each other and fail as told.
//
// A FakeBucket outlives the brokers. A FakeObjectStore is one broker's way to it, for one life. A
// call that has left takes effect even if its broker is gone by then.
#pragma once

#include <functional>
#include <map>

#include "base/lifetime.h"
#include "base/loop.h"
#include "base/objects/object_store.h"
#include "base/rng.h"

namespace kronika {

struct BucketFaults {
  Duration delay_max = std::chrono::milliseconds(5);
  Duration deadline = std::chrono::seconds(2);  // a slower call takes effect after it has failed
  Duration listing_lag = {};                    // until a new object is listed
  // Chances for each call.
  double lost_request = 0;
  double lost_answer = 0;
  double damaged_read = 0;
};

struct FakeBucket {
  struct Object {
    std::string bytes;
    Instant listed_from = {};
  };

  Loop& loop;  // the store's own, which no broker's death stops
  Rng& rng;
  BucketFaults faults = {};
  std::map<std::string, Object> objects = {};
  // Called before a Put or Delete takes effect.
  std::function<void(ObjectCall, const std::string& key)> on_change = nullptr;
};

class FakeObjectStore final : public ObjectStore {
 public:
  FakeObjectStore(FakeBucket& bucket, Loop& loop) : bucket_(bucket), loop_(loop) {}

  void Put(std::string key, Slices body, Done<void> done) override;
  void Get(std::string key, ByteRange range, Done<Slice> done) override;
  void List(ListRequest request, Done<ObjectPage> done) override;
  void Delete(std::string key, Done<void> done) override;
  const std::string& location() const override { return location_; }
  ObjectCallCounts counts(ObjectCall call) const override {
    return counts_[std::to_underlying(call)];
  }

 private:
  template <class T>
  void Send(ObjectCall call, std::uint64_t bytes, std::function<Result<T>()> effect, Done<T> done);

  FakeBucket& bucket_;
  Loop& loop_;
  const std::string location_ = "s3://fake";
  std::array<ObjectCallCounts, kObjectCallNames.size()> counts_{};
  Lifetime lifetime_;
};

}  // namespace kronika
