// MessageIndexes: the positions by which records name their message type. A payload begins with a
// count, then the index of a top-level message and of each message nested in it, all as zigzag
// varints. A count of 0 means the first message.
//
// Clients agree on the indexes unless a map or a group precedes a message in the same scope:
//
//   message Order {                       kDescriptor   kText   kWithoutMaps
//     map<string, string> labels = 1;         0           -          -
//     message Created {}                      1           0          0
//
// A text that spells the map's entry out, or has a placeholder for it, makes kText equal to
// kDescriptor.
//
// Immutable; any thread.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "schema/protobuf/file_reader.h"
#include "schema/protobuf/library.h"

namespace kronika::schema {

enum class Numbering : std::uint8_t {
  kDescriptor,   // as protoc does, and so every client that counts in its generated code
  kText,         // each `message` of the text, as Java's clients do in the registry's response
  kWithoutMaps,  // as Java's serializer does with normalize.schemas
};

class MessageIndexes {
 public:
  // `file` outlives the object.
  MessageIndexes(const pb::FileDescriptor& file, const ProtoForm& form);

  const pb::FileDescriptor& file() const { return file_; }

  // Removes the indexes from the front of `payload`. Fails with kInvalidArgument.
  Result<const pb::Descriptor*> Take(std::string_view& payload, Numbering numbering) const;
  // The same for a sender that may have counted any of the maps and groups that precede a message.
  // Returns each type that it can have meant, or none.
  std::vector<const pb::Descriptor*> TakeCandidates(std::string_view& payload) const;
  // `type` is a message of the file.
  std::string Encode(const pb::Descriptor& type, Numbering numbering) const;

  // The index of each type that a record can have. Equal for two files that declare the same
  // messages, exactly if their records name them alike.
  std::vector<int> Positions(Numbering numbering) const;
  // Reorders the messages of the file's descriptor, so that kDescriptor becomes `numbering`.
  void Renumber(pb::FileDescriptorProto& file, Numbering numbering) const;

 private:
  struct Scope {
    const pb::Descriptor* type = nullptr;                  // null for the file
    bool is_implied = false;                               // by a map or a group
    std::array<std::vector<std::size_t>, 3> members = {};  // in scopes_, by Numbering
  };

  const std::vector<std::size_t>& MembersOf(std::size_t scope, Numbering numbering) const;
  template <class List>
  void RenumberMembers(List& messages, std::size_t scope, Numbering numbering) const;

  const pb::FileDescriptor& file_;
  std::vector<Scope> scopes_;  // the file first
};

}  // namespace kronika::schema
