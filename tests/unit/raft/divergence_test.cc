// The identities of terms, and what a replica concludes from them (SAFETY A17).
#include <gtest/gtest.h>

#include "raft/core/log_start_bytes.h"
#include "raft/core/node.h"

namespace kronika::raft::divergence_test {
namespace {

constexpr ReplicaId kSelf{BrokerId{1}, Incarnation{1}}, kPeer{BrokerId{2}, Incarnation{1}};

TermHistory Terms(const std::vector<TermStart>& starts) {
  TermHistory out;
  for (const TermStart& start : starts) out.Add(start);
  return out;
}

Entry NoOp(Index index, Term term, TermIdentity identity) {
  return {.index = index, .term = term, .payload = Slice::CopyOf(EncodeTermIdentity(identity))};
}

// Term 2 from index 1 on, term 4 from 11 on; applied up to 20, and two entries that are not
// committed, the second of which begins term 5.
class Divergence : public testing::Test {
 protected:
  static Recovered Restarted() {
    const LogStart start{
        {20}, {4}, {.voters = {kSelf, kPeer}}, Terms({{{1}, {2}, 0xA2}, {{11}, {4}, 0xA4}})};
    return {
        .hard_state = {.term = {5}},
        .start = DecodeLogStart(EncodeLogStart(start)).value(),
        .entries = {{.index = {21}, .term = {4}, .type = EntryType::kData}, NoOp({22}, {5}, 0xA5)}};
  }
  static Message Append(Term term, TermIdentity identity, TermStart previous,
                        std::vector<Entry> entries = {}) {
    return {.type = MessageType::kAppend,
            .from = kPeer,
            .to = kSelf,
            .term = term,
            .log_index = previous.first,
            .log_term = previous.term,
            .entries = std::move(entries),
            .identity = identity,
            .log_identity = previous.identity};
  }
  static Message Beat(Term term, TermIdentity identity) {
    return {.type = MessageType::kHeartbeat,
            .from = kPeer,
            .to = kSelf,
            .term = term,
            .identity = identity};
  }

  SeededRng rng_{1};
  Node node_{kSelf, {}, Restarted(), rng_};
};

TEST_F(Divergence, ATermThatWasUsedTwiceIsNoticed) {
  EXPECT_EQ(node_.DivergenceFrom(Beat({5}, 0xA5)), std::nullopt);
  EXPECT_EQ(node_.DivergenceFrom(Beat({5}, 0xB5)), Index{22});
  EXPECT_EQ(node_.DivergenceFrom(Append({6}, 0xB6, {{21}, {4}, 0xA4})), std::nullopt);
  EXPECT_EQ(node_.DivergenceFrom(Append({6}, 0xB6, {{21}, {4}, 0xB4})), Index{11})
      << "index and term are equal";
  EXPECT_EQ(node_.DivergenceFrom(Append({6}, 0xB6, {{21}, {4}, 0xA4}, {NoOp({22}, {5}, 0xB5)})),
            Index{22});
}

TEST_F(Divergence, ASecondLeaderOfATermIsNoticedBeforeAnyEntryOfItCame) {
  node_.Step(Beat({6}, 0xA6));
  EXPECT_EQ(node_.DivergenceFrom(Beat({6}, 0xA6)), std::nullopt);
  EXPECT_EQ(node_.DivergenceFrom(Beat({6}, 0xB6)), Index{23});
}

TEST_F(Divergence, OnlyACommittedEntryMayNotBeReplaced) {
  EXPECT_EQ(node_.DivergenceFrom(Append({6}, 0xB6, {{20}, {4}, 0xA4}, {NoOp({21}, {6}, 0xB6)})),
            std::nullopt);
  EXPECT_EQ(node_.DivergenceFrom(Append({6}, 0xB6, {{7}, {2}, 0xA2}, {NoOp({8}, {6}, 0xB6)})),
            Index{8})
      << "although memory has forgotten it";
  EXPECT_EQ(node_.DivergenceFrom(Append({3}, 0xB3, {{7}, {2}, 0xA2}, {NoOp({8}, {3}, 0xB3)})),
            std::nullopt)
      << "a deposed leader";
}

TEST_F(Divergence, ATermWithoutIdentityContradictsNone) {
  EXPECT_EQ(node_.DivergenceFrom(Append({5}, kNoIdentity, {{22}, {5}})), std::nullopt);
  EXPECT_EQ(node_.DivergenceFrom(LogStart{{30}, {5}, {}}), std::nullopt);
}

TEST_F(Divergence, AVoterWithOtherCommittedEntriesIsNotHeard) {
  Message vote{.type = MessageType::kPreVote,
               .from = kPeer,
               .to = kSelf,
               .term = {9},
               .hint_index = {15},
               .hint_term = {4},
               .log_identity = 0xA4};
  EXPECT_EQ(node_.DivergenceFrom(vote), std::nullopt);
  vote.hint_term = {3};
  vote.log_identity = 0xB3;
  EXPECT_EQ(node_.DivergenceFrom(vote), Index{15});
}

// Raft's figure 8: entry 22 was committed by term 7, of which this replica hears in a pre-vote.
TEST_F(Divergence, ALeaderThatMissedACommitIsOutdatedAndNoMore) {
  node_.Step(Beat({6}, 0xA6));
  node_.Step({.type = MessageType::kPreVote,
              .from = kPeer,
              .to = kSelf,
              .term = {8},
              .hint_index = {22},
              .hint_term = {5}});
  ASSERT_EQ(node_.commit(), Index{22});
  const Message late = Append({6}, 0xA6, {{21}, {4}, 0xA4}, {NoOp({22}, {6}, 0xA6)});
  EXPECT_EQ(node_.DivergenceFrom(late), std::nullopt);
  node_.Step(late);
  EXPECT_EQ(node_.TermAt({22}), Term{5});
}

TEST_F(Divergence, AnInstallOfAnotherHistoryIsNoticed) {
  const auto install = [](TermStart second) {
    return LogStart{{500}, {9}, {}, Terms({{{1}, {2}, 0xA2}, second, {{300}, {9}, 0xB9}})};
  };
  EXPECT_EQ(node_.DivergenceFrom(install({{11}, {4}, 0xA4})), std::nullopt);
  EXPECT_EQ(node_.DivergenceFrom(install({{11}, {4}, 0xB4})), Index{11});
  EXPECT_EQ(node_.DivergenceFrom(install({{9}, {3}, 0xB3})), Index{9});
}

TEST_F(Divergence, ALeadersNoOpCarriesItsIdentity) {
  Node alone(kSelf, {}, {.start = {.membership = {.voters = {kSelf}}}}, rng_);
  alone.Campaign();
  alone.OnWritten(alone.TakeReady().write.id);
  const Entry first = alone.TakeReady().write.entries.at(0);
  EXPECT_NE(StartOfTerm(first).identity, kNoIdentity);
  EXPECT_EQ(alone.terms().IdentityOf(first.term), StartOfTerm(first).identity);
}

TEST(TermHistory, OnlyTheNewestTermsAreKeptAndOlderOnesProveNothing) {
  LogStart whole{{1000}, {100}, {}};
  for (std::uint64_t term = 1; term <= 100; ++term) whole.terms.Add({{10 * term}, {term}, term});
  ASSERT_EQ(whole.terms.starts().size(), kTermsKeptMax);
  EXPECT_TRUE(IsProvenPrefix({{505}, {50}, {}, Terms({{{500}, {50}, 50}})}, whole));
  EXPECT_FALSE(IsProvenPrefix({{505}, {50}, {}, Terms({{{500}, {50}, 7}})}, whole));
  EXPECT_FALSE(IsProvenPrefix({{515}, {50}, {}, Terms({{{500}, {50}, 50}})}, whole));
  const LogStart old{{55}, {5}, {}, Terms({{{50}, {5}, 5}})};
  EXPECT_FALSE(IsProvenPrefix(old, whole));
  EXPECT_EQ(FirstDifference(old.terms, whole.terms, old.index), std::nullopt);
}

TEST(TermHistory, WithoutIdentitiesAStartHasTheBytesOfEarlierReleases) {
  const LogStart bare{{20}, {4}, {.voters = {kSelf}}};
  LogStart with_terms = bare;
  with_terms.terms = Terms({{{11}, {4}}});
  EXPECT_EQ(EncodeLogStart(with_terms), EncodeLogStart(bare));
  with_terms.terms = Terms({{{11}, {4}, 0xA4}});
  const std::string bytes = EncodeLogStart(with_terms);
  EXPECT_EQ(DecodeLogStart(bytes).value().terms, with_terms.terms);
  EXPECT_FALSE(DecodeLogStart(bytes.substr(0, bytes.size() - 1)));
  with_terms.index = {10};
  EXPECT_FALSE(DecodeLogStart(EncodeLogStart(with_terms))) << "a term behind the start";
}

}  // namespace
}  // namespace kronika::raft::divergence_test
