// The client of schema registries, against a table of responses, and the choice of its URL.
#include <gtest/gtest.h>

#include <map>

#include "client/registry/schema_cache.h"
#include "cmd/cli/registry_arguments.h"
#include "services/host/client_properties.h"

namespace kronika::client::registry_test {
namespace {

using namespace std::string_literals;

class RegistryClientTest : public testing::Test {
 protected:
  RegistryClient Client() {
    const auto transport = [this](const std::string& method, const std::string& target,
                                  const std::string&, Moment) -> Result<RegistryReply> {
      ++requests_;
      if (std::exchange(unavailable_, false)) return RegistryReply{503, "<html>"};
      const auto found = responses_.find(method + " " + target);
      if (found != responses_.end()) return RegistryReply{200, found->second};
      return RegistryReply{404, R"({"error_code":40403,"message":"Schema not found"})"};
    };
    return {transport, Milliseconds(60'000)};
  }

  std::map<std::string, std::string> responses_;
  bool unavailable_ = false;  // for the next request
  int requests_ = 0;
};

TEST_F(RegistryClientTest, RepeatsAllButDeletions) {
  responses_ = {{"GET /subjects", R"(["b","a"])"}, {"DELETE /subjects/a%2Fb", "[1]"}};
  unavailable_ = true;
  EXPECT_EQ(Client().ListSubjects(), (std::vector{"a"s, "b"s}));
  unavailable_ = true;
  EXPECT_EQ(Client().Delete("a/b", {}, Deletion::kSoft).error().code, ErrorCode::kUnavailable);
  EXPECT_EQ(Client().Delete("a/b", {}, Deletion::kSoft), std::vector{1});
}

TEST_F(RegistryClientTest, RecognizesAnotherService) {
  responses_ = {{"GET /subjects", "<html>"}, {"GET /schemas/ids/1", "{}"}};
  EXPECT_EQ(Client().ListSubjects().error().code, ErrorCode::kCorruption);
  EXPECT_EQ(Client().GetById(1).error().code, ErrorCode::kCorruption);
}

TEST_F(RegistryClientTest, ReportsDataRules) {
  responses_ = {{"GET /schemas/ids/1", R"({"schema":"","ruleSet":{"domainRules":[{}]}})"},
                {"GET /schemas/ids/2", R"({"schema":"","ruleSet":{"migrationRules":[{}]}})"}};
  EXPECT_TRUE(Client().GetById(1)->has_data_rules);
  EXPECT_FALSE(Client().GetById(2)->has_data_rules);
}

TEST_F(RegistryClientTest, TheCacheAsksOnceForKnownAndUnknownIds) {
  responses_ = {{"GET /schemas/ids/1", R"({"schema":"\"int\""})"}};
  SchemaCache cache(Client());
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(cache.Decode(AsBytes("\0\0\0\0\1\6"s), {}).value().json, "3");
    EXPECT_EQ(cache.Get(2).error().text, "schema id 2: Schema not found (error 40403)");
  }
  EXPECT_EQ(requests_, 2);
}

TEST_F(RegistryClientTest, TheSubjectChoosesTheContextOfAnIdAndOfItsReferences) {
  const std::string by_id = "GET /schemas/ids/1?referenceFormat=qualified";
  responses_ = {
      {by_id, R"({"schema":"\"boolean\""})"},
      {by_id + "&subject=t-value",
       R"({"subject":":.a:t-value","schema":"\"E\"","references":[{"name":"E","subject":"e","version":1}]})"},
      {"GET /subjects/%3A.a%3Ae/versions/1?deleted=true",
       R"({"schema":"{\"type\":\"enum\",\"name\":\"E\",\"symbols\":[\"A\"]}"})"}};
  SchemaCache cache(Client());
  EXPECT_EQ(cache.Decode(AsBytes("\0\0\0\0\1\0"s), {}, "t-value").value().json, R"("A")");
  EXPECT_EQ(cache.Decode(AsBytes("\0\0\0\0\1\0"s), {}, "t-key").value().json, "false")
      << "some registries refuse a subject that lacks the id";
  EXPECT_EQ(Client().GetById(1, ":.b:").error().code, ErrorCode::kNotFound);
}

TEST_F(RegistryClientTest, CircularReferencesEnd) {
  const std::string circular =
      R"({"schema":"\"A\"","references":[{"name":"A","subject":"a","version":1}]})";
  responses_ = {{"GET /schemas/ids/1", circular},
                {"GET /subjects/a/versions/1?deleted=true", circular}};
  EXPECT_TRUE(SchemaCache(Client()).Get(1).error().text.contains("circular"));
}

TEST(RegistryUrls, NeedASchemeAndHoldNoLogin) {
  EXPECT_EQ(ParseRegistryUrls("http://a:1/, https://b/path/"),
            (std::vector{"http://a:1"s, "https://b/path"s}));
  for (const char* url : {"", "a:8081", "http://", "ftp://a", "http://a?b"})
    EXPECT_FALSE(ParseRegistryUrls(url)) << url;
  EXPECT_FALSE(ParseRegistryUrls("http://user:hidden@a").error().text.contains("hidden"));
}

// Making a client connects to nothing.
TEST(RegistryUrls, TheDefaultIsOnlyForLocalBrokersWithoutAProfile) {
  cmd::Arguments arguments;
  arguments.Add("--timeout-ms", "1");
  arguments.Add("--brokers", "localhost:9092");
  EXPECT_TRUE(cmd::ReadRegistryClient(arguments));
  cmd::Arguments with_profile = arguments;
  with_profile.Add("--registry", "");
  EXPECT_FALSE(cmd::ReadRegistryClient(with_profile));
  arguments.Add("--brokers", "other.example:9092");
  EXPECT_FALSE(cmd::ReadRegistryClient(arguments));
}

TEST(RegistryProperties, KafkasLoginIsInheritedOnlyOnRequest) {
  config::Properties properties = {{"sasl.mechanism", "PLAIN"},
                                   {"sasl.username", "u"},
                                   {"sasl.password", "p"},
                                   {"bearer.auth.logical.cluster", "c"},
                                   {"schema.registry.url", "https://r"}};
  const RegistryEndpoint plain = host::RegistryEndpointOf(properties).value();
  EXPECT_TRUE(plain.user_and_password.empty());
  EXPECT_EQ(plain.urls, std::vector{"https://r"s});
  EXPECT_EQ(plain.headers, std::vector{"target-sr-cluster: c"s});
  properties["schema.registry.basic.auth.credentials.source"] = "SASL_INHERIT";
  EXPECT_EQ(host::RegistryEndpointOf(properties).value().user_and_password.Reveal(), "u:p");
  EXPECT_FALSE(host::RegistryEndpointOf({{"basic.auth.user.info", "no colon"}}));
}

}  // namespace
}  // namespace kronika::client::registry_test
