// See import_cache.h.
#include "schema/protobuf/import_cache.h"

#include <map>
#include <mutex>

#include "schema/protobuf/pool_layer.h"

namespace kronika::schema {

// No layer is destroyed under the lock, because its deleter takes the lock.
struct ImportCache::Layers {
  std::mutex mutex;
  std::map<std::string, std::weak_ptr<const PoolLayer>> by_key;
  std::size_t bytes = 0;
};

ImportCache::ImportCache() : layers_(std::make_shared<Layers>()) {}

std::shared_ptr<const PoolLayer> ImportCache::Find(const std::string& key) const {
  const std::lock_guard lock(layers_->mutex);
  const auto found = layers_->by_key.find(key);
  return found == layers_->by_key.end() ? nullptr : found->second.lock();
}

std::shared_ptr<const PoolLayer> ImportCache::Add(const std::string& key,
                                                  std::unique_ptr<PoolLayer> layer) {
  const auto release = [layers = layers_, key](const PoolLayer* unused) {
    const std::unique_ptr<const PoolLayer> owned(unused);
    const std::lock_guard lock(layers->mutex);
    layers->bytes -= unused->bytes();
    const auto found = layers->by_key.find(key);
    if (found != layers->by_key.end() && found->second.expired()) layers->by_key.erase(found);
  };
  std::shared_ptr<const PoolLayer> added(layer.release(), release);
  const std::lock_guard lock(layers_->mutex);
  layers_->bytes += added->bytes();
  std::weak_ptr<const PoolLayer>& listed = layers_->by_key[key];
  if (auto earlier = listed.lock()) return earlier;
  listed = added;
  return added;
}

std::size_t ImportCache::bytes() const {
  const std::lock_guard lock(layers_->mutex);
  return layers_->bytes;
}

}  // namespace kronika::schema
