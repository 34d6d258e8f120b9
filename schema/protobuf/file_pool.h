// FilePool: the descriptors of one .proto file and of all files that it imports.
//
// Each schema has a layer of its own, because two schemas may declare the same names. A built pool
// is immutable, so any number of threads may read it.
#pragma once

#include <memory>
#include <vector>

#include "base/result.h"
#include "schema/protobuf/file_reader.h"
#include "schema/protobuf/import_plan.h"
#include "schema/protobuf/library.h"
#include "schema/schema.h"

namespace kronika::schema {

class FilePool {
 public:
  // An import without a reference counts as empty, and an option that cannot be resolved becomes
  // raw (raw_options.h). Fails with kInvalidArgument, and names the declaration and the rule.
  static Result<FilePool> Build(const ProtoSource& source, const ReferencedFile& referenced,
                                Origin origin, ImportCache& cache);

  const PoolFile& root() const { return top_->files().front(); }
  const pb::FileDescriptor& file() const { return *root().descriptor; }
  const PayloadChecker& checker() const { return top_->checker(); }
  // Whether it came as a descriptor with the value of a hidden extension (pool_layer.h), which its
  // text lacks or misstates. Only for Origin::kStored, since a new one is refused.
  bool loses_options() const { return loses_options_; }
  // All files but the root.
  std::vector<const PoolFile*> Imports() const;

 private:
  FilePool(std::unique_ptr<const PoolLayer> top, bool loses_options)
      : top_(std::move(top)), loses_options_(loses_options) {}

  std::unique_ptr<const PoolLayer> top_;
  bool loses_options_;
};

}  // namespace kronika::schema
