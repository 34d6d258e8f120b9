// Reads a Protobuf schema in either of the forms that clients send: the text of a .proto file, or
// a FileDescriptorProto in Base64.
//
// Pure; any thread.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "base/result.h"
#include "schema/protobuf/library.h"

namespace kronika::schema {

// What a schema's descriptors do not show of the form in which it came.
struct ProtoForm {
  bool is_text = false;
  std::set<std::string> spelled_entries = {};  // the entries of maps that a text declares itself
  bool has_placeholders = false;               // for the entries that precede a message
};

struct ProtoSource {
  // Within the limits of file_limits.h, repaired by file_repairs.h, and without a name. Its types
  // and options are not resolved yet.
  std::shared_ptr<pb::FileDescriptorProto> declarations;
  ProtoForm form = {};
};

// Fails with kInvalidArgument, and names the line and column or the limit.
Result<ProtoSource> ReadProtoFile(std::string_view text);

}  // namespace kronika::schema
