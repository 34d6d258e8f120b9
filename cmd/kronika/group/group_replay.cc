// `kronika group replay`: sends a share group's dead letters back to their topics.
//
// Main thread. Exit code 1: it did not finish, or some letters could not be replayed.
#include <fmt/format.h>

#include <set>

#include "client/share/replay_plan.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/interrupt.h"
#include "cmd/cli/terminal/progress.h"

namespace kronika::cmd {
namespace {

Status ReplayToTheEnd(client::DeadLetterReplay& replay) {
  Interrupt interrupt;
  const StopDeadline deadline(interrupt, "interrupted; run the command again to continue");
  Progress progress;
  Pace pace;
  pace.Note(static_cast<std::int64_t>(replay.letters_left()), client::Now());
  Status out;
  while (out && replay.letters_left() > 0) {
    out = interrupt.Raised() ? Fail(ErrorCode::kShutdown, "interrupted") : replay.Step();
    if (!progress.due()) continue;
    pace.Note(static_cast<std::int64_t>(replay.letters_left()), client::Now());
    progress.Show({{"letters_left", std::to_string(replay.letters_left())}}, pace);
  }
  progress.Finish();
  return out;
}

// Returns whether every chosen letter had a record.
bool PrintReplay(const client::DeadLetterReplay& replay, bool dry_run, Format format) {
  Table table({{"TOPIC", "topic"},
               {"PARTITION", "partition", CellKind::kNumber},
               {"FIRST-OFFSET", "first_offset", CellKind::kNumber},
               {"LAST-OFFSET", "last_offset", CellKind::kNumber},
               {"RECORDS", "records", CellKind::kNumber},
               {"MISSING", "missing", CellKind::kNumber}});
  std::int64_t records = 0, missing = 0;
  for (const auto& [where, each] : replay.counts()) {
    table.Add({where.topic, std::to_string(where.partition), std::to_string(each.first_offset),
               std::to_string(each.last_offset), std::to_string(each.records),
               std::to_string(each.missing)});
    records += each.records;
    missing += each.missing;
  }
  if (!table.empty() || !ForPeople(format)) Print(format, table);
  PrintMessage(fmt::format(
      "{} {} record{}{}", dry_run ? "would replay" : "replayed", records, records == 1 ? "" : "s",
      records == 0 ? "" : "; all other groups and consumers of a topic see replayed records too"));
  if (missing > 0) {
    PrintMessage(
        "missing records cannot be replayed: their dead letters contain no copy "
        "(errors.deadletterqueue.copy.record.enable), and their topic no longer has them");
  }
  return missing == 0;
}

Result<client::ReplayRequest> ReadReplayRequest(const Arguments& arguments) {
  client::ReplayRequest out{.group = arguments.Text("GROUP"),
                            .again = arguments.Has("--again"),
                            .accepts_loss = arguments.Has("--accept-loss")};
  if (arguments.Has("--from")) out.from = arguments.Text("--from");
  for (const std::string_view option : client::kSelectingOptions) {
    for (const std::string& value : arguments.List(option))
      KRONIKA_TRY(out.choice.Add(option, value));
  }
  return out;
}

int RunGroupReplay(const Arguments& arguments, client::Cluster& cluster, Format format) {
  const auto request = ReadReplayRequest(arguments);
  if (!request) return UsageError(request.error());
  const auto codec = ReadCodec(arguments, "--compression");
  if (!codec) return UsageError(codec.error());
  std::set<std::string> skipped_topics;
  auto plan = client::PlanReplay(*request, cluster, [&](const std::string& topic) {
    if (!skipped_topics.insert(topic).second) return;
    PrintMessage(fmt::format(
        "skipping the dead letters of {:?}, which the group does not read; --topic replays them",
        topic));
  });
  if (!plan) return OperationError(plan.error());
  if (!plan->loss.empty()) {
    return OperationError(
        {ErrorCode::kInvalidArgument,
         plan->loss +
             "; nothing was replayed: choose other topics with --topic, or specify --accept-loss"});
  }

  const bool dry_run = arguments.Has("--dry-run");
  plan->options.dry_run = dry_run;
  plan->options.codec = *codec;
  plan->options.patience = PatienceOf(cluster.options());
  client::DeadLetterReplay replay(cluster, plan->options);
  if (const Status started = replay.Start(); !started) return OperationError(started.error());
  const std::int64_t unread = replay.letters_left();
  Status ended = ReplayToTheEnd(replay);
  if (replay.resumed())
    PrintMessage("leaving out what earlier replays have taken; --again starts over");
  const bool complete = PrintReplay(replay, dry_run, format);
  if (ended && unread > 0 && replay.counts().empty())
    PrintMessage(fmt::format("no new record of {} is a matching dead letter of group {:?}",
                             plan->options.dead_letter_topic, arguments.Text("GROUP")));
  if (ended) return complete && skipped_topics.empty() ? kExitOk : kExitError;
  if (client::KafkaErrorOf(ended.error()) == kafka::KafkaError::kMessageTooLarge)
    PrintMessage(
        "a record is too large: use --compression, or raise the topic's max.message.bytes");
  PrintMessage(
      "the replay is incomplete; once the error below is resolved, the command without --again "
      "continues it");
  return OperationError(ended.error());
}

}  // namespace

CommandList GroupReplayCommands() {
  return {
      {.noun = "group",
       .verb = "replay",
       .help = "Produce a share group's dead letters to their topics again",
       .options = WithClientOptions(
           {{.name = "GROUP", .help = "The share group's id", .required = true},
            {.name = "--topic",
             .value = "TOPIC",
             .help = "Only records of TOPIC or TOPIC:P,...; repeatable",
             .repeated = true},
            {.name = "--offset",
             .value = "RANGE",
             .help = "Only records that had this offset, or FIRST-LAST; repeatable",
             .repeated = true},
            {.name = "--since",
             .value = "TIME",
             .help = "Only dead letters written since this time, such as 2026-11-21T17:05 (UTC)"},
            {.name = "--until",
             .value = "TIME",
             .help = "Only dead letters written until this time"},
            {.name = "--from",
             .value = "TOPIC",
             .help = "The dead-letter topic; by default the one in the group's config"},
            {.name = "--again", .help = "Also replay what an earlier run has replayed"},
            {.name = "--accept-loss",
             .help = "Replay into a topic that is compacted, or was restored or mirrored since"},
            {.name = "--compression",
             .value = "none|gzip|snappy|lz4|zstd",
             .help = "Compression codec for the replayed records",
             .default_value = "none"},
            kDryRunOption}),
       .run = &WithCluster<RunGroupReplay>}};
}

}  // namespace kronika::cmd
