// ImportPlan finds all files that a .proto file imports, directly or not, and builds their layers.
//
// Schemas share a layer if they agree on it and on all below it. So the largest files go to the
// bottom, where the small imports in which schemas differ do not keep them apart.
// Files that give one number to different extensions get one layer, where the first import wins.
//
// One thread; lives while one schema is parsed.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "schema/protobuf/import_cache.h"
#include "schema/protobuf/pool_layer.h"

namespace kronika::schema {

// Returns the file that a reference gives for an import's path, or null.
using ReferencedFile = std::function<const PoolFile*(const std::string& path)>;

// The SHA-256 of `bytes`.
std::string ProtoDigest(std::string_view bytes);

// All functions fail with kInvalidArgument, and name the import.
class ImportPlan {
 public:
  ImportPlan(ReferencedFile referenced, std::size_t root_bytes);

  // Adds a file, after all that it imports.
  Status Add(const std::string& path);

  // Whether a file that imports `path` sees the declarations of confluent/meta.proto.
  bool ExportsMeta(const std::string& path) const { return files_.at(path).exports_meta; }
  // Whether another file declares an option with the number of those in confluent/meta.proto.
  bool replaces_meta() const { return replaces_meta_; }
  // The imports that are neither built in nor referenced.
  const std::vector<std::string>& missing() const { return missing_; }

  // Returns the top layer; null if there is no import.
  Result<std::shared_ptr<const PoolLayer>> Build(ImportCache& cache) const;

 private:
  struct File {
    PoolFile source;  // without a descriptor if it is built in or missing
    std::shared_ptr<const pb::FileDescriptorProto> builtin = {};
    std::vector<std::string> imports = {};
    std::vector<std::string> public_imports = {};
    bool exports_meta = false;
  };

  File Find(const std::string& path) const;
  std::vector<std::vector<std::string>> PathsByLayer() const;
  Status BuildFile(const std::string& path, PoolLayer& layer) const;
  // `key` sets these layers apart from others with the same files.
  Result<std::shared_ptr<const PoolLayer>> BuildLayers(
      const std::vector<std::vector<std::string>>& layers, std::string key,
      ImportCache& cache) const;

  const ReferencedFile referenced_;
  const std::size_t root_bytes_;
  std::size_t bytes_;  // with the imports
  std::map<std::string, File> files_;
  std::vector<std::string> import_order_;  // each file after those that it imports
  std::vector<std::string> importers_;     // the files that wait for their imports
  std::vector<std::string> missing_;
  bool replaces_meta_ = false;
};

}  // namespace kronika::schema
