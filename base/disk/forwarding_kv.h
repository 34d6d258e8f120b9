// ForwardingKv is the base of a Kv that adds something to the writes of another one, and passes
// all reads on unchanged.
//
// Called as the wrapped Kv is, which outlives it.
#pragma once

#include "base/disk/kv.h"

namespace kronika {

class ForwardingKv : public Kv {
 public:
  Result<std::optional<std::string>> Get(std::string_view key) const final {
    return wrapped_.Get(key);
  }
  Result<std::vector<std::pair<std::string, std::string>>> Scan(
      std::string_view prefix) const final {
    return wrapped_.Scan(prefix);
  }
  std::optional<Error> Obstacle() const final { return wrapped_.Obstacle(); }

 protected:
  explicit ForwardingKv(Kv& wrapped) : wrapped_(wrapped) {}
  Kv& wrapped() { return wrapped_; }

 private:
  Kv& wrapped_;
};

}  // namespace kronika
