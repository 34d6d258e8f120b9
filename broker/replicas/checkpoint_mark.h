// A journal's last checkpoint as the store holds it (docs/internals/formats.md). Pure.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "wal/journal/records.h"

namespace kronika::broker {

std::string EncodeMark(const wal::CheckpointMark& mark);
// kCorruption. No value: no checkpoint yet.
Result<wal::CheckpointMark> DecodeMark(const std::optional<std::string>& value);

}  // namespace kronika::broker
