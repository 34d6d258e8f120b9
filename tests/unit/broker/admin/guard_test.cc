// Guard: the cases that real brokers on one machine do not reach, or only after half a minute.
// tests/clients/security/test_admin_login.py has every route with every right.
#include "broker/admin/guard.h"

#include <gtest/gtest.h>

#include "base/runtime/asio_loop.h"
#include "base/text/base64.h"
#include "tests/support/cpp/log_lines.h"

namespace kronika::broker::admin {
namespace {

using metadata::RightsMode;

std::string Basic(std::string_view pair) {
  return "Basic " + ToBase64(pair);
}

class GuardTest : public testing::Test {
 protected:
  GuardTest() {
    image->rights = RightsMode::kEnforce;
    SetPassword(password);
    image->acls.Add({.type = metadata::ResourceType::kCluster,
                     .name = "kafka-cluster",
                     .principal = "User:*",
                     .host = "192.0.2.1"});
  }

  void SetPassword(std::string_view text) {
    constexpr auto kMechanism = ScramMechanism::kSha256;
    image->users.Set({"alice", kMechanism},
                     std::make_shared<const ScramVerifier>(NewVerifier(kMechanism, Secret(text))));
  }

  // On one connection. The body of an admitted request is its principal.
  HttpAnswer Ask(
      std::string_view authorization = {}, const std::function<void()>& meanwhile = [] {}) {
    Guard guard({.loop = loop,
                 .crypto = crypto,
                 .audit = audit,
                 .known = [this] { return known; },
                 .admitted =
                     [this](const HttpRequest& asked) {
                       authorized = asked.authorized;
                       may_describe = !asked.conceals_reason;
                       return HttpAnswer{.body = asked.caller.principal};
                     }},
                options);
    HttpRequest asked = request;
    if (!authorization.empty()) asked.headers = {{"authorization", authorization}};
    HttpAnswer answer = guard.Answer(asked);
    while (answer.later) {
      std::optional<HttpAnswer> next;
      answer.later([&](HttpAnswer told) { next = std::move(told); });
      meanwhile();
      EXPECT_TRUE(loop.RunUntil([&] { return next.has_value(); }, std::chrono::seconds(30)));
      answer = next.value_or(HttpAnswer{.status = 0});
    }
    return answer;
  }
  std::uint64_t Count(AuditEvent event) const { return audit.counts(event).events; }

  bool authorized = false;
  bool may_describe = false;
  AsioLoop loop;
  CryptoPool crypto{loop};
  LogLines log{LogLevel::kInfo};
  AuditLog audit{&loop, &log};
  const std::string password = RandomLettersAndDigits(8) + ":é";
  const std::string alice = Basic("alice:" + password);
  std::shared_ptr<metadata::Image> image = std::make_shared<metadata::Image>();
  KnownRights known{.image = image, .caught_up = true, .fresh = true};
  const AnonymousAccess open_listener{.open_addresses = {"0.0.0.0"}};
  GuardOptions options{
      .has_security = true, .anonymous = open_listener, .super_users = {"User:CN=root"}};
  std::shared_ptr<const Login> login;
  HttpRequest request{.method = "GET",
                      .target = "/metrics",
                      .address = "192.0.2.1",
                      .encrypted = true,
                      .login = &login};
};

TEST_F(GuardTest, OnlyTheTwoProbesNeedNoLogin) {
  for (const RouteSpec* each : Routes()) {
    const RouteSpec& route = *each;
    request.method = route.method;
    request.target = route.path;
    const bool probe =
        route.path == "/livez" || route.path == "/readyz" || route.path == "/readyz/replicas";
    EXPECT_EQ(Ask().status, probe || route.path == "/v1/login/*" ? 200 : 401) << route.path;
    EXPECT_EQ(NeedOf(request), route.need) << "an earlier row hides " << route.path;
  }
}

TEST_F(GuardTest, AnotherMachineIsNotAskedForAPasswordWithoutTls) {
  request.encrypted = false;
  EXPECT_EQ(Ask().status, 403);
  EXPECT_TRUE(Ask().headers.empty());
  EXPECT_EQ(Ask(alice).status, 403);
  request.from_this_machine = true;
  EXPECT_EQ(Ask(alice).body, "User:alice");
}

TEST_F(GuardTest, AKeptLoginHoldsOnlyForTheSameHeaderAndVerifier) {
  EXPECT_EQ(Ask(alice).status, 200);
  EXPECT_EQ(Ask(alice).status, 200);
  EXPECT_EQ(Count(AuditEvent::kLogin), 1u);
  EXPECT_EQ(Ask().status, 401) << "a proxy sends the requests of many over one connection";
  EXPECT_EQ(Ask(Basic("alice:other")).status, 401);
  EXPECT_EQ(Ask(alice).status, 200);
  SetPassword("changed");
  EXPECT_EQ(Ask(alice).status, 401);
}

TEST_F(GuardTest, APasswordThatChangesWhileItIsHashedIsRefused) {
  EXPECT_EQ(Ask(alice, [this] { SetPassword("changed"); }).status, 401);
}

TEST_F(GuardTest, MalformedHeadersAreRefusedAndNotLogged) {
  for (const auto& header :
       {std::string("Basic"), std::string("Basic "), "Basic " + password,
        Basic(password.substr(0, 8)), Basic(":" + password), "Bearer " + password})
    EXPECT_EQ(Ask(header).status, 401) << header;
  EXPECT_EQ(Count(AuditEvent::kLoginFailed), 6u);
  for (const auto& line : log.lines) EXPECT_FALSE(line.contains(password.substr(0, 8))) << line;
  EXPECT_EQ(Ask("bASIC  " + ToBase64("alice:" + password)).status, 200);
}

TEST_F(GuardTest, ABrokerThatIsBehindIsRecoveredWithAPasswordOnlyOnItsOwnMachine) {
  known.fresh = known.caught_up = false;
  request.method = "POST";
  request.target = "/v1/recovery/survey";
  EXPECT_EQ(Ask(alice).status, 503);
  request.from_this_machine = true;
  EXPECT_EQ(Ask().status, 401);
  EXPECT_EQ(Ask(Basic("alice:other")).status, 401);
  EXPECT_EQ(Ask(alice).body, "User:alice");
  login.reset();
  request.target = "/v1/brokers/1/replace";
  EXPECT_EQ(Ask(alice).status, 503);
}

TEST_F(GuardTest, ABrokerThatIsBehindAdmitsOnlyASuperUsersCertificate) {
  EXPECT_EQ(Ask(alice).status, 200);
  known.fresh = false;
  EXPECT_EQ(Ask(alice).status, 200) << "an open connection goes on";
  login.reset();
  EXPECT_EQ(Ask(alice).status, 503);
  request.certificate_subject = "CN=alice";
  EXPECT_EQ(Ask().status, 503);
  request.certificate_subject = "CN=root";
  known = {};
  EXPECT_EQ(Ask(alice).body, "User:CN=root");
}

TEST_F(GuardTest, AnUnknownModeClosesOnlyABrokerWithSecuritySettings) {
  image->rights = RightsMode::kOff;
  known = {.image = image};
  EXPECT_EQ(Ask().status, 401);
  options = {.anonymous = open_listener};
  EXPECT_EQ(Ask(alice).body, "User:ANONYMOUS");
  EXPECT_EQ(Count(AuditEvent::kLoginFailed), 0u);
  image->rights = RightsMode::kEnforce;
  EXPECT_EQ(Ask().status, 401);
}

TEST_F(GuardTest, OnlyEnforcedRightsAndSuperUsersAllowChangesFromOtherMachines) {
  request.method = "POST";
  request.target = "/v1/brokers/1/drain";
  for (const auto mode : {RightsMode::kEnforce, RightsMode::kReport, RightsMode::kOff}) {
    image->rights = mode;
    EXPECT_EQ(Ask(alice).status, 200);
    EXPECT_EQ(authorized, mode == RightsMode::kEnforce);
  }
  options.super_users = {"User:alice", "User:ANONYMOUS"};
  Ask(alice);
  EXPECT_TRUE(authorized);
  Ask();
  EXPECT_FALSE(authorized);
}

TEST_F(GuardTest, ACallerNeedsNoLoginOnlyWhereItReachesAListenerWithoutOne) {
  image->rights = RightsMode::kOff;
  request.own_address = "192.0.2.9";
  options.anonymous = {.open_addresses = {"127.0.0.1", "10.0.0.9"},
                       .has_listener_with_login = true};
  EXPECT_EQ(Ask().status, 401);
  EXPECT_EQ(Ask(alice).status, 200);
  request.own_address = "10.0.0.9";
  EXPECT_EQ(Ask().status, 200);
  request.own_address = "192.0.2.9";
  request.from_this_machine = true;
  EXPECT_EQ(Ask().status, 200);
  request.headers = {{"X-Forwarded-For", "203.0.113.7"}};
  EXPECT_EQ(Ask().status, 401);
  options.anonymous.has_listener_with_login = false;
  EXPECT_EQ(Ask().status, 200);
}

TEST_F(GuardTest, AnExemptedPortGivesReportsButNoRecordsAndNoChanges) {
  image->rights = RightsMode::kOff;
  options.anonymous = {.exemption = AnonymousAccess::Exemption::kReports};
  EXPECT_EQ(Ask().status, 200);
  request.method = "POST";
  for (const std::string_view target : {"/console/api/records", "/v1/balance/mode/off"}) {
    request.target = target;
    EXPECT_EQ(Ask().status, 401) << target;
  }
}

TEST_F(GuardTest, OnlyThoseWhoMayDescribeTheClusterLearnAProbesReason) {
  request.target = "/readyz";
  EXPECT_EQ(Ask().status, 200);
  EXPECT_FALSE(may_describe);
  EXPECT_EQ(Ask(alice).status, 200);
  EXPECT_TRUE(may_describe);
  request.address = "192.0.2.2";
  EXPECT_EQ(Ask(alice).status, 200);
  EXPECT_FALSE(may_describe);
}

TEST_F(GuardTest, ACertificateThatNoListenerTakesIsALoginOnlyForSuperUsersOrUnderAcls) {
  options.anonymous = {};
  options.certificate_logins = CertificateLogins::kIfEnforced;
  request.certificate_subject = "CN=bob";
  EXPECT_EQ(Ask().status, 200);
  image->rights = RightsMode::kReport;
  EXPECT_EQ(Ask().status, 401);
  image->rights = RightsMode::kEnforce;
  options.certificate_logins = CertificateLogins::kNone;
  EXPECT_EQ(Ask().status, 401);
  login.reset();
  request.certificate_subject = "CN=root";
  EXPECT_EQ(Ask().status, 200);
}

TEST_F(GuardTest, RightsOfAnonymousAreNoLogin) {
  options.super_users = {"User:ANONYMOUS"};
  EXPECT_EQ(Ask().status, 401);
}

TEST_F(GuardTest, ACertificateGoesThroughThePrincipalRules) {
  options.principal_rules = PrincipalRules::Parse("RULE:^CN=(.*),O=Ours$/$1/").value();
  request.certificate_subject = "CN=root";
  EXPECT_EQ(Ask().status, 401);
  request.certificate_subject = "CN=bob,O=Ours";
  EXPECT_EQ(Ask().body, "User:bob");
  EXPECT_EQ(Ask(alice).body, "User:alice");
}

}  // namespace
}  // namespace kronika::broker::admin
