// What is said of a founding text before there is a cluster, and the text of one that runs.
#include "metadata/identity/founding_advice.h"

#include <gtest/gtest.h>

#include "tests/unit/metadata/world.h"

namespace kronika::metadata {
namespace {

FoundingText Text(int brokers, std::string_view host = "h") {
  SeededRng rng(5);
  std::vector<FoundingBroker> list;
  for (int id = 1; id <= brokers; ++id) {
    const auto port = static_cast<std::uint16_t>(9191 + id);
    list.push_back({.broker = {id}, .peer = {.host = std::string(host), .port = port}});
  }
  return *Found(std::move(list), rng);
}

std::string Advice(const FoundingText& text) {
  std::string out;
  for (const auto& line : AdviceOn(text)) out += line + "\n";
  return out;
}

TEST(FoundingAdvice, NumbersOfBrokersThatPeopleRegretAreExplained) {
  for (const int good : {1, 3, 5}) EXPECT_EQ(Advice(Text(good)), "") << good;
  EXPECT_NE(Advice(Text(2)).find("losing one disk loses the quorum"), std::string::npos);
  EXPECT_NE(Advice(Text(4)).find("tolerates the loss of 1, the same as one of 3"),
            std::string::npos);
  EXPECT_EQ(Advice(Text(6)).find("an odd number"), std::string::npos) << "five vote";
  EXPECT_NE(Advice(Text(7)).find("broker 7 is not among the first 5"), std::string::npos);
}

TEST(FoundingAdvice, AnAddressThatOnlyItsOwnMachineReachesIsTold) {
  FoundingText text = Text(3);
  text.voters[1].peer.host = "127.0.0.1";
  EXPECT_NE(Advice(text).find("cannot reach broker 2 at 127.0.0.1:9193"), std::string::npos);
  EXPECT_EQ(Advice(Text(3, "localhost")), "") << "a cluster of one machine";
}

TEST(FoundingAdvice, ANodeFileThatOthersWouldNotReachIsRefused) {
  const FoundingText text = Text(3);
  const HostPort told{.host = "h", .port = 9193};
  const auto check = [&](const HostPort& listens, const HostPort& advertised, bool moves) {
    const Status checked = CheckReachable(text, {{2}, listens, advertised}, moves);
    return checked ? "" : checked.error().text;
  };
  EXPECT_EQ(check(told, told, false), "");
  EXPECT_EQ(check({"0.0.0.0", 9193}, told, false), "");
  EXPECT_EQ(check({"0.0.0.0", 1}, told, false), "") << "a port that is forwarded";
  EXPECT_NE(check({"127.0.0.1", 9193}, told, false).find("only this machine can reach"),
            std::string::npos);
  const HostPort elsewhere{.host = "h", .port = 9999};
  EXPECT_NE(check(elsewhere, elsewhere, false).find("its configured address is h:9999"),
            std::string::npos);
  EXPECT_EQ(check(elsewhere, elsewhere, true), "") << "a new disk on a new machine";
  EXPECT_TRUE(CheckReachable(text, {{9}, told, told}, false)) << "another error's business";
}

// Whoever lost the founding text formats a replacement from what a live broker tells.
TEST(FoundingTextOf, IsThatOfTheClusterAsItIsNow) {
  World world = World::Registered(3);
  auto moved = Registration(3, 2);
  moved.peer.host = "elsewhere";
  world.Must(*RegisterBroker(*world.image, moved));
  world.Must(*RegisterBroker(*world.image, Registration(6)));
  const auto text = FoundingTextOf(*world.image);
  ASSERT_TRUE(text);
  const auto parsed = ParseFoundingText(PrintFoundingText(*text));
  ASSERT_TRUE(parsed) << parsed.error().Describe();
  EXPECT_EQ(parsed->cluster, world.image->cluster);
  ASSERT_EQ(parsed->voters.size(), 3u);
  EXPECT_EQ(parsed->voters[2].peer.host, "elsewhere");
  ASSERT_EQ(parsed->others.size(), 1u);
  EXPECT_EQ(parsed->others[0].broker, BrokerId{6});
  EXPECT_FALSE(FoundingTextOf(Image())) << "a broker that has not joined";
}

}  // namespace
}  // namespace kronika::metadata
