// See restore_mark.h.
#include "services/backup/bucket/restore_mark.h"

#include <fmt/format.h>

#include "base/crc32c.h"
#include "base/text/base64.h"
#include "services/backup/formats/words.h"

namespace kronika::backup {
namespace {

constexpr std::size_t kPinBytes = 3;
constexpr std::size_t kPinsMax = 8000;

}  // namespace

ExtentPin PinOf(const wal::ExtentName& name) {
  return static_cast<ExtentPin>(1 + name.nonce % 0xff'ffff);
}

std::string RestoreMark::ToString() const {
  std::string bytes;
  for (const ExtentPin pin : pins) {
    for (std::size_t at = 0; at < kPinBytes; ++at) bytes += static_cast<char>(pin >> (8 * at));
  }
  return fmt::format("{}.{}.{}", topic.ToString(), copies ? "copy" : "adopt",
                     pins.size() <= kPinsMax
                         ? ToBase64(bytes)
                         : fmt::format("sum.{:08x}", crc32c::Value(AsBytes(bytes))));
}

std::optional<RestoreMark> RestoreMark::Parse(std::string_view text) {
  Words words(text, '.');
  RestoreMark out{Uuid::Parse(words.Word()).value_or(Uuid{}), words.Word() == "copy"};
  const std::string bytes = FromBase64(words.Word()).value_or("");
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    if (at % kPinBytes == 0) out.pins.push_back(0);
    out.pins.back() |= ExtentPin{static_cast<unsigned char>(bytes[at])} << (8 * (at % kPinBytes));
  }
  return out.ToString() == text ? std::optional(out) : std::nullopt;
}

}  // namespace kronika::backup
