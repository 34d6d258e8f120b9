// One step of `kronika mirror verify`; see inspect_jobs.h.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "client/admin/admin.h"
#include "client/fetcher.h"
#include "metadata/image/mirror_lookup.h"
#include "services/mirror/inspect_compare.h"
#include "services/mirror/inspect_jobs.h"
#include "services/mirror/source_profile.h"

namespace kronika::mirror::inspect {
namespace {

constexpr client::Milliseconds kStepTime{3000};
constexpr std::size_t kStepKeysMax = 200'000;

// Reads one topic of one cluster, a partition at a time. It holds the records of one fetch.
class DigestReader {
 public:
  DigestReader(client::Cluster& cluster, bool committed_only)
      : cluster_(cluster), committed_only_(committed_only) {}

  Status Open(client::TopicInfo topic) {
    topic_ = std::move(topic);
    const client::Moment deadline = cluster_.RequestDeadline();
    KRONIKA_ASSIGN(starts_,
                   client::ListOffsets(cluster_, topic_.name, client::kStartOfLog, deadline));
    KRONIKA_ASSIGN(ends_, client::ListOffsets(cluster_, topic_.name,
                                              client::EndOfLog(committed_only_), deadline));
    return {};
  }
  // A partition that the topic lacks counts as empty.
  std::int64_t StartOf(std::int32_t partition) { return starts_[partition]; }
  std::int64_t EndOf(std::int32_t partition) { return ends_[partition]; }

  void Seek(client::FetchFrom position) {
    position_ = position;
    unread_ = {};
  }
  // Fetches unless it has read beyond `offset` already. Returns the offset up to which it has read.
  Result<std::int64_t> ReadBeyond(std::int64_t offset) {
    for (const client::Moment deadline = cluster_.RequestDeadline(); position_.offset <= offset;) {
      if (client::Now() >= deadline)
        return Fail(ErrorCode::kUnavailable, "the leader returns no records", Where());
      KRONIKA_TRY(Fetch());
    }
    return position_.offset;
  }
  // Valid until the next fetch.
  std::span<const RecordDigest> TakeBelow(std::int64_t offset) {
    const auto end =
        std::ranges::find_if(unread_, [&](const auto& record) { return record.offset >= offset; });
    const std::span<const RecordDigest> taken(unread_.begin(), end);
    unread_ = unread_.subspan(taken.size());
    return taken;
  }

 private:
  std::string Where() const { return fmt::format("{}-{}", topic_.name, position_.partition); }

  Status Fetch() {
    const client::PartitionInfo* partition = topic_.Find(position_.partition);
    if (partition == nullptr || partition->leader < 0)
      return Fail(ErrorCode::kUnavailable, "the partition has no leader", Where());
    KRONIKA_ASSIGN(auto* connection, cluster_.To(partition->leader));
    const client::FetchCall call{.topic = topic_.name,
                                 .topic_id = topic_.id,
                                 .partitions = {position_},
                                 .committed_only = committed_only_};
    KRONIKA_TRY(client::SendFetch(*connection, call, cluster_.RequestDeadline()));
    KRONIKA_ASSIGN(const auto parts, client::ReceiveFetch(*connection, cluster_.RequestDeadline()));
    if (parts.empty()) return {};  // throttled
    const client::Fetched& fetched = parts.front();
    if (fetched.error == kafka::KafkaError::kOffsetOutOfRange)
      return Fail(ErrorCode::kUnavailable, "records were deleted during the comparison", Where());
    if (fetched.error != kafka::KafkaError::kNone)
      return std::unexpected(client::FromKafka(fetched.error, Where()));
    records_.clear();
    const auto add = [&](const wal::BatchHeader& batch, const wal::RecordView& record) {
      records_.push_back(DigestRecord(record, batch.control()));
    };
    const auto read = committed_only_ ? client::ReadVisibleRecords(fetched, position_.offset, add)
                                      : client::ReadRecords(fetched.records, position_.offset, add);
    unread_ = records_;
    if (!read) return Fail(read.error().code, read.error().Describe(), Where());
    position_.offset = read->next_offset;
    return {};
  }

  client::Cluster& cluster_;
  const bool committed_only_;
  client::TopicInfo topic_;
  std::map<std::int32_t, std::int64_t> starts_;
  std::map<std::int32_t, std::int64_t> ends_;
  client::FetchFrom position_;
  std::vector<RecordDigest> records_;
  std::span<const RecordDigest> unread_;  // of records_
};

struct VerifyStep {
  DigestReader& source;
  DigestReader& copy;
  Side side = Side::kBoth;
  bool compacted = false;
  client::Moment until = client::Now() + kStepTime;
  std::size_t keys = 0;  // of the ranges that are done

  bool IsOver(std::size_t more_keys) const {
    return keys + more_keys >= kStepKeysMax || client::Now() >= until;
  }
};

Result<VerifiedRange> CompareRange(const VerifyStep& step, const VerifyRange& range) {
  std::vector<DigestReader*> readers;
  if (step.side != Side::kMirror) readers.push_back(&step.source);
  if (step.side != Side::kSource) readers.push_back(&step.copy);
  VerifiedRange out{.from = range.from, .to = step.compacted ? range.stable_to : range.to};
  for (DigestReader* reader : readers)
    out.from = std::max(out.from, reader->StartOf(range.partition));
  out.next = out.from;
  for (DigestReader* reader : readers) reader->Seek({range.partition, out.from});
  const std::int64_t end = std::min(out.to, readers.front()->EndOf(range.partition));
  if (step.side != Side::kBoth) out.to = end;
  while (out.next < end) {
    std::int64_t read_to = end;
    for (DigestReader* reader : readers) {
      KRONIKA_ASSIGN(const auto reached, reader->ReadBeyond(out.next));
      read_to = std::min(read_to, reached);
    }
    CompareRecords(step.source.TakeBelow(read_to), step.copy.TakeBelow(read_to), step.compacted,
                   out);
    out.next = read_to;
    if (out.difference || step.IsOver(out.keys.size())) return out;
  }
  if (end < out.to)
    out.difference =
        Difference{end, fmt::format("the source ends here, and the copy at {}", out.to)};
  return out;
}

Result<VerifyRequest::Response> CompareTopic(const JobContext& context, client::Cluster& remote,
                                             const metadata::Topic& topic,
                                             const VerifyRequest& request) {
  auto theirs = remote.DescribeTopic(topic.name);
  if (!theirs && theirs.error().code != ErrorCode::kNotFound)
    return std::unexpected(theirs.error());
  if (!theirs || theirs->id != topic.mirror->source_topic) {
    const Difference gone{0, "the source's topic was deleted or recreated"};
    return std::vector(request.ranges.size(), VerifiedRange{.difference = gone});
  }
  // Compaction removes aborted records and markers, so they cannot be compared there.
  const bool compacted = metadata::ResolveSettings(topic, context.topic_defaults).compacts;
  client::Cluster local(context.local);
  KRONIKA_ASSIGN(auto ours, local.DescribeTopic(topic.name));
  DigestReader source(remote, compacted);
  DigestReader copy(local, compacted);
  KRONIKA_TRY(source.Open(std::move(*theirs)));
  KRONIKA_TRY(copy.Open(std::move(ours)));
  VerifyStep step{.source = source, .copy = copy, .side = request.side, .compacted = compacted};
  std::vector<VerifiedRange> out;
  for (const VerifyRange& range : request.ranges) {
    KRONIKA_ASSIGN(out.emplace_back(), CompareRange(step, range));
    step.keys += out.back().keys.size();
    if (step.IsOver(0)) break;
  }
  return out;
}

}  // namespace

Result<VerifyRequest::Response> RunJob(const JobContext& context, const VerifyRequest& request) {
  const metadata::TopicPtr topic = context.image->FindTopic(request.topic);
  const auto* link = topic && topic->mirror
                         ? metadata::FindMirrorLink(*context.image, topic->mirror->link)
                         : nullptr;
  if (link == nullptr) return Fail(ErrorCode::kNotFound, "the topic or its link was deleted");
  KRONIKA_ASSIGN(auto options, SourceOptions(context.profiles_dir, *link));
  client::Cluster remote(std::move(options));
  KRONIKA_TRY(CheckSourceCluster(remote, *link));
  auto out = CompareTopic(context, remote, *topic, request);
  // A long comparison should survive the restart of a leader.
  if (!out && (out.error().code == ErrorCode::kIo || out.error().code == ErrorCode::kTimedOut))
    out.error().code = ErrorCode::kUnavailable;
  return out;
}

}  // namespace kronika::mirror::inspect
