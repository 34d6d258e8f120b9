// `kronika mirror promote` and `failover`; see invocation.h and cutover.h.
#include "cmd/kronika/mirror/cutover.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/plural.h"
#include "base/text/name_list.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/cli/terminal/question.h"
#include "cmd/kronika/mirror/doubtful_transactions.h"
#include "cmd/kronika/mirror/report_view.h"
#include "metadata/configs/protection.h"

namespace kronika::cmd::mirrors {
namespace {

struct Cutover {
  std::string_view done;   // "Promoted"
  std::string_view would;  // "Would promote"
  bool changed = false;
  std::vector<std::string> topics = {};  // whose mirror this command ends
  std::vector<std::string> refusals = {};
  std::vector<std::string> notes = {};
  std::optional<Doubts> doubts = {};  // of a failover
};

// The selected topics that the link has now.
std::vector<const broker::MirrorTopicReport*> AffectedTopics(const Invocation& call,
                                                             const broker::MirrorLinkReport& link) {
  const auto& names = call.arguments.List("--topic");
  std::vector<const broker::MirrorTopicReport*> out;
  for (const auto& topic : link.topics) {
    if (names.empty() || std::ranges::contains(names, topic.name)) out.push_back(&topic);
  }
  return out;
}

// Updates `link`. The error says that the cut-over is decided all the same.
Status AwaitWritable(const Invocation& call, broker::MirrorLinkReport& link) {
  const auto writable = [&](const auto& now) { return UnwritablePartitions(call, now).empty(); };
  auto last = call.admin.Await(call.name, client::Now() + call.admin.wait(), writable);
  if (last) link = std::move(*last);
  if (last && writable(link)) return {};
  const std::string cause = last ? "these partitions do not accept writes yet: " +
                                       FirstNames(UnwritablePartitions(call, link))
                                 : "its progress is unknown: " + last.error().Describe();
  return Fail(ErrorCode::kTimedOut,
              "the change is committed, but " + cause +
                  "; check `kronika cluster health`, and repeat this command to wait longer");
}

// With `doubts`, it also has the producers whose transactions have ended, and a column for that.
Table TransactionsTable(const Invocation& call, const broker::MirrorLinkReport& link,
                        const std::optional<Doubts>& doubts = std::nullopt) {
  std::vector<Column> columns{{"TOPIC", "topic"},
                              {"PARTITION", "partition", CellKind::kNumber},
                              {"PRODUCER-ID", "producer_id", CellKind::kNumber},
                              {"FIRST-OFFSET", "first_offset", CellKind::kNumber}};
  if (doubts) columns.push_back({"STATE", "state"});
  Table table(std::move(columns));
  for (const auto* topic : AffectedTopics(call, link)) {
    if (call.dry_run && !StillMirrors(*topic)) continue;
    for (std::size_t number = 0; number < topic->partitions.size(); ++number) {
      for (const auto& each : topic->partitions[number].transactions) {
        std::vector row{topic->name, std::to_string(number), std::to_string(each.producer_id),
                        std::to_string(each.first_offset)};
        if (doubts) row.emplace_back("open");
        table.Add(std::move(row));
      }
    }
  }
  if (!doubts) return table;
  for (const auto& [topic, partition, producer_id] : doubts->found.producers)
    table.Add({topic, std::to_string(partition), std::to_string(producer_id), "", "ended"});
  return table;
}

std::string_view TitleOfTransactions(const Invocation& call, const Cutover& cutover) {
  if (cutover.doubts) return "Doubtful transactions, of which a failover aborts the open ones:";
  return call.dry_run ? "Open transactions that would be aborted:" : "Aborted transactions:";
}

void PrintCutoverText(const Invocation& call, const Cutover& cutover, const Table& transactions) {
  for (const std::string& note : cutover.notes) PrintLine("note: " + Printable(note));
  if (!cutover.refusals.empty()) return;
  if (!transactions.empty()) {
    PrintLine(TitleOfTransactions(call, cutover));
    Print(call.format, transactions);
  }
  if (cutover.topics.empty()) return PrintLine("No selected topic is still being mirrored.");
  PrintLine(fmt::format("{} {}: {}.", call.dry_run ? cutover.would : cutover.done,
                        Plural(cutover.topics.size(), "topic"), FirstNames(cutover.topics)));
}

// Waits for the partitions and prints the outcome. `link` is the report from before the change.
Result<int> FinishCutover(const Invocation& call, const Cutover& cutover,
                          broker::MirrorLinkReport link,
                          const std::function<void(kafka::JsonText&)>& add_fields) {
  const bool refused = !cutover.refusals.empty();
  if (refused) link.topics.clear();  // no transaction is aborted
  const Status writable = call.dry_run || refused ? Status() : AwaitWritable(call, link);
  const Table transactions = TransactionsTable(call, link, cutover.doubts);
  if (ForPeople(call.format)) {
    PrintCutoverText(call, cutover, transactions);
  } else {
    kafka::JsonText json = BeginOutcome(call, cutover.changed && !call.dry_run && !refused);
    AddList(json, "topics", cutover.topics);
    AddList(json, "refusals", cutover.refusals);
    AddList(json, "notes", cutover.notes);
    AddField(json, "aborted_transactions", TransactionsTable(call, link));
    if (cutover.doubts) {
      AddField(json, "doubtful_transactions", transactions);
      AddSeconds(json, "doubtful_age_seconds", cutover.doubts->age_ms);
      AddField(json, "doubtful_complete", cutover.doubts->found.problem.empty());
    }
    add_fields(json);
    json.EndObject();
    PrintDocument(call.format, json.Take());
  }
  PrintRefusals(cutover.refusals);
  KRONIKA_TRY(writable);
  return refused ? kExitError : kExitOk;
}

bool EndsLink(const Invocation& call, const broker::MirrorLinkReport& link) {
  return !call.arguments.Has("--topic") && link.link.state != metadata::LinkState::kEnded;
}

// Only the end of the whole link opens the listeners that a switch has closed.
void NoteListeners(const Invocation& call, const broker::MirrorReport& before, Cutover& cutover) {
  const metadata::SiteSwitch& state = before.site_switch;
  const broker::MirrorLinkReport& link = before.links.front();
  if (!state.closes_listeners() || state.target_cluster != link.link.source_cluster ||
      !cutover.refusals.empty())
    return;
  cutover.notes.push_back((EndsLink(call, link)
                               ? "this opens the listeners that a switch has closed: "
                               : "these listeners stay closed until the whole link ends: ") +
                          FirstNames(state.listeners));
}

std::vector<std::string> FailoverNotes(KnownLag lag, std::int64_t offsets_age_ms) {
  return {lag.records < 0 ? "the lag is unknown, because some partitions have stopped or have not "
                            "reached the source"
                          : fmt::format("the last known lag is {}, as of {} ago",
                                        Plural(lag.records, "record"), SecondsText(lag.age_ms)),
          offsets_age_ms < 0
              ? "the age of the group offsets is unknown; groups without offsets follow "
                "auto.offset.reset"
              : fmt::format("group offsets are {} old; consumers repeat what they have read since",
                            SecondsText(offsets_age_ms)),
          "open transactions are aborted, even if they are committed in other partitions; retried "
          "records may be duplicated, and transactional producers must restart"};
}

}  // namespace

std::vector<std::string> UnwritablePartitions(const Invocation& call,
                                              const broker::MirrorLinkReport& link) {
  std::vector<std::string> out;
  for (const auto* topic : AffectedTopics(call, link)) {
    for (std::size_t number = 0; number < topic->partitions.size(); ++number) {
      if (!topic->partitions[number].ended)
        out.push_back(fmt::format("{}-{}", topic->name, number));
    }
  }
  return out;
}

Result<broker::PromotionRequest> ReadPromotion(const Invocation& call) {
  const std::int64_t wait_ms = call.admin.wait().count();
  KRONIKA_ASSIGN(const auto quiet_ms, ReadNumber(call.arguments, "--quiet-ms", {}));
  if (quiet_ms >= wait_ms)
    return Fail(ErrorCode::kInvalidArgument, "--wait-ms must be longer than --quiet-ms");
  return broker::PromotionRequest{.link = call.name,
                                  .topics = call.arguments.List("--topic"),
                                  .dry_run = call.dry_run,
                                  .quiet_ms = static_cast<std::int32_t>(quiet_ms),
                                  .timeout_ms = static_cast<std::int32_t>(wait_ms),
                                  .accept_loss = call.arguments.Has("--accept-loss"),
                                  .follows_deletions = !call.arguments.Has("--keep-deleted")};
}

std::vector<std::string> NotesOfPromotion(const broker::PromotionResponse& response) {
  std::vector<std::string> out = response.notes;
  if (response.refusals.empty() && !response.topics.empty()) {
    out.push_back(fmt::format("the promotion includes {} and {}", Plural(response.groups, "group"),
                              Plural(response.transactional_ids, "transactional id")));
  }
  std::vector<std::string> ids;
  for (const std::int64_t id : response.forgotten_producers) ids.push_back(std::to_string(id));
  if (!ids.empty()) {
    out.push_back(
        "this cluster has also assigned these producer ids, so restart their producers: " +
        FirstNames(ids));
  }
  return out;
}

Result<int> PromoteLink(const Invocation& call) {
  const auto request = ReadPromotion(call);
  if (!request) return UsageError(request.error());
  KRONIKA_ASSIGN(auto report, call.admin.Report(call.name));
  if (report.links.empty()) return std::unexpected(NoSuchLink(call.name));
  broker::MirrorLinkReport& link = report.links.front();
  KRONIKA_ASSIGN(const auto response, call.admin.Promote(*request));
  Cutover cutover{.done = "Promoted",
                  .would = "Would promote",
                  .changed = !response.topics.empty() || EndsLink(call, link),
                  .topics = response.topics,
                  .refusals = response.refusals,
                  .notes = NotesOfPromotion(response)};
  NoteListeners(call, report, cutover);
  if (call.dry_run) {
    KRONIKA_ASSIGN(link, call.admin.Link(call.name));  // the copy has advanced meanwhile
  }
  return FinishCutover(call, cutover, std::move(link), [&](kafka::JsonText& json) {
    AddField(json, "groups", response.groups);
    AddField(json, "transactional_ids", response.transactional_ids);
    AddList(json, "forgotten_producers", response.forgotten_producers);
  });
}

Result<int> FailOverLink(const Invocation& call) {
  KRONIKA_ASSIGN(auto report, call.admin.Report(call.name));
  if (report.links.empty()) return std::unexpected(NoSuchLink(call.name));
  broker::MirrorLinkReport& link = report.links.front();
  KRONIKA_ASSIGN(const auto selected, SelectTopics(link, call.arguments.List("--topic")));
  Cutover cutover{.done = "Failed over", .would = "Would fail over"};
  metadata::MirrorEnded record{.link = link.link.id, .state = metadata::MirrorState::kFailedOver};
  for (const auto& topic : selected) {
    if (!StillMirrors(topic)) continue;
    cutover.topics.push_back(topic.name);
    if (call.arguments.Has("--topic")) record.topics.push_back(topic.id);
  }
  // A record without topics ends the whole link, so it is not sent for topics that have ended.
  cutover.changed = !cutover.topics.empty() || EndsLink(call, link);
  const KnownLag lag = cutover.changed ? LagOf(selected) : KnownLag{.records = -1, .age_ms = -1};
  const std::int64_t offsets_age_ms = OffsetsAgeMs(link, report.now_ms);
  if (cutover.changed) {
    cutover.notes = FailoverNotes(lag, offsets_age_ms);
    for (const auto& lines : {ListProblems(link), link.progress.notes}) {
      for (const std::string& line : lines) cutover.notes.push_back("last known: " + line);
    }
  }
  NoteListeners(call, report, cutover);
  if (cutover.changed && !call.dry_run) {
    const std::string warning = fmt::format(
        "the failover of {} cannot be undone, and records that were not copied stay only in the "
        "source; {}",
        Plural(cutover.topics.size(), "topic"), cutover.notes.front());
    for (const std::string& note : link.progress.notes) {
      if (note.starts_with(metadata::kProtectedMirrorsNote)) PrintMessage("warning: " + note);
    }
    if (!WarnAndAsk(warning, call.arguments.Has("--yes")))
      return Fail(ErrorCode::kInvalidArgument, "nothing was changed");
  }
  if (cutover.changed) {
    cutover.doubts = FindDoubts(call.admin, link, report.now_ms);
    std::ranges::move(NotesOfDoubts(*cutover.doubts), std::back_inserter(cutover.notes));
    if (!call.dry_run) KRONIKA_TRY(call.admin.Change({record}));
  } else {
    cutover.doubts = Doubts{.found = {.problem = "the mirrors have ended before"}};
  }
  return FinishCutover(call, cutover, std::move(link), [&](kafka::JsonText& json) {
    AddKnown(json, "lag_records", lag.records);
    AddSeconds(json, "lag_age_seconds", lag.age_ms);
    AddSeconds(json, "offsets_age_seconds", offsets_age_ms);
  });
}

}  // namespace kronika::cmd::mirrors
