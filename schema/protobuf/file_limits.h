// The limits of a .proto file. Google's library trusts its input: it recurses without a bound, and
// some of its checks take quadratic time. So these run before it sees a file (R5).
//
// Pure; any thread. The checks fail with kInvalidArgument, and name the limit.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "base/result.h"
#include "schema/protobuf/library.h"

namespace kronika::schema {

// Before the parser runs: the number of tokens and their nesting.
Status CheckProtoText(std::string_view text);

// Before descriptors are built: the number of declarations, and the size of names and options.
Status CheckProtoFile(const pb::FileDescriptorProto& file);

// Bounds the memory and time for the custom options of a pool's files. Two bytes of an option can
// make a message, which has room for every field of its type.
class OptionCosts {
 public:
  // Continues from the files of `below`, which may be null, and outlives this object.
  explicit OptionCosts(const OptionCosts* below);

  // For each import, after its own imports. Nothing reads the options of an import.
  void AddImport(const pb::FileDescriptorProto& file);
  // For the schema's own file, before it is built.
  Status Add(pb::FileDescriptorProto& file);

 private:
  struct Reach {                 // of a file and all that it imports
    std::size_t fields_max = 0;  // of a message
    bool has_any = false;
  };

  Reach ReachOf(const std::string& path) const;

  const OptionCosts* below_;
  std::map<std::string, Reach> files_;
  Reach options_;  // of the files with extensions, which may be options or parts of them
  std::size_t fields_max_ = 0;
};

// Calls `visit` with the options of each declaration that has any.
void ForEachOptions(pb::Message& declaration, const std::function<void(pb::Message&)>& visit);

}  // namespace kronika::schema
