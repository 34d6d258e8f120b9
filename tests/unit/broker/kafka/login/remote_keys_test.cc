// When keys are fetched. Real downloads are in tests/clients/security/test_oauth_provider.py.
#include "broker/kafka/login/remote_keys.h"

#include <gtest/gtest.h>

#include "base/crypto/oauth_provider.h"
#include "base/fake/sim_loop.h"

namespace kronika::broker {
namespace {

class RemoteKeysTest : public testing::Test {
 protected:
  using Outcomes = std::vector<KeyRefresh>;

  void Advance(int count) { scheduler_.RunFor(std::chrono::seconds(count)); }
  void Deliver() { fetches_.back()(KeySet{.keys = {{.id = "k", .algorithms = {}, .jwk = "j"}}}); }
  void FailFetch() { fetches_.back()(Fail(ErrorCode::kUnavailable, "down")); }
  void AskForKeys(std::size_t logins) {
    for (std::size_t i = 0; i < logins; ++i)
      keys_.AwaitRefresh([this](KeyRefresh outcome) { outcomes_.push_back(outcome); });
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  std::vector<Done<KeySet>> fetches_;
  Outcomes outcomes_;
  RemoteKeys keys_{
      loop_, NullLog(), {}, [this](Done<KeySet> done) { fetches_.push_back(std::move(done)); }};
};

TEST_F(RemoteKeysTest, AThousandUnknownKeysCauseOneFetch) {
  Deliver();
  AskForKeys(1000);
  Advance(9);
  EXPECT_EQ(fetches_.size(), 1U);
  Advance(2);
  ASSERT_EQ(fetches_.size(), 2U);
  EXPECT_TRUE(outcomes_.empty());
  Deliver();
  EXPECT_EQ(outcomes_, Outcomes(1000, KeyRefresh::kCurrent));
  Advance(3599);
  EXPECT_EQ(fetches_.size(), 2U);
  Advance(2);
  EXPECT_EQ(fetches_.size(), 3U);
}

TEST_F(RemoteKeysTest, AFetchThatBeganEarlierRejectsNoTokenAndTheQueueIsBounded) {
  AskForKeys(RemoteKeys::kWaitingMax + 1);
  EXPECT_EQ(std::exchange(outcomes_, {}), Outcomes{KeyRefresh::kFailed});
  Deliver();
  EXPECT_EQ(outcomes_, Outcomes(RemoteKeys::kWaitingMax, KeyRefresh::kEarlier));
}

TEST_F(RemoteKeysTest, FailuresKeepTheKeysAndAreRetriedAndReported) {
  Deliver();
  const auto before = keys_.keys();
  AskForKeys(1);
  for (std::size_t attempt = 2; attempt <= 4; ++attempt) {
    EXPECT_EQ(keys_.LastingProblem(), "");
    Advance(11);
    ASSERT_EQ(fetches_.size(), attempt);
    FailFetch();
  }
  EXPECT_EQ(outcomes_, Outcomes{KeyRefresh::kFailed});
  EXPECT_EQ(keys_.LastingProblem(), "down");
  EXPECT_EQ(keys_.AgeSeconds(), 33);
  Advance(11);
  Deliver();
  EXPECT_EQ(keys_.keys(), before);
  EXPECT_FALSE(keys_.refused());
  EXPECT_EQ(keys_.AgeSeconds(), 0);
}

TEST(OauthProvider, PlainHttpIsForLoopbackOnly) {
  for (const char* url : {"https://p.invalid/k?a=b@c", "http://127.0.0.1", "http://localhost:1/k",
                          "http://[::1]:1/k"})
    EXPECT_TRUE(CheckProviderUrl(url)) << url;
  for (const char* url :
       {"http://p.invalid", "http://127.0.0.1.invalid/", "http://localhost:1@p.invalid/",
        "http://p.invalid#@localhost", "https://u:p@p.invalid", "https:///k", "ftp://localhost/",
        "https://p.invalid/\n"})
    EXPECT_FALSE(CheckProviderUrl(url)) << url;
}

TEST(OauthProvider, ResponsesAreValidated) {
  EXPECT_EQ(ParseTokenResponse(R"({"expires_in":"60"})").lifetime.value().count(), 60);
  EXPECT_EQ(ParseTokenResponse(R"({"expires_in":1e99})").lifetime.value().count(), 86'400);
  EXPECT_TRUE(ParseTokenResponse(R"({"access_token":"a\u0001b=c"})").token.empty());
  EXPECT_EQ(ParseTokenResponse(R"({"error":"hunter2"})").error, "");
}

}  // namespace
}  // namespace kronika::broker
