// FilePool: the descriptors of one .proto file and of all files that it imports.
//
// Each schema has a pool of its own, because two schemas may declare the same names. A built pool
// is immutable, so any number of threads may read it.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "cmd/schema/protobuf/library.h"
#include "cmd/schema/schema.h"

namespace kronika::schema {

class FilePool {
 public:
  // Returns the file that a reference gives for an import's path, or null.
  using Imports = std::function<const pb::FileDescriptor*(const std::string& path)>;

  // A stored file whose options cannot be resolved is built without them.
  // Fails with kInvalidArgument, and names the declaration and the rule.
  static Result<FilePool> Build(pb::FileDescriptorProto file, const Imports& imports,
                                Origin origin);

  FilePool(FilePool&&) noexcept;
  FilePool& operator=(FilePool&&) noexcept;
  ~FilePool();

  const pb::FileDescriptor& file() const { return *files_.back(); }
  // Each follows the files that it imports.
  const std::vector<const pb::FileDescriptor*>& files() const { return files_; }
  // Of their serialized descriptors.
  std::size_t bytes() const { return bytes_; }

 private:
  class Loader;
  FilePool();

  std::unique_ptr<pb::DescriptorPool> pool_;
  std::vector<const pb::FileDescriptor*> files_;
  std::size_t bytes_ = 0;
};

// The messages of a file, each before those that are nested in it.
std::vector<const pb::Descriptor*> MessagesOf(const pb::FileDescriptor& file);

}  // namespace kronika::schema
