// The pure parts of SASL. More tokens are in tests/clients/security/test_login_tokens.py.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "base/text/base64.h"
#include "base/text/claim_path.h"
#include "broker/kafka/login/scram_server.h"
#include "broker/kafka/login/token_check.h"

namespace kronika::broker::mechanisms_test {
namespace {

using namespace std::string_view_literals;

template <class T>
concept Streams = requires(std::ostream& out, T value) { out << value; };
static_assert(!fmt::is_formattable<Secret>::value && !Streams<Secret>);
static_assert(!std::is_constructible_v<std::string_view, Secret>);

constexpr auto kSha256 = ScramMechanism::kSha256;

TEST(Scram, TheExampleOfRfc7677) {
  const std::string salt = FromBase64("W22ZaJ0SNY7soEsUEjb6gQ==").value();
  const auto verifier =
      MakeVerifier(kSha256, SaltPassword(kSha256, Secret("pencil"), salt, 4096), salt, 4096);
  const std::string own = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  const ScramServer server(ParseScramFirst("n,,n=user,r=rOprNGfwEbeRWgbNEkqO").value(), verifier,
                           own);
  const auto last = server.Finish("c=biws,r=rOprNGfwEbeRWgbNEkqO" + own +
                                  ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
  EXPECT_EQ(last.value_or(""), "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
  EXPECT_TRUE(MatchesPassword(verifier, Secret("pencil")));
  EXPECT_FALSE(MatchesPassword(verifier, Secret("pencils")));
  EXPECT_FALSE(MatchesPassword(verifier, Secret()));
}

// CVE-2024-56128.
TEST(Scram, ARightProofNeedsTheRightNonceAndHeader) {
  const Secret salted("salted");
  const ScramServer server(ParseScramFirst("n,,n=u,r=abc").value(),
                           MakeVerifier(kSha256, salted, "salt", 4096), "OWN");
  const auto passes = [&](const std::string& front) {
    const auto proof =
        ClientProof(kSha256, salted, "n=u,r=abc," + server.Challenge() + "," + front);
    return server.Finish(front + ",p=" + ToBase64(proof.Reveal())).has_value();
  };
  for (const char* good : {"c=biws,r=abcOWN", "c=biws,r=abcabcOWN", "c=biws,r=abcOWN,x=1"})
    EXPECT_TRUE(passes(good)) << good;
  for (const char* bad : {"c=biws,r=abc", "c=biws,r=OWN", "c=biws,r=xabcOWN", "c=biws,r=abcOWNx",
                          "c=eSws,r=abcOWN", "c=,r=abcOWN", "r=abcOWN", "c=biws,r=abcOWN,m=1"}) {
    EXPECT_FALSE(passes(bad)) << bad;
  }
  EXPECT_FALSE(server.Finish("c=biws,r=abcOWN,p=AAAA"));
}

TEST(Scram, FirstMessages) {
  const auto first = ParseScramFirst("y,a=b=3D,n=a=2C=3D2C,r=x=,other=1").value();
  EXPECT_EQ(first.user, "a,=2C");
  EXPECT_EQ(first.act_as, "b=");
  EXPECT_EQ(first.nonce, "x=");
  for (const auto bad :
       {""sv, "n,"sv, "n,,"sv, "p=tls-unique,,n=u,r=x"sv, "n,a=,n=u,r=x"sv, "n,,m=1,n=u,r=x"sv,
        "n,,n=,r=x"sv, "n,,n=u=,r=x"sv, "n,,n=u\0,r=x"sv, "n,,n=\xff,r=x"sv, "n,,n=u"sv,
        "n,,n=u,r="sv, "n,,n=u,r=x y"sv, "n,,n=u,r=x,"sv}) {
    EXPECT_FALSE(ParseScramFirst(bad)) << bad;
  }
}

TEST(Base64, HasOneSpelling) {
  for (const auto bytes : {""sv, "a"sv, "a\0"sv, "\xff\xfe\0"sv})
    EXPECT_EQ(FromBase64(ToBase64(bytes)), bytes);
  for (const char* bad : {"YQ", "YR==", "====", "Y=Q=", "    YQ==", "YQ==YQ==", "-_-_"})
    EXPECT_FALSE(FromBase64(bad)) << bad;
}

TEST(Plain, NeedsThreeParts) {
  EXPECT_EQ(ParsePlain("\0u\0p"sv).value().password, Secret("p"));
  for (const auto bad : {""sv, "u\0p"sv, "\0\0p"sv, "\0u\0"sv, "\0u\0p\0"sv, "\0\xff\0p"sv})
    EXPECT_FALSE(ParsePlain(bad)) << bad;
}

TEST(Bearer, NeedsOneToken) {
  EXPECT_EQ(ParseBearer("n,,\1host=h\1auth=bEARER  t\1\1").value().token, Secret("t"));
  for (const char* bad :
       {"\1", "n,,\1\1", "n,,\1\1\1", "n,,\1auth=Bearer \1\1", "n,,\1x=y\1\1",
        "n,,\1auth=Basic t\1\1", "n,,\1auth=Bearer t\1", "n,,\1auth=Bearer t\1auth=Bearer u\1\1"}) {
    EXPECT_FALSE(ParseBearer(bad)) << bad;
  }
}

TEST(Claims, TimesAndNamesAtTheirBounds) {
  const auto check = [](const std::string& more) {
    return CheckClaims(R"({"iss":"i","aud":"a","sub":"s",)" + more + "}",
                       {.issuer = "i", .audiences = {"a"}, .principal_claim = "azp"}, 100'000);
  };
  EXPECT_EQ(check(R"("azp":"u","exp":100.5,"nbf":130)").value().expires_ms, 100'500);
  EXPECT_EQ(check(R"("azp":"u","exp":1e300)").value().user, "u");
  for (const char* bad :
       {R"("azp":"u","exp":100)", R"("azp":"u","exp":"200")", R"("azp":"u","exp":200,"nbf":131)",
        R"("azp":"u","exp":200,"nbf":"0")", R"("azp":"u","exp":1,"exp":200)", R"("exp":200)",
        R"("azp":"root\u0000x","exp":200)", R"("azp":["u"],"exp":200)"}) {
    EXPECT_FALSE(check(bad)) << bad;
  }
}

std::string GroupsInClaims(const std::string& path, const std::string& more,
                           const std::string& delimiter = "") {
  const auto grant = CheckClaims(
      R"({"iss":"i","aud":"a","sub":"s","exp":200,)" + more + "}",
      {.issuer = "i", .audiences = {"a"}, .groups_claim = path, .groups_delimiter = delimiter}, 0);
  return grant ? fmt::format("{}", fmt::join(grant->groups, " ")) : "refused";
}

TEST(Claims, GroupsAreFoundUnderEachSpellingOfTheirPath) {
  const std::string keycloak =
      R"("resource_access":{"kafka":{"roles":["x"]},"kafka.prod":{"roles":["b","a"]}})";
  for (const char* path :
       {"resource_access.kafka.prod.roles", R"(resource_access.kafka\.prod.roles)",
        "$.resource_access['kafka.prod'].roles[*]", R"($["resource_access"]["kafka.prod"].roles)",
        "['resource_access'].['kafka.prod'].['roles']", "@.resource_access.kafka.prod.roles"}) {
    EXPECT_EQ(GroupsInClaims(path, keycloak), "Group:a Group:b") << path;
    EXPECT_EQ(GroupsInClaims(path, R"("resource_access":{"kafka":{"roles":["x"]}})"), "") << path;
    EXPECT_EQ(GroupsInClaims(path, R"("resource_access":["kafka.prod"])"), "refused") << path;
  }
  EXPECT_EQ(GroupsInClaims("https://a.example/g", R"("https://a.example/g":["a"])"), "Group:a");
  const std::string both = R"("a.b":["whole"],"a":{"b":["nested"]})";
  EXPECT_EQ(GroupsInClaims("a.b", both), "refused");
  EXPECT_EQ(GroupsInClaims("['a.b']", both), "Group:whole");
  EXPECT_EQ(GroupsInClaims("['a']['b']", both), "Group:nested");
}

TEST(Claims, APathNamesExactlyOneClaim) {
  for (const char* path : {"",
                           "$",
                           "$.",
                           "$..groups",
                           "a..b",
                           ".a",
                           "a.",
                           "a\\",
                           "$.a.*",
                           "$.a[0]",
                           "$.a[*].name",
                           "$.a[?(@.b)]",
                           "a['b",
                           "a['b']c",
                           "a['']",
                           "$['a','b']",
                           "resource_access.${client_id}.roles",
                           "/a/b",
                           "a,b",
                           "a. b",
                           "$groups"}) {
    EXPECT_FALSE(ParseClaimPath(path)) << path;
  }
}

TEST(Claims, AStringOfGroupsIsSplitOnlyWhereThatIsCertain) {
  const std::tuple<const char*, const char*, const char*> cases[] = {
      {R"("a")", "", "Group:a"},
      {R"("")", "", ""},
      {R"("a,b")", "", "refused"},
      {R"("a b")", "", "refused"},
      {R"("a;b")", "", "refused"},
      {R"("b, a c,")", ",", "Group:a c Group:b"},
      {R"("a  b")", "space", "Group:a Group:b"},
      {R"("cn=a,dc=b")", "none", "Group:cn=a,dc=b"},
      {R"(["cn=a,dc=b"])", ",", "Group:cn=a,dc=b"},
      {R"("[\"a\", \"b\"]")", "", "Group:a Group:b"},
      {R"("[a, b]")", ",", "refused"},
      {R"({"a":1})", ",", "refused"}};
  for (const auto& [value, delimiter, groups] : cases)
    EXPECT_EQ(GroupsInClaims("g", std::string(R"("g":)") + value, delimiter), groups) << value;
}

TEST(Claims, GroupsThatTheProviderLeftOutRefuseTheToken) {
  for (const char* path : {"groups", "$.groups[*]"}) {
    for (const char* marker : {R"("hasgroups":true)", R"("hasgroups":"true")", R"("hasgroups":1)",
                               R"("_claim_names":{"groups":"src1"})"})
      EXPECT_EQ(GroupsInClaims(path, marker), "refused") << path << marker;
    EXPECT_EQ(GroupsInClaims(path, R"("hasgroups":false,"_claim_names":{"other":"src1"})"), "");
  }
  EXPECT_EQ(GroupsInClaims("roles", R"("hasgroups":true,"roles":["a"])"), "Group:a");
}

TEST(Claims, UnknownOnesMayHoldLargeIntegersAndZeroBytes) {
  const TokenRules rules{.issuer = "i", .audiences = {"a"}};
  const std::string rest = R"("sub":"s","exp":200,"id":18446744073709551616,"note":"\u0000"})";
  EXPECT_EQ(CheckClaims(R"({"iss":"i","aud":"a",)" + rest, rules, 0).value().expires_ms, 200'000);
  EXPECT_FALSE(CheckClaims(R"({"iss":"i\u0000x","aud":"a",)" + rest, rules, 0));
  EXPECT_FALSE(CheckClaims(R"({"iss":"i","aud":["a\u0000x"],)" + rest, rules, 0));
}

TEST(Claims, ACommaIsPartOfAnAudience) {
  const TokenRules rules{.issuer = "i", .audiences = {"a,b", "c"}};
  const auto accepts = [&](const std::string& audience) {
    return CheckClaims(R"({"iss":"i","sub":"s","exp":200,"aud":")" + audience + "\"}", rules, 0)
        .has_value();
  };
  for (const char* audience : {"a,b", "c"}) EXPECT_TRUE(accepts(audience)) << audience;
  for (const char* audience : {"a", "b", ""}) EXPECT_FALSE(accepts(audience)) << audience;
}

TEST(SigningKeys, UnusableOnesAreLeftOutWhileOneIsUsable) {
  const auto rsa = [](std::string_view id, std::size_t bits) {
    return fmt::format(R"({{"kty":"RSA","kid":"{}","e":"AQAB","n":"{}"}})", id,
                       std::string(bits / 6, 'x'));
  };
  const TokenRules rules{.algorithms = {"RS256"}};
  const std::string unusable = R"({"keys":[)" + rsa("weak", 1032) + R"(,{"kty":"RSA"})";
  const KeySet set = ParseSigningKeys(unusable + "," + rsa("good", 2064) + "]}", rules).value();
  ASSERT_EQ(set.keys.size(), 1U);
  EXPECT_EQ(set.keys[0].id, "good");
  EXPECT_EQ(set.left_out,
            (std::vector<std::string>{"key 1 has fewer than 2048 bits", "key 2 is malformed"}));
  EXPECT_FALSE(ParseSigningKeys(unusable + "]}", rules));
}

constexpr std::string_view kEcKeySet = R"({"keys":[{"kty":"EC","crv":"P-256",
    "x":"QrR7B02YJrNfeOVYZXvAuUmv1nDg0Uw7fHfe71TYlbY",
    "y":"PbqsZsosnEG1YxUIV3Yv7rWpaupLEmX8ZAuEA38VaEk"}]})";

TEST(SigningKeys, AKeyForAnotherAlgorithmIsNotUsable) {
  EXPECT_TRUE(ParseSigningKeys(kEcKeySet, {.algorithms = {"ES256"}}));
  EXPECT_FALSE(ParseSigningKeys(kEcKeySet, {.algorithms = {"RS256"}}));
}

TEST(SigningKeys, Base64PaddingIsIgnored) {
  std::string padded(kEcKeySet);
  padded.insert(padded.rfind('"'), "=");
  const TokenRules rules{.algorithms = {"ES256"}};
  EXPECT_EQ(ParseSigningKeys(padded, rules).value().keys.at(0).jwk,
            ParseSigningKeys(kEcKeySet, rules).value().keys.at(0).jwk);
}

TEST(SignedToken, NeedsItsOwnSignatureAndAConfiguredAlgorithm) {
  const std::string of_u =
      "eyJhbGciOiJFUzI1NiJ9.eyJpc3MiOiJpIiwiYXVkIjoiYSIsInN1YiI6InUiLCJleHAiOjIwMH0";
  const std::string of_v =
      "eyJhbGciOiJFUzI1NiJ9.eyJpc3MiOiJpIiwiYXVkIjoiYSIsInN1YiI6InYiLCJleHAiOjIwMH0";
  const std::string signature_of_u =
      ".WpfqIjbpsnnYfon5LLidfXo8fj0azeVAPPTeeZDLpHFUUQ1QCFt1Hkw7QRIbskNOI_fmwAToJ-KmarFfxkEbNA";
  TokenRules rules{.issuer = "i", .audiences = {"a"}, .algorithms = {"ES256"}};
  const SigningKeys keys = ParseSigningKeys(kEcKeySet, rules).value().keys;
  EXPECT_EQ(CheckToken(Secret(of_u + signature_of_u), keys, rules, 0).value().user, "u");
  EXPECT_FALSE(CheckToken(Secret(of_v + signature_of_u), keys, rules, 0));
  rules.algorithms = {"RS256"};
  EXPECT_FALSE(CheckToken(Secret(of_u + signature_of_u), keys, rules, 0));
}

TEST(Bearer, AnotherSchemeOfTheSameLengthIsRejected) {
  EXPECT_FALSE(ParseBearer("n,,\1auth=Digest t\1\1"));
}

TEST(Scram, TheChannelBindingMustBeBase64) {
  EXPECT_TRUE(ParseScramFinal("c=biws,r=abc,p=AAAA"));
  EXPECT_FALSE(ParseScramFinal("c=!!!!,r=abc,p=AAAA"));
}

}  // namespace
}  // namespace kronika::broker::mechanisms_test
