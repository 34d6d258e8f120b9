// The views of a topic's records, of their download and of one record; see views.h. The broker
// remembers nothing between two requests: the page sends back the ranges that it was given.
//
//   from=newest, oldest     the whole log, backwards or forwards
//   from=offset, time       forwards from `at`
//   any of these + ranges   the next page, with "rest" of the answer before
//   from=tail + ranges      what came since, backwards, with "tail" of the answer before
#include <fmt/format.h>

#include <deque>

#include "client/admin/admin.h"
#include "client/fetcher.h"
#include "config/parts.h"
#include "services/console/record_fields.h"
#include "services/console/record_filter.h"
#include "services/console/record_scan.h"
#include "services/console/views.h"

namespace kronika::web {
namespace {

constexpr std::size_t kPartitionsMax = 20'000;  // their ranges fit into the body of a request
constexpr std::size_t kFetchPartitionsMax = 128;
// A relayed answer shares a stream with replication, where at most 16 MiB may wait.
constexpr std::int32_t kRelayedFetchDivisor = 4;
constexpr std::size_t kScanBytesMax = 64 << 20;
constexpr client::Milliseconds kScanTimeMax{2000};
// A scan stops only between batches, so its filter gets more time, to finish the last one.
constexpr client::Milliseconds kFilterTimeMax{5000};
constexpr client::Milliseconds kDecodingTimeMax{2000};
constexpr std::size_t kColumnsMax = 12;
constexpr std::size_t kFieldNamesMax = 100;
constexpr std::size_t kListedBytesMax = 256;
// Before it is shortened, so that its fields can be read.
constexpr ExcerptLimits kListedRecord{.bytes_max = 64 << 10, .payload_bytes_max = 64 << 10};
constexpr std::int32_t kColumnHeadersMax = 100;
constexpr ExcerptLimits kDownloadedRecord{.bytes_max = 4 << 20,
                                          .headers_max = 1000,
                                          .header_bytes_max = 64 << 10,
                                          .payload_bytes_max = 1 << 20};
constexpr std::size_t kDownloadedRecordsMax = 2000;
constexpr std::size_t kDownloadedBytesMax = 4 << 20;
constexpr ExcerptLimits kOneRecord{
    .bytes_max = 256 << 10, .headers_max = 100, .payload_bytes_max = 1 << 20};
constexpr std::string_view kStarts[] = {"newest", "oldest", "offset", "time", "tail"};

// Fetches for a scan of the inquiry's one topic. Leaders take turns, and so do their partitions.
class Reader {
 public:
  Reader(Inquiry& inquiry, const Ranges& ranges, ScanOptions options, bool committed_only)
      : inquiry_(inquiry),
        committed_only_(committed_only),
        topic_(inquiry.info().topics.front()),
        scan_(ranges, Completed(std::move(options))) {
    for (const auto& [partition, range] : ranges)
      waiting_[inquiry.LeaderOf({topic_.name, partition})].push_back(partition);
    waiting_.erase(-1);
  }

  // False: it stopped at its bound of bytes or time.
  bool Run() {
    while (!waiting_.empty() && allowed_) {
      if (bytes_ >= kScanBytesMax || client::Now() >= deadline_) return false;
      for (auto& [leader, partitions] : waiting_) Fetch(leader, partitions);
      std::erase_if(waiting_, [](const auto& each) { return each.second.empty(); });
    }
    return true;
  }
  Status allowed() const { return allowed_; }
  RecordScan& scan() { return scan_; }

 private:
  ScanOptions Completed(ScanOptions options) const {
    if (!inquiry_.visitor().schemas.has_registry()) options.limits.payload_bytes_max = 0;
    options.out_of_time = [deadline = deadline_] { return client::Now() >= deadline; };
    return options;
  }

  void Fetch(std::int32_t leader, std::deque<std::int32_t>& waiting) {
    client::FetchCall call{
        .topic = topic_.name, .topic_id = topic_.id, .committed_only = committed_only_};
    std::size_t partitions_max = kFetchPartitionsMax;
    if (inquiry_.visitor().relays_all) {
      call.bytes_max /= kRelayedFetchDivisor;
      partitions_max /= kRelayedFetchDivisor;
    }
    for (; !waiting.empty() && call.partitions.size() < partitions_max; waiting.pop_front()) {
      if (const auto offset = scan_.Next(waiting.front()))
        call.partitions.push_back({.partition = waiting.front(), .offset = *offset});
    }
    if (call.partitions.empty()) return;
    const auto share = call.bytes_max / static_cast<std::int32_t>(call.partitions.size());
    call.partition_bytes_max = std::min(call.partition_bytes_max, share);
    using Answer = std::vector<client::Fetched>;
    const auto answer = inquiry_.With<Answer>(leader, [&](auto& connection) -> Result<Answer> {
      KRONIKA_TRY(client::SendFetch(connection, call, inquiry_.CallDeadline()));
      return client::ReceiveFetch(connection, inquiry_.CallDeadline());
    });
    if (!answer) return;
    bool first = true;
    for (const auto& each : *answer) {
      if (std::ranges::count(call.partitions, each.partition, &client::FetchFrom::partition) == 0)
        continue;
      // One partition is always read, so that a slow disk does not stop the scan for good.
      const bool late = !std::exchange(first, false) && client::Now() >= deadline_;
      bytes_ += each.records.size();
      const auto taken = late ? false : Take(each, call);
      if (client::IsDenied(taken)) {
        allowed_ = Fail(ErrorCode::kDenied, "you lack the READ permission", "topic " + topic_.name);
      } else if (!taken) {
        inquiry_.Note(fmt::format("Partition {}: {}", each.partition, Sentence(taken.error())));
      } else if (*taken) {
        waiting.push_back(each.partition);
      } else {
        waiting.push_front(each.partition);  // only the first of a fetch gets a batch of any size
      }
    }
  }

  Result<bool> Take(const client::Fetched& fetched, const client::FetchCall& call) {
    if (fetched.error != kafka::KafkaError::kNone)
      return std::unexpected(client::FromKafka(fetched.error, ""));
    KRONIKA_ASSIGN(const auto aborted, client::AbortedBatches(fetched));
    return scan_.Take(fetched.partition, fetched.records,
                      static_cast<std::size_t>(call.partition_bytes_max), aborted);
  }

  Inquiry& inquiry_;
  const bool committed_only_;
  const client::TopicInfo& topic_;
  const client::Moment deadline_ = client::Now() + kScanTimeMax;
  RecordScan scan_;
  std::map<std::int32_t, std::deque<std::int32_t>> waiting_;  // partitions by their leader
  std::size_t bytes_ = 0;
  Status allowed_;
};

Result<std::set<TopicPartition>> ChosenPartitions(const Form& form, Inquiry& inquiry) {
  KRONIKA_TRY(inquiry.DescribeTopic(form.topic));
  const auto& all = inquiry.info().topics.front().partitions;
  std::set<TopicPartition> out;
  for (const auto& each : all) {
    if (form.partition.value_or(each.index) == each.index) out.insert({form.topic, each.index});
  }
  if (out.empty())
    return Fail(ErrorCode::kNotFound,
                fmt::format("the topic has partitions 0 to {}", all.size() - 1));
  if (out.size() <= kPartitionsMax) return out;
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("the topic has more than {} partitions; choose one", kPartitionsMax));
}

// The logs from where the form begins; without those whose leaders do not tell.
Result<Ranges> LogsOf(const Form& form, Inquiry& inquiry) {
  KRONIKA_ASSIGN(const auto partitions, ChosenPartitions(form, inquiry));
  const std::int64_t at = form.at.value_or(0);
  const auto starts = inquiry.Offsets(partitions, form.from == "time" ? at : client::kStartOfLog);
  Ranges out;
  for (const auto& [where, end] :
       inquiry.Offsets(partitions, client::EndOfLog(form.only_committed))) {
    const auto start = ValueAt(starts, where);
    if (!start) continue;
    const std::int64_t from = *start < 0 ? end : *start;  // no record is as new as that time
    out[where.partition] = {.from = form.from == "offset" ? std::max(from, at) : from, .to = end};
  }
  return out;
}

// `ranges` without what was deleted meanwhile.
Ranges StillIn(const Ranges& logs, Ranges ranges) {
  for (auto& [partition, range] : ranges) {
    if (const auto log = ValueAt(logs, partition))
      range = {.from = std::max(range.from, log->from), .to = std::min(range.to, log->to)};
  }
  return ranges;
}

// What the logs have behind `seen`. A log that is shorter now belongs to a topic that was made
// anew.
Ranges NewIn(Ranges logs, const Ranges& seen) {
  for (auto& [partition, log] : logs) {
    const auto before = ValueAt(seen, partition);
    if (before && before->to <= log.to) log.from = std::max(log.from, before->to);
  }
  return logs;
}

std::int64_t OffsetsIn(const Ranges& ranges) {
  std::int64_t sum = 0;
  for (const auto& [partition, range] : ranges)
    sum += std::clamp<std::int64_t>(range.to - range.from, 0, INT64_MAX - sum);
  return sum;
}

Result<std::vector<std::string_view>> ColumnsOf(const Form& form) {
  std::vector<std::string_view> out = config::PartsOf(form.columns);
  if (out.size() <= kColumnsMax) return out;
  return Fail(ErrorCode::kInvalidArgument, fmt::format("choose at most {} columns", kColumnsMax));
}

struct RecordRow {
  RecordExcerpt record;
  std::vector<std::optional<std::string>> cells = {};  // one for each column
  std::vector<std::string> field_names = {};
};

enum class RowsFor : bool { kList, kDownload };

// A download stops at its bound of bytes or time, and returns the other records to the scan.
std::vector<RecordRow> RowsOf(RecordScan& scan, const Form& form,
                              std::span<const std::string_view> columns, RowsFor use,
                              Inquiry& inquiry) {
  const client::Moment end = client::Now() + kDecodingTimeMax;
  const bool listed = use == RowsFor::kList;
  RecordDecoder decoder(inquiry, form.topic, listed ? end : end + kDecodingTimeMax);
  std::vector<RecordRow> rows;
  std::size_t bytes = 0;
  for (RecordExcerpt& record : scan.Records()) {
    if (!listed && !rows.empty() && (bytes >= 2 * kDownloadedBytesMax || client::Now() >= end))
      break;
    RecordRow& row = rows.emplace_back(RecordRow{std::move(record)});
    decoder.Decode(row.record);
    RecordFields fields(row.record, form.keys);
    if (listed) fields.AddNames(row.field_names, kFieldNamesMax);
    for (const std::string_view column : columns) {
      auto& cell = row.cells.emplace_back(fields.TextOf(column));
      if (!cell) continue;
      if (listed && cell->size() > kListedBytesMax)
        cell = Cut(AsBytes(*cell), kListedBytesMax).bytes + "…";
      bytes += cell->size();
    }
    if (!columns.empty() && fields.met_cut_data())
      inquiry.Note("Some records are too large for their fields to be shown as columns.");
    if (listed) Shorten(row.record, kListedBytesMax);
    bytes += BytesHeld(row.record);
  }
  scan.Truncate(rows.size());
  return rows;
}

void AddRows(const std::vector<RecordRow>& rows, Json& out) {
  std::vector<std::string> names;
  out.Objects("records", rows, [&](const RecordRow& row) {
    AddRecord(row.record, out);
    out.Set("cells", row.cells);
    for (const std::string& name : row.field_names) {
      if (names.size() < kFieldNamesMax && std::ranges::count(names, name) == 0)
        names.push_back(name);
    }
  });
  out.Set("fields", names);
}

Status AnswerRecords(const Form& form, RowsFor use, Inquiry& inquiry, Json& out) {
  if (std::ranges::count(kStarts, form.from) == 0)
    return Fail(ErrorCode::kInvalidArgument, "newest, oldest, offset or time is expected",
                "parameter 'from'");
  KRONIKA_ASSIGN(const auto given, ParseRanges(form.ranges));
  KRONIKA_ASSIGN(const auto columns, ColumnsOf(form));
  KRONIKA_ASSIGN(auto logs, LogsOf(form, inquiry));
  const bool tail = form.from == "tail";
  const Ranges ranges = tail || given.empty() ? NewIn(logs, given) : StillIn(logs, given);
  RecordFilter filter(form, inquiry, client::Now() + kFilterTimeMax);
  ScanOptions options{.newest_first = tail || form.from == "newest",
                      .matches = std::bind_front(&RecordFilter::Matches, &filter),
                      .limits = kListedRecord};
  if (form.columns.contains(kHeaderFieldPrefix)) options.limits.headers_max = kColumnHeadersMax;
  if (use == RowsFor::kDownload) {
    options.records_max = kDownloadedRecordsMax;
    options.bytes_max = kDownloadedBytesMax;
    options.limits = kDownloadedRecord;
  }
  Reader reader(inquiry, ranges, std::move(options), form.only_committed);
  out.Set("stopped_early", !reader.Run());
  KRONIKA_TRY(reader.allowed());
  AddRows(RowsOf(reader.scan(), form, columns, use, inquiry), out);
  filter.Describe(out);
  out.Set("columns", columns);
  const Ranges rest = reader.scan().Rest();
  out.Set("rest", ToText(rest));
  out.Set("unread", OffsetsIn(rest));
  logs.insert(given.begin(), given.end());  // a partition without a leader keeps its place
  out.Set("tail", ToText(logs));
  return {};
}

}  // namespace

Status ShowRecords(const Question& question, Inquiry& inquiry, Json& out) {
  return AnswerRecords(question.form, RowsFor::kList, inquiry, out);
}

Status DownloadRecords(const Question& question, Inquiry& inquiry, Json& out) {
  return AnswerRecords(question.form, RowsFor::kDownload, inquiry, out);
}

Status ShowRecord(const Question& question, Inquiry& inquiry, Json& out) {
  const Form& form = question.form;
  if (!form.partition || !form.at)
    return Fail(ErrorCode::kInvalidArgument, "the parameters 'partition' and 'at' are needed");
  KRONIKA_ASSIGN(const auto logs, LogsOf(form, inquiry));
  const Ranges wanted{{static_cast<std::int32_t>(*form.partition), {*form.at, *form.at + 1}}};
  Reader reader(inquiry, StillIn(logs, wanted), {.newest_first = false, .limits = kOneRecord},
                form.only_committed);
  const bool finished = reader.Run();
  KRONIKA_TRY(reader.allowed());
  if (auto records = reader.scan().Records(); !records.empty()) {
    RecordDecoder(inquiry, form.topic, client::Now() + kDecodingTimeMax).Decode(records.front());
    AddRecord(records.front(), out);
    return {};
  }
  if (!finished) inquiry.Note("The partition's leader did not send the record in time.");
  if (!inquiry.notes().empty()) return Fail(ErrorCode::kUnavailable, inquiry.notes().front());
  return Fail(ErrorCode::kNotFound, "there is no record at this offset; it may have been deleted");
}

}  // namespace kronika::web
