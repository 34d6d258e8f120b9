// A parsed Avro, Protobuf or JSON schema: its texts, its compatibility with other schemas, and the
// conversion of its payloads. The registry, the console and the command line share it.
//
// Pure. A Schema is immutable, so any number of threads may use one at the same time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace kronika::schema {

enum class Format : std::uint8_t { kAvro, kProtobuf, kJson };

// As in the registry's API: AVRO, PROTOBUF or JSON.
std::string_view Name(Format format);
std::optional<Format> FormatNamed(std::string_view name);

// Checked before a parser runs (R5).
inline constexpr std::size_t kSchemaBytesMax = std::size_t{1} << 20;
inline constexpr std::size_t kDepthMax = 100;

// One reason why data that was written with one schema cannot be read with another.
struct Incompatibility {
  std::string rule;  // such as READER_FIELD_MISSING_DEFAULT_VALUE
  std::string path;  // the field or type that breaks it
  std::string description;
};

// How JSON Schemas are compared. The other formats have only one policy.
enum class Policy : std::uint8_t { kStrict, kLenient };

// Who asks for normalization. Java's Protobuf serializer numbers nested messages differently when
// it asks for it itself.
enum class Normalization : std::uint8_t { kNone, kByConfig, kByClient };

// How well a stored schema stands for one that a client has sent. The later, the better.
enum class Likeness : std::uint8_t {
  kDifferent,
  // Confluent's registry or an earlier release finds it, but a new version would serve the client
  // better. It is taken only where none can be added.
  kApproximate,
  kEquivalent,  // the same schema, unless a better one is stored too
  kSame,
  kIdentical,  // even in the order of its declarations
};

class Schema {
 public:
  virtual ~Schema() = default;

  virtual Format format() const = 0;
  // The text that a registry stores for a new schema, and by which it recognizes the schema again.
  virtual const std::string& canonical_text() const = 0;
  // The size of its text, and of all that it has copied from other schemas.
  virtual std::size_t LoadedBytes() const { return canonical_text().size(); }
  // The part of LoadedBytes() that lies in the ImportCache of its Source, and is counted there.
  virtual std::size_t SharedBytes() const { return 0; }
  // Builds what Validate() needs, unless that was done. Returns about how much memory it keeps.
  virtual std::size_t PrepareValidation() const { return 0; }
  // The canonical text without differences that have no meaning, such as the order of options.
  virtual std::string NormalizedText() const = 0;
  // What a registry stores when a client sends this schema.
  virtual std::string TextToStore(Normalization normalization) const {
    return normalization == Normalization::kNone ? canonical_text() : NormalizedText();
  }
  // The same with a JSON Schema's numbers as they were written, to find what release 0.4 stored.
  // Nothing if that makes no difference.
  virtual std::optional<std::string> TextAsSpelled(Normalization) const { return std::nullopt; }
  // `stored` has the same format.
  virtual Likeness LikenessOf(const Schema& stored, Normalization normalization) const;
  // What a registry answers for `format=serialized`: a Protobuf schema's FileDescriptorProto in
  // Base64. The other formats have no second form, and return nothing.
  virtual std::optional<std::string> SerializedText() const { return std::nullopt; }
  // What a registry answers for `format=resolved`: an Avro schema with the types of its references
  // written out. kInvalidArgument if that is too large or too deep.
  virtual Result<std::string> ResolvedText() const { return canonical_text(); }

  // Empty if this schema can read all that `writer`, a schema of the same format, writes.
  // kBusy if the comparison takes more steps than its limit.
  virtual Result<std::vector<Incompatibility>> CheckReads(const Schema& writer,
                                                          Policy policy) const = 0;

  // A payload is what follows the schema's id in a record. For Protobuf, it begins with the indexes
  // of the message type. These fail with kInvalidArgument, and name the field.
  virtual Status Validate(std::span<const std::byte> payload) const = 0;
  // The name that RecordNameStrategy gives the payload's subject: the full name of the Avro type or
  // of the Protobuf message, or a JSON Schema's title.
  virtual Result<std::string> RecordName(std::span<const std::byte> payload) const = 0;
  virtual Result<std::string> PayloadToJson(std::span<const std::byte> payload) const = 0;
  // `message` names a Protobuf message type. If it is empty, the first one is taken.
  virtual Result<std::string> JsonToPayload(std::string_view json,
                                            std::string_view message) const = 0;
};

struct Reference {
  std::string name;  // an Avro type's full name, a Protobuf import's path, or a JSON Schema's $ref
  std::shared_ptr<const Schema> schema;
};

// A stored schema skips the checks that registries apply only to new ones, so that old ones load.
enum class Origin : std::uint8_t { kNew, kStored };

class ImportCache;

struct Source {
  Format format = Format::kAvro;
  std::string_view text;
  std::span<const Reference> references;  // the direct ones; each keeps its own
  Origin origin = Origin::kNew;
  ImportCache* imports = nullptr;  // without one, each Protobuf schema copies its imports
};

// Fails with kInvalidArgument, and names the place in the text and the rule.
Result<std::shared_ptr<const Schema>> Parse(const Source& source);

}  // namespace kronika::schema
