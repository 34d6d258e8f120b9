// See file_repairs.h.
#include "cmd/schema/protobuf/file_repairs.h"

#include <google/protobuf/descriptor.pb.h>

#include <algorithm>
#include <map>
#include <set>

#include "cmd/schema/protobuf/stand_in_names.h"

namespace kronika::schema {
namespace {

std::string EntryNameOf(const pb::FieldDescriptorProto& map) {
  return DefaultJsonName("_" + map.name()) + "Entry";
}

// What the library compares to find similar fields.
std::string FoldedName(std::string name) {
  std::erase(name, '_');
  for (char& c : name) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c;
  return name;
}

struct MapDeclaration {
  pb::DescriptorProto* entry = nullptr;
  pb::FieldDescriptorProto* field = nullptr;
};

// By the name of their entry.
std::map<std::string, MapDeclaration> MapsOf(pb::DescriptorProto& message) {
  std::map<std::string, MapDeclaration> maps;
  for (pb::DescriptorProto& nested : *message.mutable_nested_type()) {
    if (nested.options().map_entry() || IsSpelledOutEntry(nested))
      maps[nested.name()].entry = &nested;
  }
  for (pb::FieldDescriptorProto& field : *message.mutable_field()) {
    const auto found = maps.find(field.type_name().substr(field.type_name().rfind('.') + 1));
    if (found == maps.end() || field.label() != pb::FieldDescriptorProto::LABEL_REPEATED) continue;
    if (found->second.field == nullptr || EntryNameOf(field) == found->first)
      found->second.field = &field;
  }
  return maps;
}

// Confluent's normalization sorts negative values to the front.
void MoveZeroToFront(pb::EnumDescriptorProto& type) {
  auto& values = *type.mutable_value();
  const auto zero = std::ranges::find(values, 0, &pb::EnumValueDescriptorProto::number);
  if (zero == values.end()) return;
  for (auto at = static_cast<int>(zero - values.begin()); at > 0; --at)
    values.SwapElements(at, at - 1);
}

bool RepairMessage(pb::DescriptorProto& message, bool is_proto3) {
  const auto maps = MapsOf(message);
  bool has_stand_in = false;
  std::set<std::string> names;
  std::set<std::string> folded_names;
  for (pb::FieldDescriptorProto& field : *message.mutable_field()) {
    // A name that is used twice stays an error.
    if (!is_proto3 || !names.insert(field.name()).second) continue;
    if (folded_names.insert(FoldedName(field.name())).second) continue;
    if (!field.has_json_name()) field.set_json_name(DefaultJsonName(field.name()));
    *field.mutable_name() += StandInSuffix(field.number());
    has_stand_in = true;
  }
  for (const auto& [name, map] : maps) {
    if (map.field == nullptr) continue;
    map.entry->set_name(EntryNameOf(*map.field));
    std::string& type_name = *map.field->mutable_type_name();
    type_name.replace(type_name.size() - name.size(), name.size(), map.entry->name());
  }
  for (pb::DescriptorProto& nested : *message.mutable_nested_type())
    has_stand_in = RepairMessage(nested, is_proto3) || has_stand_in;
  if (is_proto3) std::ranges::for_each(*message.mutable_enum_type(), MoveZeroToFront);
  return has_stand_in;
}

}  // namespace

bool RepairProtoFile(pb::FileDescriptorProto& file) {
  const bool is_proto3 = file.syntax() == "proto3";
  bool has_stand_in = false;
  for (pb::DescriptorProto& message : *file.mutable_message_type())
    has_stand_in = RepairMessage(message, is_proto3) || has_stand_in;
  if (is_proto3) std::ranges::for_each(*file.mutable_enum_type(), MoveZeroToFront);
  return has_stand_in;
}

bool IsSpelledOutEntry(const pb::DescriptorProto& message) {
  return std::ranges::any_of(message.options().uninterpreted_option(), [](const auto& option) {
    return option.name(0).name_part() == "map_entry" && !option.name(0).is_extension() &&
           option.identifier_value() == "true";
  });
}

std::string DefaultJsonName(std::string_view field_name) {
  std::string out;
  bool after_underscore = false;
  for (const char c : field_name) {
    if (c != '_') out += after_underscore && c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c;
    after_underscore = c == '_';
  }
  return out;
}

}  // namespace kronika::schema
