// PayloadChecker: checks that bytes are a message of a given type, without building the message.
//
// A DynamicMessage has room for every field of its type, so two bytes of a payload can cost tens of
// kilobytes. This check allocates nothing for each message, and estimates that cost.
//
// It accepts what Google's parser accepts, with two exceptions: a declared field must have its
// declared wire type, and each occurrence of a message must have all its required fields.
//
// Immutable; any thread. Source: https://protobuf.dev/programming-guides/encoding/
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "schema/protobuf/library.h"

namespace kronika::schema {

class PayloadChecker {
  struct Message;

 public:
  // Checks one type without searching for it. The checker outlives it.
  class ForType {
   public:
    ForType(const PayloadChecker& checker, const pb::Descriptor& type);
    bool Accepts(std::string_view bytes) const;

   private:
    const PayloadChecker* checker_;
    const Message* message_;
  };

  // To a parser, the value of a google.protobuf.Any is bytes. Its JSON form shows the message.
  // kMessages also refuses what Google's converter to JSON drops, misreads or never finishes.
  enum class AnyValues : std::uint8_t { kBytes, kMessages };

  // `below` checks the imports that are not among `files`, and may be null. Both outlive it.
  PayloadChecker(const std::vector<const pb::FileDescriptor*>& files, const PayloadChecker* below);
  PayloadChecker(const PayloadChecker&) = delete;
  PayloadChecker& operator=(const PayloadChecker&) = delete;

  // How well bytes fit a type, from the worst to the best.
  enum class Fit : std::uint8_t { kInvalid, kWithUnknownFields, kExact };
  Fit FitOf(const pb::Descriptor& type, std::string_view bytes) const;

  // Returns about how many bytes the message takes in memory and as JSON.
  // Fails with kInvalidArgument, and names the field.
  Result<std::size_t> Check(const pb::Descriptor& type, std::string_view bytes,
                            AnyValues any_values) const;

 private:
  class Walk;
  struct Field {
    int number = 0;
    std::uint8_t wire_type = 0;
    bool packable = false;
    bool utf8 = false;
    std::uint16_t name_bytes = 0;  // so that a valid payload needs no descriptor
    const Message* message = nullptr;
    int required = -1;  // its index among the required fields of its message
    const pb::FieldDescriptor* descriptor = nullptr;
  };
  struct Message {
    std::vector<Field> fields;         // by number
    std::string_view extendable_name;  // empty if it has no range for extensions
    int required_count = 0;
    bool is_any = false;
    bool has_json_form = true;
  };

  void AddFields(const pb::Descriptor& type);
  Field FieldFor(const pb::FieldDescriptor& field) const;
  // Both also search below, and return null if there is none.
  const Message* FindMessage(std::string_view name) const;
  const Field* FindExtension(std::string_view message, int number) const;

  const PayloadChecker* const below_;
  std::map<std::string_view, Message> messages_;
  std::map<std::pair<std::string_view, int>, Field> extensions_;  // by what they extend
};

// Reads a varint from the front of `bytes`. Returns false if it is cut off or too long.
bool TakeVarint(std::string_view& bytes, std::uint64_t& value);

}  // namespace kronika::schema
