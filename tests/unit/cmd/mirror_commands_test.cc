// The decisions of `kronika mirror`: arguments, conflicts, status, comparison and reversal.
#include <gtest/gtest.h>

#include <algorithm>

#include "cmd/kronika/mirror/invocation.h"
#include "cmd/kronika/mirror/report_view.h"
#include "cmd/kronika/mirror/reversal_plan.h"
#include "cmd/kronika/mirror/verification.h"
#include "metadata/image/mirror_lookup.h"
#include "services/mirror/inspect_compare.h"
#include "services/mirror/inspect_jobs.h"

namespace kronika::cmd::mirrors {
namespace {

namespace inspect = mirror::inspect;
using broker::MirrorStop;
using metadata::LinkState;
using metadata::MirrorState;
using Texts = std::vector<std::string>;

constexpr Uuid kTopic{{1}};
constexpr Uuid kOther{{2}};

Arguments With(std::string_view option, const std::string& value) {
  Arguments out;
  out.Add("--admin", "127.0.0.1:1");
  out.Add("--format", "table");
  out.Add("--source", "127.0.0.1:2");
  out.Add(option, value);
  return out;
}

TEST(MirrorArguments, InvalidValuesAreRefused) {
  EXPECT_TRUE(ReadInvocation(With("NAME", "site-1.a")));
  for (const char* name : {"", ".a", "a b", "a&b"})
    EXPECT_FALSE(ReadInvocation(With("NAME", name))) << name;
  EXPECT_FALSE(ReadInvocation(With("--source-profile", "a/b")));
  EXPECT_EQ(ReadLinkSettings(With("--rate", "2MB")).value().bytes_per_second, 2'000'000U);
  EXPECT_FALSE(ReadLinkSettings(With("--rate", "-1")));
  EXPECT_FALSE(ReadLinkSettings(With("--exclude-topic", "(")));
  EXPECT_FALSE(ReadLinkSettings(With("--source-cluster-id", "")));
}

TEST(MirrorNameConflicts, NamesLocalTopicsAndThoseOfOtherLinks) {
  metadata::Image image;
  image.mirror_links.Set(
      kOther,
      std::make_shared<const metadata::MirrorLink>(metadata::MirrorLink{
          .name = "first", .id = kOther, .source_cluster = "A", .topics = {.include = {"b|c"}}}));
  for (const auto& topic :
       {metadata::Topic{.name = "a", .id = kTopic},
        metadata::Topic{
            .name = "b", .id = kOther, .mirror = metadata::TopicMirror{.link = kOther}}}) {
    image.topics.Set(topic.id, std::make_shared<const metadata::Topic>(topic));
    image.topic_names.Set(topic.name, topic.id);
  }
  const Texts found = inspect::FindNameConflicts(image, {.name = "second", .source_cluster = "A"},
                                                 {"a", "b", "c", "d"});
  ASSERT_EQ(found.size(), 3U);
  EXPECT_TRUE(found[0].contains("exist in this cluster: a;"));
  EXPECT_TRUE(found[1].contains("mirrored by link first: b;"));
  EXPECT_TRUE(found[2].contains("selected by link first: c;"));
}

broker::MirrorReport ReportOf(std::size_t count, const broker::MirrorPartitionReport& partition) {
  broker::MirrorReport out;
  out.links.emplace_back().topics.push_back(
      {.name = "t", .partitions = std::vector(count, partition)});
  return out;
}

TEST(MirrorStatusView, AnUnknownLagIsNotZero) {
  auto report =
      ReportOf(2, {.leader = 0, .copied_end = 3, .source_end = 7, .source_end_age_ms = 9});
  auto& topics = report.links[0].topics;
  EXPECT_EQ(LagOf(topics).records, 8);
  EXPECT_EQ(LagOf(topics).age_ms, 9);
  topics[0].partitions[1] = {};
  EXPECT_EQ(LagOf(topics).records, -1);
  std::string json = StatusJson(report);
  std::erase(json, ' ');
  EXPECT_TRUE(json.contains(R"("lag_records":null,"partitions":[{"partition":0,"leader":0,)"));
  EXPECT_TRUE(json.contains(R"({"partition":1,"leader":null,"copied_end":null,)"));
}

TEST(MirrorStatusView, LostAndLateRecordsOutlastTheMirrorButAStopDoesNot) {
  auto link = ReportOf(1, {.stop = MirrorStop::kDiverged, .problem = "why"}).links[0];
  EXPECT_EQ(ListProblems(link), Texts{"t-0 stopped (diverged): why"});
  link.topics[0].partitions[0].ended = true;
  EXPECT_EQ(ListProblems(link), Texts{});
  link.topics[0].partitions[0].lost_records = 4;
  link.progress.late.push_back({"t", 0, 5, 8});
  EXPECT_TRUE(ListProblems(link).at(0).ends_with("t-0 (4)"));
  EXPECT_TRUE(ListProblems(link).at(1).ends_with("t-0 (offsets 5 to 7)"));
}

TEST(MirrorStatusView, AHundredThousandPartitionsHaveAShortSummaryAndCompleteJson) {
  const auto report = ReportOf(100'000, {.leader = 1,
                                         .copied_end = 5,
                                         .source_end = 9,
                                         .source_end_age_ms = 20,
                                         .lag_ms = 30,
                                         .problem = "timed out"});
  EXPECT_LT(StatusText(report, false).size(), 1000U);
  const std::string json = StatusJson(report);
  EXPECT_TRUE(json.contains("99999,"));
  EXPECT_LT(json.size(), 25'000'000U);
}

// A log has three characters an offset: a key and a value, "k-" for a tombstone, ".." for a gap.
std::vector<inspect::RecordDigest> DigestsOf(std::string_view log, std::int64_t from,
                                             std::int64_t to) {
  std::vector<inspect::RecordDigest> out;
  for (std::int64_t offset = from; offset < to && 3 * offset < std::ssize(log); ++offset) {
    const std::string_view text = log.substr(3 * offset, 2);
    wal::RecordView record{.offset = offset, .key = AsBytes(text.substr(0, 1))};
    if (text[1] != '-') record.value = AsBytes(text.substr(1));
    if (text != "..") out.push_back(inspect::DigestRecord(record, false));
  }
  return out;
}

// Verifies the first three offsets in steps of two. Returns the offset that differs, or -1.
std::int64_t DiffersAt(std::string_view source, std::string_view copy, bool compacted) {
  const auto step = [&](const inspect::VerifyRequest& request) {
    const inspect::VerifyRange& range = request.ranges.front();
    inspect::VerifiedRange out{.from = range.from, .to = std::min<std::int64_t>(range.to, 8)};
    out.next = std::min(out.from + 2, out.to);
    inspect::CompareRecords(
        DigestsOf(request.side == inspect::Side::kMirror ? "" : source, out.from, out.next),
        DigestsOf(request.side == inspect::Side::kSource ? "" : copy, out.from, out.next),
        compacted, out);
    const std::string bytes = broker::WritePayload(std::vector{out});
    return broker::ReadPayload<inspect::VerifyRequest::Response>(AsBytes(bytes), "malformed");
  };
  const auto verdict =
      VerifyTopic({.partitions = {{.copied_end = 3, .stable_offset = 3}}}, step).value();
  return verdict.differences.empty() ? -1 : verdict.differences.at(0).offset;
}

TEST(MirrorVerification, EveryCopiedRecordMustBeEqual) {
  EXPECT_EQ(DiffersAt("a1 .. c1 d1", "a1 .. c1", false), -1);
  EXPECT_EQ(DiffersAt("a1 b1 c1", "a1 b1 c2", false), 2);
  EXPECT_EQ(DiffersAt("a1 b1 c1", "a1 x1 c1", false), 1);
  EXPECT_EQ(DiffersAt("a1 b1 a2", ".. b1 a2", false), 0);
  EXPECT_EQ(DiffersAt("a1 b1 ..", "a1 b1 c1", false), 2);
}

TEST(MirrorVerification, CompactedLogsMustAgreeOnTheLatestRecordOfEachKey) {
  EXPECT_EQ(DiffersAt("a1 b1 a2", ".. b1 a2", true), -1);
  EXPECT_EQ(DiffersAt(".. b1 ..", "a1 b1 a-", true), -1);
  EXPECT_EQ(DiffersAt(".. b1 c1 d1 d2 a2", "a1 b1 c1", true), -1);
  EXPECT_EQ(DiffersAt("a1 b1 c1", ".. b1 c1 a2", true), -1);
  EXPECT_EQ(DiffersAt("a1 b1 c1 d1", "a1 .. c1", true), 1);
  EXPECT_EQ(DiffersAt("a1 b1 a-", "a1 b1 ..", true), 0) << "a missed tombstone";
  EXPECT_EQ(DiffersAt("a1 b1 a2", "a9 b1 a2", true), 0);
}

TEST(MirrorVerification, MarkersMustAgreeOnlyOnTheOutcome) {
  const inspect::RecordDigest abort{.timestamp = 1, .key = 1, .value = 1, .marker = true};
  inspect::RecordDigest other{.timestamp = 2, .key = 1, .value = 2, .marker = true};
  inspect::VerifiedRange out;
  inspect::CompareRecords({&abort, 1}, {&other, 1}, /*compacted=*/false, out);
  EXPECT_FALSE(out.difference);
  other.key = 2;
  inspect::CompareRecords({&abort, 1}, {&other, 1}, /*compacted=*/false, out);
  EXPECT_TRUE(out.difference);
}

TEST(MirrorVerification, APartitionWithoutALeaderDoesNotPass) {
  EXPECT_FALSE(VerifyTopic(ReportOf(1, {}).links[0].topics[0], {}));
}

// Cluster B has taken over topic a.b from cluster A, at offset 10.
class MirrorReversal : public testing::Test {
 protected:
  MirrorReversal() {
    facts_.current.links.push_back(
        {.link = {.name = "l", .source_cluster = "A", .state = LinkState::kEnded}});
    forward().topics.push_back(
        {.name = "a.b",
         .id = kTopic,
         .mirror = {.source_topic = kTopic,
                    .state = MirrorState::kFailedOver,
                    .epoch_floor = Term{5}},
         .partitions = {{.leader_epoch = 7, .copied_end = 10, .ended = true}}});
    facts_.old_topics["a.b"] = {"a.b", kTopic, {10}};
  }
  broker::MirrorLinkReport& forward() { return facts_.current.links[0]; }
  ReversalPlan Plan() const { return PlanReversal(facts_).value(); }
  bool IsRefusedFor(std::string_view cause) const {
    const auto plan = PlanReversal(facts_);
    return !plan && plan.error().text.contains(cause);
  }
  // Carries out the plan, and returns the link back.
  broker::MirrorLinkReport& Reverse() {
    const ReversalPlan plan = Plan();
    auto& back = facts_.old.links.emplace_back();
    back.link = plan.link;
    back.link.id = kOther;
    back.topics.push_back({"a.b", kTopic, plan.begun.at(0).mirror, {{.copied_end = 10}}});
    return back;
  }

  ReversalFacts facts_{
      .current = {.cluster = "B"}, .old = {.cluster = "A"}, .wanted = {.name = "l"}};
};

TEST_F(MirrorReversal, ATopicThatEndsWithItsCopyContinues) {
  const ReversalPlan plan = Plan();
  EXPECT_EQ(plan.link.source_cluster, "B");
  EXPECT_EQ(plan.link.state, LinkState::kPaused);
  EXPECT_EQ(plan.begun.at(0).mirror.begins_at, std::vector<std::int64_t>{10});
  EXPECT_EQ(plan.begun.at(0).mirror.epoch_floor, Term{7 + metadata::kMirrorEpochDistance});
  EXPECT_TRUE(plan.kept.empty());
}

TEST_F(MirrorReversal, AnyOtherTopicIsKeptUnderANewName) {
  const std::vector<inspect::LocalTopic> others = {
      {"a.b", kTopic, {11}}, {"a.b", kTopic, {9}}, {"a.b", kTopic, {10, 1}}, {"a.b", kOther, {10}}};
  for (const auto& old : others) {
    facts_.old_topics["a.b"] = old;
    EXPECT_TRUE(Plan().begun.empty());
    EXPECT_EQ(Plan().kept.at(0).new_name, "a.b.tail-" + old.id.ToString().substr(0, 8));
  }
}

TEST_F(MirrorReversal, ATailOfTheSameAbortMarkersContinues) {
  facts_.old_topics["a.b"].ends = {11};
  EXPECT_TRUE(FindPossibleMarkers(facts_).empty()) << "the copy has a record at offset 10";
  forward().topics[0].partitions[0].transactions = {{9, 4}};
  ASSERT_EQ(FindPossibleMarkers(facts_).size(), 1U);
  facts_.current_traces.markers[{"a.b", 0}] = {.written_at_ms = 0, .delete_retention_ms = 1000};
  EXPECT_EQ(Plan().kept.size(), 1U) << "it may be a commit marker";
  facts_.old_traces.markers[{"a.b", 0}] = {.written_at_ms = 101};
  EXPECT_EQ(Plan().kept.size(), 1U) << "it would hide missed tombstones";
  facts_.old_traces.markers[{"a.b", 0}] = {.written_at_ms = 100};
  EXPECT_EQ(Plan().begun.at(0).mirror.begins_at, std::vector<std::int64_t>{11});
  facts_.old_topics["a.b"].ends = {12};
  EXPECT_EQ(Plan().kept.size(), 1U);
}

TEST_F(MirrorReversal, TheSwitchIsDatedByItsAgeOnTheOldSourcesClock) {
  const auto switched_at_ms = [this] { return Plan().begun.at(0).mirror.switched_at_ms; };
  facts_.current_traces = {.switched_at_ms = {{kTopic, 900'000}}, .now_ms = 903'000};
  EXPECT_EQ(switched_at_ms(), -1) << "the old source would not store it";
  facts_.old_traces.now_ms = 50'000;
  EXPECT_EQ(switched_at_ms(), 47'000);
  facts_.current_traces.now_ms = 899'999;
  EXPECT_EQ(switched_at_ms(), -1) << "the clock was set back";
  facts_.current_traces = {.switched_at_ms = {{kOther, 900'000}}, .now_ms = 903'000};
  EXPECT_EQ(switched_at_ms(), -1);
}

TEST_F(MirrorReversal, LateAbortMarkersContinueOnlyIfTheSwitchIsDated) {
  facts_.old_topics["a.b"].ends = {11};
  forward().topics[0].partitions[0].transactions = {{9, 4}};
  facts_.current_traces = {.switched_at_ms = {{kTopic, 0}}, .now_ms = 9000};
  facts_.current_traces.markers[{"a.b", 0}] = {.written_at_ms = 0, .delete_retention_ms = 1000};
  facts_.old_traces.markers[{"a.b", 0}] = {.written_at_ms = 8000};
  EXPECT_EQ(Plan().kept.size(), 1U);
  facts_.old_traces.now_ms = 9500;
  EXPECT_EQ(Plan().begun.at(0).mirror.switched_at_ms, 500);
  facts_.current_traces.markers.clear();
  EXPECT_EQ(Plan().continued, Texts{"a.b"}) << "compaction has removed that marker";
  facts_.old_traces.markers.clear();
  EXPECT_EQ(Plan().kept.size(), 1U) << "it may be a commit marker";
}

TEST_F(MirrorReversal, OnlyWhatTheLinkBackLeavesIsNamed) {
  using enum mirror::control::DifferenceKind;
  const mirror::control::Differences remaining = {{kNameTaken, "c"}, {kAclOnlyHere, "acl"}};
  auto all = remaining;
  all.insert(all.end(), {{kNameTaken, "a.b"}, {kTopicMissing, "d"}, {kSettingPending, "quota"}});
  EXPECT_EQ(KeepRemaining(Plan(), all), remaining);
}

TEST_F(MirrorReversal, AnOpenTransactionIsRefusedUnlessItWasCopied) {
  Reverse();
  facts_.old_topics["a.b"].open_transaction = true;
  EXPECT_EQ(Plan().continued, Texts{"a.b"});
  facts_.old.links.clear();
  EXPECT_TRUE(IsRefusedFor("a.b has an open transaction"));
}

TEST_F(MirrorReversal, EqualEndsDoNotCountAfterADivergence) {
  forward().topics[0].partitions[0].stop = MirrorStop::kDiverged;
  EXPECT_EQ(Plan().kept.size(), 1U);
}

TEST_F(MirrorReversal, ARepetitionOnlyRepairsALocalTail) {
  auto& back = Reverse();
  facts_.old_topics["a.b"].ends = {25};
  EXPECT_TRUE(Plan().begun.empty() && Plan().kept.empty());
  EXPECT_EQ(Plan().continued, Texts{"a.b"});
  facts_.current.links.clear();
  back.topics[0].partitions[0].stop = MirrorStop::kLocalTail;
  EXPECT_EQ(Plan().kept.size(), 1U);
}

TEST_F(MirrorReversal, ARepetitionSparesATopicThatHasMovedBack) {
  auto& back = Reverse();
  back.link.state = LinkState::kEnded;
  back.topics[0].mirror.state = MirrorState::kPromoted;
  EXPECT_TRUE(IsRefusedFor("swap --admin and --old-admin"));
}

TEST_F(MirrorReversal, KeptTailsAreNotMirroredBack) {
  const auto selects = metadata::CompileMirrorFilter(Plan().link.topics).value();
  EXPECT_FALSE(selects("a.b.tail-Ab3_x-9Z"));
  EXPECT_TRUE(selects("a.b.tail-lights"));
}

TEST_F(MirrorReversal, TheLinkBackKeepsTheScope) {
  EXPECT_EQ(Plan().link.acls, metadata::AclScope::kAll);
  forward().link.acls = metadata::AclScope::kMirrored;
  EXPECT_EQ(Plan().link.acls, metadata::AclScope::kMirroredBack);
}

TEST_F(MirrorReversal, APartialReversalSelectsOnlyEndedTopics) {
  forward().link.state = LinkState::kActive;
  forward().topics.push_back({.name = "c"});
  EXPECT_FALSE(Plan().link.copies_acls());
  EXPECT_EQ(Reverse().link.topics.include, Texts{"a\\.b"});
  forward().topics[1].mirror.state = MirrorState::kPromoted;
  EXPECT_TRUE(IsRefusedFor("--old-link"));
  facts_.wanted.name = "second";
  EXPECT_EQ(Plan().link.topics.include, Texts{"c"});
}

TEST_F(MirrorReversal, MistakesAreRefused) {
  forward().topics[0].partitions[0].ended = false;
  EXPECT_TRUE(IsRefusedFor("do not accept writes yet"));
  forward().topics[0].mirror.state = MirrorState::kMirroring;
  EXPECT_TRUE(IsRefusedFor("promote it or fail over first"));
  facts_.old.cluster = "C";
  EXPECT_TRUE(IsRefusedFor("belongs to cluster C"));
  facts_.current.links.clear();
  EXPECT_TRUE(IsRefusedFor("no such link"));
}

}  // namespace
}  // namespace kronika::cmd::mirrors
