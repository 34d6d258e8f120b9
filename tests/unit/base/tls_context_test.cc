// Which sets of certificate and key are taken, how they are reloaded, and the names in them.
#include "base/crypto/tls_context.h"

#include <filesystem>
#include <fstream>

#include "base/crypto/principal_rules.h"
#include "base/crypto/tls_reloader.h"
#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "tests/support/cpp/log_lines.h"
#include "tests/unit/base/self_signed.h"

namespace kronika {
namespace {

using namespace std::chrono_literals;

void ExpectRefused(const TlsPem& pem, std::string_view part) {
  const auto made = TlsContext::Make(pem, {.certificate = "C", .key = "K", .authority = "A"});
  ASSERT_FALSE(made) << part;
  EXPECT_TRUE(made.error().Describe().contains(part)) << made.error().Describe();
}

TEST(TlsContext, ABadSetIsRefusedWithItsFileAndCause) {
  const TlsPem good = SelfSigned{}.Make();
  const std::string& own = good.certificate;
  EXPECT_TRUE(TlsContext::Make({.certificate = good.key + own, .key = own + good.key}));
  ExpectRefused({.certificate = own, .key = SelfSigned{}.Make().key},
                "(K): the key does not belong");
  ExpectRefused({.certificate = own, .key = own}, "(K): the file contains no private key");
  ExpectRefused({.certificate = good.key, .key = good.key},
                "(C): the file contains no certificate");
  ExpectRefused({.certificate = own + own.substr(0, 200), .key = good.key},
                "(C): certificate 2 is corrupt");
  ExpectRefused({.authority = "\xfe\xed\xfe\xed"}, "(A): the file contains no certificate");
  ExpectRefused(SelfSigned{.until_seconds = -1}.Make(), "expired at");
  ExpectRefused(SelfSigned{.from_seconds = 1800}.Make(), "not valid before");
  const TlsPem weak = SelfSigned{.rsa_bits = 1024}.Make();
  ExpectRefused(weak, "2048 bits");
  ExpectRefused({.certificate = own, .key = weak.key}, "does not belong");
  TlsPem locked = SelfSigned{.password = "open up"}.Make();
  ExpectRefused(locked, "is encrypted");
  locked.key_password = "open up";
  EXPECT_TRUE(TlsContext::Make(locked));
}

TEST(TlsContext, KnowsWhomItTrusts) {
  TlsPem pem = SelfSigned{}.Make();
  pem.authority = SelfSigned{.subject = {{"CN", "other"}}}.Make().certificate;
  const auto other = TlsContext::Make(pem).value();
  pem.authority += pem.certificate;
  const auto both = TlsContext::Make(pem).value();
  EXPECT_FALSE(other->CheckTrustsItself());
  EXPECT_TRUE(both->CheckTrustsItself());
  EXPECT_TRUE(both->TrustsAllOf(*other));
  EXPECT_FALSE(other->TrustsAllOf(*both));
  EXPECT_TRUE(both->Names("localhost"));
  EXPECT_FALSE(both->Names("127.0.0.1"));
}

std::string SubjectOf(std::vector<NameAttribute> name) {
  return TlsContext::Make(SelfSigned{.subject = std::move(name)}.Make())
      .value()
      ->certificate()
      .subject;
}

// The expected texts are those of Java's X500Principal.getName().
TEST(Certificate, SubjectsReadAsInJava) {
  EXPECT_EQ(
      SubjectOf(
          {{"DC", "org"}, {"C", "DE"}, {"ST", "s"}, {"L", "Köln"}, {"street", "t"}, {"UID", "u"}}),
      "UID=u,STREET=t,L=Köln,ST=s,C=DE,DC=org");
  EXPECT_EQ(SubjectOf({{"CN", "a,OU=b+#;<>\"\\"}}), R"(CN=a\,OU\=b\+\#\;\<\>\"\\)");
  EXPECT_EQ(SubjectOf({{"CN", "  a b  "}}), R"(CN=\ \ a b\ \ )");
  EXPECT_EQ(SubjectOf({{"CN", std::string("root") + '\0' + "x"}}), R"(CN=root\00x)");
  EXPECT_EQ(SubjectOf({{"O", "o"}, {"CN", "a"}, {"OU", "b", true}}), "CN=a+OU=b,O=o");
  EXPECT_EQ(SubjectOf({{"serialNumber", "7"}, {"emailAddress", "a@b"}}),
            "1.2.840.113549.1.9.1=#1603614062,2.5.4.5=#130137");
}

// The expected names are those of Kafka 4.3's SslPrincipalMapper.
TEST(PrincipalRules, GiveKafkasNames) {
  const std::array<const char*, 3> cases[] = {
      {"DEFAULT", "CN=a,O=b", "User:CN=a,O=b"},
      {"RULE:^CN=(.*?),OU=Apps.*$/$1/L,DEFAULT", "CN=ÄShop,OU=Apps,O=x", "User:äshop"},
      {"RULE:^CN=(.*?),OU=Apps.*$/$1/L , DEFAULT", "CN=a,OU=Ops", "User:CN=a,OU=Ops"},
      {"RULE:^CN=(.*),O=(.*)$/$1@$2/U", "CN=a,O=b", "User:A@B"},
      {"RULE:CN=(?<user>.*),O=(.*)/$2-$1/", "CN=a,O=b", "User:b-a"},
      {"RULE:CN=a/x/", "CN=ab", "none"},
      {"RULE:CN=(.*?)/<$1>/", "CN=ab", "User:<>ab"},
      {"RULE:(.*)/x$1/", "CN=a", "User:xCN=ax"},
      {"RULE:CN=(a)(b)?/$12$2-$4\\$/", "CN=a", "User:a2-$4$"},
      {"RULE:CN=(.*)\\/(.*)/$2\\/$1/", "CN=a/b", "User:b/a"},
      {"DEFAULT,RULE:CN=(.*)/$1/", "CN=a", "User:CN=a"}};
  for (const auto& [rules, subject, principal] : cases)
    EXPECT_EQ(PrincipalRules::Parse(rules).value().PrincipalOf(subject).value_or("none"), principal)
        << rules;
}

TEST(PrincipalRules, MistakesAndEmptyNamesAreRefused) {
  for (const char* rules : {"", "default", "DEFAULTS", "RULE:a/b", "RULE:a/b\\", "RULE:a/b/X",
                            "RULE:(/b/", "RULE:(?=a)/b/", "RULE:a/$/"})
    EXPECT_FALSE(PrincipalRules::Parse(rules)) << rules;
  EXPECT_FALSE(PrincipalRules().PrincipalOf(""));
  EXPECT_FALSE(PrincipalRules::Parse("RULE:.*//,DEFAULT").value().PrincipalOf("CN=a"));
}

TEST(TlsReloader, TakesOnlyWholeAndGoodSets) {
  const std::string stem = testing::TempDir() + "reloader-" + std::to_string(::getpid());
  const TlsFiles files{.certificate = stem + ".pem", .key = stem + ".key"};
  const TlsPem first = SelfSigned{}.Make();
  const TlsPem second = SelfSigned{.subject = {{"CN", "second"}}}.Make();
  std::ofstream(files.certificate) << first.certificate;
  std::ofstream(files.key) << first.key;
  SeededRng rng{1};
  SimScheduler scheduler{rng};
  SimLoop loop{scheduler};
  Status verdict;
  int replaced = 0;
  const auto reloader = TlsReloader::Open(loop, NullLog(),
                                          {.name = "client",
                                           .files = files,
                                           .check = [&](const TlsContext&) { return verdict; },
                                           .replaced = [&] { ++replaced; }})
                            .value();
  const auto expect = [&](std::string_view subject, std::string_view refusal) {
    scheduler.RunFor(3s);
    EXPECT_EQ(reloader->current()->certificate().subject, subject);
    const std::string& told = reloader->stats().refusal;
    EXPECT_TRUE(refusal.empty() ? told.empty() : told.contains(refusal)) << told;
  };
  std::ofstream(files.key) << second.key;
  expect("CN=localhost", "does not belong");
  std::ofstream(files.key) << first.key;
  expect("CN=localhost", "");
  verdict = Fail(ErrorCode::kInvalidArgument, "not this one");
  std::ofstream(files.key) << second.key;
  std::ofstream(files.certificate) << second.certificate;
  expect("CN=localhost", "not this one");
  verdict = {};
  expect("CN=second", "");
  std::filesystem::remove(files.key);
  std::filesystem::remove(files.certificate);
  expect("CN=second", "No such file");
  EXPECT_EQ(replaced, 1);
}

TEST(TlsReloader, AChainWithAnInvalidLinkNeverReplacesAValidOne) {
  const std::string path = testing::TempDir() + "chain-" + std::to_string(::getpid());
  const TlsPem own = SelfSigned{}.Make();
  const auto write = [&](const char* name, long from_seconds, long until_seconds) {
    const SelfSigned link{
        .subject = {{"CN", name}}, .from_seconds = from_seconds, .until_seconds = until_seconds};
    std::ofstream(path) << own.key << own.certificate << link.Make().certificate;
  };
  SeededRng rng{1};
  SimScheduler scheduler{rng};
  SimLoop loop{scheduler};
  LogLines errors(LogLevel::kError);
  write("expired", -100, -10);
  const auto reloader =
      TlsReloader::Open(loop, errors, {.name = "client", .files = {path, path}}).value();
  ASSERT_EQ(errors.lines.size(), 1U);
  EXPECT_TRUE(errors.lines[0].contains("CN=expired expired at")) << errors.lines[0];
  const auto link_in_use = [&] {
    scheduler.RunFor(3s);
    return reloader->current()->chain().at(1);
  };
  write("expired too", -100, -10);
  EXPECT_EQ(link_in_use().subject, "CN=expired too");
  write("valid", -100, 1800);
  const Certificate valid = link_in_use();
  EXPECT_EQ(valid.subject, "CN=valid");
  EXPECT_EQ(reloader->current()->chain_not_after_ms(), valid.not_after_ms);
  for (const long from_seconds : {-100, 900}) {
    write("invalid", from_seconds, from_seconds + 90);
    EXPECT_EQ(link_in_use().subject, "CN=valid");
    EXPECT_TRUE(reloader->stats().refusal.contains("certificate 2 of the chain"));
  }
  std::filesystem::remove(path);
}

}  // namespace
}  // namespace kronika
