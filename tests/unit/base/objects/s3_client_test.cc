// S3Client against a store that misbehaves.
#include "base/objects/s3_client.h"

#include "base/objects/s3_signature.h"
#include "tests/unit/base/objects/scripted_server.h"

namespace kronika {
namespace {

using namespace std::chrono_literals;

TEST(S3Client, SignsBothChecksumsAndKeepsItsConnection) {
  ScriptedServer server{{200}};
  S3Client client(server.Options());
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(client.Put("k", {Slice::CopyOf("abc")}));
  EXPECT_EQ(server.Connections(), 1U);
  const std::string request = server.Requests().back();
  for (const char* part :
       {"PUT /bucket/root/k ", "Content-MD5: kAFQmDzST7DWlj99KOF/cg==",
        "x-amz-content-sha256: UNSIGNED-PAYLOAD", "SignedHeaders=content-md5;",
        "Credential=the-id/", "/test-1/s3/", "SignedHeaders=content-md5;", ";x-amz-security-token"})
    EXPECT_TRUE(request.contains(part)) << part << " in " << request;
  EXPECT_FALSE(request.contains("the-secret"));
}

TEST(S3Client, SendsTheWholeBodyAgainIfAKeptConnectionWasClosed) {
  ScriptedServer server{{200}, {.status = 0, .closes = true}, {200}};
  S3Client client(server.Options());
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(client.Put("k", {Slice::CopyOf("abc")}));
  EXPECT_TRUE(server.Requests().at(2).ends_with("\r\nabc"));
}

TEST(S3Client, BacksOffWhenThrottled) {
  ScriptedServer server{Refusing(503, "SlowDown"), Refusing(400, "RequestTimeout"), {200}};
  S3Client client(server.Options());
  const auto begin = S3Client::Clock::now();
  EXPECT_TRUE(client.Put("k", {}));
  EXPECT_GE(S3Client::Clock::now() - begin, 350ms);
  EXPECT_EQ(client.counts(ObjectCall::kPut).requests, 3U);
  EXPECT_EQ(client.counts(ObjectCall::kPut).failures, 0U);
}

TEST(S3Client, TriesFiveTimes) {
  ScriptedServer server{{502, std::string(1 << 20, 'x')}};
  EXPECT_TRUE(FailsWith(S3Client(server.Options()).Delete("k"), ErrorCode::kUnavailable, "502"));
  EXPECT_EQ(server.Requests().size(), 5U);
}

TEST(S3Client, WaitsOutAnOutageOnlyOfAStoreThatHasAnswered) {
  const ScriptedAnswer away{502};
  ScriptedServer server{away, away, away, away, away, {200}, away, away, away, away, away, {200}};
  S3Options options = server.Options();
  options.waits_out_outages = true;
  S3Client client(options);
  EXPECT_TRUE(FailsWith(client.Delete("k"), ErrorCode::kUnavailable, "502"));
  EXPECT_TRUE(client.Delete("k"));
  EXPECT_TRUE(client.Delete("k"));
  EXPECT_EQ(server.Requests().size(), 12U);
}

TEST(S3Client, AsksAgainAfterACutOrStalledAnswer) {
  ScriptedServer server{{.body = "xx", .missing_bytes = 2, .closes = true},
                        {.body = "yy", .missing_bytes = 2},
                        {.body = "abcd"}};
  EXPECT_EQ(S3Client(server.Options(3s)).Get("k", {0, 4}).value().text(), "abcd");
}

TEST(S3Client, ATricklingAnswerEndsAtTheDeadline) {
  ScriptedServer server{{.body = std::string(1000, 'x'), .pause_per_byte = 5ms}};
  EXPECT_TRUE(FailsWith(S3Client(server.Options(300ms)).Get("k", {0, 1000}), ErrorCode::kTimedOut,
                        "storage_timeout_seconds"));
}

TEST(S3Client, RefusesOtherBytesThanItsRange) {
  ScriptedServer server{{200, "abcd"}, {200, "ab"}, {206, "ab", "Content-Range: bytes 20-21/30"}};
  S3Client client(server.Options());
  for (const ByteRange range : {ByteRange{0, 2}, {2, 2}, {2, 2}})
    EXPECT_TRUE(FailsWith(client.Get("k", range), ErrorCode::kCorruption, "Range header"));
}

TEST(S3Client, APutNeedsMoreThanStatus200) {
  ScriptedServer server{Refusing(200, "InternalError"), {200, "welcome", "Server: web"}};
  EXPECT_TRUE(FailsWith(S3Client(server.Options()).Put("k", {}), ErrorCode::kCorruption, "ETag"));
}

TEST(S3Client, APacedPutTakesItsTimeButMeetsItsDeadline) {
  ScriptedServer server{{200}};
  S3Options options = server.Options();
  options.timeout = std::chrono::seconds(6);
  const Slices body(4, Slice::CopyOf(std::string(500'000, 'v')));
  const auto began = S3Client::Clock::now();
  EXPECT_TRUE(S3Client(options).Put("k", body, began, std::chrono::hours(1)));
  EXPECT_GT(S3Client::Clock::now() - began, std::chrono::milliseconds(700));
}

TEST(S3Client, FindsAStoreThatIgnoresChecksums) {
  ScriptedServer server{Refusing(400, "BadDigest"), {200}};
  S3Client client(server.Options());
  EXPECT_TRUE(client.CheckThatDamageIsRefused("k"));
  EXPECT_TRUE(FailsWith(client.CheckThatDamageIsRefused("k"), ErrorCode::kCorruption, "MD5"));
}

TEST(S3Client, NamesTheWayOutOfALastingRefusalAndNoSecret) {
  const std::tuple<ScriptedAnswer, ErrorCode, std::string> cases[] = {
      {Refusing(404, "NoSuchBucket"), ErrorCode::kInvalidArgument, "create the bucket"},
      {{404, "<html>a proxy</html>"}, ErrorCode::kInvalidArgument, "storage_endpoint"},
      {Refusing(403, "AccessDenied"), ErrorCode::kDenied, "s3:GetObject"},
      {Refusing(403, "Other", "the-id\nthe-token"), ErrorCode::kDenied, "(*** ***)"},
      {Refusing(400, "KMS.DisabledException"), ErrorCode::kDenied, "is enabled"},
      {Refusing(403, "AccessDenied", "may not perform: kms:Decrypt"), ErrorCode::kDenied,
       "KMS key"},
      {Refusing(400, "XMinioAdminBucketQuotaExceeded"), ErrorCode::kUnavailable, "free up space"},
      {Refusing(403, "AccessDenied", "size quota is reached"), ErrorCode::kUnavailable,
       "free up space"},
      {Refusing(403, "RequestTimeTooSkewed"), ErrorCode::kDenied, "clock"},
      {{301, "", "x-amz-bucket-region: far-2"}, ErrorCode::kInvalidArgument, "region to far-2"},
      {{307, "", "Location: /elsewhere"}, ErrorCode::kInvalidArgument, "storage_region"}};
  for (const auto& [answer, code, part] : cases) {
    ScriptedServer server{answer};
    EXPECT_TRUE(FailsWith(S3Client(server.Options()).Get("k", {0, 1}), code, part));
    EXPECT_EQ(server.Requests().size(), 1U);
  }
}

TEST(S3Client, SendsNoKeyThatCouldLeaveThePrefix) {
  ScriptedServer server{{200}};
  S3Client client(server.Options());
  for (const char* key : {"", "../k", "/k", "k/", "k?acl", "a+b"})
    EXPECT_TRUE(
        FailsWith(client.Delete(key), ErrorCode::kInvalidArgument, "an object key must have"))
        << key;
  EXPECT_EQ(server.Connections(), 0U);
}

TEST(S3Client, ListsBeyondEmptyPagesButNotForEver) {
  const ScriptedAnswer empty{200, ListingOf({}, "a+/=")};
  ScriptedServer server{empty, {200, ListingOf({"root/k"})}, empty};
  S3Client client(server.Options());
  EXPECT_EQ(client.List({}).value().objects.size(), 1U);
  EXPECT_TRUE(server.Requests().back().contains("?continuation-token=a%2B%2F%3D&list-type=2&"));
  EXPECT_TRUE(FailsWith(client.List({}), ErrorCode::kCorruption, "repeats"));
}

TEST(S3Client, ReadsNoListingOfAnySize) {
  ScriptedServer server{{200, std::string(9 << 20, ' ') + ListingOf({})}};
  EXPECT_TRUE(FailsWith(S3Client(server.Options()).List({}), ErrorCode::kCorruption, "listing"));
}

// The expected value is botocore's for the same request.
TEST(S3Signature, CoversAnEncodedPlusAndLeavesTheDefaultPortOut) {
  HttpRequest request{
      .url = "https://store.test:443/bucket/?continuation-token=a%2B%2F%3D&list-type=2",
      .headers = {"x-amz-content-sha256: UNSIGNED-PAYLOAD", "Range: bytes=0-9"}};
  SignS3Request(request, {Secret("id"), Secret("secret"), Secret("to+ken")}, "test-1",
                std::chrono::sys_days(2026y / 1 / 2) + 3h + 4min + 5s);
  EXPECT_EQ(request.headers.back(),
            "Authorization: AWS4-HMAC-SHA256 Credential=id/20260102/test-1/s3/aws4_request, "
            "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date;x-amz-security-token, "
            "Signature=c2a27ce9657d9930d266cb5736bf88836b610feb580eab39e185ea88dd20fa63");
}

TEST(S3Client, EveryCallIsRetriedAfterAFailureInsideStatus200) {
  for (const ScriptedAnswer& bad : {Refusing(200, "Unheard"), Refusing(200, "NoSuchKey"),
                                    ScriptedAnswer{200, "<?xml version=\"1.0\"?><Err"}}) {
    ScriptedServer server{bad, {200}, bad, {200, "ab"}, bad, {200, ListingOf({})}, bad, {200}};
    S3Client client(server.Options());
    EXPECT_TRUE(client.Put("k", {}));
    EXPECT_EQ(client.Get("k", {0, 2}).value_or(Slice()).text(), "ab");
    EXPECT_TRUE(client.List({}));
    EXPECT_TRUE(client.Delete("k"));
    EXPECT_EQ(server.Requests().size(), 8U);
  }
}

TEST(S3Client, ListsAgainAfterAnEmptyOrHalfDocument) {
  const std::string whole = ListingOf({"root/k"});
  ScriptedServer server{{200}, {200, whole.substr(0, whole.size() / 2)}, {200, whole}};
  EXPECT_EQ(S3Client(server.Options()).List({}).value().objects.size(), 1U);
}

TEST(S3Client, AsksForEncryptionOnlyInUploads) {
  ScriptedServer server{{200, "a"}};
  S3Options options = server.Options();
  options.kms_key = "alias/records";
  EXPECT_TRUE(FailsWith(CompleteS3Options(options, {}), ErrorCode::kInvalidArgument, "aws:kms"));
  options.encryption = "aws:kms";
  S3Client client(CompleteS3Options(options, {}).value());
  ASSERT_TRUE(client.Put("k", {}) && client.Get("k", {0, 1}));
  for (const char* part :
       {"encryption: aws:kms", "key-id: alias/records", ";x-amz-server-side-encryption;"})
    EXPECT_TRUE(server.Requests().front().contains(part)) << part;
  EXPECT_FALSE(server.Requests().back().contains("encryption"));
}

}  // namespace
}  // namespace kronika
