// LineFormat: how kafka-console-producer.sh finds headers, key and value in a line:
//   h1:v1,h2:v2 <tab> key <tab> value
//
// Pure. The properties and the errors' texts are those of Kafka's LineMessageReader.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include "cmd/kafka_tools/console/console.h"
#include "cmd/kafka_tools/text_pattern.h"
#include "wal/record_builder.h"

namespace kronika::cmd {

class LineFormat {
 public:
  static Result<LineFormat> Make(ToolProperties properties);

  // The record views `line`, and has no timestamp. `number` is for errors.
  Result<wal::NewRecord> Parse(std::string_view line, std::uint64_t number) const;

 private:
  std::optional<std::string_view> UnlessNull(std::optional<std::string_view> text) const;
  Status ParseHeaders(std::string_view text, std::uint64_t number, wal::NewRecord& record) const;

  bool has_key_ = false;
  bool has_headers_ = false;
  bool lenient_ = false;
  std::string behind_key_;
  std::string behind_headers_;
  std::string behind_header_key_;
  TextPattern between_headers_;
  std::optional<std::string> null_marker_;
};

}  // namespace kronika::cmd
