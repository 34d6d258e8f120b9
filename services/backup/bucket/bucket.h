// Bucket: the calls of base/objects/object_store.h, blocking, with the same promises and errors.
//
// Any thread, several at once. A restore has a const one, and so can neither write nor delete.
#pragma once

#include <functional>
#include <string>

#include "base/objects/object_store.h"

namespace kronika::backup {

class Bucket {
 public:
  virtual ~Bucket() = default;
  virtual Status Put(const std::string& key, Slices body) = 0;
  virtual Status Delete(const std::string& key) = 0;
  virtual Result<Slice> Get(const std::string& key, ByteRange range) const = 0;
  virtual Result<ObjectPage> List(const ListRequest& request) const = 0;
  virtual std::string location() const = 0;

  std::string UrlOf(const std::string& key) const { return location() + "/" + key; }
  Result<bool> HasAny(const std::string& prefix) const;
  // In the order of the keys, until `visit` fails.
  Status ForEach(const std::string& prefix,
                 const std::function<Status(const ListedObject&)>& visit) const;
  // kCorruption: it is empty, or has more than `bytes_max`.
  Result<Slice> GetWhole(const ListedObject& object, std::uint64_t bytes_max) const;
};

// Whether an error is that of one object, so that another one may do.
inline bool IsOfOneObject(const Error& error) {
  return error.code == ErrorCode::kCorruption || error.code == ErrorCode::kNotFound;
}

}  // namespace kronika::backup
