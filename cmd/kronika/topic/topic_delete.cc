// See topic_delete.h.
#include "cmd/kronika/topic/topic_delete.h"

#include <fmt/chrono.h>

#include <algorithm>
#include <cstdio>
#include <iterator>
#include <optional>
#include <set>

#include "base/plural.h"
#include "client/admin/configs.h"
#include "client/admin/topic_changes.h"
#include "client/transactions.h"
#include "cmd/cli/offsets_deletion.h"
#include "metadata/configs/protection.h"
#include "metadata/configs/schemas_topic.h"
#include "proto/kafka/constants.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using HiddenTopics = std::vector<client::HiddenTopic>;

std::string TimeText(std::int64_t ms) {
  return fmt::format("{:%FT%TZ}", fmt::gmtime(static_cast<std::time_t>(ms / 1000)));
}

// An expression never means an internal topic.
Result<std::vector<std::string>> TopicsToDelete(const Arguments& arguments, Cluster& cluster,
                                                const NameFilter& named,
                                                const HiddenTopics& hidden) {
  if (!arguments.Has("--regex")) return arguments.List("TOPIC");
  KRONIKA_ASSIGN(const auto info, cluster.Describe(std::nullopt));
  std::set<std::string> names;
  for (const auto& topic : info.topics) {
    if (!topic.internal && !arguments.Has("--deleted") && named(topic.name))
      names.insert(topic.name);
  }
  for (const auto& topic : hidden) {
    if (arguments.Has("--now") && named(topic.name)) names.insert(topic.name);
  }
  if (!names.empty()) return std::vector(names.begin(), names.end());
  return Fail(ErrorCode::kNotFound,
              "no topic matches (the pattern must match the whole name); see `kronika topic list`");
}

// For --dry-run. A caller who may not read the brokers' configs learns nothing here.
Status CheckDeletionIsEnabled(Cluster& cluster, const std::string& name) {
  KRONIKA_ASSIGN(const auto info, cluster.DescribeBrokers());
  if (info.controller < 0) return {};
  const auto configs =
      client::DescribeConfigs(cluster, client::ConfigOwner::Broker(info.controller));
  if (!configs) return {};
  const auto found = std::ranges::find(*configs, "delete.topic.enable", &client::ConfigInfo::name);
  if (found == configs->end() || found->value != "false") return {};
  return std::unexpected(
      client::FromKafka(kafka::KafkaError::kTopicDeletionDisabled, "topic " + name));
}

// For --dry-run.
Status CheckLiveTopicCanGo(Cluster& cluster, const std::string& name) {
  const auto topic = cluster.DescribeTopic(name);
  if (topic && name == kafka::kTransactionTopic && client::TransactionVersion(cluster)) {
    return Fail(ErrorCode::kInvalidArgument,
                "this internal topic can be deleted only after it has lost a partition",
                "topic " + name);
  }
  if (topic && name == metadata::kSchemasTopic &&
      client::FindTopicConfig(cluster, name, metadata::kSchemaRegistryConfig) == "true") {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("it holds the schema registry's schemas, and cannot be deleted while "
                            "{} is true",
                            metadata::kSchemaRegistryConfig),
                "topic " + name);
  }
  if (topic && client::FindTopicConfig(cluster, name, metadata::kProtectedConfig) == "true") {
    return Fail(ErrorCode::kInvalidArgument, metadata::ProtectionText(name, "it cannot be deleted"),
                "topic " + name);
  }
  if (topic) return {};
  if (topic.error().code != ErrorCode::kNotFound) return std::unexpected(topic.error());
  return Fail(ErrorCode::kNotFound, "there is no such topic", "topic " + name);
}

// Of that name: the one of --id, else the one that was deleted last.
Result<client::HiddenTopic> ChooseHidden(const Arguments& arguments, const std::string& name,
                                         const HiddenTopics& hidden) {
  const std::string& id = arguments.Text("--id");
  for (const auto& topic : hidden) {
    if (topic.name == name && (!arguments.Has("--id") || topic.id.ToString() == id)) return topic;
  }
  return Fail(
      ErrorCode::kNotFound,
      fmt::format("no deleted topic of that name{} is kept; `kronika topic list --deleted` lists "
                  "the recoverable topics, and the broker logs show why one was purged",
                  arguments.Has("--id") ? " and id" : ""),
      "topic " + name);
}

// What `--now` ends of one name.
struct PurgeChoice {
  HiddenTopics hidden = {};
  std::optional<client::TopicInfo> live = {};  // only if --id names it; else it goes by name
};

Error AmbiguousPurge(const std::string& name, const std::optional<client::TopicInfo>& live,
                     const HiddenTopics& hidden) {
  std::string text = fmt::format(
      "nothing was deleted, because {0}{1} have this name. `kronika topic delete {2} --now "
      "--deleted` purges only what is already deleted. To choose one topic, use --id; `kronika "
      "topic list --deleted` shows the ids",
      live ? "a live topic and " : "", Plural(hidden.size(), "deleted topic"), name);
  if (live) text += fmt::format(", and the live topic has --id={}", live->id.ToString());
  return {ErrorCode::kInvalidArgument, text, "topic " + name};
}

// Without hidden topics, the choice is the live topic.
Result<PurgeChoice> ChooseToPurge(const Arguments& arguments, Cluster& cluster,
                                  const std::string& name, const HiddenTopics& all_hidden) {
  HiddenTopics hidden;
  std::ranges::copy_if(all_hidden, std::back_inserter(hidden),
                       [&](const auto& each) { return each.name == name; });
  const bool by_id = arguments.Has("--id");
  if (!arguments.Has("--deleted")) {
    if (hidden.empty() && !by_id) return PurgeChoice();
    const auto found = cluster.DescribeTopic(name);
    if (!found && found.error().code != ErrorCode::kNotFound) return std::unexpected(found.error());
    const auto live = found ? std::optional(*found) : std::nullopt;
    if (by_id && live && live->id.ToString() == arguments.Text("--id"))
      return PurgeChoice{.live = live};
    if (!by_id && (live || hidden.size() > 1))
      return std::unexpected(AmbiguousPurge(name, live, hidden));
  }
  KRONIKA_ASSIGN(const auto chosen, ChooseHidden(arguments, name, hidden));
  return PurgeChoice{.hidden = by_id ? HiddenTopics{chosen} : hidden};
}

struct TopicDeletion {
  std::optional<client::HiddenTopic> kept = {};  // of the live topic
  HiddenTopics purged = {};                      // if any, the live topic is untouched
};

Result<TopicDeletion> DeleteByName(const Arguments& arguments, Cluster& cluster,
                                   const std::string& name, const client::DeletionTerms& terms) {
  const bool dry_run = arguments.Has("--dry-run");
  const bool now = arguments.Has("--now");
  if (dry_run) KRONIKA_TRY(CheckDeletionIsEnabled(cluster, name));
  PurgeChoice choice;
  if (now) {
    KRONIKA_ASSIGN(choice, ChooseToPurge(arguments, cluster, name, terms.hidden));
  }
  for (const client::HiddenTopic& each : choice.hidden) {
    if (!dry_run) KRONIKA_TRY(client::DiscardTopic(cluster, each));
  }
  if (!choice.hidden.empty()) return TopicDeletion{.purged = std::move(choice.hidden)};
  if (dry_run) KRONIKA_TRY(CheckLiveTopicCanGo(cluster, name));
  if (const std::string why = terms.WhyUnexpectedlyFinal(name); !now && !why.empty()) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("the deletion could not be undone, because {}; specify --now to delete "
                            "the topic permanently",
                            why),
                "topic " + name);
  }
  if (dry_run) return TopicDeletion();
  if (!ConfirmDeletion(name, arguments.Has("--force")))
    return Fail(ErrorCode::kInvalidArgument, "not confirmed; the topic was not deleted",
                "topic " + name);
  KRONIKA_ASSIGN(auto kept, choice.live ? client::RemoveTopic(cluster, *choice.live, now)
                                        : client::RemoveTopic(cluster, name, now));
  return TopicDeletion{.kept = std::move(kept)};
}

// Who deletes for good may believe that no record of the name is left.
void NoteKeptNamesakes(Cluster& cluster, const std::vector<std::string>& deleted) {
  std::set<std::string> names(deleted.begin(), deleted.end());
  std::fflush(stdout);
  for (const auto& topic : client::ListHiddenTopics(cluster).value_or(HiddenTopics())) {
    if (names.erase(topic.name) == 0) continue;
    PrintMessage(
        fmt::format("note: another deleted topic of that name is still kept; "
                    "`kronika topic delete {} --now --deleted` purges it",
                    topic.name));
  }
}

void PrintTopicDeletion(const Arguments& arguments, const std::string& name,
                        const TopicDeletion& deletion, const client::DeletionTerms& terms) {
  const bool dry_run = arguments.Has("--dry-run");
  for (const client::HiddenTopic& each : deletion.purged) {
    PrintLine(fmt::format("deleted topic {} with id {} {} purged", name, each.id.ToString(),
                          dry_run ? "would be" : "is"));
  }
  if (!deletion.purged.empty()) return;
  PrintLine("topic " + name + (dry_run ? " would be deleted" : " is deleted"));
  std::fflush(stdout);
  if (deletion.kept) {
    PrintMessage(
        fmt::format("note: `kronika topic undelete {}` can restore it until {}, unless it "
                    "has to go for a full disk or a blocked transaction",
                    name, TimeText(deletion.kept->until_ms)));
  } else if (const std::string why = terms.WhyFinal(name);
             !why.empty() && !arguments.Has("--now")) {
    PrintMessage("note: the deletion is permanent, because " + why);
  }
}

Status CheckPurgeOptions(const Arguments& arguments) {
  if (arguments.Has("--id") &&
      (!arguments.Has("--now") || arguments.Has("--regex") || arguments.List("TOPIC").size() > 1)) {
    return Fail(
        ErrorCode::kInvalidArgument,
        "this option selects the topic to delete permanently: specify one topic name and --now",
        "--id");
  }
  if (arguments.Has("--deleted") && !arguments.Has("--now")) {
    return Fail(ErrorCode::kInvalidArgument,
                "this option purges topics that are already deleted: specify --now too",
                "--deleted");
  }
  return {};
}

Status UndeleteOne(const Arguments& arguments, Cluster& cluster, const std::string& name,
                   const HiddenTopics& hidden) {
  KRONIKA_ASSIGN(const auto chosen, ChooseHidden(arguments, name, hidden));
  const std::string& new_name = arguments.Has("--as") ? arguments.Text("--as") : name;
  const Status done = client::UndeleteTopic(cluster, chosen, new_name);
  if (done || done.error().code != ErrorCode::kAlreadyExists) return done;
  return Fail(ErrorCode::kAlreadyExists,
              fmt::format("another topic has the name {}; `kronika topic undelete {} --as NAME` "
                          "restores the deleted one under an unused name",
                          new_name, name),
              "topic " + name);
}

// What became of the groups' offsets, and of other deleted topics of the name.
void PrintUndeleteNotes(const Arguments& arguments, const std::string& name,
                        const HiddenTopics& hidden) {
  const std::string& as = arguments.Text("--as");
  std::string notes;
  if (arguments.Has("--as") && as != name) {
    notes += fmt::format(
        "kronika: note: committed offsets are not carried over from {1} to {0}. `kronika group "
        "reset-offsets GROUP --topic {0}` sets where a group begins\n",
        as, name);
  }
  const auto namesakes = std::ranges::count(hidden, name, &client::HiddenTopic::name);
  if (namesakes > 1 && !arguments.Has("--id")) {
    notes += fmt::format(
        "kronika: note: of {} deleted topics named {} this is the one that was deleted last; "
        "`kronika topic list --deleted` has the others' ids, and --id chooses one\n",
        namesakes, name);
  }
  std::fflush(stdout);
  std::fputs(notes.c_str(), stderr);
}

}  // namespace

int ListDeletedTopics(const NameFilter& named, Cluster& cluster, Format format) {
  const auto topics = client::ListHiddenTopics(cluster);
  if (!topics) return OperationError(topics.error());
  Table table({{"NAME", "name"},
               {"PARTITIONS", "partitions", CellKind::kNumber},
               {"ID", "id"},
               {"DELETED", "deleted_at"},
               {"KEPT-UNTIL", "kept_until"}});
  for (const auto& topic : *topics) {
    if (!named(topic.name)) continue;
    table.Add({topic.name, std::to_string(topic.partitions), topic.id.ToString(),
               TimeText(topic.from_ms), TimeText(topic.until_ms)});
  }
  Print(format, table);
  return kExitOk;
}

int RunTopicDelete(const Arguments& arguments) {
  if (const Status valid = CheckPurgeOptions(arguments); !valid) return UsageError(valid.error());
  auto setup = ReadClientSetup(arguments);
  if (!setup) return UsageError(setup.error());
  const auto named = ReadNameFilter(arguments, "TOPIC");
  if (!named) return UsageError(named.error());
  Cluster cluster(setup->options);
  const auto terms = client::ReadDeletionTerms(cluster);
  if (!terms && (arguments.Has("--now") || arguments.Has("--regex")))
    return OperationError(terms.error());
  const auto topics =
      terms ? TopicsToDelete(arguments, cluster, *named, terms->hidden) : arguments.List("TOPIC");
  if (!topics) return OperationError(topics.error());
  const bool dry_run = arguments.Has("--dry-run");
  Table table({{"NAME", "name"}, {"RESULT", "result"}, {"KEPT-UNTIL", "kept_until"}});
  int code = kExitOk;
  for (const auto& topic : *topics) {
    const auto done =
        terms ? DeleteByName(arguments, cluster, topic, *terms) : std::unexpected(terms.error());
    if (!done) {
      table.Add({topic, done.error().text, ""});
      code = OperationError(done.error());
      continue;
    }
    const std::string until = done->kept ? TimeText(done->kept->until_ms) : "";
    table.Add({topic, dry_run ? "would be deleted" : "deleted", until});
    if (ForPeople(setup->format)) PrintTopicDeletion(arguments, topic, *done, *terms);
  }
  if (arguments.Has("--id") && !dry_run && code == kExitOk) NoteKeptNamesakes(cluster, *topics);
  if (!ForPeople(setup->format)) Print(setup->format, table);
  return code;
}

int RunTopicUndelete(const Arguments& arguments) {
  for (const char* option : {"--as", "--id"}) {
    if (arguments.Has(option) && arguments.List("TOPIC").size() > 1)
      return UsageError(
          {ErrorCode::kInvalidArgument, "this option requires exactly one topic", option});
  }
  auto setup = ReadClientSetup(arguments);
  if (!setup) return UsageError(setup.error());
  Cluster cluster(setup->options);
  const auto hidden = client::ListHiddenTopics(cluster);
  if (!hidden) return OperationError(hidden.error());
  Table table({{"NAME", "name"}, {"RESULT", "result"}});
  int code = kExitOk;
  for (const auto& topic : arguments.List("TOPIC")) {
    const Status done = UndeleteOne(arguments, cluster, topic, *hidden);
    table.Add({topic, done ? "undeleted" : done.error().text});
    if (!done) {
      code = OperationError(done.error());
    } else if (ForPeople(setup->format)) {
      PrintLine("topic " + topic + " was restored" +
                (arguments.Has("--as") ? " as " + arguments.Text("--as") : ""));
    }
    if (done) PrintUndeleteNotes(arguments, topic, *hidden);
  }
  if (!ForPeople(setup->format)) Print(setup->format, table);
  return code;
}

}  // namespace kronika::cmd
