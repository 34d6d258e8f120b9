// The controller's decisions about delegation tokens, and that the store keeps them.
#include <gtest/gtest.h>

#include "metadata/controller/tokens/token_changes.h"
#include "metadata/image/format_version.h"
#include "metadata/store/store.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata::delegation_tokens_test {
namespace {

constexpr std::int64_t kDayMs = 86'400'000;

class DelegationTokens : public testing::Test {
 protected:
  ControllerView As(const std::string& user) const {
    ControllerView view = world_.View();
    view.caller = {.principal = "User:" + user};
    view.wall_ms = now_ms_;
    return view;
  }
  TokenDecision Commit(TokenDecision decision) {
    if (!decision.records.empty()) world_.Must(decision.records);
    return decision;
  }
  TokenDecision Create(const std::string& requester, std::int64_t lifetime_ms = -1) {
    const DelegationToken draft{
        .id = "id", .owner = "User:alice", .renewers = {"User:yarn"}, .hmac_digest = "digest"};
    return Commit(CreateToken(As(requester), draft, lifetime_ms));
  }

  World world_ = World::Registered(1);
  std::int64_t now_ms_ = 1000;
};

TEST_F(DelegationTokens, NoRenewalPassesTheMaximumLifetime) {
  EXPECT_EQ(Create("alice", 2 * kDayMs).token.expires_ms, now_ms_ + kDayMs);
  const std::int64_t max_ms = now_ms_ + 2 * kDayMs;
  now_ms_ += kDayMs;
  EXPECT_EQ(Commit(RenewToken(As("yarn"), "digest", 50)).token.expires_ms, now_ms_ + 50);
  now_ms_ += 50;
  EXPECT_EQ(Commit(RenewToken(As("alice"), "digest", -1)).token.expires_ms, max_ms);
  EXPECT_EQ(Commit(ExpireToken(As("alice"), "digest", kLongMax)).token.expires_ms, max_ms);
}

TEST_F(DelegationTokens, AnExpiredTokenStaysExpiredAndIsRemovedLater) {
  now_ms_ = Create("alice").token.expires_ms + 1;
  EXPECT_EQ(RenewToken(As("alice"), "digest", -1).outcome, TokenOutcome::kExpired);
  EXPECT_EQ(ExpireToken(As("alice"), "digest", 100).outcome, TokenOutcome::kExpired);
  EXPECT_TRUE(RemoveExpiredTokens(As("alice"), 10).empty());
  now_ms_ += kExpiredTokensKeptMs;
  world_.Must(RemoveExpiredTokens(As("alice"), 10));
  EXPECT_EQ(RenewToken(As("alice"), "digest", -1).outcome, TokenOutcome::kNotFound);
}

TEST_F(DelegationTokens, OnlyOwnerAndRenewersChangeAToken) {
  Create("bob");
  EXPECT_EQ(RenewToken(As("bob"), "digest", -1).outcome, TokenOutcome::kNotRenewer);
  EXPECT_EQ(ExpireToken(As("bob"), "digest", -1).outcome, TokenOutcome::kNotRenewer);
  Commit(ExpireToken(As("yarn"), "digest", -1));
  EXPECT_TRUE(world_.image->delegation_tokens.empty());
}

TEST_F(DelegationTokens, ATokenForAnotherOwnerNeedsARight) {
  world_.Must({ConfigSet{ConfigScope::kBroker, "", std::string(kRightsConfig), "enforce"},
               AclAdded{{.type = ResourceType::kUser,
                         .name = "User:alice",
                         .principal = "User:scheduler",
                         .operation = Operation::kCreateTokens}}});
  EXPECT_EQ(Create("bob").outcome, TokenOutcome::kDenied);
  EXPECT_EQ(Create("scheduler").token.requester, "User:scheduler");
}

TEST_F(DelegationTokens, OneRequesterCannotUseUpAllTokens) {
  Records many;
  for (std::size_t i = 0; i < kTokensPerRequesterMax; ++i)
    many.emplace_back(DelegationTokenSet{{.id = std::to_string(i), .requester = "User:bob"}});
  world_.Must(many);
  EXPECT_EQ(Create("bob").outcome, TokenOutcome::kTooMany);
  EXPECT_EQ(Create("alice").outcome, TokenOutcome::kDone);
}

TEST_F(DelegationTokens, AreStoredOnlyFromTheirVersionOn) {
  const ImagePtr before = world_.image;
  const Records records = Create("alice").records;
  EXPECT_FALSE(before->SameContent(*world_.image));
  EXPECT_TRUE(LoadImage(Dump(*world_.image)).value()->SameContent(*world_.image));
  EXPECT_FALSE(World::Registered(1, kVersionOfDelegationTokens - 1).Apply(records));
}

}  // namespace
}  // namespace kronika::metadata::delegation_tokens_test
