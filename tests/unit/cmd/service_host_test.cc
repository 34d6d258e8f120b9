// The host of services, with a real loop and real threads.
#include "services/host/service_host.h"

#include <gtest/gtest.h>

#include <array>
#include <future>

#include "base/runtime/asio_loop.h"

namespace kronika::host {
namespace {

constexpr std::array kProbeApis = {kafka::ApiKey::kMetadata};
constexpr std::array kOtherApis = {kafka::ApiKey::kProduce};
constexpr std::chrono::seconds kLongEnough{60};

struct Probe final : Service {
  struct Parts {
    ServiceSpec spec;
    std::string& events;
  };
  Probe(const Environment& environment, Parts parts)
      : Service(parts.spec, environment), name(parts.spec.name), events(parts.events) {}

  void Start() override { events += "+" + name; }
  void Stop() override { events += "-" + name; }
  void Collect(broker::admin::MetricsText& out) const override { out.Gauge(name, 1, "Up."); }
  std::optional<broker::admin::HttpAnswer> Answer(
      const broker::admin::HttpRequest& request) override {
    if (request.path().substr(1) != name) return std::nullopt;
    return broker::admin::HttpAnswer{.body = name};
  }
  using Service::bridge;
  using Service::RelayAs;
  using Service::Submit;

  std::string name;
  std::string& events;
};

Slice FrameOf(kafka::ApiKey api) {
  return Slice::CopyOf(std::string{'\0', static_cast<char>(api)});
}

class ServiceHostTest : public testing::Test {
 protected:
  ServiceHostTest() {
    host_.Add<Probe>({{"a", 1, kProbeApis}, events_});
    host_.Add<Probe>({{"b", 1, kOtherApis}, events_});
  }

  // The future has the result as the job saw it.
  std::future<Result<Slice>> Send(kafka::ApiKey api, std::chrono::seconds timeout = kLongEnough) {
    std::packaged_task<Result<Slice>()> send(
        [relay = probe_->RelayAs({"User:alice", "127.0.0.1"}, "inside"), api, timeout] {
          return relay({}, {FrameOf(api)}, client::Now() + timeout);
        });
    auto result = send.get_future();
    auto job = [send = std::move(send)]() mutable {
      send();
      return true;
    };
    probe_->Submit(std::move(job), [this](bool ran) { completed_ = ran; });
    return result;
  }
  bool AwaitRelay() {
    return loop_.RunUntil([this] { return respond_ != nullptr; }, kLongEnough);
  }
  bool AwaitCompletion() {
    return loop_.RunUntil([this] { return completed_; }, kLongEnough);
  }

  ServiceThreads threads_;
  AsioLoop loop_;
  std::string events_;
  broker::RelayedRequest relayed_;
  Done<Slice> respond_;
  bool completed_ = false;
  Environment environment_{
      loop_, threads_,
      [this](const HostPort&, broker::RelayedRequest request, Duration, Done<Slice> done) {
        relayed_ = std::move(request);
        respond_ = std::move(done);
      }};
  ServiceHost host_{environment_};
  std::unique_ptr<Probe> probe_ =
      std::make_unique<Probe>(environment_, Probe::Parts{{"probe", 1, kProbeApis}, events_});
};

TEST_F(ServiceHostTest, ServicesStopInTheReverseOrderOfTheirStart) {
  host_.Start();
  host_.Stop();
  EXPECT_EQ(events_, "+a+b-b-a");
}

TEST_F(ServiceHostTest, EveryServiceAddsItsPathsAndMetrics) {
  EXPECT_EQ(host_.Answer({"GET", "/b"}).body, "b");
  EXPECT_EQ(host_.Answer({"GET", "/c"}).status, 404);
  broker::admin::MetricsText metrics;
  host_.Collect(metrics);
  const std::string text = metrics.Take();
  EXPECT_TRUE(text.contains("\na 1\n") && text.contains("\nb 1\n")) << text;
}

TEST_F(ServiceHostTest, OtherBrokersMayRelayTheApisOfAnyService) {
  EXPECT_TRUE(host_.Allows(FrameOf(kafka::ApiKey::kMetadata)));
  EXPECT_TRUE(host_.Allows(FrameOf(kafka::ApiKey::kProduce)));
  EXPECT_FALSE(host_.Allows(FrameOf(kafka::ApiKey::kFetch)));
  EXPECT_FALSE(host_.Allows(Slice()));
}

TEST_F(ServiceHostTest, ARequestIsRelayedForItsCaller) {
  auto result = Send(kafka::ApiKey::kMetadata);
  ASSERT_TRUE(AwaitRelay());
  EXPECT_TRUE(threads_.busy());
  EXPECT_EQ(relayed_.caller.principal, "User:alice");
  EXPECT_EQ(relayed_.listener, "inside");
  respond_(Slice::CopyOf("response"));
  ASSERT_TRUE(AwaitCompletion());
  EXPECT_EQ(result.get().value().text(), "response");
}

TEST_F(ServiceHostTest, AServiceMaySendOnlyItsOwnApis) {
  auto result = Send(kafka::ApiKey::kProduce);
  ASSERT_TRUE(AwaitCompletion());
  ASSERT_TRUE(respond_ == nullptr);
  EXPECT_EQ(result.get().error().code, ErrorCode::kUnsupported);
}

TEST_F(ServiceHostTest, AResponseAfterTheDeadlineIsDropped) {
  EXPECT_EQ(Send(kafka::ApiKey::kMetadata, {}).get().error().code, ErrorCode::kTimedOut);
  ASSERT_TRUE(AwaitRelay());
  respond_(Slice::CopyOf("late"));
}

TEST_F(ServiceHostTest, TheEndOfAServiceReleasesItsJobsAndDropsWhatTheyPosted) {
  auto result = Send(kafka::ApiKey::kMetadata);
  ASSERT_TRUE(AwaitRelay());
  probe_->bridge().Post([this] { completed_ = true; });
  probe_.reset();
  ASSERT_EQ(result.wait_for(kLongEnough / 2), std::future_status::ready);
  EXPECT_EQ(result.get().error().code, ErrorCode::kDenied);
  bool drained = false;
  loop_.Post([&] { drained = true; });
  ASSERT_TRUE(loop_.RunUntil([&] { return drained; }, kLongEnough));
  EXPECT_FALSE(completed_);
}

}  // namespace
}  // namespace kronika::host
