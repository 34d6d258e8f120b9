// PoolLayer: the descriptors of some .proto files, on top of a layer with the files that they may
// import. A schema's own file is its top layer, and schemas with equal imports share the others.
//
// One thread builds and finishes a layer. After that it is immutable, and any thread may read it.
#pragma once

#include <cstddef>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "schema/protobuf/file_limits.h"
#include "schema/protobuf/library.h"
#include "schema/protobuf/payload_checker.h"

namespace kronika::schema {

// What Confluent's registry calls a file that nothing imports.
inline constexpr const char* kRootFileName = "default";

struct PoolFile {
  const pb::FileDescriptor* descriptor = nullptr;
  std::string digest = {};  // equal only for files with equal declarations
  std::size_t bytes = 0;    // of its serialized descriptor
  bool is_missing = false;  // an empty file in place of an import that has no reference
};

// By their OptionName().
struct BadOptions {
  std::set<std::string> all;
  // Those whose name begins like an inner scope, as (confluent.field_meta) in the package
  // io.confluent.example. The library gives up there, where Confluent's registry searches on.
  std::set<std::string> shadowed;
};

class PoolLayer {
 public:
  // `below` is null for the lowest layer.
  explicit PoolLayer(std::shared_ptr<const PoolLayer> below);
  ~PoolLayer();

  // Fails with kInvalidArgument, and names the declaration and the rule. If options could not be
  // resolved, `bad_options` gets their names, and the file can be built again without them.
  Result<const pb::FileDescriptor*> Build(const pb::FileDescriptorProto& file,
                                          BadOptions* bad_options = nullptr);
  // For each file that was built.
  void Add(PoolFile file);
  void Finish();

  // Two files may give one number to different extensions. A pool finds only one of them by that
  // number, and the others are *hidden*. Returns those of this layer and the layers below.
  std::vector<const pb::FieldDescriptor*> HiddenExtensions(const pb::DescriptorPool& pool) const;

  const PoolLayer* below() const { return below_.get(); }
  const std::vector<PoolFile>& files() const { return files_; }
  std::size_t bytes() const { return bytes_; }
  // These three cover the layers below, too.
  const pb::DescriptorPool& pool() const { return *pool_; }
  const PayloadChecker& checker() const { return *checker_; }
  OptionCosts& option_costs() { return option_costs_; }

 private:
  const std::shared_ptr<const PoolLayer> below_;
  const std::unique_ptr<pb::DescriptorPool> pool_;
  std::vector<PoolFile> files_;
  std::vector<const pb::FieldDescriptor*> extensions_;  // that `files_` declare
  std::size_t bytes_ = 0;
  OptionCosts option_costs_;
  std::unique_ptr<const PayloadChecker> checker_;
};

}  // namespace kronika::schema
