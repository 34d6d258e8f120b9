// See message_indexes.h.
#include "schema/protobuf/message_indexes.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>

#include <algorithm>
#include <deque>
#include <optional>
#include <set>
#include <utility>

#include "schema/protobuf/declarations.h"
#include "schema/protobuf/payload_checker.h"
#include "schema/protobuf/stand_in_names.h"

namespace kronika::schema {
namespace {

// Takes a zigzag varint that is not negative.
std::optional<std::size_t> TakeIndex(std::string_view& payload) {
  std::uint64_t value = 0;
  if (!TakeVarint(payload, value) || value % 2 != 0 || value > INT32_MAX) return std::nullopt;
  return value / 2;
}

void AppendIndex(std::string& out, std::size_t index) {
  for (index *= 2; index >= 0x80; index >>= 7) out += static_cast<char>(index | 0x80);
  out += static_cast<char>(index);
}

}  // namespace

MessageIndexes::MessageIndexes(const pb::FileDescriptor& file, const ProtoForm& form)
    : file_(file), scopes_(1) {
  std::set<std::string_view> groups;
  for (const pb::FieldDescriptor* field : FieldsOf(file)) {
    if (field->type() == pb::FieldDescriptor::TYPE_GROUP)
      groups.insert(field->message_type()->full_name());
  }
  for (std::size_t at = 0; at < scopes_.size(); ++at) {
    const pb::Descriptor* parent = scopes_[at].type;
    for (int i = 0; i < (parent ? parent->nested_type_count() : file.message_type_count()); ++i) {
      const pb::Descriptor* type = parent ? parent->nested_type(i) : file.message_type(i);
      const bool is_implied = type->options().map_entry() || groups.contains(type->full_name());
      const bool in_text = !is_implied || !form.is_text ||
                           (form.has_placeholders && type->options().map_entry()) ||
                           form.spelled_entries.contains(type->full_name());
      auto& [descriptor, text, without_maps] = scopes_[at].members;
      descriptor.push_back(scopes_.size());
      if (in_text) text.push_back(scopes_.size());
      if (!is_implied) without_maps.push_back(scopes_.size());
      scopes_.push_back({.type = type, .is_implied = is_implied});
    }
  }
}

const std::vector<std::size_t>& MessageIndexes::MembersOf(std::size_t scope,
                                                          Numbering numbering) const {
  return scopes_[scope].members.at(std::to_underlying(numbering));
}

Result<const pb::Descriptor*> MessageIndexes::Take(std::string_view& payload,
                                                   Numbering numbering) const {
  const auto count = TakeIndex(payload);
  std::size_t scope = 0;
  for (std::size_t level = 0; level < std::max<std::size_t>(count.value_or(1), 1); ++level) {
    const auto index = count.value_or(0) == 0 ? count : TakeIndex(payload);
    if (!index) {
      return Fail(ErrorCode::kInvalidArgument,
                  "the payload does not begin with Protobuf message indexes");
    }
    const auto& members = MembersOf(scope, numbering);
    // No record is a map's entry.
    if (*index >= members.size() || scopes_[members[*index]].type->options().map_entry()) {
      const pb::Descriptor* parent = scopes_[scope].type;
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("{} has no message with the index {}",
                              parent ? RealNames(parent->full_name()) : "the schema", *index));
    }
    scope = members[*index];
  }
  return scopes_[scope].type;
}

std::vector<const pb::Descriptor*> MessageIndexes::TakeCandidates(std::string_view& payload) const {
  const auto count = TakeIndex(payload);
  if (!count) return {};
  std::vector<std::size_t> candidates = {0};
  for (std::size_t level = 0; level < std::max<std::size_t>(*count, 1); ++level) {
    const auto index = *count == 0 ? count : TakeIndex(payload);
    if (!index || candidates.empty()) return {};
    for (const std::size_t scope : std::exchange(candidates, {})) {
      const auto& members = MembersOf(scope, Numbering::kDescriptor);
      if (*index >= members.size()) continue;
      // The message with the index among the declared ones is the last that can be meant.
      const auto& declared = MembersOf(scope, Numbering::kWithoutMaps);
      const std::size_t counted = members[*index];
      if (scopes_[counted].is_implied && !scopes_[counted].type->options().map_entry())
        candidates.push_back(counted);
      for (auto at = std::ranges::lower_bound(declared, counted);
           at != declared.end() && std::cmp_less_equal(at - declared.begin(), *index); ++at)
        candidates.push_back(*at);
    }
  }
  std::vector<const pb::Descriptor*> types;
  types.reserve(candidates.size());
  for (const std::size_t scope : candidates) types.push_back(scopes_[scope].type);
  return types;
}

std::string MessageIndexes::Encode(const pb::Descriptor& type, Numbering numbering) const {
  std::deque<const pb::Descriptor*> path;
  for (const auto* level = &type; level != nullptr; level = level->containing_type())
    path.push_front(level);
  std::string out;
  AppendIndex(out, path.size());
  std::size_t scope = 0;
  for (const pb::Descriptor* level : path) {
    const auto& members = MembersOf(scope, numbering);
    scope = MembersOf(scope, Numbering::kDescriptor)[level->index()];
    const auto found = std::ranges::find(members, scope);
    AppendIndex(out, found != members.end() ? found - members.begin() : level->index());
  }
  return out == std::string_view("\2\0", 2) ? std::string(1, '\0') : out;
}

std::vector<int> MessageIndexes::Positions(Numbering numbering) const {
  std::vector<int> positions;
  for (std::deque<std::size_t> pending = {0}; !pending.empty(); pending.pop_front()) {
    const auto& members = MembersOf(pending.front(), numbering);
    for (std::size_t i = 0; i < members.size(); ++i) {
      if (scopes_[members[i]].is_implied) continue;
      positions.push_back(static_cast<int>(i));
      pending.push_back(members[i]);
    }
  }
  return positions;
}

template <class List>
void MessageIndexes::RenumberMembers(List& messages, std::size_t scope, Numbering numbering) const {
  const auto& all = MembersOf(scope, Numbering::kDescriptor);
  int next = 0;
  for (int i = 0; i < messages.size(); ++i) {
    RenumberMembers(*messages[i].mutable_nested_type(), all[i], numbering);
    if (std::ranges::binary_search(MembersOf(scope, numbering), all[i]))
      messages.SwapElements(next++, i);
  }
}

void MessageIndexes::Renumber(pb::FileDescriptorProto& file, Numbering numbering) const {
  RenumberMembers(*file.mutable_message_type(), 0, numbering);
}

}  // namespace kronika::schema
