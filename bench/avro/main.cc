// How many megabytes of Avro payloads one core validates in a second of CPU time. One thread; no
// broker runs. Each shape has 10,000 different payloads, so that branches are not simply learned.
#include <fmt/format.h>

#include <functional>
#include <vector>

#include "base/buffer.h"
#include "base/check.h"
#include "base/rng.h"
#include "bench/support/report.h"
#include "schema/avro/avro_schema.h"
#include "schema/json_writer.h"
#include "tests/support/cpp/debezium_envelope.h"

namespace kronika::bench {
namespace {

using schema::Json;

void Measure(std::string_view shape, std::string_view text,
             const std::function<std::string()>& make_json) {
  const auto parsed = schema::ParseAvro({.text = text}).value();
  std::vector<std::string> payloads(10'000);
  for (std::string& payload : payloads) payload = parsed->JsonToPayload(make_json(), "").value();
  double bytes = 0, count = 0;
  const double began = CpuSeconds();
  while (CpuSeconds() - began < 2) {
    for (const std::string& payload : payloads) {
      KRONIKA_CHECK(parsed->Validate(AsBytes(payload)).has_value());
      bytes += static_cast<double>(payload.size());
      ++count;
    }
  }
  const double seconds = CpuSeconds() - began;
  fmt::print("{:<28} {:5.0f} bytes {:6.0f} ns {:6.0f} MB/s\n", shape, bytes / count,
             seconds / count * 1e9, bytes / seconds / 1e6);
}

std::string Repeated(std::string_view text, std::uint64_t count) {
  std::string out;
  for (; count > 0; --count) out += text;
  return out;
}

std::int64_t AnySize(Rng& rng, std::uint64_t bits_max) {
  return static_cast<std::int64_t>(rng.Below(std::uint64_t{2} << rng.Below(bits_max)));
}

std::string Change(Rng& rng) {
  Json change = schema::ParseJson(test::kDebeziumUpdate).value();
  Json after = change["after"];
  after.Set("id", Json::Integer(AnySize(rng, 30)));
  after.Set("note", rng.Below(2) == 0 ? Json() : Json::String(Repeated("word ", rng.Below(12))));
  change.Set("after", std::move(after));
  if (rng.Below(2) == 0) change.Set("before", Json());
  return CompactJson(change);
}

void Run() {
  SeededRng rng(1);
  Measure("Debezium envelope", test::kDebeziumEnvelope, [&] { return Change(rng); });
  Measure("small event", R"({"type":"record","name":"Event","fields":[
      {"name":"time","type":"long"},{"name":"user","type":"int"},{"name":"page","type":"string"},
      {"name":"value","type":["null","double"]}]})",
          [&] {
            return fmt::format(R"({{"time":1795280700000,"user":{},"page":"{}","value":{}}})",
                               AnySize(rng, 30), Repeated("/path", 1 + rng.Below(4)),
                               rng.Below(2) == 0 ? "null" : "1.5");
          });
  Measure("100 longs of random sizes", R"({"type":"array","items":"long"})", [&] {
    Json numbers = Json::Array();
    for (int i = 0; i < 100; ++i) numbers.Append(Json::Integer(AnySize(rng, 40)));
    return CompactJson(numbers);
  });
  Measure("text outside ASCII", R"("string")", [&] {
    return schema::QuoteJson(Repeated("caf\u00e9 \u4e2d\u6587 ", 50 + rng.Below(50)));
  });
}

}  // namespace
}  // namespace kronika::bench

int main() {
  kronika::bench::Run();
}
