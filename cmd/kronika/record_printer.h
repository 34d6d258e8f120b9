// RecordPrinter: records on the standard output, one line each: the value, with its key before it,
// or JSON.
//
// Main thread.
#pragma once

#include <cstdint>
#include <string>

#include "cmd/kronika/output.h"
#include "wal/record_reader.h"

namespace kronika::cmd {

// JSON is UTF-8: of other bytes a readable form stands under `name`, and all in NAME_base64.
void AddRecordBytes(kafka::JsonText& json, const std::string& name,
                    const std::optional<Bytes>& bytes);

struct RecordPrinter {
  Format format = Format::kTable;
  std::string key_separator = {};  // empty: keys are not printed

  void Print(std::int32_t partition, const wal::RecordView& record) const;
  // Nobody reads any more.
  static bool OutputIsGone();
};

}  // namespace kronika::cmd
