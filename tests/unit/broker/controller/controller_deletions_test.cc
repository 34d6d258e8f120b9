// What the controller removes by itself, and only with the deletion gate's permit (safety rule G1).
#include "tests/unit/broker/controller/controller_rig.h"

namespace kronika::broker::controller_calls_test {
namespace {

TEST_F(ControllerCallsTest, ADeletedTopicOutlastsItsGraceWhileTheGateRefuses) {
  OnTopic(CallKind::kCreateTopics,
          EncodePayload(op::CreateTopics::Request{.topics = {{.name = "d", .partitions = 1}}}));
  OnTopic(CallKind::kDeleteTopics, EncodePayload(op::DeleteTopics::Request{{"d"}}));
  loop_.SetWallClockOffsetMs(86'400'000);
  const auto is_kept = [this](bool is_open, bool trusts_clock) {
    gate_.is_open = is_open;
    gate_.trusts_clock = trusts_clock;
    service_->OnImage();
    scheduler_.RunFor(std::chrono::seconds(1));
    return machine_->image()->FindHiddenTopic("d") != nullptr;
  };
  EXPECT_TRUE(is_kept(false, true));
  EXPECT_TRUE(is_kept(true, false));
  EXPECT_FALSE(is_kept(true, true));
}

TEST_F(ControllerCallsTest, AnExpiredTokenIsKeptWhileTheGateRefuses) {
  const metadata::DelegationToken token{
      .id = "t", .owner = "User:a", .requester = "User:a", .expires_ms = loop_.WallNowMs()};
  service_->Submit(
      [&](const metadata::ControllerView&) -> Result<metadata::Records> {
        return metadata::Records{metadata::DelegationTokenSet{token}};
      },
      [](const Result<Index>& done) { EXPECT_TRUE(done); });
  scheduler_.RunFor(std::chrono::seconds(1));
  loop_.SetWallClockOffsetMs(86'400'000);
  const auto is_kept = [this](bool is_open, bool trusts_clock) {
    gate_.is_open = is_open;
    gate_.trusts_clock = trusts_clock;
    scheduler_.RunFor(std::chrono::minutes(2));
    service_->ProposeNextStep();
    scheduler_.RunFor(std::chrono::seconds(1));
    return !machine_->image()->delegation_tokens.empty();
  };
  EXPECT_TRUE(is_kept(false, true));
  EXPECT_TRUE(is_kept(true, false));
  EXPECT_FALSE(is_kept(true, true));
}

}  // namespace
}  // namespace kronika::broker::controller_calls_test
