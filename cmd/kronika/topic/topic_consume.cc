// `kronika topic consume`; see topic_records.h.
//
// 1. Records of one partition are printed in their order; partitions and topics take turns.
// 2. Without -f it ends at the end offsets that it found when it began; with --read-committed
//    these are the last stable offsets.
// 3. A partition that nobody leads keeps the others from nothing: they are printed, and the exit
//    code tells that something is missing.
#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <set>

#include "base/plural.h"
#include "base/text/time_text.h"
#include "client/admin/admin.h"
#include "client/fetcher.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/registry_arguments.h"
#include "cmd/cli/terminal/wait_notice.h"
#include "cmd/cli/topic_error.h"
#include "cmd/kronika/topic/record_printer.h"
#include "cmd/kronika/topic/record_schemas.h"
#include "cmd/kronika/topic/topic_records.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using Offsets = std::map<std::int32_t, std::int64_t>;

struct ConsumeSetup {
  std::string topic;
  std::optional<std::int32_t> partition;
  std::string from;  // "start", "end", a number, or "-N" records before the end
  std::optional<std::int64_t> since = {};  // milliseconds since 1970; then `from` is "start"
  std::uint64_t records_max = std::numeric_limits<std::uint64_t>::max();
  bool follow = false;
  bool committed_only = false;
  RecordPrinter printer;
};

// Never negative: ListOffsets gives such timestamps other meanings.
Result<std::int64_t> ReadSince(const std::string& text) {
  // A shorter number is more likely seconds, or a date without its hyphens.
  constexpr std::int64_t kMillisecondsMin = 100'000'000'000;
  if (const auto number = ParseWhole<std::int64_t>(text); number >= kMillisecondsMin)
    return *number;
  if (const auto time = ParseDateTime(text)) return std::max<std::int64_t>(0, *time);
  if (const auto ago = ParseDuration(text))
    return std::max<std::int64_t>(0, client::WallMilliseconds() - *ago);
  return Fail(ErrorCode::kInvalidArgument,
              "'" + text +
                  "' is not a time like 2026-11-21T17:05, a duration like 15m or 2h, or "
                  "milliseconds since 1970 like 1795280700000",
              "--since");
}

Result<ConsumeSetup> ReadConsumeSetup(const Arguments& arguments, Format format,
                                      const std::string& topic) {
  KRONIKA_ASSIGN(auto printer, RecordPrinter::Read(arguments, format, topic));
  ConsumeSetup out{.topic = topic,
                   .from = arguments.Text("--offset"),
                   .follow = arguments.Has("--follow"),
                   .committed_only = arguments.Has("--read-committed"),
                   .printer = std::move(printer)};
  if (arguments.Has("--partition")) {
    KRONIKA_ASSIGN(auto partition, ReadNumber(arguments, "--partition", {.last = INT32_MAX}));
    out.partition = static_cast<std::int32_t>(partition);
  }
  if (arguments.Has("--num")) {
    KRONIKA_ASSIGN(auto records, ReadNumber(arguments, "--num", {.first = 1}));
    out.records_max = static_cast<std::uint64_t>(records);
  }
  if (out.from != "start" && out.from != "end")
    KRONIKA_TRY(ReadNumber(arguments, "--offset", {.first = INT64_MIN}));
  if (arguments.Has("--since")) {
    if (out.from != "start")
      return Fail(ErrorCode::kInvalidArgument, "cannot be combined with --offset", "--since");
    KRONIKA_ASSIGN(out.since, ReadSince(arguments.Text("--since")));
  }
  return out;
}

// Where the partitions begin and end, as far as their leaders say.
struct Extent {
  Offsets starts;
  Offsets ends;
  std::optional<Error> missing;  // why not of all
};

Extent FindExtent(Cluster& cluster, const ConsumeSetup& setup, client::Moment deadline) {
  const auto list = [&](std::int64_t timestamp) {
    return client::ListKnownOffsets(cluster, setup.topic, timestamp, deadline);
  };
  client::KnownOffsets starts;
  if (!setup.since) starts = list(client::kStartOfLog);
  auto ends = list(client::EndOfLog(setup.committed_only));
  // A partition without so late a record starts at its end. That was asked for first, so a record
  // that comes between the two questions is not passed over.
  if (setup.since) starts = list(*setup.since);
  std::erase_if(starts.offsets, [&](const auto& at) { return !ends.offsets.contains(at.first); });
  for (auto& [partition, offset] : starts.offsets) {
    if (offset < 0) offset = ends.offsets.at(partition);
  }
  return {.starts = std::move(starts.offsets),
          .ends = std::move(ends.offsets),
          .missing = starts.error ? std::move(starts.error) : std::move(ends.error)};
}

Result<Offsets> StartingOffsets(const ConsumeSetup& setup, Offsets starts, const Offsets& ends) {
  if (setup.from == "end") starts = ends;
  for (auto& [partition, offset] : starts) {
    if (setup.from == "start" || setup.from == "end") continue;
    const std::int64_t number = std::stoll(setup.from);
    offset = number >= 0 ? number : std::max(offset, ends.at(partition) + number);
  }
  if (!setup.partition) return starts;
  if (!starts.contains(*setup.partition)) {
    return Fail(ErrorCode::kInvalidArgument,
                "the topic has only " + Plural(starts.size(), "partition"), "--partition");
  }
  return Offsets{{*setup.partition, starts.at(*setup.partition)}};
}

bool Ended(const client::TopicReader& reader, const Offsets& ends) {
  for (const auto& [partition, position] : reader.positions()) {
    if (position < ends.at(partition)) return false;
  }
  return true;
}

struct ConsumedTopic {
  ConsumeSetup setup;
  client::TopicReader reader;
  Offsets ends;
  std::optional<Error> missing;
  Status printed = {};

  bool HasMore() const { return setup.follow || !Ended(reader, ends); }
};

// If there is anything to fetch, the broker's error reports an offset beyond the end.
void NoteOffsetBeyondEnd(const ConsumedTopic& topic) {
  if (topic.HasMore() || topic.reader.positions().empty()) return;
  std::int64_t end = -1;
  for (const auto& [partition, position] : topic.reader.positions())
    end = std::max(end, topic.ends.at(partition));
  if (ParseWhole<std::int64_t>(topic.setup.from).value_or(-1) <= end) return;
  const auto& partition = topic.setup.partition;
  PrintMessage(fmt::format(
      "note: offset {} is beyond the end of {}{}, which is at offset {}; -o -N starts N offsets "
      "before the end",
      topic.setup.from, topic.setup.topic, partition ? fmt::format("-{}", *partition) : "", end));
}

// With -f it waits for a leader as long as it takes, otherwise for `patience`.
Status PrintRound(ConsumedTopic& topic, std::uint64_t& records_left,
                  client::Milliseconds patience) {
  const ConsumeSetup& setup = topic.setup;
  KRONIKA_TRY(topic.reader.Round([&](std::int32_t partition, const auto&, const auto& record) {
    if (!topic.printed) return;
    if (records_left == 0 || (!setup.follow && record.offset >= topic.ends.at(partition))) return;
    --records_left;
    topic.printed = setup.printer.Print(partition, record);
  }));
  if (RecordPrinter::OutputIsGone()) {
    records_left = 0;
  } else if (auto stuck = topic.reader.StuckFor(patience); stuck && !setup.follow) {
    return std::unexpected(std::move(*stuck));
  }
  return {};
}

// Returns the exit code.
int PrintConsumedTopics(std::vector<ConsumedTopic>& topics, const client::ClientOptions& options) {
  const auto idle_wait = client::FetchCall().wait_max / std::ssize(topics);
  std::uint64_t records_left = topics.front().setup.records_max;
  bool busy = false;
  while (records_left > 0 && std::ranges::any_of(topics, &ConsumedTopic::HasMore)) {
    const std::uint64_t before = records_left;
    for (ConsumedTopic& topic : topics) {
      if (records_left == 0 || !topic.HasMore()) continue;
      // An idle topic must not slow down a busy one.
      topic.reader.limits.wait_max = busy ? client::Milliseconds(0) : idle_wait;
      if (const Status read = PrintRound(topic, records_left, PatienceOf(options)); !read)
        return TopicError(options, topic.setup.topic, read.error());
      if (!topic.printed) return RegistryError(topic.printed.error());
    }
    busy = topics.size() > 1 && records_left < before;
  }
  int code = kExitOk;
  for (const ConsumedTopic& topic : topics) {
    code = std::max(code, topic.setup.printer.Finish());
    if (topic.missing) return TopicError(options, topic.setup.topic, *topic.missing);
  }
  return code;
}

}  // namespace

int RunTopicConsume(const Arguments& arguments) {
  const auto& names = arguments.List("TOPIC");
  if (names.size() > 1 && (arguments.Has("--share") || arguments.Has("--group")))
    return UsageError({ErrorCode::kInvalidArgument,
                       "--group and --share read one topic; run a command for each"});
  if (arguments.Has("--share") || arguments.Has("--acknowledge"))
    return RunTopicConsumeShared(arguments);
  if (arguments.Has("--group")) return RunTopicConsumeAsMember(arguments);
  auto setup = ReadClientSetup(arguments);
  if (!setup) return UsageError(setup.error());
  setup->options.waits = WaitNotice();
  Cluster cluster(setup->options);
  std::vector<ConsumedTopic> topics;
  for (const std::string& name : std::set(names.begin(), names.end())) {
    const auto consume = ReadConsumeSetup(arguments, setup->format, name);
    if (!consume) return UsageError(consume.error());
    auto extent = FindExtent(cluster, *consume, client::Now() + setup->options.request_timeout);
    const bool is_there =
        consume->partition ? extent.starts.contains(*consume->partition) : !extent.starts.empty();
    if (extent.missing && !is_there) return TopicError(setup->options, name, *extent.missing);
    auto positions = StartingOffsets(*consume, std::move(extent.starts), extent.ends);
    if (!positions) return UsageError(positions.error());
    if (consume->partition) extent.missing.reset();
    if (extent.missing)
      PrintMessage("not every partition can be read: " + extent.missing->Describe());
    topics.push_back({.setup = *consume,
                      .reader = {cluster, name, std::move(*positions)},
                      .ends = std::move(extent.ends),
                      .missing = std::move(extent.missing)});
    topics.back().reader.limits.committed_only = consume->committed_only;
    NoteOffsetBeyondEnd(topics.back());
  }
  return PrintConsumedTopics(topics, setup->options);
}

std::vector<Option> ConsumeOptions(const Option& topic) {
  return WithDecodeOptions(
      {topic,
       {.name = "--partition", .value = "N", .help = "Only this partition"},
       {.name = "--offset",
        .short_name = "-o",
        .value = "WHERE",
        .help = "Where to start: start, end, an offset, or -N for N offsets before the end",
        .default_value = "start"},
       {.name = "--since",
        .value = "TIME",
        .help = "Start at the first record at or after this time: 2026-11-21T17:05 (UTC), an age "
                "such as 15m, or milliseconds since 1970"},
       {.name = "--num", .short_name = "-n", .value = "N", .help = "Exit after N records"},
       {.name = "--follow",
        .short_name = "-f",
        .help = "Keep waiting for new records at the end of the topic"},
       {.name = "--read-committed",
        .help = "Skip aborted transactions, and do not read past the first open transaction"},
       {.name = "--key-separator",
        .short_name = "-K",
        .value = "TEXT",
        .help = "Print each record's key and this separator before its value"},
       {.name = "--format-string",
        .value = "TEXT",
        .help =
            "Output format for each record, as in kcat -f: %k key, %s value, %K %S their sizes, "
            "%t topic, %p partition, %o offset, %T timestamp, %h headers, \\n"},
       {.name = "--group",
        .short_name = "-g",
        .value = "GROUP",
        .help = "Read as a member of this consumer group and commit what was printed; --offset "
                "start or end is for partitions without a committed offset"},
       {.name = "--assignor",
        .value = "range|sticky",
        .help = "Partition assignment strategy; repeatable, and the first that all members support "
                "is used",
        .repeated = true},
       {.name = "--instance-id",
        .value = "ID",
        .help =
            "Static member id (group.instance.id): keeps its partitions if restarted within the "
            "session timeout"},
       {.name = "--session-timeout-ms",
        .value = "MS",
        .help = "Session timeout: a member that sends no heartbeat for this long is removed from "
                "the group",
        .default_value = "45000"},
       {.name = "--share",
        .value = "GROUP",
        .help = "Read as a member of this share group and accept what was printed; the group's "
                "configs determine where it starts"},
       {.name = "--acknowledge",
        .value = "accept|release|reject",
        .help = "With --share: how to acknowledge each printed record; a release counts as a "
                "delivery"}});
}

}  // namespace kronika::cmd
