// `kronika partition`: moves partitions to other brokers, and shows what is on its way.
//
// Main thread. A move goes on when the command has ended. Exit code 1: something was refused, or is
// not where it was sent when its move was over.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <set>
#include <utility>

#include "base/plural.h"
#include "client/admin/moves.h"
#include "client/replica_survey.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/progress.h"
#include "cmd/cli/terminal/wait_notice.h"
#include "cmd/cli/watch.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using client::Move;
using client::PartitionName;

constexpr client::Milliseconds kMovePoll{250};

// Of a whole topic each partition begins with the next broker, so that all of them lead some.
std::vector<std::int32_t> Rotated(std::vector<std::int32_t> brokers, std::int32_t by) {
  const auto first = static_cast<std::size_t>(by) % brokers.size();
  std::ranges::rotate(brokers, brokers.begin() + static_cast<std::ptrdiff_t>(first));
  return brokers;
}

struct MovePlan {
  std::vector<Move> moves;
  std::map<PartitionName, std::vector<std::int32_t>> from;
};

Result<MovePlan> PlanMoves(Cluster& cluster, const std::vector<TopicChoice>& choices,
                           const std::vector<std::int32_t>& to) {
  MovePlan plan;
  for (const auto& choice : choices) {
    KRONIKA_ASSIGN(auto topic, cluster.DescribeTopic(choice.topic));
    std::vector<std::int32_t> partitions = choice.partitions;
    if (partitions.empty()) {
      for (const auto& each : topic.partitions) partitions.push_back(each.index);
    }
    for (const auto partition : partitions) {
      const PartitionName name{choice.topic, partition};
      const auto* known = topic.Find(partition);
      if (!known) {
        return Fail(ErrorCode::kNotFound,
                    fmt::format("the topic has {}", Plural(topic.partitions.size(), "partition")),
                    fmt::format("{}:{}", choice.topic, partition));
      }
      if (!plan.from.emplace(name, known->replicas).second) continue;
      Move& move = plan.moves.emplace_back(Move{.partition = name, .replicas = {}});
      if (!to.empty()) move.replicas = choice.partitions.empty() ? Rotated(to, partition) : to;
    }
  }
  return plan;
}

// A broker that is down would be waited for, for as long as it is down.
Status CheckBrokers(Cluster& cluster, const std::vector<std::int32_t>& to) {
  KRONIKA_ASSIGN(auto info, cluster.DescribeBrokers());
  for (const auto id : to) {
    if (std::ranges::find(info.brokers, id, &client::BrokerInfo::id) != info.brokers.end())
      continue;
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("there is no broker {}, or it is down; `kronika cluster status` lists "
                            "them",
                            id));
  }
  return {};
}

using Outcomes = std::map<PartitionName, std::string>;

int PrintOutcomes(Format format, const MovePlan& plan, const Outcomes& refused,
                  std::string_view well) {
  Table table({{"TOPIC", "topic"},
               {"PARTITION", "partition", CellKind::kNumber},
               {"FROM", "from", CellKind::kNumbers},
               {"TO", "to", CellKind::kNumbers},
               {"RESULT", "result"}});
  for (const auto& move : plan.moves) {
    const auto why = refused.find(move.partition);
    table.Add({move.partition.first, std::to_string(move.partition.second),
               JoinNumbers(plan.from.at(move.partition)),
               move.replicas ? JoinNumbers(*move.replicas) : "",
               why == refused.end() ? std::string(well) : why->second});
  }
  Print(format, table);
  return refused.empty() ? kExitOk : kExitError;
}

using MovesUnderWay = std::map<PartitionName, client::MoveUnderWay>;

// The topics of `moves`, with the moving partitions alone; none if nobody tells.
std::vector<client::TopicInfo> DescribeMoving(Cluster& cluster, const MovesUnderWay& moves) {
  std::set<std::string> names;
  for (const auto& [name, move] : moves) names.insert(name.first);
  auto info = cluster.Describe(std::vector<std::string>(names.begin(), names.end()));
  if (!info) return {};
  for (auto& topic : info->topics) {
    std::erase_if(topic.partitions,
                  [&](const auto& each) { return !moves.contains({topic.name, each.index}); });
    // Metadata leaves out the replica that the balancer adds.
    for (auto& each : topic.partitions) each.replicas = moves.at({topic.name, each.index}).replicas;
  }
  return std::move(info->topics);
}

// What the new replicas have less than the largest; none: no former replica tells its size.
std::optional<std::int64_t> BytesLeft(const client::MoveUnderWay& move,
                                      const client::PartitionSurvey& sizes) {
  std::int64_t whole = -1;
  for (const auto& [broker, bytes] : sizes.bytes) {
    if (std::ranges::count(move.adding, broker) == 0) whole = std::max(whole, bytes);
  }
  if (whole < 0) return std::nullopt;
  std::int64_t out = 0;
  for (const auto broker : move.adding) {
    const auto has = sizes.bytes.find(broker);
    out += has == sizes.bytes.end() ? whole : std::max<std::int64_t>(0, whole - has->second);
  }
  return out;
}

class MoveProgress {
 public:
  MoveProgress(Cluster& cluster, std::size_t moves) : cluster_(cluster), moves_(moves) {
    partitions_.Note(static_cast<std::int64_t>(moves), client::Now());
  }
  ~MoveProgress() { progress_.Finish(); }

  void Update(const MovesUnderWay& left) {
    // The first look is the start of the pace.
    const bool shows = progress_.due() || left.empty();
    if (std::exchange(measured_, true) && !shows) return;
    Measure(left);
    if (!shows) return;
    std::vector<Fact> facts{{"to move", std::to_string(left.size())},
                            {"moved", std::to_string(moves_ - left.size())},
                            {"bytes_moved", std::to_string(bytes_.done())},
                            {"bytes_left", std::to_string(bytes_left_)},
                            {"mb_per_second", Decimal(bytes_.PerSecond() / 1e6)}};
    const Pace& pace = bytes_left_ > 0 ? bytes_ : partitions_;
    pace.AddTimeLeft(facts);
    progress_.Show(facts, pace);
  }
  Progress& line() { return progress_; }

 private:
  void Measure(const MovesUnderWay& left) {
    const auto topics = DescribeMoving(cluster_, left);
    TellLeaderless(topics);
    auto sizes = client::SurveySizes(cluster_, topics);
    bytes_left_ = 0;
    for (const auto& [name, move] : left) {
      std::int64_t& last = last_told_[name];
      last = BytesLeft(move, sizes[name]).value_or(last);
      bytes_left_ += last;
    }
    bytes_.Note(bytes_left_, client::Now());
    partitions_.Note(std::ssize(left), client::Now());
  }

  // A move waits for as long as its partition has no leader: that may be for good.
  void TellLeaderless(const std::vector<client::TopicInfo>& topics) {
    for (const auto& topic : topics) {
      const auto found = std::ranges::find(topic.partitions, -1, &client::PartitionInfo::leader);
      if (found == topic.partitions.end()) continue;
      return leaderless_({ErrorCode::kUnavailable,
                          "the partition has no leader, and will move once it has one: see "
                          "`kronika cluster health`",
                          fmt::format("{}-{}", topic.name, found->index)});
    }
  }

  Cluster& cluster_;
  const std::size_t moves_;
  Progress progress_;
  WaitNotice leaderless_{progress_};
  Pace bytes_;
  Pace partitions_;
  std::map<PartitionName, std::int64_t> last_told_;  // bytes left
  std::int64_t bytes_left_ = 0;
  bool measured_ = false;
};

// Until none of `awaited` is under way. The error is that of a cluster that does not answer.
Status AwaitMoves(Cluster& cluster, const std::set<PartitionName>& awaited) {
  MoveProgress progress(cluster, awaited.size());
  WaitNotice silent(progress.line());
  client::Moment give_up = client::Now() + PatienceOf(cluster.options());
  for (;; client::Pause(kMovePoll)) {
    auto left = client::ListMoves(cluster);
    if (client::IsDenied(left) || (!left && client::Now() >= give_up))
      return std::unexpected(left.error());
    if (!left) {
      silent(left.error());
      continue;
    }
    std::erase_if(*left, [&](const auto& each) { return !awaited.contains(each.first); });
    progress.Update(*left);
    if (left->empty()) return {};
    give_up = client::Now() + PatienceOf(cluster.options());
  }
}

// Another move, or a cancellation, may have come in between.
Status CheckPlaces(Cluster& cluster, const MovePlan& plan, Outcomes& wrong) {
  std::set<std::string> names;
  for (const auto& move : plan.moves) names.insert(move.partition.first);
  KRONIKA_ASSIGN(auto info, cluster.Describe(std::vector<std::string>(names.begin(), names.end())));
  for (const auto& move : plan.moves) {
    if (!move.replicas || wrong.contains(move.partition)) continue;
    const auto topic =
        std::ranges::find(info.topics, move.partition.first, &client::TopicInfo::name);
    const auto* found = topic == info.topics.end() ? nullptr : topic->Find(move.partition.second);
    if (!found) {
      wrong[move.partition] = "the partition no longer exists";
    } else if (found->replicas != *move.replicas) {
      wrong[move.partition] = "its replicas are on " + JoinNumbers(found->replicas) +
                              ": another reassignment replaced this one";
    }
  }
  return {};
}

// What people notice only when a broker fails.
void TellFewerReplicas(const MovePlan& plan) {
  for (const auto& move : plan.moves) {
    const std::size_t before = plan.from.at(move.partition).size();
    const std::size_t after = move.replicas ? move.replicas->size() : before;
    if (after >= before || after > 2) continue;
    std::fprintf(stderr,
                 "kronika: note: the replication factor of %s-%d drops from %zu to %zu: %s\n",
                 move.partition.first.c_str(), move.partition.second, before, after,
                 after == 1 ? "its records are lost if that one disk fails"
                            : "it cannot be written while either broker is offline");
    return;  // the others of the command are alike
  }
}

int RunMoves(Cluster& cluster, const Arguments& arguments, Format format, const MovePlan& plan) {
  auto refused = client::MovePartitions(cluster, plan.moves);
  if (!refused) return OperationError(refused.error());
  TellFewerReplicas(plan);
  const bool back = arguments.Has("--cancel");
  if (!arguments.Has("--wait"))
    return PrintOutcomes(format, plan, *refused, back ? "going back" : "moving");
  std::set<PartitionName> started;
  for (const auto& move : plan.moves) {
    if (!refused->contains(move.partition)) started.insert(move.partition);
  }
  if (auto waited = AwaitMoves(cluster, started); !waited) return OperationError(waited.error());
  if (auto checked = CheckPlaces(cluster, plan, *refused); !checked)
    return OperationError(checked.error());
  return PrintOutcomes(format, plan, *refused, back ? "back" : "moved");
}

int MoveCommand(const Arguments& arguments, Cluster& cluster, Format format) {
  const auto choices = ReadChoices(arguments, "PARTITION");
  if (!choices) return UsageError(choices.error());
  std::vector<std::int32_t> to;
  if (arguments.Has("--cancel") == arguments.Has("--to")) {
    return UsageError(
        {ErrorCode::kInvalidArgument, "either --to BROKER,... or --cancel is required"});
  }
  if (arguments.Has("--to")) {
    auto brokers = ParseNumbers(arguments.Text("--to"));
    if (!brokers) return UsageError({brokers.error().code, brokers.error().text, "--to"});
    to = std::move(*brokers);
  }
  if (auto there = CheckBrokers(cluster, to); !there) return OperationError(there.error());
  const auto plan = PlanMoves(cluster, *choices, to);
  if (!plan) return OperationError(plan.error());
  if (arguments.Has("--dry-run")) return PrintOutcomes(format, *plan, {}, "not changed");
  return RunMoves(cluster, arguments, format, *plan);
}

int ListCommand(const Arguments& arguments, Cluster& cluster, Format format) {
  auto moves = client::ListMoves(cluster);
  while (arguments.Has("--wait") && moves && !moves->empty()) {
    std::set<PartitionName> names;
    for (const auto& [name, move] : *moves) names.insert(name);
    if (auto waited = AwaitMoves(cluster, names); !waited) return OperationError(waited.error());
    moves = client::ListMoves(cluster);
  }
  if (!moves) return OperationError(moves.error());
  if (moves->empty() && ForPeople(format)) {
    PrintLine("no partition is moving");
    return kExitOk;
  }
  Table table({{"TOPIC", "topic"},
               {"PARTITION", "partition", CellKind::kNumber},
               {"REPLICAS", "replicas", CellKind::kNumbers},
               {"ADDING", "adding", CellKind::kNumbers},
               {"REMOVING", "removing", CellKind::kNumbers},
               {"LEFT", "bytes_left", CellKind::kBytes}});
  auto sizes = client::SurveySizes(cluster, DescribeMoving(cluster, *moves));
  for (const auto& [name, move] : *moves) {
    const auto left = BytesLeft(move, sizes[name]);
    table.Add({name.first, std::to_string(name.second), JoinNumbers(move.replicas),
               JoinNumbers(move.adding), JoinNumbers(move.removing),
               left ? std::to_string(*left) : ""});
  }
  Print(format, table);
  return kExitOk;
}

}  // namespace

CommandList PartitionCommands() {
  return {
      {.noun = "partition",
       .verb = "move",
       .help = "Reassign partitions to other brokers, or cancel a reassignment",
       .options = WithClientOptions(
           {{.name = "PARTITION",
             .help = "TOPIC:P,... or TOPIC for all of its partitions; repeatable",
             .required = true,
             .repeated = true},
            {.name = "--to",
             .value = "BROKER,...",
             .help = "Target brokers. The first is the preferred leader; for a whole topic, the "
                     "order rotates across partitions"},
            {.name = "--cancel",
             .help = "Cancel the reassignment and return to the original replicas"},
            {.name = "--wait", .help = "Wait for completion, showing progress and time remaining"},
            kDryRunOption}),
       .run = &WithCluster<MoveCommand>},
      {.noun = "partition",
       .verb = "moves",
       .help = "List partition reassignments in progress",
       .options = WithClientOptions(
           {{.name = "--wait",
             .help = "Wait until all reassignments complete, showing progress and time remaining"},
            kWatchOption}),
       .run = &Watched<ListCommand>}};
}

}  // namespace kronika::cmd
