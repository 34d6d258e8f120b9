// What a broker needs of the schema registry to validate records. The registry implements it.
//
// A payload is what follows the schema id in a key or value. For Protobuf, it begins with the
// indexes of the message type.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/buffer.h"
#include "base/ids.h"
#include "base/result.h"

namespace kronika::broker {

// Immutable; any thread but the loop.
class RecordSchema {
 public:
  virtual ~RecordSchema() = default;
  virtual Status Validate(Bytes payload) const = 0;
  // The name that the record name strategies put into the subject.
  virtual Result<std::string> RecordName(Bytes payload) const = 0;
};

// Each context of the registry has its own ids.
struct SchemaId {
  std::string_view context;  // empty: the default one
  std::int32_t id = 0;
};

// The registry's schemas at one moment. Immutable; any thread.
class SchemaTable {
 public:
  virtual ~SchemaTable() = default;
  // The default one, unless the subject is an alias into another.
  virtual std::string ContextOf(std::string_view subject) const = 0;
  virtual std::optional<std::int32_t> IdOfGuid(std::string_view context,
                                               const Uuid& guid) const = 0;
  // Whether a version of the subject has this id, and is not permanently deleted.
  virtual bool SubjectHas(std::string_view subject, SchemaId id) const = 0;
  // Whether the registry shows the schema to everybody who may write to the topic.
  virtual bool IsUsedByTopic(std::string_view topic, SchemaId id) const = 0;
  // It may be slow the first time, so the loop does not call it. kNotFound: the id is unknown.
  virtual Result<std::shared_ptr<const RecordSchema>> Parse(SchemaId id) const = 0;
};

// On the broker's loop.
class SchemaSource {
 public:
  // Null until the registry has read its topic once.
  virtual std::shared_ptr<const SchemaTable> table() const = 0;
  // Succeeds once table() has every schema that was registered before the call (safety rule R4).
  virtual void Confirm(Callback<void> done) = 0;
  // If not, everybody may read every schema.
  virtual bool enforces_acls() const = 0;

 protected:
  ~SchemaSource() = default;
};

}  // namespace kronika::broker
