// Decides whether records that were written with one .proto file can be read with another, by the
// rules of Confluent's registry. Messages are matched by name, and fields by number.
//
// Pure; any thread. Each message is compared once, so the work is linear in the files' size.
#pragma once

#include <vector>

#include "schema/protobuf/library.h"
#include "schema/schema.h"

namespace kronika::schema {

struct ProtoFiles {
  const pb::FileDescriptor& reader;
  const pb::FileDescriptor& writer;
};

// Returns the first 100 incompatibilities.
std::vector<Incompatibility> CompareProtoFiles(ProtoFiles files);

}  // namespace kronika::schema
