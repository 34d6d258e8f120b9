// MessageFormat: how the console consumers print a record.
//
// Pure. The properties are those of Kafka's DefaultMessageFormatter.
#pragma once

#include <string>
#include <vector>
#include "cmd/cli/command.h"
#include "wal/record_reader.h"

namespace kronika::cmd {

class MessageFormat {
 public:
  // Of --formatter, its properties, and the deserializers.
  static Result<MessageFormat> Make(const Arguments& arguments);

  // With its line end; only share groups count deliveries. kInvalidArgument: the record does not
  // fit a deserializer.
  Result<std::string> Render(std::int32_t partition, const wal::BatchHeader& batch,
                             const wal::RecordView& record,
                             std::optional<std::int16_t> delivery_count) const;

  struct Deserializer {
    std::string_view name = "StringDeserializer";
    std::size_t number_bytes = 0;  // 0: text, printed as it is
  };

 private:
  enum class Field : std::uint8_t {
    kTimestamp,
    kPartition,
    kOffset,
    kDelivery,
    kEpoch,
    kHeaders,
    kKey,
    kValue
  };

  Result<std::string> RenderField(Field field, std::int32_t partition,
                                  const wal::BatchHeader& batch, const wal::RecordView& record,
                                  std::optional<std::int16_t> delivery_count) const;
  Result<std::string> RenderHeaders(const wal::RecordView& record) const;
  Result<std::string> Deserialize(const Deserializer& deserializer,
                                  std::optional<Bytes> bytes) const;

  std::vector<Field> fields_;
  std::string between_fields_;
  std::string between_headers_;
  std::string line_end_;
  std::string null_;
  Deserializer key_;
  Deserializer value_;
  Deserializer header_;
};

}  // namespace kronika::cmd
