// The table and the sentences of a recovery; see recovery_report.h.
#include "cmd/kronika/cluster/recovery_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "base/text/name_list.h"
#include "cmd/cli/terminal/output.h"
#include "metadata/configs/protection.h"
#include "metadata/image/directory_claim.h"
#include "metadata/image/format_version.h"
#include "proto/kafka/constants.h"

namespace kronika::cmd {
namespace {

using broker::GroupFate;
using broker::RecoveryPlan;
using Kind = GroupFate::Kind;

std::string_view StateOfGroup(const GroupFate& fate) {
  switch (fate.kind) {
    case Kind::kWhole:
      return "whole";
    case Kind::kInDoubt:
      return "in doubt";
    case Kind::kEmpty:
      return fate.has_offline_replica ? "offline" : "lost";
  }
  std::unreachable();
}

std::string WhatMayBeLost(const GroupFate& fate) {
  if (fate.kind == Kind::kWhole) return "nothing";
  if (fate.group == kMetadataGroup) return "later changes of topics, configs, users and ACLs";
  if (fate.kind == Kind::kEmpty) return "all records";
  std::string beyond = fmt::format("records from offset {} on", fate.end_offset);
  if (fate.committed_offset == fate.end_offset) return beyond;
  return fmt::format("{}; from {} on they may differ", beyond, fate.committed_offset);
}

bool IsInternal(const GroupFate& fate) {
  return metadata::Topic{.name = fate.topic}.internal();
}

Table TableOf(const RecoveryPlan& plan, Format format) {
  Table table({{"GROUP", "group", CellKind::kNumber, ShownIn::kWide},
               {"TOPIC", "topic"},
               {"PARTITION", "partition", CellKind::kNumber},
               {"STATE", "state"},
               {"LAST ENTRY", "last_index", CellKind::kNumber},
               {"TERM", "last_term", CellKind::kNumber},
               {"ON", "brokers", CellKind::kNumbers},
               {"COMMITTED OFFSET", "committed_offset", CellKind::kNumber, ShownIn::kWide},
               {"END OFFSET", "end_offset", CellKind::kNumber, ShownIn::kWide},
               {"OPEN TRANSACTIONS", "open_transactions", CellKind::kNumber, ShownIn::kWide},
               {"DROPPED ON", "dropped_on", CellKind::kNumbers, ShownIn::kWide},
               {"MAY BE LOST", "may_be_lost"}});
  std::vector<const GroupFate*> sorted;
  for (const GroupFate& fate : plan.groups) {
    if (format != Format::kTable || !IsInternal(fate)) sorted.push_back(&fate);
  }
  std::ranges::sort(sorted, {},
                    [](const auto* fate) { return std::tie(fate->topic, fate->partition); });
  for (const GroupFate* fate : sorted) {
    const auto of_partition = [&](std::int64_t number) {
      return fate->group == kMetadataGroup ? "" : std::to_string(number);
    };
    table.Add({std::to_string(fate->group.value),
               fate->group == kMetadataGroup ? "(metadata)" : fate->topic,
               of_partition(fate->partition), std::string(StateOfGroup(*fate)),
               std::to_string(fate->last.index.value), std::to_string(fate->last.term.value),
               IdList(fate->holders), of_partition(fate->committed_offset),
               of_partition(fate->end_offset), of_partition(fate->open_transactions),
               IdList(fate->dropped), WhatMayBeLost(*fate)});
  }
  return table;
}

template <class Predicate>
std::vector<std::string> PartitionsWhere(const RecoveryPlan& plan, Predicate is) {
  std::vector<std::string> out;
  for (const bool internal : {false, true}) {
    for (const GroupFate& fate : plan.groups) {
      if (fate.group != kMetadataGroup && IsInternal(fate) == internal && is(fate))
        out.push_back(fate.Name());
    }
  }
  return out;
}

std::vector<std::string> PartitionsThatAre(const RecoveryPlan& plan, Kind kind) {
  return PartitionsWhere(plan, [kind](const GroupFate& fate) { return fate.kind == kind; });
}

std::vector<std::string> PartitionsWithOpenTransactions(const RecoveryPlan& plan) {
  return PartitionsWhere(plan, [](const GroupFate& fate) { return fate.open_transactions > 0; });
}

// A transaction that is open in a whole partition may have lost its records in another one.
std::vector<std::string> NotesOnTransactions(const RecoveryPlan& plan) {
  const auto may_lose = [](const GroupFate& fate) { return fate.kind != Kind::kWhole; };
  const std::string open = FirstNames(PartitionsWithOpenTransactions(plan));
  if (open.empty() || PartitionsWhere(plan, may_lose).empty()) return {};
  return {fmt::format(
      "Transactions are open in {}. They are in doubt: a producer that is running or resumes one "
      "could commit it without its lost records. Stop all transactional producers first.",
      open)};
}

std::vector<std::string> OfflineDirsOf(const RecoveryPlan& plan) {
  std::vector<std::string> out;
  std::ranges::transform(plan.offline, std::back_inserter(out), NameOfOfflineDir);
  return out;
}

// Below that version, the metadata cannot say where the logs ended.
std::string AdviceWithoutTruncations(const RecoveryPlan& plan) {
  std::string out = fmt::format(
      "\nThe metadata version is below {}, so a consumer group whose offset lies beyond a log's "
      "new "
      "end would skip records. Before producers start: `kronika group reset-offsets GROUP "
      "--all-topics --to-current`.",
      metadata::kVersionOfTruncations);
  if (std::ranges::any_of(plan.groups, [](const GroupFate& fate) {
        return fate.kind == Kind::kEmpty && !IsInternal(fate);
      })) {
    out +=
        "\nWith a lost partition, share groups have lost their positions in it, and may skip its "
        "first new records. Before producers start: `kronika group reset-offsets GROUP --share "
        "--topic TOPIC:PARTITION --to-earliest`.";
  }
  return out;
}

std::vector<std::string> NotesOn(const RecoveryPlan& plan) {
  if (!plan.needed && plan.given_up.empty())
    return {
        "Nothing to recover: all brokers are online, and the metadata and all partitions have a "
        "quorum."};
  if (!plan.needed) {
    return {
        fmt::format("Nothing to recover: the metadata and all partitions have a quorum without "
                    "broker {}. Start it, or if its disk is lost: `{}`",
                    IdList(plan.given_up), metadata::ReplaceCommand(plan.given_up.front()))};
  }
  std::vector<std::string> out{fmt::format(
      "Recovery generation {} will start from broker {}. Partitions: {} intact, {} in doubt, {} "
      "lost.",
      plan.image->generation.value, IdList(plan.survivors),
      PartitionsThatAre(plan, Kind::kWhole).size(), PartitionsThatAre(plan, Kind::kInDoubt).size(),
      PartitionsThatAre(plan, Kind::kEmpty).size())};
  const auto note = [&](std::string_view sentence, const std::string& names) {
    if (!names.empty()) out.push_back(fmt::format("{}: {}.", sentence, names));
  };
  for (const auto& [topic, holds] : {std::pair(kafka::kOffsetsTopic, "consumer groups' offsets"),
                                     std::pair(kafka::kTransactionTopic, "transactions' states")}) {
    const auto count = [&](Kind kind) {
      return std::ranges::count_if(plan.groups, [&](const GroupFate& fate) {
        return fate.topic == topic && fate.kind == kind;
      });
    };
    if (count(Kind::kInDoubt) + count(Kind::kEmpty) == 0) continue;
    out.push_back(fmt::format("Of these, {} in doubt and {} lost hold {} ({}; --format wide).",
                              count(Kind::kInDoubt), count(Kind::kEmpty), holds, topic));
  }
  note(
      "These brokers will be abandoned with their data. If one can still be started, start it "
      "instead",
      IdList(plan.given_up));
  note("These brokers responded, but have no cluster data yet", IdList(plan.strangers));
  note("Only the best replica of each partition is kept, and copied to the others", plan.doubt);
  if (!plan.doubt.empty()) {
    out.emplace_back(
        "If some of these brokers served clients while separated from the others, records that "
        "only the others acknowledged may be lost at any offset.");
  }
  note(
      "These data directories are offline, and may have intact replicas. Mount their disks first; "
      "the brokers' logs have the cause. Otherwise the recovery needs --abandon-dir for each",
      fmt::format("{}", fmt::join(OfflineDirsOf(plan), ", ")));
  note("These partitions have no usable replica, and will restart empty at offset 0",
       FirstNames(PartitionsThatAre(plan, Kind::kEmpty)));
  if (!plan.image->ownership.marks.empty()) {
    out.push_back(fmt::format(
        "The bucket may have records of tiered topics that are lost here. Before its "
        "retention deletes them, `kronika restore s3://... --from-cluster={} "
        "--generation={} --node-file FILE --topic OLD=NEW --config retention.ms=-1` copies them.",
        plan.image->cluster.ToString(), plan.image->generation.value - 1));
  }
  note(
      "Corrupt, offline or longer replicas of these partitions will be moved aside (--format wide "
      "shows where)",
      FirstNames(PartitionsWhere(plan, [](const auto& fate) { return !fate.dropped.empty(); })));
  note("These partitions of protected topics may lose records",
       FirstNames(PartitionsWhere(plan, [&](const GroupFate& fate) {
         const metadata::TopicPtr topic = plan.image->FindTopic(fate.topic_id);
         return fate.kind != Kind::kWhole && topic && metadata::IsProtected(*topic);
       })));
  note("These topics are not in the newest surviving metadata, and will be moved aside",
       FirstNames(plan.forgotten_topics));
  std::ranges::move(NotesOnTransactions(plan), std::back_inserter(out));
  return out;
}

void PutIds(kafka::JsonText& json, std::string_view key, const std::vector<BrokerId>& brokers) {
  json.Key(key);
  json.BeginArray();
  for (const BrokerId broker : brokers) json.Value(broker.value);
  json.EndArray();
}

}  // namespace

std::string IdList(const std::vector<BrokerId>& brokers) {
  std::vector<std::int32_t> ids;
  for (const BrokerId broker : brokers) ids.push_back(broker.value);
  return JoinNumbers(ids);
}

std::string NameOfOfflineDir(const broker::OfflineDirectory& dir) {
  return fmt::format("{}:{}", dir.broker.value, dir.path);
}

void PrintPlan(Format format, const RecoveryPlan& plan, const std::vector<std::string>& unreached) {
  if (ForPeople(format)) {
    Print(format, TableOf(plan, format));
    PrintLine("");
    for (const std::string& line : unreached) PrintLine("No response from " + line);
    for (const std::string& line : NotesOn(plan)) PrintLine(line);
    return;
  }
  kafka::JsonText json;
  json.BeginObject();
  AddField(json, "needed", plan.needed);
  AddField(json, "generation", plan.image->generation.value);
  PutIds(json, "survivors", plan.survivors);
  PutIds(json, "given_up", plan.given_up);
  AddList(json, "unreached", unreached);
  AddList(json, "offline_directories", OfflineDirsOf(plan));
  AddList(json, "forgotten_topics", plan.forgotten_topics);
  AddList(json, "notes", NotesOn(plan));
  AddField(json, "groups", TableOf(plan, format));
  json.EndObject();
  PrintDocument(format, json.Take());
}

std::string OutcomeOf(const RecoveryPlan& plan) {
  std::string out = fmt::format("Recovery generation {} has started on broker {}.",
                                plan.image->generation.value, IdList(plan.survivors));
  if (!plan.given_up.empty()) {
    const bool one = plan.given_up.size() == 1;
    out += fmt::format(
        "\nPartitions are under-replicated until {} {} {} replaced or decommissioned. For "
        "each, with an empty data directory: `{}`, start it, then `kronika broker replace`. Do "
        "that before clients start: topics created in the meantime, including internal topics, get "
        "fewer replicas.",
        one ? "broker" : "brokers", IdList(plan.given_up), one ? "is" : "are",
        metadata::ReplaceCommand(plan.given_up.front()));
  }
  if (std::ranges::any_of(plan.groups,
                          [](const auto& fate) { return fate.kind != Kind::kWhole; })) {
    out += plan.image->format_version >= metadata::kVersionOfTruncations
               ? "\nOffsets of groups that lay beyond a log's new end were lowered to it."
               : AdviceWithoutTruncations(plan);
  }
  if (!plan.doubt.empty() || !plan.forgotten_topics.empty() ||
      std::ranges::any_of(plan.groups, [](const auto& fate) { return !fate.dropped.empty(); })) {
    out +=
        "\nThe files of replicas that were not used are kept in topics/*-salvage of their data "
        "directories, and take up disk space until you delete them.";
  }
  if (!plan.image->ownership.marks.empty()) {
    out +=
        "\nNothing is deleted from the bucket, and uploads may wait, until you run `kronika "
        "storage claim --own-only`.";
  }
  auto open = PartitionsWithOpenTransactions(plan);
  if (!open.empty()) {
    out += "\nTransactions were open in " + FirstNames(std::move(open)) +
           ". Before producers start, end each that `kronika txn list` shows as Ongoing with "
           "`kronika txn abort ID`, which fences its producer. One that its coordinator no longer "
           "knows blocks read_committed consumers; find it with `kronika txn hanging`.";
  }
  return out;
}

}  // namespace kronika::cmd
