// One field of the CSV that kafka-consumer-groups.sh prints with --export and reads with
// --from-file.
//
// Pure.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace kronika::client {

// `text`, in quotes where Kafka's tool has them.
inline std::string OffsetsCsvField(std::string_view text) {
  constexpr std::size_t kUnquotedBytesMax = 24;  // Kafka's CSV library quotes all longer fields
  const bool plain = std::ranges::all_of(text, [](unsigned char letter) { return letter > ','; });
  if (plain && text.size() <= kUnquotedBytesMax) return std::string(text);
  std::string out = "\"";
  for (const char letter : text) out.append(letter == '"' ? 2 : 1, letter);
  return out + '"';
}

}  // namespace kronika::client
