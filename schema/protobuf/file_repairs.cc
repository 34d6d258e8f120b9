// See file_repairs.h.
#include "schema/protobuf/file_repairs.h"

#include <google/protobuf/descriptor.pb.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "schema/protobuf/stand_in_names.h"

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

bool IsEntry(const pb::DescriptorProto& message) {
  return message.options().map_entry() || IsSpelledOutEntry(message);
}

struct MapDeclaration {
  pb::DescriptorProto* entry = nullptr;
  pb::FieldDescriptorProto* field = nullptr;
};

// By the name of their entry.
std::map<std::string, MapDeclaration> MapsOf(pb::DescriptorProto& message) {
  std::map<std::string, MapDeclaration> maps;
  for (pb::DescriptorProto& nested : *message.mutable_nested_type()) {
    if (IsEntry(nested)) maps[nested.name()].entry = &nested;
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

void RepairMessage(pb::DescriptorProto& message, bool is_proto3) {
  const auto maps = MapsOf(message);
  std::set<std::string> names;
  std::set<std::string> folded_names;
  for (pb::FieldDescriptorProto& field : *message.mutable_field()) {
    // A name that is used twice stays an error.
    if (!is_proto3 || !names.insert(field.name()).second) continue;
    if (folded_names.insert(FoldedName(field.name())).second) continue;
    if (!field.has_json_name()) field.set_json_name(DefaultJsonName(field.name()));
    *field.mutable_name() += StandInSuffix(field.number());
  }
  for (const auto& [name, map] : maps) {
    if (map.field == nullptr || EntryNameOf(*map.field) == name) continue;
    map.entry->set_name(EntryNameOf(*map.field));
    std::string& type_name = *map.field->mutable_type_name();
    type_name.replace(type_name.size() - name.size(), name.size(), map.entry->name());
  }
  for (pb::DescriptorProto& nested : *message.mutable_nested_type())
    RepairMessage(nested, is_proto3);
  if (!is_proto3) return;
  for (pb::EnumDescriptorProto& type : *message.mutable_enum_type()) MoveZeroToFront(type);
}

// Only entries behind the last message can leave their place without shifting one.
bool ReplacePlaceholdersIn(pb::DescriptorProto& message) {
  auto& nested = *message.mutable_nested_type();
  bool found = false;
  for (pb::DescriptorProto& each : nested) found = ReplacePlaceholdersIn(each) || found;
  std::map<std::string, int> entries;  // by the name of their placeholder
  int end = nested.size();             // behind the last message
  for (; end > 0 && IsEntry(nested[end - 1]); --end)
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

// The value of `default` in a line of Confluent's printer, which is empty if the line has none.
std::string_view DefaultIn(std::string_view line) {
  constexpr std::string_view kName = "default = ";
  const std::size_t at = line.find(kName);
  if (at == std::string_view::npos || (at > 0 && line[at - 1] != '[')) return {};
  line.remove_prefix(at + kName.size());
  return line.substr(0, line.find_first_of(",]\n"));
}

}  // namespace

std::string RepairConfluentsText(std::string_view text) {
  constexpr std::size_t kIntegerDigitsMax = 19;
  std::string out;
  std::string_view field;  // the first line of the statement
  while (!text.empty()) {
    std::string_view line = text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
    text.remove_prefix(line.size());
    const std::string_view indent = line.substr(0, line.find_first_not_of(' '));
    out += indent;
    line.remove_prefix(indent.size());
    if (line.ends_with(" {}\n") && (line.starts_with("extend ") || line.starts_with("oneof ")))
      line = "\n";
    if (field.empty()) field = line;
    const auto has_type = [&](std::string_view type) {
      const std::string_view labeled = field.substr(field.find(' ') + 1);
      return field.starts_with(type) || labeled.starts_with(type);
    };
    std::string repaired(line);
    if (const std::string_view value = DefaultIn(line); !value.empty()) {
      const auto at = static_cast<std::size_t>(value.data() - line.data());
      if (has_type("bytes ") && value.front() != '"') {
        repaired.insert(at + value.size(), "\"").insert(at, "\"");
      } else if ((has_type("double ") || has_type("float ")) && value.size() > kIntegerDigitsMax &&
                 value.find_first_not_of("-0123456789") == std::string_view::npos) {
        repaired.insert(at + value.size(), ".0");
      }
    }
    out += repaired;
    const bool continues = field.ends_with("[\n") && !line.ends_with(";\n");
    if (!continues) field = {};
  }
  return out;
}

void RepairProtoFile(pb::FileDescriptorProto& file) {
  const bool is_proto3 = file.syntax() == "proto3";
  for (pb::DescriptorProto& message : *file.mutable_message_type())
    RepairMessage(message, is_proto3);
  if (!is_proto3) return;
  for (pb::EnumDescriptorProto& type : *file.mutable_enum_type()) MoveZeroToFront(type);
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
