// What a broker concludes from the lives that a peer has let in (SAFETY A18).
#include "broker/membership/admitted_copies.h"

#include <gtest/gtest.h>

namespace kronika::broker::admitted_copies_test {
namespace {

constexpr BrokerId kThird{3};

// What one broker knows of broker 3.
struct Knowledge {
  raft::Lives lives;
  std::uint64_t acknowledged = 0;
  std::size_t registered = 0;  // the place of that life

  RememberedPeer Memory() const {
    return {{.broker = kThird,
             .boot_epoch = lives.back().boot_epoch,
             .process_nonce = lives.back().process_nonce,
             .lives = lives},
            {acknowledged}};
  }
  metadata::Image Image() const {
    metadata::Broker known{.id = kThird};
    known.boot_epoch = lives.at(registered).boot_epoch;
    known.process_nonce = lives.at(registered).process_nonce;
    metadata::Image out;
    out.brokers.Set(kThird, known);
    return out;
  }
  Fork Hears(const Knowledge& peer) const {
    const auto told = AdmittedDirectories({{kThird, peer.Memory()}}, peer.Image());
    const auto hello = raft::DecodeHello(Slice::CopyOf(raft::EncodeHello({.admitted = told}, {})));
    const RememberedPeer seen = Memory();
    return FindFork(hello.value().peer.admitted.at(0), &seen, Image());
  }
};

const Knowledge kOriginal{.lives = {{1, 11, {}}}, .acknowledged = 90};

TEST(AdmittedCopies, APeerThatIsAheadOrBehindIsOfTheSameLine) {
  const Knowledge later{.lives = {{1, 11, 95}, {2, 12, {}}}, .acknowledged = 120, .registered = 1};
  EXPECT_EQ(kOriginal.Hears(later), Fork::kNone);
  EXPECT_EQ(later.Hears(kOriginal), Fork::kNone);
}

TEST(AdmittedCopies, OnlyTheOneThatRemembersMoreGivesWay) {
  const Knowledge copy{.lives = {{1, 11, 40}, {2, 22, {}}}, .acknowledged = 500, .registered = 1};
  const Knowledge restarted{.lives = {{1, 11, 95}, {2, 12, {}}}, .registered = 1};
  EXPECT_EQ(kOriginal.Hears(copy), Fork::kLacksWrites);
  EXPECT_EQ(restarted.Hears(copy), Fork::kLacksWrites);
  EXPECT_EQ(copy.Hears(kOriginal), Fork::kNone);
  EXPECT_EQ(copy.Hears(restarted), Fork::kOtherLife);
}

TEST(AdmittedCopies, ACopyThatWasHeardAndNeverRegisteredHoldsNobody) {
  EXPECT_EQ(kOriginal.Hears({.lives = {{1, 11, 40}, {2, 22, {}}}}), Fork::kNone);
  const Knowledge heard{.lives = {{1, 11, 95}, {2, 22, {}}}};
  const Knowledge registered{.lives = {{1, 11, 95}, {2, 12, {}}}, .registered = 1};
  EXPECT_EQ(heard.Hears(registered), Fork::kNone);
  EXPECT_EQ(registered.Hears(heard), Fork::kNone);
}

TEST(AdmittedCopies, OfACopyOfAStoppedBrokerNeitherSideKnowsMore) {
  const Knowledge one{.lives = {{1, 11, 95}, {2, 12, {}}}, .registered = 1};
  const Knowledge other{.lives = {{1, 11, 95}, {2, 22, {}}}, .registered = 1};
  EXPECT_EQ(one.Hears(other), Fork::kOtherLife);
  EXPECT_EQ(other.Hears(one), Fork::kOtherLife);
}

}  // namespace
}  // namespace kronika::broker::admitted_copies_test
