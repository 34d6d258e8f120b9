// A store that answers reads and listings, but with a refusal or with keys that nobody asked for.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "base/fake/fake_object_store.h"

namespace kronika::broker {

class MisbehavingStore final : public ObjectStore {
 public:
  explicit MisbehavingStore(FakeBucket& bucket) : inner_(bucket, bucket.loop) {}

  void Put(std::string key, Slices body, Done<void> done) override {
    inner_.Put(std::move(key), std::move(body), std::move(done));
  }
  void Get(std::string key, ByteRange range, Done<Slice> done) override {
    inner_.Get(key, range, UnlessDenied<Slice>(key, std::move(done)));
  }
  void List(ListRequest request, Done<ObjectPage> done) override {
    if (ignores_prefix) request.prefix.clear();
    inner_.List(request, UnlessDenied<ObjectPage>(request.prefix, std::move(done)));
  }
  void Delete(std::string key, Done<void> done) override {
    inner_.Delete(std::move(key), std::move(done));
  }
  const std::string& location() const override { return inner_.location(); }
  ObjectCallCounts counts(ObjectCall call) const override { return inner_.counts(call); }

  std::optional<std::string> denied_prefix;
  bool ignores_prefix = false;

 private:
  template <class T>
  Done<T> UnlessDenied(const std::string& key, Done<T> done) const {
    if (!denied_prefix || !key.starts_with(*denied_prefix)) return done;
    return [done = std::move(done)](const Result<T>&) mutable {
      done(Fail(ErrorCode::kDenied, "access denied"));
    };
  }

  FakeObjectStore inner_;
};

}  // namespace kronika::broker
