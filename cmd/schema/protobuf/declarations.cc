// See declarations.h.
#include "cmd/schema/protobuf/declarations.h"

#include <google/protobuf/descriptor.h>

namespace kronika::schema {

std::vector<const pb::Descriptor*> MessagesOf(const pb::FileDescriptor& file) {
  std::vector<const pb::Descriptor*> messages;
  messages.reserve(file.message_type_count());
  for (int i = 0; i < file.message_type_count(); ++i) messages.push_back(file.message_type(i));
  for (std::size_t next = 0; next < messages.size(); ++next) {
    const pb::Descriptor& message = *messages[next];
    for (int i = 0; i < message.nested_type_count(); ++i)
      messages.push_back(message.nested_type(i));
  }
  return messages;
}

std::vector<const pb::FieldDescriptor*> FieldsOf(const pb::FileDescriptor& file) {
  std::vector<const pb::FieldDescriptor*> fields;
  fields.reserve(file.extension_count());
  for (int i = 0; i < file.extension_count(); ++i) fields.push_back(file.extension(i));
  for (const pb::Descriptor* message : MessagesOf(file)) {
    for (int i = 0; i < message->field_count(); ++i) fields.push_back(message->field(i));
    for (int i = 0; i < message->extension_count(); ++i) fields.push_back(message->extension(i));
  }
  return fields;
}

}  // namespace kronika::schema
