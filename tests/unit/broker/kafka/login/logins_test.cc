// Sessions on a simulated clock: their order of frames, their ends, and safety rule C12.
#include "broker/kafka/login/logins.h"

#include <gtest/gtest.h>

#include "base/fake/sim_loop.h"
#include "base/text/base64.h"
#include "broker/kafka/rights/recent_rights.h"
#include "proto/kafka/api_versions.h"
#include "proto/kafka/frame.h"
#include "proto/kafka/list_config_resources.h"
#include "proto/kafka/sasl_authenticate.h"
#include "proto/kafka/sasl_handshake.h"

namespace kronika::broker {
namespace {

using namespace std::chrono_literals;
using kafka::KafkaError;
using Code = std::optional<KafkaError>;  // nothing: closed without an answer

constexpr auto kSha256 = ScramMechanism::kSha256;
constexpr Code kPassed = KafkaError::kNone;
constexpr Code kFailed = KafkaError::kSaslAuthenticationFailed;
constexpr Code kHungUp = std::nullopt;

struct LoginsTest : testing::Test, MetadataView {
  LoginsTest() {
    SetPassword("alice", "salted");
    SetPassword("bob", "salted");
    services.settings.reauth_ms_max = 60'000;
    services.metadata_age = [this] { return age; };
    Connect();
  }

  metadata::ImagePtr Image() const override { return image; }

  void SetPassword(const std::string& user, std::string_view salted) {
    image = std::make_shared<metadata::Image>(*image);
    const ScramVerifier verifier = MakeVerifier(kSha256, Secret(salted), "salt", 4096);
    image->users.Set({user, kSha256}, std::make_shared<const ScramVerifier>(verifier));
  }

  void Close() {
    if (std::exchange(open, false)) logins.OnClosed(peer);
  }

  void Connect(SecurityProtocol protocol = SecurityProtocol::kSaslSsl, std::string principal = {}) {
    Close();
    peer = {.id = peer.id + 1,
            .host = "127.0.0.1",
            .protocol = protocol,
            .certificate_principal = std::move(principal),
            .close = [this](const std::string&) { Close(); }};
    open = true;
  }

  template <class Request>
  Code Ask(const Request& request) {
    if (!open) return kHungUp;
    std::optional<net::Outcome> outcome;
    logins.Handle(peer, Flatten(kafka::EncodeRequest(request, {.version = 1})),
                  [&](net::Outcome given) {
                    if (given.last || given.kind == net::Outcome::Kind::kClose) Close();
                    outcome = std::move(given);
                  });
    EXPECT_TRUE(scheduler.RunUntilTrue([&] { return outcome || !open; }, 1s));
    if (!outcome || outcome->bytes.empty()) return kHungUp;
    const auto frame =
        kafka::SplitResponse(Flatten(outcome->bytes), kafka::GetApi(Request::kApiKey), 1).value();
    const auto response = Request::Response::Decode(frame.body, 1).value();
    if constexpr (std::is_same_v<Request, kafka::SaslAuthenticateRequest>) last = response;
    return response.error_code;
  }

  bool IsServed() { return Ask(kafka::ListConfigResourcesRequest()) != kHungUp; }

  Code Say(const std::string& message) {
    return Ask(kafka::SaslAuthenticateRequest{.auth_bytes = Slice::CopyOf(message)});
  }

  Code Begin(const std::string& user, const std::string& header = "n,,") {
    const Code code = Ask(kafka::SaslHandshakeRequest{.mechanism = Name(kSha256)});
    return code != kPassed ? code : Say(header + "n=" + user + ",r=abc");
  }

  Code Finish(const std::string& user, const std::string& header = "n,,") {
    const std::string challenge(last.auth_bytes.text());
    const auto front = "c=" + ToBase64(header) + "," + challenge.substr(0, challenge.find(','));
    const Secret proof =
        ClientProof(kSha256, Secret("salted"), "n=" + user + ",r=abc," + challenge + "," + front);
    return Say(front + ",p=" + ToBase64(proof.Reveal()));
  }

  Code LogIn(const std::string& user = "alice", const std::string& header = "n,,") {
    const Code code = Begin(user, header);
    return code != kPassed ? code : Finish(user, header);
  }

  SeededRng rng{1};
  SimScheduler scheduler{rng};
  SimLoop loop{scheduler};
  AuditLog audit{&loop, &NullLog()};
  std::shared_ptr<metadata::Image> image = std::make_shared<metadata::Image>();
  std::optional<Duration> age = 1s;
  RecentRights recent_rights;
  SharedView no_leaders;
  NetworkView leadership{no_leaders};
  WaitLists wait_lists;
  Services services{
      {{.log = &NullLog()}, &loop, this, &leadership, {}, &wait_lists, &audit, &recent_rights}};
  Dispatcher dispatcher{services};
  net::Peer peer;
  Logins logins{{.services = services,
                 .mechanisms = {"SCRAM-SHA-256", "SCRAM-SHA-512"},
                 .super_users = {"User:CN=root"}},
                dispatcher};
  bool open = false;
  kafka::SaslAuthenticateResponse last;
};

TEST_F(LoginsTest, OnlyApiVersionsComesBeforeTheLogin) {
  EXPECT_EQ(Ask(kafka::ApiVersionsRequest()), kPassed);
  EXPECT_FALSE(IsServed());
  Connect();
  EXPECT_EQ(Begin("alice"), kPassed);
  EXPECT_FALSE(IsServed());
  Connect();
  EXPECT_EQ(LogIn(), kPassed);
  EXPECT_TRUE(IsServed());
}

TEST_F(LoginsTest, PlainWithoutTlsMustBeEnabled) {
  Realm realm{.services = services, .mechanisms = {"PLAIN"}};
  peer.protocol = SecurityProtocol::kSaslPlaintext;
  EXPECT_TRUE(realm.MechanismsFor(peer).empty());
  realm.plain_without_tls = true;
  EXPECT_EQ(realm.MechanismsFor(peer), realm.mechanisms);
}

TEST_F(LoginsTest, ADelegationTokenExpiresByTheAgreedClock) {
  const std::int64_t expires_ms = loop.WallNowMs() + 3'600'000;
  const auto token = std::make_shared<const metadata::DelegationToken>(
      metadata::DelegationToken{.id = "id", .expires_ms = expires_ms});
  image->delegation_tokens.Set("id", token);
  services.agreed_wall_ms = [&] { return expires_ms; };
  EXPECT_EQ(logins.realm().WhyRevoked({.delegation = token}), "");
  services.agreed_wall_ms = [&] { return expires_ms + 1; };
  EXPECT_NE(logins.realm().WhyRevoked({.delegation = token}), "");
}

TEST_F(LoginsTest, ARefusalComesLateAndCloses) {
  const Instant began = loop.Now();
  EXPECT_EQ(LogIn("nobody"), kFailed);
  EXPECT_EQ(loop.Now() - began, 100ms);
  EXPECT_FALSE(open);
  EXPECT_EQ(audit.counts(AuditEvent::kLoginFailed).events, 1U);
}

TEST_F(LoginsTest, NobodyActsAsAnotherUser) {
  EXPECT_EQ(LogIn("alice", "n,a=bob,"), kFailed);
}

TEST_F(LoginsTest, ASessionExpiresUnlessItIsRenewed) {
  ASSERT_EQ(LogIn(), kPassed);
  EXPECT_EQ(last.session_lifetime_ms, 60'000);
  scheduler.RunFor(90s);
  EXPECT_EQ(LogIn(), kPassed);
  EXPECT_EQ(LogIn(), KafkaError::kIllegalSaslState);
  scheduler.RunFor(60s);
  EXPECT_TRUE(IsServed());
  scheduler.RunFor(1ms);
  EXPECT_FALSE(IsServed());
}

TEST_F(LoginsTest, ARenewalKeepsUserAndMechanism) {
  ASSERT_EQ(LogIn(), kPassed);
  EXPECT_EQ(LogIn("bob"), kFailed);
  Connect();
  ASSERT_EQ(LogIn(), kPassed);
  EXPECT_EQ(Ask(kafka::SaslHandshakeRequest{.mechanism = "SCRAM-SHA-512"}), kPassed);
  EXPECT_EQ(Say("n,,n=alice,r=abc"), kFailed);
}

TEST_F(LoginsTest, ASessionEndsSoonAfterItsPassword) {
  ASSERT_EQ(LogIn(), kPassed);
  SetPassword("bob", "another");
  scheduler.RunFor(10s);
  SetPassword("alice", "another");
  scheduler.RunFor(2900ms);
  EXPECT_TRUE(IsServed());
  SetPassword("bob", "a third");
  scheduler.RunFor(2100ms);
  EXPECT_FALSE(open);
}

TEST_F(LoginsTest, APasswordThatChangesDuringTheLoginDoesNotCount) {
  ASSERT_EQ(Begin("alice"), kPassed);
  SetPassword("alice", "another");
  EXPECT_EQ(Finish("alice"), kFailed);
}

TEST_F(LoginsTest, ABrokerThatIsBehindHangsUpWithoutACode) {
  age = 29s;
  ASSERT_EQ(LogIn(), kPassed);
  age = 31s;
  EXPECT_TRUE(IsServed());
  EXPECT_EQ(LogIn(), kHungUp);
  Connect();
  EXPECT_EQ(Ask(kafka::ApiVersionsRequest()), kHungUp);
  age = std::nullopt;
  Connect();
  EXPECT_EQ(LogIn(), kHungUp);
  age = 1s;
  Connect();
  ASSERT_EQ(Begin("alice"), kPassed);
  age = 31s;
  EXPECT_EQ(Finish("alice"), kHungUp);
}

TEST_F(LoginsTest, ABrokerThatIsBehindAdmitsWhomTheMetadataDoesNotJudge) {
  using metadata::RightsMode;
  age = 31s;
  for (const auto mode : {RightsMode::kOff, RightsMode::kReport, RightsMode::kEnforce}) {
    image->rights = mode;
    Connect(SecurityProtocol::kPlaintext);
    EXPECT_EQ(IsServed(), mode != RightsMode::kEnforce);
    Connect(SecurityProtocol::kSsl, "User:CN=alice");
    EXPECT_FALSE(IsServed());
    Connect(SecurityProtocol::kSsl, "User:CN=root");
    EXPECT_TRUE(IsServed());
  }
}

TEST_F(LoginsTest, ManySessionsOfOneUserAreClosedInSeveralTurns) {
  constexpr std::size_t kSessions = Logins::kReviewsPerTurn + 1;
  const std::uint64_t first_id = peer.id + 1;
  std::size_t closed = 0;
  for (std::size_t count = 0; count < kSessions; ++count) {
    open = false;  // so that Connect() leaves the last one alone
    Connect();
    ASSERT_EQ(LogIn(), kPassed);
  }
  // All sessions refer to this one peer. They are reviewed in the order of their ids.
  peer.close = [&](const std::string&) { logins.OnClosed({.id = first_id + closed++}); };
  SetPassword("alice", "another");
  ASSERT_TRUE(scheduler.RunUntilTrue([&] { return closed > 0; }, 10s));
  EXPECT_LT(closed, kSessions);
  EXPECT_TRUE(scheduler.RunUntilTrue([&] { return closed == kSessions; }, 2s));
}

TEST_F(LoginsTest, AllSessionsShareOneReviewTimer) {
  for (int i = 0; i < 20; ++i) {
    Connect();
    ASSERT_EQ(LogIn(), kPassed);
  }
  int steps = 0;
  for (const Instant end = loop.Now() + 3s; loop.Now() < end && scheduler.Step();) ++steps;
  EXPECT_LT(steps, 20);
}

}  // namespace
}  // namespace kronika::broker
