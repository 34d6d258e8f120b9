// The replicated state of share groups: its ranges, its rules and its bytes.
#include "broker/share/share_state.h"

#include <gtest/gtest.h>

#include "base/rng.h"

namespace kronika::broker::share_state_test {
namespace {

using enum ShareChange::Kind;

constexpr ShareEpoch kFirst{.leader_epoch = 1, .offset = 10};
constexpr ShareEpoch kSecond{.leader_epoch = 2, .offset = 3};
constexpr ShareEpoch kThird{.leader_epoch = 2, .offset = 4};

ShareChange Progress() {
  return {.group = "g",
          .epoch = kFirst,
          .cursor = 20,
          .outcomes = {{{5, 10}, std::nullopt},
                       {{12, 13}, Unfinished{.deliveries = 2, .not_before_ms = 99}},
                       {{13, 14}, Unfinished{.dead_letter = DeadLetterCause::kRejected}}}};
}

ShareState InUse() {
  ShareState out;
  out.Apply({.kind = kOpen, .group = "g", .epoch = kFirst, .cursor = 5});
  out.Apply(Progress());
  out.Apply({.kind = kDelete, .group = "gone", .epoch = kSecond});
  return out;
}

TEST(RangeMap, AgreesWithAValueForEachOffset) {
  SeededRng rng(1);
  RangeMap<int> ranges;
  std::map<std::int64_t, int> model;
  for (int step = 0; step < 2'000; ++step) {
    const auto first = static_cast<std::int64_t>(rng.Below(60));
    const OffsetRange range{first, first + static_cast<std::int64_t>(rng.Below(12))};
    const auto value = static_cast<int>(rng.Below(3));
    std::int64_t erased = 0;
    for (auto offset = range.first; offset < range.end; ++offset) {
      erased += static_cast<std::int64_t>(model.erase(offset));
      if (value > 0) model[offset] = value;
    }
    if (value > 0) ranges.Set(range, value);
    ASSERT_TRUE(value > 0 || ranges.Erase(range) == erased);
    RangeMap<int> afresh;
    for (const auto& [offset, each] : model) afresh.Set({offset, offset + 1}, each);
    ASSERT_TRUE(ranges == afresh) << step;
    ASSERT_EQ(ranges.offset_count(), std::ssize(model));
  }
}

TEST(ShareState, WhatTheCursorPassesIsUnfinishedUnlessNamed) {
  const ShareState state = InUse();
  EXPECT_EQ(state.Find("g")->start_offset(), 10);
  EXPECT_EQ(state.Find("g")->Lag({0, 25}), 15);
  EXPECT_EQ(state.Find("g")->Lag({12, 25}), 13);
  EXPECT_EQ(state.FirstDeadLetter(), 13);
}

TEST(ShareState, IsTrimmedToTheLogStartAndStaysSo) {
  ShareState state = InUse();
  state.Trim(13);
  state.Apply(Progress());  // proposed before the leader knew
  EXPECT_EQ(state.Find("g")->start_offset(), 13);
  state.Trim(30);
  EXPECT_EQ(state.Find("g")->start_offset(), 30);
}

TEST(ShareState, OnlyANewerResetOrDeletionCounts) {
  ShareState state = InUse();
  state.Apply({.kind = kOpen, .group = "g", .epoch = kThird, .cursor = 0});
  state.Apply({.kind = kReset, .group = "g", .epoch = kFirst, .cursor = 0});
  state.Apply({.kind = kReset, .group = "gone", .epoch = kFirst, .cursor = 0});
  EXPECT_TRUE(state == InUse());
  state.Apply({.kind = kReset, .group = "g", .epoch = kSecond, .cursor = 1});
  state.Apply(Progress());
  EXPECT_TRUE(*state.Find("g") == (ShareGroupState{kSecond, 1}));
  state.Apply({.kind = kOpen, .group = "gone", .epoch = kThird, .cursor = 7});
  EXPECT_EQ(state.Find("gone")->cursor, 7);
}

TEST(ShareState, ComesBackFromItsBytesAndFromNoPartOfThem) {
  const std::string state = InUse().Encode();
  const std::vector<ShareChange> changes = {Progress(), {.kind = kDelete, .group = "h"}};
  const std::string entry = EncodeShareEntry(changes);
  EXPECT_TRUE(ShareState::Decode(AsBytes(state)) == InUse());
  EXPECT_TRUE(DecodeShareEntry(AsBytes(entry)) == changes);
  EXPECT_EQ(ShareState().Encode(), "");
  for (std::size_t size = 1; size < state.size(); ++size)
    EXPECT_FALSE(ShareState::Decode(AsBytes(state).first(size))) << size;
  for (std::size_t size = 0; size < entry.size(); ++size)
    EXPECT_FALSE(DecodeShareEntry(AsBytes(entry).first(size))) << size;
}

TEST(ShareState, AnEntryWithAWrongByteIsRefusedOrLeavesAReadableState) {
  const std::string entry = EncodeShareEntry(std::vector{Progress()});
  for (std::size_t at = 0; at < entry.size(); ++at) {
    for (const char wrong : {'\x01', '\x7f', '\xff'}) {
      std::string damaged = entry;
      damaged[at] = wrong;
      ShareState state = InUse();
      for (const auto& change :
           DecodeShareEntry(AsBytes(damaged)).value_or(std::vector{Progress()}))
        state.Apply(change);
      EXPECT_TRUE(ShareState::Decode(AsBytes(state.Encode())) == state) << at;
    }
  }
}

}  // namespace
}  // namespace kronika::broker::share_state_test
