// FileIdentity decides which stored Protobuf schema stands for one that a client has sent, and in
// which numbering (message_indexes.h) the records of a stored one are read. Decision 0075 has the
// reasons.
//
// A text is *ambiguous* if clients that count in it get other indexes than protoc. Release 0.4.0
// and other registries store such texts. We do for groups; for a source file that is sent with
// `normalize`, because its producers may count in either way; and for a printer's text.
//
// Any thread.
#pragma once

#include <array>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

#include "schema/protobuf/file_printer.h"
#include "schema/protobuf/message_indexes.h"
#include "schema/schema.h"

namespace kronika::schema {

class FileIdentity {
 public:
  // `file` was read from `text`, and outlives the object.
  FileIdentity(const pb::FileDescriptor& file, const ProtoForm& form, std::string_view text);

  const MessageIndexes& indexes() const { return indexes_; }
  const std::string& canonical_text() const { return canonical_text_; }

  // For a stored schema.
  bool is_ambiguous() const { return is_ambiguous_; }
  Numbering numbering() const { return numbering_; }

  // For a schema that a client has sent; see Schema.
  std::string TextToStore(Normalization normalization) const;
  Likeness LikenessOf(const FileIdentity& stored, Normalization normalization) const;

 private:
  // What wrote a text. Confluent's Java code and Go's serializer move every map in front of the
  // messages, so their texts do not show how protoc counts.
  enum class Printer : std::uint8_t { kOther, kConfluent, kGo };

  struct LazyDigest {
    std::once_flag computed;
    std::string value;
  };

  static Printer PrinterOf(std::string_view text);
  Numbering NumberingOfSender(Normalization normalization) const;
  PrintStyle StyleToStore(Normalization normalization) const;
  // Of all that tells schemas apart, except the indexes.
  const std::string& Digest(bool normalized, PrintedOptions options) const;

  const pb::FileDescriptor& file_;
  const MessageIndexes indexes_;
  const bool is_text_;
  const bool states_indexes_;  // it comes from generated code, whose maps have their entries
  const bool has_placeholders_;
  const Printer printer_;
  const std::string canonical_text_;
  const bool is_ambiguous_;
  Numbering numbering_ = Numbering::kDescriptor;
  std::string confluents_text_;  // kept only if it is ambiguous
  mutable std::array<LazyDigest, 4> digests_;
};

}  // namespace kronika::schema
