// See message_format.h.
#include "cmd/kafka_tools/console/message_format.h"
#include <fmt/format.h>
#include <array>
#include <utility>
#include "base/bytes.h"
#include "cmd/kafka_tools/console/console.h"

namespace kronika::cmd {
namespace {

constexpr std::string_view kDefaultFormatter =
    "org.apache.kafka.tools.consumer.DefaultMessageFormatter";
constexpr std::string_view kSilentFormatter =
    "org.apache.kafka.tools.consumer.NoOpMessageFormatter";
constexpr auto kDeserializers =
    std::to_array<MessageFormat::Deserializer>({{"StringDeserializer"},
                                                {"ByteArrayDeserializer"},
                                                {"UUIDDeserializer"},
                                                {"ShortDeserializer", 2},
                                                {"IntegerDeserializer", 4},
                                                {"LongDeserializer", 8}});

Status TakeDeserializer(ToolProperties& properties, std::string_view name,
                        MessageFormat::Deserializer& out) {
  const std::string given = properties.Take(name).value_or("");
  if (given.empty()) return {};
  for (const auto& each : kDeserializers) {
    if (given != fmt::format("org.apache.kafka.common.serialization.{}", each.name)) continue;
    out = each;
    return {};
  }
  return BadInput(
      fmt::format("{} is not supported: {}; Kafka's deserializers for String, ByteArray, UUID, "
                  "Short, Integer and Long are built in",
                  given, kNoJavaClasses));
}

}  // namespace

Result<MessageFormat> MessageFormat::Make(const Arguments& arguments) {
  MessageFormat out;
  const std::string& formatter = arguments.Text("--formatter");
  if (formatter == kSilentFormatter) return out;
  if (!formatter.empty() && formatter != kDefaultFormatter)
    return BadInput(fmt::format("--formatter must be {} or {}: {}", kDefaultFormatter,
                                kSilentFormatter, kNoJavaClasses));
  KRONIKA_ASSIGN(auto properties,
                 ToolProperties::Read(arguments, "--formatter-config", "--formatter-property"));
  for (const auto& [name, field] : std::initializer_list<std::pair<std::string_view, Field>>{
           {"print.timestamp", Field::kTimestamp},
           {"print.partition", Field::kPartition},
           {"print.offset", Field::kOffset},
           {"print.delivery", Field::kDelivery},
           {"print.epoch", Field::kEpoch},
           {"print.headers", Field::kHeaders},
           {"print.key", Field::kKey},
           {"print.value", Field::kValue}}) {
    if (properties.TakeFlag(name, field == Field::kValue)) out.fields_.push_back(field);
  }
  out.between_fields_ = properties.Take("key.separator").value_or("\t");
  out.between_headers_ = properties.Take("headers.separator").value_or(",");
  out.line_end_ = properties.Take("line.separator").value_or("\n");
  out.null_ = properties.Take("null.literal").value_or("null");
  properties.Override(arguments, "--key-deserializer", "key.deserializer");
  properties.Override(arguments, "--value-deserializer", "value.deserializer");
  KRONIKA_TRY(TakeDeserializer(properties, "key.deserializer", out.key_));
  KRONIKA_TRY(TakeDeserializer(properties, "value.deserializer", out.value_));
  KRONIKA_TRY(TakeDeserializer(properties, "headers.deserializer", out.header_));
  KRONIKA_TRY(properties.Finish());
  return out;
}

Result<std::string> MessageFormat::Render(std::int32_t partition, const wal::BatchHeader& batch,
                                          const wal::RecordView& record,
                                          std::optional<std::int16_t> delivery_count) const {
  std::string out;
  for (const Field field : fields_) {
    KRONIKA_ASSIGN(const auto text, RenderField(field, partition, batch, record, delivery_count));
    out += text;
    out += field == fields_.back() ? line_end_ : between_fields_;
  }
  return out;
}

Result<std::string> MessageFormat::RenderField(Field field, std::int32_t partition,
                                               const wal::BatchHeader& batch,
                                               const wal::RecordView& record,
                                               std::optional<std::int16_t> delivery_count) const {
  switch (field) {
    case Field::kTimestamp:
      return fmt::format("{}:{}",
                         batch.timestamp_type() == wal::TimestampType::kCreateTime
                             ? "CreateTime"
                             : "LogAppendTime",
                         record.timestamp);
    case Field::kPartition:
      return fmt::format("Partition:{}", partition);
    case Field::kOffset:
      return fmt::format("Offset:{}", record.offset);
    case Field::kDelivery:
      return "Delivery:" + (delivery_count ? std::to_string(*delivery_count) : "NOT_PRESENT");
    // Kafka's console consumers have no value for it, either.
    case Field::kEpoch:
      return "Epoch:NOT_PRESENT";
    case Field::kHeaders:
      return RenderHeaders(record);
    case Field::kKey:
      return Deserialize(key_, record.key);
    case Field::kValue:
      return Deserialize(value_, record.value);
  }
  std::unreachable();
}

Result<std::string> MessageFormat::RenderHeaders(const wal::RecordView& record) const {
  std::string out;
  for (const wal::RecordHeader& header : wal::ParseHeaders(record)) {
    KRONIKA_ASSIGN(const auto value, Deserialize(header_, header.value));
    out += fmt::format("{}{}:{}", out.empty() ? "" : between_headers_, header.key, value);
  }
  return out.empty() ? "NO_HEADERS" : out;
}

Result<std::string> MessageFormat::Deserialize(const Deserializer& deserializer,
                                               std::optional<Bytes> bytes) const {
  if (!bytes) return null_;
  const std::size_t size = deserializer.number_bytes;
  if (size == 0) return std::string(AsText(*bytes));
  if (bytes->size() != size)
    return BadInput(
        fmt::format("org.apache.kafka.common.errors.SerializationException: Size of data received "
                    "by {} is not {}",
                    deserializer.name, size));
  if (size == 2) return std::to_string(LoadBe<std::int16_t>(bytes->data()));
  if (size == 4) return std::to_string(LoadBe<std::int32_t>(bytes->data()));
  return std::to_string(LoadBe<std::int64_t>(bytes->data()));
}

}  // namespace kronika::cmd
