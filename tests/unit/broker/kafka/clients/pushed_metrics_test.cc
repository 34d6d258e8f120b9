// From a client's bytes to Prometheus' lines.
#include "broker/kafka/clients/pushed_metrics.h"

#include <gtest/gtest.h>

#include "tests/support/cpp/otlp.h"
#include "wal/compression.h"

namespace kronika::broker::pushed_metrics_test {
namespace {

using namespace otlp_test;

Result<PushedMetrics> Decode(const std::string& message, wal::Codec codec = wal::Codec::kNone,
                             SeriesLimits limits = {100, 1 << 20}) {
  return DecodePush(AsBytes(wal::Compress(codec, AsBytes(message))), codec, {"alice", "app", "I"},
                    limits);
}

TEST(PushedMetrics, GaugesAndSumsArriveInEveryCodec) {
  using enum wal::Codec;
  for (const wal::Codec codec : {kNone, kGzip, kSnappy, kLz4, kZstd}) {
    const auto metrics = Decode(
        Gauge("a.rate", Point(1.5, Attribute("node-id", "2"))) + CumulativeSum("a.total", Point(7)),
        codec);
    ASSERT_TRUE(metrics) << Name(codec);
    EXPECT_EQ(metrics->gauges,
              R"(kafka_client_value{client_instance_id="I",user="alice",client_id="app",)"
              R"(name="a.rate",node_id="2"} 1.5)"
              "\n");
    EXPECT_TRUE(metrics->counters.starts_with("kafka_client_cumulative_total{"));
    EXPECT_EQ(metrics->series, 2U);
  }
}

TEST(PushedMetrics, NoTextPosesAsAnotherSeries) {
  const auto metrics =
      Decode(Gauge("x\"} 1\nkronika_ready{a=\"\xff",
                   Point(0, Attribute("User", "bob") + Attribute("__name__", "up"))));
  EXPECT_EQ(metrics.value().gauges,
            R"(kafka_client_value{client_instance_id="I",user="alice",client_id="app",)"
            R"(name="x\"} 1\nkronika_ready{a=\"?",attribute___name__="up",attribute_user="bob"} 0)"
            "\n");
}

TEST(PushedMetrics, RepeatsAndSeriesBeyondALimitAreDropped) {
  const std::string message = Gauge("a", Point(1) + Point(2) + Point(3, Attribute("empty", ""))) +
                              Gauge("b", Point(1)) + Gauge("c", Point(1));
  EXPECT_EQ(Decode(message).value().series, 3U);
  EXPECT_EQ(Decode(message, wal::Codec::kNone, {2, 1 << 20}).value().dropped, 3U);
  EXPECT_EQ(Decode(message, wal::Codec::kNone, {100, 100}).value().series, 1U);
}

TEST(PushedMetrics, BombsAndTruncatedMessagesAreRefused) {
  const auto bomb =
      Decode(Field(9, std::string(kDecompressedPushBytesMax, 'x')), wal::Codec::kZstd);
  ASSERT_FALSE(bomb);
  EXPECT_EQ(bomb.error().code, ErrorCode::kInvalidArgument);
  const std::string message = Gauge("a", Point(1));
  for (std::size_t size = 1; size < message.size(); ++size)
    EXPECT_FALSE(Decode(message.substr(0, size))) << size;
}

}  // namespace
}  // namespace kronika::broker::pushed_metrics_test
