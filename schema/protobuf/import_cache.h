// ImportCache lets Protobuf schemas share the descriptors of their imports. It holds no layer
// (pool_layer.h) itself: each is listed for as long as a schema uses it.
//
// Any thread. Schemas may outlive the cache.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

namespace kronika::schema {

class PoolLayer;

class ImportCache {
 public:
  ImportCache();

  // Null if no schema uses a layer with this key.
  std::shared_ptr<const PoolLayer> Find(const std::string& key) const;
  // Returns another thread's layer instead, if that was added first.
  std::shared_ptr<const PoolLayer> Add(const std::string& key, std::unique_ptr<PoolLayer> layer);

  // Of the layers in use, each counted once.
  std::size_t bytes() const;

 private:
  struct Layers;

  std::shared_ptr<Layers> layers_;
};

}  // namespace kronika::schema
