// Protobuf schemas, on Google's parser and descriptors (decision 0075).
//
// A payload begins with the position of its message type (message_indexes.h). Its JSON is
// Protobuf's own mapping, with the field names of the schema.
//
// Pure; any thread.
#pragma once

#include <memory>

#include "base/result.h"
#include "schema/schema.h"

namespace kronika::schema {

// Parse() for Format::kProtobuf. The text is a .proto file, or a FileDescriptorProto in Base64.
Result<std::shared_ptr<const Schema>> ParseProtobuf(const Source& source);

// Whether `schema` came as a descriptor with an option that its text lacks or misstates, because
// two extensions have the option's number. Such a text does not identify it. Takes any format.
bool LosesProtobufOptions(const Schema& schema);

}  // namespace kronika::schema
