// Options, key files and listings as texts. Nothing here sends a request.
#include "base/objects/s3_documents.h"
#include "tests/unit/base/objects/scripted_server.h"

namespace kronika {
namespace {

TEST(S3Options, ReadsLocations) {
  EXPECT_EQ(S3Location::Parse("s3://abc/d/e/").value(), (S3Location{"abc", "d/e/"}));
  EXPECT_EQ(S3Location::Parse("s3://abc/d").value().Describe(), "s3://abc/d");
  EXPECT_EQ(S3Location::Parse("s3://abc/").value().Describe(), "s3://abc");
  for (const char* url : {"", "abc", "s3://", "s3:///d", "s3://abc//d", "s3://abc/../d",
                          "s3://abc/d e", "s3://id:word@abc"})
    EXPECT_FALSE(S3Location::Parse(url)) << url;
}

TEST(S3Options, ReadsEndpoints) {
  for (const std::string url :
       {"http://a", "https://a.test:9000", "http://[::1]", "http://[::1]:9"})
    EXPECT_EQ(ParseEndpoint(url + '/'), url);
  for (const char* url : {"a:9000", "ftp://a", "http://", "http://a/b", "http://a:b",
                          "http://a:70000", "http://id:word@a"})
    EXPECT_FALSE(ParseEndpoint(url)) << url;
}

TEST(S3Options, ChoosesTheStyle) {
  const auto url = [](const S3Options& options) {
    return CompleteS3Options(options, {{"AWS_REGION", "eu-west-1"}}).value().BucketUrl();
  };
  EXPECT_EQ(url({.location = {"abc"}}), "https://abc.s3.eu-west-1.amazonaws.com");
  EXPECT_EQ(url({.location = {"a.c"}}), "https://s3.eu-west-1.amazonaws.com/a.c");
  EXPECT_EQ(url({.location = {"abc"}, .endpoint = "http://s:1"}), "http://s:1/abc");
  EXPECT_EQ(url({.location = {"abc"}, .endpoint = "http://s:1", .path_style = false}),
            "http://abc.s:1");
  EXPECT_FALSE(CompleteS3Options({.endpoint = "http://127.0.0.1:1", .path_style = false}, {}));
}

TEST(S3Options, HasOneSourceOfKeys) {
  std::map<std::string, std::string> variables{{"AWS_WEB_IDENTITY_TOKEN_FILE", "t"},
                                               {"AWS_ROLE_ARN", "r"}};
  EXPECT_EQ(CompleteS3Options({}, variables).value().DescribeKeySource(), "the role r");
  EXPECT_TRUE(FailsWith(CompleteS3Options({.endpoint = "http://s"}, variables),
                        ErrorCode::kInvalidArgument, "storage_sts_endpoint"));
  variables["AWS_ACCESS_KEY_ID"] = "id\n";
  EXPECT_EQ(CompleteS3Options({}, variables).value().keys.id.Reveal(), "id");
  EXPECT_TRUE(CompleteS3Options({.credentials_file = "f"}, variables).value().keys.id.empty());
  EXPECT_FALSE(CompleteS3Options({.credentials_file = "f", .web_identity_file = "t"}, variables));
  EXPECT_EQ(CompleteS3Options({}, {}).value().instance_metadata, "");
}

TEST(S3KeyFile, HasManyForms) {
  for (const char* text :
       {"[a]\naws_access_key_id=x\n[default]\naws_access_key_id = i\naws_secret_access_key = s/+=",
        "[only]\r\n; old\r\naws_access_key_id=i # new\r\naws_secret_access_key=s/+=\r\n",
        "export AWS_ACCESS_KEY_ID=\"i\"\nAWS_SECRET_ACCESS_KEY='s/+='\n#AWS_ACCESS_KEY_ID=x\n"})
    EXPECT_TRUE(ParseKeyFile(text, "") == (S3Keys{Secret("i"), Secret("s/+=")})) << text;
}

TEST(S3KeyFile, GivesOnlyTheProfileThatIsNamed) {
  const char* const text = "[profile a]\naws_access_key_id=i\naws_secret_access_key=s\n";
  EXPECT_TRUE(ParseKeyFile(text, "a"));
  EXPECT_TRUE(FailsWith(ParseKeyFile(text, "b"), ErrorCode::kDenied, "[b]"));
  EXPECT_TRUE(FailsWith(ParseKeyFile("aws_access_key_id=i", ""), ErrorCode::kDenied, "=SECRET"));
}

TEST(S3Listing, LeavesOutWhatOthersWrote) {
  const auto listing = ParseS3Listing(ListingOf({"r/", "r/a", "r/a &amp; b", "r/d/"}), "r/", {});
  EXPECT_EQ(listing.value().page.objects, (std::vector<ListedObject>{{"a", 1}}));
}

TEST(S3Listing, NeverTakesAWrongAnswerForAnEmptyOrWholeOne) {
  const std::string whole = ListingOf({"r/b"});
  for (const std::string& text :
       {std::string(), std::string("<html/>"), whole.substr(0, whole.size() - 5),
        ListingOf({"s/b"}), ListingOf({"r/a"}), ListingOf({"r/b", "r/b"}),
        ListingOf({"r/c", "r/b"}, "more")})
    EXPECT_FALSE(ParseS3Listing(text, "r/", {.start_after = "a"})) << text;
}

// These only parse text. Never make a client from their options.
TEST(S3Variables, TheContainerAgentIsTheLastSource) {
  std::map<std::string, std::string> variables{
      {"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://[::1]:1/full"}};
  EXPECT_EQ(CompleteS3Options({}, variables).value().container.endpoint, "http://[::1]:1");
  variables["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] = "/relative";
  EXPECT_EQ(CompleteS3Options({}, variables).value().container.path.Reveal(), "/relative");
  variables["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] = "relative";
  EXPECT_FALSE(CompleteS3Options({}, variables));
  variables["AWS_SHARED_CREDENTIALS_FILE"] = "f";
  EXPECT_EQ(CompleteS3Options({}, variables).value().container.endpoint, "");
  EXPECT_EQ(CompleteS3Options({}, {}).value().container.endpoint, "");
}

TEST(S3Variables, ARemoteContainerAgentNeedsTls) {
  const auto parse = [](const std::string& url) {
    return CompleteS3Options({}, {{"AWS_CONTAINER_CREDENTIALS_FULL_URI", url}});
  };
  for (const char* url : {"https://service.invalid/a", "http://localhost", "http://127.0.0.1:1?a"})
    EXPECT_TRUE(parse(url)) << url;
  for (const char* url :
       {"http://service.invalid/a", "http://127.0.0.1.invalid", "http://a:b@localhost/",
        "http://localhost/a b", "http://", "/", "localhost"})
    EXPECT_TRUE(FailsWith(parse(url), ErrorCode::kInvalidArgument, "FULL_URI")) << url;
}

}  // namespace
}  // namespace kronika
