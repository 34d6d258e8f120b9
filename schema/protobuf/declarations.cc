// See declarations.h.
#include "schema/protobuf/declarations.h"

#include <fmt/format.h>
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

std::set<std::string> ImportedMembersOf(const pb::FileDescriptor& file,
                                        const pb::FileDescriptor& records) {
  std::set<std::string> members;
  // A record names its type by position.
  for (int i = 0; &records != &file && i < records.message_type_count(); ++i)
    members.insert(fmt::format("{} at {}", records.message_type(i)->full_name(), i));
  std::set<std::string_view> seen;
  const auto is_new = [&](const auto* type) {
    return type != nullptr && type->file() != &file && seen.insert(type->full_name()).second;
  };
  std::vector<const pb::FieldDescriptor*> fields = FieldsOf(records);
  for (std::size_t next = 0; next < fields.size(); ++next) {
    const pb::FieldDescriptor& field = *fields[next];
    const pb::Descriptor* message = field.message_type();
    const pb::EnumDescriptor* type = field.enum_type();
    if (field.file() != &file) {
      std::string_view type_name = field.type_name();
      if (message != nullptr) type_name = message->full_name();
      if (type != nullptr) type_name = type->full_name();
      members.insert(fmt::format("{} {} {} = {}", static_cast<int>(field.label()), type_name,
                                 field.full_name(), field.number()));
    }
    if (is_new(message)) {
      for (int i = 0; i < message->field_count(); ++i) fields.push_back(message->field(i));
    } else if (is_new(type)) {
      for (int i = 0; i < type->value_count(); ++i)
        members.insert(fmt::format("{} {} = {}", type->full_name(), type->value(i)->name(),
                                   type->value(i)->number()));
    }
  }
  return members;
}

}  // namespace kronika::schema
