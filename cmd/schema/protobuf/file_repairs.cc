// See file_repairs.h.
#include "cmd/schema/protobuf/file_repairs.h"

#include <google/protobuf/descriptor.pb.h>

#include <algorithm>
#include <functional>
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
bool MoveZeroToFront(pb::EnumDescriptorProto& type) {
  auto& values = *type.mutable_value();
  const auto zero = std::ranges::find(values, 0, &pb::EnumValueDescriptorProto::number);
  if (zero == values.end() || zero == values.begin()) return false;
  for (auto at = static_cast<int>(zero - values.begin()); at > 0; --at)
    values.SwapElements(at, at - 1);
  return true;
}

bool RepairMessage(pb::DescriptorProto& message, bool is_proto3) {
  const auto maps = MapsOf(message);
  bool changed = false;
  std::set<std::string> names;
  std::set<std::string> folded_names;
  for (pb::FieldDescriptorProto& field : *message.mutable_field()) {
    // A name that is used twice stays an error.
    if (!is_proto3 || !names.insert(field.name()).second) continue;
    if (folded_names.insert(FoldedName(field.name())).second) continue;
    if (!field.has_json_name()) field.set_json_name(DefaultJsonName(field.name()));
    *field.mutable_name() += StandInSuffix(field.number());
    changed = true;
  }
  for (const auto& [name, map] : maps) {
    if (map.field == nullptr || EntryNameOf(*map.field) == name) continue;
    map.entry->set_name(EntryNameOf(*map.field));
    std::string& type_name = *map.field->mutable_type_name();
    type_name.replace(type_name.size() - name.size(), name.size(), map.entry->name());
    changed = true;
  }
  for (pb::DescriptorProto& nested : *message.mutable_nested_type())
    changed = RepairMessage(nested, is_proto3) || changed;
  for (pb::EnumDescriptorProto& type : *message.mutable_enum_type())
    changed = (is_proto3 && MoveZeroToFront(type)) || changed;
  return changed;
}

// Only entries behind the last message can leave their place without shifting one.
bool ReplacePlaceholdersIn(pb::DescriptorProto& message) {
  auto& nested = *message.mutable_nested_type();
  bool found = false;
  for (pb::DescriptorProto& each : nested) found = ReplacePlaceholdersIn(each) || found;
  std::map<std::string, int> entries;  // by the name of their placeholder
  int end = nested.size();             // behind the last message
  for (; end > 0 && nested[end - 1].options().map_entry(); --end)
    entries[PlaceholderName(nested[end - 1].name())] = end - 1;
  std::set<int, std::greater<>> replaced;
  for (int at = 0; at < end; ++at) {
    const auto entry = entries.find(nested[at].name());
    if (entry == entries.end()) continue;
    pb::DescriptorProto empty;
    empty.set_name(entry->first);
    if (nested[at].ByteSizeLong() != empty.ByteSizeLong()) continue;
    nested.SwapElements(at, entry->second);
    replaced.insert(entry->second);
    entries.erase(entry);
  }
  for (const int at : replaced) nested.DeleteSubrange(at, 1);
  return found || !replaced.empty();
}

}  // namespace

bool RepairProtoFile(pb::FileDescriptorProto& file) {
  const bool is_proto3 = file.syntax() == "proto3";
  bool changed = false;
  for (pb::DescriptorProto& message : *file.mutable_message_type())
    changed = RepairMessage(message, is_proto3) || changed;
  for (pb::EnumDescriptorProto& type : *file.mutable_enum_type())
    changed = (is_proto3 && MoveZeroToFront(type)) || changed;
  return changed;
}

std::string PlaceholderName(std::string_view entry_name) {
  return std::string(entry_name) + "Placeholder";
}

bool ReplacePlaceholders(pb::FileDescriptorProto& file) {
  bool found = false;
  for (pb::DescriptorProto& message : *file.mutable_message_type())
    found = ReplacePlaceholdersIn(message) || found;
  return found;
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
