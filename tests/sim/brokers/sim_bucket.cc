// See sim_bucket.h.
#include "tests/sim/brokers/sim_bucket.h"

#include <utility>

#include "base/bytes.h"
#include "base/crc32c.h"

namespace kronika::sim {
namespace {

class WatchedStore final : public ObjectStore {
 public:
  WatchedStore(SimBucket& bucket, Loop& loop, const bool& is_cut_off)
      : bucket_(bucket),
        store_(bucket.fake, loop),
        unreachable_(bucket.unreachable, loop),
        is_cut_off_(is_cut_off) {}

  void Put(std::string key, Slices body, Done<void> done) override {
    bucket_.on_request(ObjectCall::kPut, key);
    target().Put(std::move(key), std::move(body), std::move(done));
  }
  void Get(std::string key, ByteRange range, Done<Slice> done) override {
    bucket_.on_request(ObjectCall::kGet, key);
    if (bucket_.missing_class == crc32c::Value(AsBytes(key)) % SimBucket::kKeyClasses)
      key += ".missing";
    target().Get(std::move(key), range, std::move(done));
  }
  void List(ListRequest request, Done<ObjectPage> done) override {
    target().List(std::move(request), std::move(done));
  }
  void Delete(std::string key, Done<void> done) override {
    bucket_.on_request(ObjectCall::kDelete, key);
    target().Delete(std::move(key), std::move(done));
  }
  const std::string& location() const override { return store_.location(); }
  ObjectCallCounts counts(ObjectCall call) const override { return store_.counts(call); }

 private:
  FakeObjectStore& target() { return is_cut_off_ ? unreachable_ : store_; }

  SimBucket& bucket_;
  FakeObjectStore store_;
  FakeObjectStore unreachable_;
  const bool& is_cut_off_;
};

}  // namespace

std::unique_ptr<ObjectStore> SimBucket::Connect(Loop& broker_loop, const bool& is_cut_off) {
  return std::make_unique<WatchedStore>(*this, broker_loop, is_cut_off);
}

}  // namespace kronika::sim
