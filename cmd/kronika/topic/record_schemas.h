// The schemas of `topic consume` and `topic produce`: keys and values to JSON, and back.
//
// Main thread; blocks on the schema registry.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/registry/schema_encoder.h"
#include "cmd/cli/command.h"
#include "cmd/kronika/topic/input_record.h"
#include "wal/record_reader.h"

namespace kronika::cmd {

std::vector<Option> WithDecodeOptions(std::vector<Option> options);
std::vector<Option> WithEncodeOptions(std::vector<Option> options);

// Each part is empty if it is null, was not asked for, or cannot be decoded.
struct DecodedRecord {
  std::optional<client::DecodedData> key;
  std::optional<client::DecodedData> value;
};

class RecordDecoder {
 public:
  // Null without --decode and --decode-keys. kInvalidArgument.
  static Result<std::shared_ptr<RecordDecoder>> Read(const Arguments& arguments, std::string topic);
  RecordDecoder(client::RegistryClient registry, const Arguments& arguments, std::string topic);

  // Data that cannot be decoded is counted, and the first are reported on standard error. Fails
  // only if the registry is unreachable or denies access: the record must then not count as read.
  Result<DecodedRecord> Decode(std::int32_t partition, const wal::RecordView& record);
  // An error if anything could not be decoded.
  Status Outcome() const;

 private:
  enum class Part : bool { kKey, kValue };
  Result<std::optional<client::DecodedData>> DecodePart(Part part, std::int32_t partition,
                                                        const wal::RecordView& record);

  client::SchemaCache schemas_;
  const bool keys_;
  const bool values_;
  const std::string topic_;
  std::uint64_t failures_ = 0;
};

class RecordEncoder {
 public:
  // Without --key-schema and --value-schema it changes nothing. kInvalidArgument.
  static Result<RecordEncoder> Read(const Arguments& arguments, bool has_keys);
  // Must precede Encode().
  Status FetchSchemas();

  bool encodes_values() const { return value_.has_value(); }
  // Like ParseJsonRecord(), but a part that has a schema may be any JSON value.
  Result<InputRecord> ParseJsonLine(std::string_view line) const;
  // Replaces the JSON of each part that has a schema. Null stays null. kInvalidArgument.
  Status Encode(InputRecord& record) const;

 private:
  struct Target {
    std::string name;  // "key" or "value"
    client::SchemaChoice choice = {};
    std::string message = {};
    std::optional<client::SchemaEncoder> encoder = {};
  };

  static Result<std::optional<Target>> ReadTarget(const Arguments& arguments, std::string name);
  static Status Fetch(client::SchemaCache& schemas, Target& target);
  static Status EncodePart(const Target& target, std::string_view message,
                           std::optional<std::string>& data);

  std::optional<client::RegistryClient> registry_;
  std::optional<Target> key_;
  std::optional<Target> value_;
};

}  // namespace kronika::cmd
