// Copying a partition that changes meanwhile. The test is its leader, and gives one batch a fetch.
#include <algorithm>
#include <functional>

#include "proto/kafka/fetch.h"
#include "proto/kafka/list_offsets.h"
#include "proto/kafka/metadata.h"
#include "services/backup/copy.h"
#include "services/backup/first_batches.h"
#include "tests/unit/cmd/backup_world.h"

namespace kronika::backup {
namespace {

using kafka::ApiKey;
using kafka::KafkaError;

class BackupCopy : public BackupTest {
 protected:
  // Of the log as it is when the survey ends at `end`.
  std::string Copy(std::int64_t end, client::Milliseconds patience = std::chrono::seconds(10)) {
    const Status extended = Extend(end, patience);
    return extended ? Describe(copy_->Finish().value()) : extended.error().text;
  }

  Status Extend(std::int64_t end, client::Milliseconds patience = std::chrono::seconds(10)) {
    client::Cluster cluster = Connect();
    Leaders leaders(cluster, cluster.DescribeTopic("t").value(), *this);
    topic_.partitions = {{.start = start_, .end = end}};
    if (!copy_) copy_.emplace(writer_.emplace(folder_, Readers::kOwner));
    return copy_->Extend(leaders, {topic_, 0, cut_, client::Now() + patience});
  }

  client::Cluster Connect() {
    return client::Cluster({.brokers = {{"leader", 1}},
                            .retry_pause = client::Milliseconds(0),
                            .relay = [this](const HostPort&, const Slices& frame, auto) {
                              return Answer(kafka::SplitRequest(Flatten(frame)).value());
                            }});
  }

  std::string Doubts() {
    DoubtfulTransactions doubtful;
    doubtful.Add("t-0", copy_->doubts());
    doubtful.Report("of this test", *this);
    return std::exchange(warnings_, "");
  }

  std::optional<LogWriter> writer_;
  std::optional<PartitionCopy> copy_;
  CutFacts cut_;
  StoredTopic topic_{.name = "t", .inherited = {{"delete.retention.ms", "86400000"}}};
  Uuid id_{{1}};
  std::int64_t start_ = 0;
  Batches log_;
  KafkaError next_error_ = KafkaError::kNone;
  std::function<void()> after_first_fetch_;

 private:
  Slice Answer(const kafka::RequestFrame& request) {
    const auto send = [&](const auto& response) {
      return Flatten(kafka::EncodeResponse(response, request.header.correlation_id,
                                           request.header.request_api_version));
    };
    const ApiKey api{request.header.request_api_key};
    if (api == ApiKey::kFetch)
      return send(Fetch(
          kafka::FetchRequest::Decode(request.body, request.header.request_api_version).value()));
    if (api == ApiKey::kListOffsets)
      return send(kafka::ListOffsetsResponse{
          .topics = {{.name = "t", .partitions = {{.offset = start_}}}}});
    if (api == ApiKey::kMetadata) {
      return send(kafka::MetadataResponse{
          .brokers = {{.node_id = 1, .host = "leader", .port = 1}},
          .topics = {{.name = "t", .topic_id = id_, .partitions = {{.leader_id = 1}}}}});
    }
    kafka::ApiVersionsResponse versions;
    for (const auto& each : kafka::ApiTable())
      versions.api_keys.push_back(
          {std::to_underlying(each.key), each.serve.first, each.serve.last});
    return send(versions);
  }

  kafka::FetchResponse Fetch(const kafka::FetchRequest& request) {
    const std::int64_t offset = request.topics.at(0).partitions.at(0).fetch_offset;
    kafka::FetchResponse out;
    auto& told = out.responses.emplace_back().partitions.emplace_back();
    told.high_watermark = log_.back().header.next_offset();
    told.error_code = std::exchange(next_error_, KafkaError::kNone);
    if (offset < start_) told.error_code = KafkaError::kOffsetOutOfRange;
    if (request.topics[0].topic_id != id_) told.error_code = KafkaError::kUnknownTopicId;
    const auto batch = std::ranges::find_if(
        log_, [&](const Batch& each) { return each.header.next_offset() > offset; });
    if (batch != log_.end() && told.error_code == KafkaError::kNone)
      told.records = {{batch->bytes}};
    if (const auto change = std::exchange(after_first_fetch_, nullptr)) change();
    return out;
  }
};

TEST_F(BackupCopy, ItEndsWhereTheSurveyDidAndOutlastsALeader) {
  log_ = {Plain(0, "a"), Plain(1, "b"), Plain(2, "c")};
  after_first_fetch_ = [this] { next_error_ = KafkaError::kNotLeaderOrFollower; };
  EXPECT_EQ(Copy(2), "a@0 b@1");
}

TEST_F(BackupCopy, ATransactionThatWasOpenIsFollowedToItsMarker) {
  log_ = {InTransaction(0, "a", 7), InTransaction(1, "b", 8), InTransaction(2, "c", 7),
          Marker(3, 7, true), Plain(4, "d")};
  EXPECT_EQ(Copy(1), "a@0 b@1 c@2 commit:7@3 abort:8@4");
  EXPECT_EQ(warnings_, "");
}

TEST_F(BackupCopy, ATransactionThatStaysOpenIsAborted) {
  log_ = {InTransaction(0, "a", 7), Plain(1, "b")};
  EXPECT_EQ(Copy(2, client::Milliseconds(0)), "a@0 b@1 abort:7@2");
  EXPECT_TRUE(Doubts().contains("producer 7: aborted in t-0 from offset 0"));
}

TEST_F(BackupCopy, WithoutAPauseCommitsBehindTheEarlierEndAreDoubtful) {
  log_ = {InTransaction(0, "a", 7), Marker(1, 7, true),       InTransaction(2, "b", 8),
          Marker(3, 8, true),       InTransaction(4, "c", 9), Marker(5, 9, false)};
  cut_.earlier_ends[{"t", 0}] = 2;
  ASSERT_TRUE(Extend(6));
  const std::string listed = Doubts();
  EXPECT_TRUE(listed.contains("transactions of 1 producer may")) << listed;
  EXPECT_TRUE(listed.contains("producer 8: commit markers in t-0 from offset 3")) << listed;
}

TEST_F(BackupCopy, ATransactionThatIsOpenInAPauseIsAbortedWithoutDoubt) {
  cut_.is_paused = true;
  log_ = {InTransaction(0, "a", 7), Marker(1, 7, true)};
  EXPECT_EQ(Copy(1), "a@0 abort:7@1");
  EXPECT_EQ(Doubts(), "");
}

TEST_F(BackupCopy, APauseDoesNotCoverAMirror) {
  cut_ = {.is_paused = true, .mirrored_topics = {"t"}};
  log_ = {InTransaction(0, "a", 7), Marker(1, 7, true), InTransaction(2, "b", 7)};
  ASSERT_TRUE(Extend(3));
  EXPECT_TRUE(Doubts().contains("markers in t-0 from offset 1, aborted in t-0 from offset 2"));
}

TEST_F(BackupCopy, ACommitThatCompactionBringsInIsDoubtfulUntilTheNextCut) {
  topic_.configs["cleanup.policy"] = "compact";
  cut_.is_paused = true;
  log_ = {Plain(1, "b"), InTransaction(2, "a", 7), Marker(3, 7, true), InTransaction(4, "c", 7)};
  ASSERT_TRUE(Extend(2));
  EXPECT_TRUE(Doubts().contains("producer 7: commit markers in t-0 from offset 3"));
  log_.insert(log_.end(), {Marker(5, 7, true), Plain(6, "d")});
  EXPECT_EQ(Copy(6), "gap:0-0 b@1 a@2 commit:7@3 c@4 commit:7@5");
  EXPECT_EQ(Doubts(), "");
}

TEST_F(BackupCopy, AnOldMessageFormatIsUnsupportedForEveryReader) {
  // Shorter than the header of format 2.
  const std::string old = std::string(11, '\0') + "\x16" + "crc!\x01" + std::string(17, '\0');
  log_ = {{.bytes = Slice::CopyOf(old)}};
  EXPECT_EQ(Extend(1).error().code, ErrorCode::kUnsupported);
  const auto read = client::ReadRecords(log_[0].bytes, 0, [](const auto&, const auto&) {});
  EXPECT_EQ(read.error().code, ErrorCode::kUnsupported);
  client::Cluster cluster = Connect();
  const Differences found = CheckMessageFormats(cluster, {.topics = {topic_}}, *this);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found.begin()->first.severity, Severity::kError);
  EXPECT_TRUE(found.begin()->first.text.contains("message format 1"));
  log_ = {Plain(0, "a")};
  EXPECT_TRUE(CheckMessageFormats(cluster, {.topics = {topic_}}, *this).empty());
}

TEST_F(BackupCopy, AKeyThatCompactionMovesBeyondTheEndIsNotLost) {
  topic_.configs["cleanup.policy"] = "compact";
  log_ = {Plain(0, "a"), Plain(1, "b"), Plain(2, "c")};
  after_first_fetch_ = [this] { log_ = {Plain(0, "a"), Plain(2, "c"), Plain(3, "b")}; };
  EXPECT_EQ(Copy(3), "a@0 gap:1-1 c@2 b@3");
}

TEST_F(BackupCopy, ItFailsIfATombstoneMayHaveComeAndGone) {
  topic_.configs = {{"cleanup.policy", "compact"}, {"delete.retention.ms", "0"}};
  log_ = {Plain(0, "a"), Plain(2, "c")};
  after_first_fetch_ = [] { client::Pause(client::Milliseconds(2)); };
  EXPECT_TRUE(Copy(3).contains("longer than its delete.retention.ms"));
}

TEST_F(BackupCopy, RetentionThatOvertakesItLeavesNoHole) {
  log_ = {Plain(0, "a"), Plain(1, "b"), Plain(2, "cd")};
  after_first_fetch_ = [this] { start_ = 3; };
  EXPECT_EQ(Copy(4), "d@3");
  EXPECT_TRUE(warnings_.contains("deleted before they were copied"));
}

TEST_F(BackupCopy, ANewTopicOfTheSameNameIsNotMixedIn) {
  log_ = {Plain(0, "a"), Plain(1, "b")};
  after_first_fetch_ = [this] { id_ = {{2}}; };
  EXPECT_EQ(Copy(2), "the topic was deleted during the operation");
}

TEST_F(BackupCopy, ADamagedBatchIsNotCopied) {
  log_ = {Plain(0, "a")};
  log_[0].bytes.mutable_bytes().back() ^= std::byte{1};
  EXPECT_TRUE(Copy(1).contains("CRC"));
}

}  // namespace
}  // namespace kronika::backup
