// `kronika broker empty-dir`: cordons a data directory and moves its replicas to the other ones.
//
// Main thread. The command keeps no state: each round plans from what the broker reports, so it
// takes up replicas that arrive later, moves that the broker gave up, and the work of an earlier
// run. Moves that have started go on when it ends. Exit code 0 means that the directory is empty,
// except with --no-wait, --dry-run or --cancel.
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/plural.h"
#include "client/admin/configs.h"
#include "client/admin/topic_changes.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/interrupt.h"
#include "cmd/cli/terminal/progress.h"
#include "cmd/cli/terminal/wait_notice.h"
#include "cmd/kronika/disks/dir_commands.h"
#include "cmd/kronika/disks/emptying_plan.h"
#include "metadata/configs/live_configs.h"

namespace kronika::cmd {
namespace {

using client::DataDir;
using client::DataDirs;
using client::Milliseconds;

constexpr Milliseconds kEmptyingPollMin{250};
constexpr Milliseconds kEmptyingPollMax{2'000};
// The broker may be restarted meanwhile.
constexpr Milliseconds kEmptyingSilenceMax{120'000};
// A move that is refused or given up so often needs the operator.
constexpr int kDirMoveAttemptsMax = 5;
constexpr std::string_view kDirRateOption = "--throttle-bytes";

// The directory that is emptied, and the configs of its broker.
struct DirSource {
  client::Cluster& cluster;
  std::int32_t broker;
  std::string path;

  // None: it was not set for this very broker.
  Result<std::optional<std::string>> ReadConfig(std::string_view name) const {
    KRONIKA_ASSIGN(const auto configs,
                   client::DescribeConfigs(cluster, client::ConfigOwner::Broker(broker)));
    const auto found = std::ranges::find(configs, name, &client::ConfigInfo::name);
    if (found == configs.end() || found->source != "DYNAMIC_BROKER_CONFIG") return std::nullopt;
    return found->value;
  }
  Status WriteConfig(std::string_view name, std::optional<std::string> value) const {
    return client::AlterConfigs(cluster, client::ConfigOwner::Broker(broker),
                                {{std::string(name), std::move(value)}}, false);
  }
  // The broker's other cordons stay.
  Status SetCordoned(const DataDirs& dirs, bool cordoned) const {
    KRONIKA_ASSIGN(const auto before, ReadConfig(metadata::kCordonConfig));
    const std::string after = ChangeCordons(dirs, before.value_or(""), path, cordoned);
    return WriteConfig(metadata::kCordonConfig,
                       after.empty() ? std::nullopt : std::optional(after));
  }
  std::string Describe() const { return fmt::format("{} of broker {}", path, broker); }
};

Result<const DataDir*> FindOnlineDir(const DataDirs& dirs, std::string_view path) {
  KRONIKA_ASSIGN(const DataDir* dir, FindDirByPath(dirs, path));
  if (dir->is_online) return dir;
  return Fail(ErrorCode::kUnavailable,
              "the directory is offline, so its replicas cannot be moved; `kronika broker dirs` "
              "shows the cause and the next step",
              dir->path);
}

// A broker does not list a replica that it has not opened, and that may be in any directory. With
// an offline directory, this cannot be checked.
Status RequireAllListed(const DirSource& source, const DataDirs& dirs) {
  if (!std::ranges::all_of(dirs, &DataDir::is_online)) return {};
  KRONIKA_ASSIGN(const auto info, source.cluster.Describe(std::nullopt));
  for (const auto& topic : info.topics) {
    for (const auto& each : topic.partitions) {
      if (!std::ranges::contains(each.replicas, source.broker) ||
          client::FindCurrentDir(dirs, {topic.name, each.index}))
        continue;
      return Fail(ErrorCode::kUnavailable,
                  "the broker lists this replica in no directory, so it may still be in the one "
                  "being emptied; see `kronika cluster health`",
                  fmt::format("{}-{}", topic.name, each.index));
    }
  }
  return {};
}

Error DirRefusalError(const client::PartitionName& partition, kafka::KafkaError error) {
  std::string_view detail;
  if (error == kafka::KafkaError::kKafkaStorageError)
    detail = "the target directory lacks room or is offline; see `kronika broker dirs`";
  return client::FromKafka(error, fmt::format("{}-{}", partition.first, partition.second), detail);
}

// The next round sees what has changed since the plan was made.
bool MayPassWithNewPlan(kafka::KafkaError error) {
  return kafka::IsRetriable(error) || error == kafka::KafkaError::kInvalidReplicaAssignment;
}

class DirEmptier {
 public:
  explicit DirEmptier(const DirSource& source) : source_(source) {}

  // Starts the moves that are missing. False: the broker did not respond, and it is not known which
  // have started.
  Result<bool> StartMoves(const DataDirs& dirs, const DataDir& dir) {
    KRONIKA_ASSIGN(auto plan, PlanEmptying(dirs, dir));
    plan.moves.merge(plan.cancellations);
    for (const auto& [name, target] : plan.moves) {
      if (attempts_[name].count == kDirMoveAttemptsMax) return std::unexpected(StuckError(name));
    }
    const auto refused = client::MoveBetweenDirs(source_.cluster, source_.broker, plan.moves);
    if (client::IsDenied(refused)) return std::unexpected(refused.error());
    if (!refused) return false;
    for (const auto& [name, target] : plan.moves) attempts_[name] = {attempts_[name].count + 1};
    for (const auto& [name, error] : *refused) {
      if (!MayPassWithNewPlan(error)) return std::unexpected(DirRefusalError(name, error));
      attempts_[name].refusal = error;
    }
    all_accepted_ = refused->empty();
    return true;
  }
  bool all_accepted() const { return all_accepted_; }

  // Until the directory is empty; gives the directories as they are then.
  Result<DataDirs> Await(Interrupt& interrupt) {
    client::Moment heard = client::Now();
    // Twice in a row, because a replica may have been placed just before the cordon.
    for (int seen_empty = 0; !interrupt.Raised();) {
      const client::Moment began = client::Now();
      auto dirs = client::DescribeDataDirs(source_.cluster, source_.broker);
      if (!dirs) {
        if (client::IsDenied(dirs) || began - heard > kEmptyingSilenceMax) return dirs;
        silence_(dirs.error());
        IgnoreError(source_.cluster.DescribeBrokers(), "the next round reports the silence");
        client::Pause(kEmptyingPollMin);
        continue;
      }
      heard = client::Now();
      KRONIKA_ASSIGN(const bool is_empty, Advance(*dirs));
      seen_empty = is_empty ? seen_empty + 1 : 0;
      if (seen_empty >= 2) {
        const Status listed = RequireAllListed(source_, *dirs);
        if (listed) return dirs;
        if (client::IsDenied(listed) || seen_empty * kEmptyingPollMin > kEmptyingSilenceMax)
          return std::unexpected(listed.error());
        silence_(listed.error());
      }
      // Listing many replicas costs the broker time too.
      const auto spent = std::chrono::duration_cast<Milliseconds>(heard - began);
      client::Pause(all_accepted_ ? std::clamp(10 * spent, kEmptyingPollMin, kEmptyingPollMax)
                                  : kEmptyingPollMax);
    }
    return Fail(ErrorCode::kUnavailable, "interrupted");
  }
  void FinishProgress() { progress_.Finish(); }

 private:
  struct Attempts {
    int count = 0;
    kafka::KafkaError refusal = kafka::KafkaError::kNone;  // of the last one
  };

  // True: the directory is empty.
  Result<bool> Advance(const DataDirs& dirs) {
    KRONIKA_ASSIGN(const DataDir* dir, FindOnlineDir(dirs, source_.path));
    // The broker may apply the cordon a moment after it has acknowledged it.
    if (std::exchange(was_cordoned_, dir->is_cordoned) && !dir->is_cordoned)
      return Fail(ErrorCode::kUnavailable, "another command has removed the cordon", dir->path);
    const bool is_empty = dir->replicas.empty() && dir->incoming.empty();
    ShowProgress(ContentsOf(dirs, *dir), is_empty);
    if (!is_empty) KRONIKA_TRY(StartMoves(dirs, *dir));
    return is_empty;
  }

  void ShowProgress(const DirContents& held, bool is_empty) {
    const std::int64_t bytes_left = held.bytes - held.bytes_copied;
    bytes_.Note(bytes_left, client::Now());
    replicas_.Note(held.replicas, client::Now());
    const bool was_empty = std::exchange(was_empty_, is_empty);
    if (is_empty ? was_empty : !progress_.due()) return;
    std::vector<Fact> facts{{"replicas_left", std::to_string(held.replicas)},
                            {"bytes_moved", std::to_string(bytes_.done())},
                            {"bytes_left", std::to_string(bytes_left)},
                            {"mb_per_second", Decimal(bytes_.PerSecond() / 1e6)}};
    const Pace& pace = bytes_left > 0 ? bytes_ : replicas_;
    pace.AddTimeLeft(facts);
    progress_.Show(facts, pace);
  }

  Error StuckError(const client::PartitionName& name) const {
    const kafka::KafkaError refusal = attempts_.at(name).refusal;
    if (refusal != kafka::KafkaError::kNone) return DirRefusalError(name, refusal);
    return {ErrorCode::kUnavailable,
            fmt::format("its move was given up or cancelled {} times; the broker's log has the "
                        "cause, such as a lack of room or a corrupt segment",
                        kDirMoveAttemptsMax),
            fmt::format("{}-{}", name.first, name.second)};
  }

  const DirSource& source_;
  std::map<client::PartitionName, Attempts> attempts_;
  bool all_accepted_ = true;
  bool was_cordoned_ = false;
  bool was_empty_ = false;
  Progress progress_;
  WaitNotice silence_{progress_};
  Pace bytes_;
  Pace replicas_;
};

// `held` is what the directory had when the command began.
void PrintDirOutcome(Format format, const DirSource& source, const DirContents& held,
                     std::string_view result, std::string_view lines) {
  if (ForPeople(format)) return PrintLine(lines);
  Table table({{"BROKER", "broker", CellKind::kNumber},
               {"DIRECTORY", "path"},
               {"REPLICAS", "replicas", CellKind::kNumber},
               {"SIZE", "bytes", CellKind::kBytes},
               {"RESULT", "result"}});
  table.Add({std::to_string(source.broker), source.path, std::to_string(held.replicas),
             std::to_string(held.bytes), std::string(result)});
  Print(format, table);
}

void PreviewEmptying(Format format, const DirSource& source, const DirContents& held,
                     const EmptyingPlan& plan) {
  Table table({{"TO", "to"},
               {"REPLICAS", "replicas", CellKind::kNumber},
               {"SIZE", "bytes", CellKind::kBytes},
               {"FREE AFTERWARDS", "usable_bytes_after", CellKind::kBytes}});
  for (const auto& [path, share] : plan.shares) {
    table.Add({path, std::to_string(share.replicas), std::to_string(share.bytes),
               std::to_string(share.room_bytes - share.bytes)});
  }
  Print(format, table);
  if (!ForPeople(format)) return;
  PrintLine(fmt::format("{} has {} ({}){}; it would be cordoned and emptied. Nothing was changed",
                        source.Describe(), Plural(held.replicas, "replica"),
                        WithUnit(std::to_string(held.bytes)),
                        held.leaving == 0 ? "" : fmt::format(", {} already moving", held.leaving)));
}

std::string StepsAfterEmptying(const DirSource& source, const DataDirs& dirs) {
  const std::string uncordon =
      fmt::format("`kronika broker empty-dir {} {} --cancel`", source.broker, source.path);
  if (source.path == dirs.front().path) {
    return "It is the broker's first data directory, which holds its identity and metadata, so it "
           "cannot be removed. To use it for replicas again, run " +
           uncordon;
  }
  const std::string others = ChangeCordons(dirs, "", source.path, false);
  return fmt::format(
      "To remove it, delete it from data_dirs (or log.dirs) in the node configuration file, "
      "restart the broker, and run `kronika config set --broker {} {}`.\nTo use it again, run {}",
      source.broker,
      fmt::format("{}{}{}", others.empty() ? "--reset " : "", metadata::kCordonConfig,
                  others.empty() ? "" : "=" + others),
      uncordon);
}

// Brokers neither list nor move the replicas of deleted topics.
Status RequireNoDeletedTopics(const DirSource& source, const DataDirs& dirs) {
  KRONIKA_ASSIGN(const DataDir* dir, FindDirByPath(dirs, source.path));
  if (dir->held_replicas == 0) return {};
  KRONIKA_ASSIGN(const auto hidden, client::ListHiddenTopics(source.cluster));
  if (hidden.empty()) return {};
  return Fail(ErrorCode::kUnavailable,
              "all live replicas have left, but the directory may still hold deleted topics that "
              "can be undeleted (`kronika topic list --deleted`); keep it, and run the command "
              "again when they have expired or are purged",
              source.Describe());
}

// Also a throttle that an interrupted run has left.
void WarnOfDirThrottle(const DirSource& source) {
  const auto rate = source.ReadConfig(client::kDirMoveRateConfig);
  if (!rate || !*rate) return;
  PrintMessage(fmt::format(
      "note: moves between the broker's directories stay throttled to {} bytes per second; "
      "`kronika config set --broker {} --reset {}` removes the throttle",
      **rate, source.broker, client::kDirMoveRateConfig));
}

Status CancelEmptying(Format format, const DirSource& source, const DataDirs& dirs,
                      const DataDir& dir, bool dry_run) {
  client::DirMoves back;
  for (const auto& [name, bytes] : dir.replicas) {
    if (client::FindFutureDir(dirs, name)) back[name] = dir.path;
  }
  if (!dry_run) {
    // First, so that a command that is still waiting ends instead of starting the moves again.
    KRONIKA_TRY(source.SetCordoned(dirs, false));
    KRONIKA_ASSIGN(const auto refused,
                   client::MoveBetweenDirs(source.cluster, source.broker, back));
    for (const auto& [name, error] : refused) {
      if (error != kafka::KafkaError::kReplicaNotAvailable)
        return std::unexpected(DirRefusalError(name, error));
    }
    WarnOfDirThrottle(source);
  }
  const std::string moves = Plural(back.size(), "move");
  PrintDirOutcome(
      format, source, ContentsOf(dirs, dir), dry_run ? "not changed" : "cancelled",
      dry_run ? fmt::format("{} would be uncordoned, and {} cancelled", source.Describe(), moves)
              : fmt::format("{} takes new replicas again; {} cancelled", source.Describe(), moves));
  return {};
}

// Everything that follows the checks. `rate` is in bytes per second.
int RunEmptying(const Arguments& arguments, Format format, const DirSource& source,
                const DataDirs& dirs, const std::optional<std::string>& rate) {
  const DataDir& dir = **FindDirByPath(dirs, source.path);
  const DirContents held = ContentsOf(dirs, dir);
  const auto rate_before = source.ReadConfig(client::kDirMoveRateConfig);
  if (!rate_before) return OperationError(rate_before.error());
  Interrupt interrupt;
  Status done = dir.is_cordoned ? Status{} : source.SetCordoned(dirs, true);
  if (!done) return OperationError(done.error());
  if (rate) done = source.WriteConfig(client::kDirMoveRateConfig, rate);
  DirEmptier emptier(source);
  const bool waits = !arguments.Has("--no-wait");
  Result<DataDirs> after = dirs;
  if (!done) {
    after = std::unexpected(done.error());
  } else if (waits) {
    after = emptier.Await(interrupt);
  } else if (const auto started = emptier.StartMoves(dirs, dir); !started) {
    after = std::unexpected(started.error());
  } else if (!*started || !emptier.all_accepted()) {
    after = Fail(ErrorCode::kUnavailable, "the broker has not accepted all of the moves");
  }
  emptier.FinishProgress();
  if (!after) {
    const int code = OperationError(after.error());
    PrintMessage(source.Describe() +
                 " stays cordoned, and moves that have started continue; run the command again to "
                 "resume, or with --cancel to stop them");
    return code;
  }
  // The same rate was most likely left by an interrupted run.
  if (waits && rate)
    done = source.WriteConfig(client::kDirMoveRateConfig,
                              rate == *rate_before ? std::nullopt : *rate_before);
  if (!done) PrintMessage("cannot remove the throttle: " + done.error().Describe());
  if (const Status empty = waits ? RequireNoDeletedTopics(source, *after) : Status(); !empty)
    return OperationError(empty.error());
  PrintDirOutcome(
      format, source, held, waits ? "empty" : "moving",
      source.Describe() + (waits ? " is empty and cordoned.\n" + StepsAfterEmptying(source, *after)
                                 : " is being emptied; run the command again to wait until it is"));
  WarnOfDirThrottle(source);
  return kExitOk;
}

Result<std::optional<std::string>> ReadDirRate(const Arguments& arguments) {
  if (arguments.Has("--cancel") && (arguments.Has(kDirRateOption) || arguments.Has("--no-wait")))
    return Fail(ErrorCode::kInvalidArgument,
                "cannot be combined with --throttle-bytes or --no-wait", "--cancel");
  if (!arguments.Has(kDirRateOption)) return std::nullopt;
  KRONIKA_ASSIGN(const auto rate, ReadNumber(arguments, kDirRateOption, {.first = 1}));
  return std::to_string(rate);
}

int EmptyDir(const Arguments& arguments, client::Cluster& cluster, Format format) {
  const auto id = ReadNumber(arguments, "BROKER", {.last = INT32_MAX});
  if (!id) return UsageError(id.error());
  const auto rate = ReadDirRate(arguments);
  if (!rate) return UsageError(rate.error());
  const auto broker = static_cast<std::int32_t>(*id);
  if (const Status found = RequireOnlineBroker(cluster, broker); !found)
    return OperationError(found.error());
  const auto dirs = client::DescribeDataDirs(cluster, broker);
  if (!dirs) return OperationError(dirs.error());
  const bool cancels = arguments.Has("--cancel");
  const auto dir = (cancels ? FindDirByPath : FindOnlineDir)(*dirs, arguments.Text("PATH"));
  if (!dir) return OperationError(dir.error());
  const DirSource source{.cluster = cluster, .broker = broker, .path = (*dir)->path};
  if (cancels) {
    const Status done = CancelEmptying(format, source, *dirs, **dir, arguments.Has("--dry-run"));
    return done ? kExitOk : OperationError(done.error());
  }
  const auto plan = PlanEmptying(*dirs, **dir);
  if (!plan) return OperationError(plan.error());
  if (!arguments.Has("--dry-run")) return RunEmptying(arguments, format, source, *dirs, *rate);
  PreviewEmptying(format, source, ContentsOf(*dirs, **dir), *plan);
  return kExitOk;
}

}  // namespace

CommandList EmptyDirCommands() {
  return {
      {.noun = "broker",
       .verb = "empty-dir",
       .help = "Move all replicas from a data directory to the broker's others, so that its disk "
               "can be removed",
       .options = WithClientOptions(
           {{.name = "BROKER", .help = "The broker's id", .required = true},
            {.name = "PATH",
             .help = "The directory on that broker, as listed by `kronika broker dirs`",
             .required = true},
            {.name = kDirRateOption,
             .value = "BYTES",
             .help = "Limit the broker's moves between directories to this many bytes per second "
                     "until the directory is empty"},
            {.name = "--no-wait", .help = "Start the moves, and return without waiting for them"},
            {.name = "--cancel", .help = "Uncordon the directory, and cancel the moves out of it"},
            kDryRunOption}),
       .run = &WithCluster<&EmptyDir>}};
}

}  // namespace kronika::cmd
