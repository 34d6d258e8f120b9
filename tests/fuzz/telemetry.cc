// Fuzz target: one byte that names the codec, and a client's telemetry push.
//
// Whatever is accepted stays within its limits, is UTF-8, and has only lines of the client's own.
#include <ranges>

#include "base/check.h"
#include "base/text/utf8.h"
#include "broker/kafka/clients/pushed_metrics.h"
#include "tests/fuzz/text_target.h"
#include "tests/support/cpp/otlp.h"
#include "wal/compression.h"

namespace kronika::fuzz {

std::vector<std::string> Seeds() {
  using namespace otlp_test;
  const std::string message = Gauge("a.rate", Point(1.5, Attribute("topic", "t\n\"")) + Point(2)) +
                              CumulativeSum("a.total", Point(7, Attribute("user", "bob")));
  std::vector<std::string> seeds;
  for (char codec = 0; codec < 5; ++codec)
    seeds.push_back(codec + wal::Compress(static_cast<wal::Codec>(codec), AsBytes(message)));
  return seeds;
}

void Run(std::string_view input) {
  constexpr broker::SeriesLimits kLimits{.series = 20, .bytes = 4000};
  if (input.empty()) return;
  const auto codec = static_cast<wal::Codec>(static_cast<unsigned char>(input[0]) % 5);
  const auto metrics =
      broker::DecodePush(AsBytes(input.substr(1)), codec, {"u", "c", "I"}, kLimits);
  if (!metrics) return;
  KRONIKA_CHECK(metrics->series <= kLimits.series && metrics->bytes() <= kLimits.bytes);
  const std::string text = metrics->gauges + metrics->counters;
  KRONIKA_CHECK(IsUtf8(text));
  std::size_t lines = 0;
  for (const auto part : std::views::split(text, '\n')) {
    const std::string_view line(part.begin(), part.end());
    if (line.empty()) continue;
    ++lines;
    KRONIKA_CHECK(line.starts_with("kafka_client_"));
    KRONIKA_CHECK(line.substr(line.find('{')).starts_with(R"({client_instance_id="I",user="u",)"));
  }
  KRONIKA_CHECK(lines == metrics->series);
}

}  // namespace kronika::fuzz
