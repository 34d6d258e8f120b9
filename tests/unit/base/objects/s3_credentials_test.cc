// The sources of keys. Every service is a scripted server on loopback.
#include <fmt/chrono.h>

#include <filesystem>
#include <fstream>

#include "base/objects/s3_client.h"
#include "tests/unit/base/files_world.h"
#include "tests/unit/base/objects/scripted_server.h"

namespace kronika {
namespace {

std::string ExpiryIn(int seconds) {
  return fmt::format("{:%FT%TZ}", fmt::gmtime(std::time(nullptr) + seconds));
}

ScriptedAnswer StsKeys(std::string_view id, int seconds = 3600) {
  return {200, fmt::format("<{0}Response><{0}Result><Credentials><AccessKeyId>{1}</AccessKeyId>"
                           "<SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>"
                           "<Expiration>{2}</Expiration></Credentials></{0}Result></{0}Response>",
                           "AssumeRoleWithWebIdentity", id, ExpiryIn(seconds))};
}

ScriptedAnswer ContainerKeys(std::string_view id) {
  return {200, fmt::format(R"({{"AccessKeyId": "{}", "SecretAccessKey": "s", "Token": "t", )"
                           R"("AccountId": "1", "Expiration": "{}"}})",
                           id, ExpiryIn(3600))};
}

class S3KeySource : public testing::Test {
 protected:
  S3KeySource() { options_.keys = {}; }

  void UseWebIdentity(const ScriptedServer& sts) {
    std::ofstream(file_) << "web.token\n";
    options_.web_identity_file = file_;
    options_.role_arn = "arn:role/a";
    options_.sts_endpoint = sts.endpoint();
  }
  S3Options WithAgent(const ScriptedServer& service,
                      std::map<std::string, std::string> variables) const {
    variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = service.endpoint() + "/v1/hidden?a=b";
    return CompleteS3Options(options_, variables).value();
  }
  // The key id with which a request arrives.
  std::string IdOf(S3Client& client) {
    if (const Status sent = client.Delete("k"); !sent) return sent.error().Describe();
    const std::string request = store_.Requests().back();
    const auto begin = request.find('=', request.find("Credential")) + 1;
    return request.substr(begin, request.find('/', begin) - begin);
  }

  TemporaryFolder folder_;
  const std::string file_ = folder_.path() + "/file";
  ScriptedServer store_{{200}};
  S3Options options_ = store_.Options();
};

TEST_F(S3KeySource, WithoutOneNothingIsSent) {
  EXPECT_TRUE(FailsWith(S3Client(options_).Delete("k"), ErrorCode::kDenied, "AWS_ACCESS_KEY_ID"));
  EXPECT_EQ(store_.Connections(), 0U);
}

TEST_F(S3KeySource, AFileMayComeLateChangeAndGo) {
  options_.credentials_file = file_;
  S3Client client(options_);
  EXPECT_TRUE(FailsWith(client.Delete("k"), ErrorCode::kDenied, file_));
  for (const char* id : {"one", "two"}) {
    std::ofstream(file_) << "\uFEFFAWS_ACCESS_KEY_ID=" << id << "\r\nAWS_SECRET_ACCESS_KEY=s\r\n";
    EXPECT_EQ(IdOf(client), id);
  }
  std::filesystem::remove(file_);
  EXPECT_EQ(IdOf(client), "two");
}

TEST_F(S3KeySource, ManyThreadsExchangeATokenOnce) {
  ScriptedServer sts{StsKeys("one")};
  UseWebIdentity(sts);
  S3Client client(options_);
  std::vector<std::jthread> threads(8);
  for (auto& thread : threads) thread = std::jthread([&] { EXPECT_EQ(IdOf(client), "one"); });
  threads.clear();
  ASSERT_EQ(sts.Requests().size(), 1U);
  EXPECT_TRUE(sts.Requests()[0].starts_with("POST / "));
  EXPECT_TRUE(sts.Requests()[0].ends_with("&RoleArn=arn%3Arole%2Fa&WebIdentityToken=web.token"));
}

TEST_F(S3KeySource, KeysAreRenewedEarlyAndOutlastAFailedRenewal) {
  ScriptedServer sts{StsKeys("one", 6), {403}};
  UseWebIdentity(sts);
  S3Client client(options_);
  EXPECT_EQ(IdOf(client), "one");
  std::this_thread::sleep_for(std::chrono::milliseconds(2550));
  EXPECT_EQ(IdOf(client), "one");
  EXPECT_EQ(IdOf(client), "one");
  EXPECT_EQ(sts.Requests().size(), 2U);
}

TEST_F(S3KeySource, KeysThatTheStoreCallsExpiredAreRenewedWithTheNewToken) {
  ScriptedServer sts{StsKeys("one"), Refusing(400, "IDPCommunicationError"), StsKeys("two")};
  ScriptedServer store{{200}, Refusing(400, "ExpiredToken"), {200}};
  UseWebIdentity(sts);
  options_.endpoint = store.endpoint();
  S3Client client(options_);
  ASSERT_TRUE(client.Delete("k"));
  std::ofstream(file_) << "new.token";
  EXPECT_TRUE(client.Delete("k"));
  EXPECT_TRUE(sts.Requests().back().ends_with("=new.token"));
  EXPECT_TRUE(store.Requests().back().contains("Credential=two/"));
}

TEST_F(S3KeySource, ARefusedTokenIsNotRepeated) {
  const std::string error = Refusing(400, "ExpiredTokenException", "bad web.token").body;
  ScriptedServer sts{{400, "<ErrorResponse>" + error + "</ErrorResponse>"}};
  UseWebIdentity(sts);
  EXPECT_TRUE(FailsWith(S3Client(options_).Delete("k"), ErrorCode::kDenied, "ion (bad ***)"));
}

TEST_F(S3KeySource, ATokenThatStsCouldNotVerifyIsSentAgain) {
  ScriptedServer sts{Refusing(400, "InvalidIdentityToken"), StsKeys("one")};
  UseWebIdentity(sts);
  S3Client client(options_);
  EXPECT_EQ(IdOf(client), "one");
}

TEST_F(S3KeySource, AContainerAgentsReasonIsShownEvenIfItIsNoXml) {
  ScriptedServer service{{403, "no association for token secret\n"}};
  S3Client client(WithAgent(service, {{"AWS_CONTAINER_AUTHORIZATION_TOKEN", "secret"}}));
  EXPECT_TRUE(FailsWith(client.Delete("k"), ErrorCode::kDenied, "(no association for token ***)"));
}

TEST_F(S3KeySource, AnInstanceThatMayNotAssumeItsRoleSaysSo) {
  ScriptedServer service{
      {200, "pass"}, {200, "role"}, {200, R"({"Code": "AssumeRoleUnauthorizedAccess"})"}};
  options_.instance_metadata = service.endpoint();
  EXPECT_TRUE(FailsWith(S3Client(options_).Delete("k"), ErrorCode::kDenied, "AssumeRoleUnauth"));
}

TEST_F(S3KeySource, ASilentInstanceIsExplainedByItsHopLimit) {
  ScriptedServer service{{0}};
  options_.instance_metadata = service.endpoint();
  options_.timeout = std::chrono::milliseconds(200);
  EXPECT_TRUE(FailsWith(S3Client(options_).Delete("k"), ErrorCode::kTimedOut, "hop limit"));
}

TEST_F(S3KeySource, TheInstanceIsAskedWithASessionToken) {
  const std::string keys = R"({"AccessKeyId": "one", "SecretAccessKey": "s", "Token": "t", )";
  ScriptedServer service{
      {200, "pass"}, {200, "role\n"}, {200, keys + R"("Expiration": ")" + ExpiryIn(3600) + "\"}"}};
  options_.instance_metadata = service.endpoint();
  S3Client client(options_);
  EXPECT_EQ(IdOf(client), "one");
  const auto asked = service.Requests();
  EXPECT_TRUE(asked.at(0).starts_with("PUT /latest/api/token "));
  EXPECT_TRUE(asked.at(2).starts_with("GET /latest/meta-data/iam/security-credentials/role "));
  EXPECT_TRUE(asked.at(2).contains("X-aws-ec2-metadata-token: pass\r\n"));
}

TEST_F(S3KeySource, AContainerAgentIsRetriedAndItsKeysAreCached) {
  ScriptedServer service{{429}, ContainerKeys("one")};
  S3Client client(WithAgent(service, {}));
  EXPECT_EQ(IdOf(client), "one");
  EXPECT_EQ(IdOf(client), "one");
  ASSERT_EQ(service.Requests().size(), 2U);
  EXPECT_TRUE(service.Requests()[1].starts_with("GET /v1/hidden?a=b "));
  EXPECT_FALSE(service.Requests()[1].contains("Authorization"));
}

TEST_F(S3KeySource, PodIdentityRenewsKeysWithTheRotatedToken) {
  ScriptedServer service{ContainerKeys("one"), ContainerKeys("two")};
  ScriptedServer store{{200}, Refusing(400, "ExpiredToken"), {200}};
  options_.endpoint = store.endpoint();
  S3Client client(WithAgent(service, {{"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", file_},
                                      {"AWS_CONTAINER_AUTHORIZATION_TOKEN", "unused"}}));
  EXPECT_TRUE(FailsWith(client.Delete("k"), ErrorCode::kDenied, file_));
  std::ofstream(file_) << "two\nlines";
  EXPECT_TRUE(FailsWith(client.Delete("k"), ErrorCode::kDenied, "one line"));
  EXPECT_EQ(service.Connections(), 0U);
  for (const char* name : {"one", "two"}) {
    std::ofstream(file_) << name << ".token\n";
    ASSERT_TRUE(client.Delete("k"));
    EXPECT_TRUE(
        service.Requests().back().contains(fmt::format("Authorization: {}.token\r\n", name)));
    EXPECT_TRUE(store.Requests().back().contains(fmt::format("Credential={}/", name)));
  }
}

TEST_F(S3KeySource, AContainerAgentsRefusalShowsNeitherPathNorToken) {
  ScriptedServer service{Refusing(403, "AccessDenied", "Basic hidden")};
  const Status sent =
      S3Client(WithAgent(service, {{"AWS_CONTAINER_AUTHORIZATION_TOKEN", "Basic hidden"}}))
          .Delete("k");
  ASSERT_TRUE(FailsWith(sent, ErrorCode::kDenied, "Pod Identity association"));
  EXPECT_FALSE(sent.error().Describe().contains("hidden"));
  EXPECT_TRUE(service.Requests().at(0).contains("Authorization: Basic hidden\r\n"));
}

}  // namespace
}  // namespace kronika
