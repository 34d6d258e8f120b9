// See health.h.
#include "services/health/health.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/plural.h"
#include "base/text/amounts.h"

namespace kronika::health {
namespace {

using Numbers = std::vector<std::int32_t>;

std::set<std::int32_t> MissingOf(const HealthView& view) {
  std::set<std::int32_t> named, out = view.silent;
  out.insert(view.away.begin(), view.away.end());
  out.insert(view.held.begin(), view.held.end());
  for (const auto& broker : view.info.brokers) named.insert(broker.id);
  for (const auto& topic : view.info.topics) {
    for (const auto& partition : topic.partitions) {
      for (const auto replica : partition.replicas) {
        if (!named.contains(replica)) out.insert(replica);
      }
    }
  }
  return out;
}

void AddText(PartitionProblem& problem, const std::string& text) {
  if (!problem.text.empty()) problem.text += "; ";
  problem.text += text;
}

constexpr std::size_t kReplicasToSurvive = 3;  // the loss of one broker

// Of the partition that has the fewest; 0 if none is told.
std::size_t FewestReplicas(const client::TopicInfo& topic) {
  const auto count = [](const client::PartitionInfo& each) { return each.replicas.size(); };
  const auto fewest = std::ranges::min_element(topic.partitions, {}, count);
  return fewest == topic.partitions.end() ? 0 : count(*fewest);
}

bool HasFewReplicas(const client::ClusterInfo& info, const client::TopicInfo& topic) {
  return info.brokers.size() >= kReplicasToSurvive && !topic.partitions.empty() &&
         FewestReplicas(topic) < kReplicasToSurvive;
}

// The topic's present brokers first, so that little is copied.
std::string MoveAdvice(const client::ClusterInfo& info, const client::TopicInfo& topic) {
  Numbers brokers = topic.partitions.front().replicas;
  for (const auto& broker : info.brokers) {
    if (brokers.size() < kReplicasToSurvive && std::ranges::count(brokers, broker.id) == 0)
      brokers.push_back(broker.id);
  }
  return "`kronika partition move " + topic.name + " --to " + JoinNumbers(brokers) + "`";
}

std::string HeldAdvice(std::int32_t broker) {
  return "broker " + std::to_string(broker) +
         " is quarantined: the cluster has admitted a stale copy of a data directory, and this "
         "broker may be the only one with records that were acknowledged. Keep its directory. "
         "Either stop the others and run `kronika cluster recover` from it, or stop it, save its "
         "records with `kronika dump log`, and replace it";
}

std::string OfflineDirAdvice(std::int32_t broker, const client::DataDirs& dirs, std::size_t lost) {
  std::vector<std::string_view> paths;
  for (const client::DataDir& dir : dirs) {
    if (!dir.is_online) paths.push_back(dir.path);
  }
  return fmt::format(
      "broker {0} has {1} in offline data {2} {3}: mount or replace the disk; `kronika broker dirs "
      "{0}` shows the cause",
      broker, Plural(lost, "replica"), paths.size() == 1 ? "directory" : "directories",
      fmt::join(paths, ", "));
}

// Leaders send side by side, so the slowest one tells the time.
std::vector<CatchUp> SumByBroker(std::vector<CatchUp> told) {
  std::ranges::sort(told, {}, &CatchUp::broker);
  std::vector<CatchUp> out;
  for (const CatchUp& each : told) {
    if (out.empty() || out.back().broker != each.broker)
      out.push_back({.broker = each.broker, .seconds_left = 0});
    CatchUp& sum = out.back();
    sum.partitions += each.partitions;
    sum.bytes_left += each.bytes_left;
    const bool known = sum.seconds_left >= 0 && each.seconds_left >= 0;
    sum.seconds_left = known ? std::max(sum.seconds_left, each.seconds_left) : -1;
  }
  return out;
}

class Judgement {
 public:
  explicit Judgement(const HealthView& view) : view_(view), missing_(MissingOf(view)) {}

  Health Make() {
    for (const auto& topic : view_.info.topics) {
      for (const auto& partition : topic.partitions) Look(topic.name, partition);
    }
    Health out{.missing = {missing_.begin(), missing_.end()},
               .short_of_disk = {view_.short_of_disk.begin(), view_.short_of_disk.end()},
               .partitions = std::move(problems_),
               .catching_up = SumByBroker(view_.catch_ups),
               .warnings = view_.warnings,
               .hanging = view_.hanging,
               .dir_faults = DirFaults()};
    AddReasons(out);
    return out;
  }

 private:
  enum class DirState : std::uint8_t { kWorking, kLow, kOffline };

  // An offline directory lists nothing, so its replicas are those that no other directory has.
  DirState StateOfDir(std::int32_t broker, const client::PartitionName& partition) const {
    const auto dirs = view_.impaired.find(broker);
    if (dirs == view_.impaired.end() || view_.without_lists.contains(broker))
      return DirState::kWorking;
    if (const auto* dir = client::FindCurrentDir(dirs->second, partition))
      return dir->is_low() ? DirState::kLow : DirState::kWorking;
    return std::ranges::all_of(dirs->second, &client::DataDir::is_online) ? DirState::kWorking
                                                                          : DirState::kOffline;
  }

  // An offline directory whose replicas were all rebuilt is left to the broker's warning.
  std::vector<std::string> DirFaults() const {
    std::vector<std::string> out;
    for (const auto& [broker, dirs] : view_.impaired) {
      const auto lost = in_offline_dirs_.find(broker);
      if (lost != in_offline_dirs_.end())
        out.push_back(OfflineDirAdvice(broker, dirs, lost->second));
      if (view_.short_of_disk.contains(broker)) continue;
      const auto cause = view_.shortages.find(broker);
      for (const client::DataDir& dir : dirs) {
        const bool is_unused =
            &dir != &dirs.front() && dir.replicas.empty() && !view_.without_lists.contains(broker);
        if (!dir.is_low() || is_unused) continue;
        out.push_back(fmt::format(
            "broker {} rejects writes to the replicas in data directory {}{}", broker, dir.path,
            cause != view_.shortages.end()
                ? ": " + cause->second
                : ", which is low on disk space: free space on it, or move replicas to the "
                  "broker's other directories"));
      }
    }
    return out;
  }

  void Look(const std::string& topic, const client::PartitionInfo& partition) {
    PartitionProblem problem{.topic = topic, .partition = partition.index};
    Numbers in_sync, offline, short_of_disk;
    std::size_t full = 0;     // takes nothing of its leader any more
    std::size_t damaged = 0;  // out of sync on a broker that has damaged replicas
    for (const auto replica : partition.replicas) {
      const DirState dir = StateOfDir(replica, {topic, partition.index});
      if (dir == DirState::kOffline) ++in_offline_dirs_[replica];
      // Metadata lists a corrupt replica as offline, too, but that needs other advice.
      const bool out =
          missing_.contains(replica) || dir == DirState::kOffline ||
          (std::ranges::contains(partition.offline, replica) && !view_.damaged.contains(replica));
      if (out) {
        offline.push_back(replica);
        continue;
      }
      const bool is_short = view_.short_of_disk.contains(replica) || dir == DirState::kLow;
      if (is_short) short_of_disk.push_back(replica);
      if (std::ranges::find(partition.in_sync, replica) != partition.in_sync.end()) {
        in_sync.push_back(replica);
        continue;
      }
      problem.behind.push_back(replica);
      if (is_short) {
        ++full;
      } else if (view_.damaged.contains(replica)) {
        ++damaged;
      }
    }
    LookAtLeader(partition,
                 {.in_sync = in_sync.size(),
                  .offline = offline.size(),
                  .full = full,
                  .damaged = damaged,
                  .leader_is_offline = std::ranges::contains(offline, partition.leader),
                  .leader_is_short = std::ranges::contains(short_of_disk, partition.leader)},
                 problem);
    problem.cause = problem.text;
    problem.offline = offline;
    problem.short_of_disk = short_of_disk;
    problem.in_sync = in_sync.size() == partition.replicas.size();
    if (!problem.in_sync) {
      AddText(problem, "in sync " + (in_sync.empty() ? "none" : JoinNumbers(in_sync)) + " of " +
                           JoinNumbers(partition.replicas));
    }
    if (!offline.empty()) AddText(problem, "offline " + JoinNumbers(offline));
    if (!short_of_disk.empty()) AddText(problem, "short of disk " + JoinNumbers(short_of_disk));
    if (!problem.text.empty()) problems_.push_back(std::move(problem));
  }

  struct Replicas {
    std::size_t in_sync = 0;
    std::size_t offline = 0;
    std::size_t full = 0;
    std::size_t damaged = 0;
    bool leader_is_offline = false;
    bool leader_is_short = false;
  };
  void LookAtLeader(const client::PartitionInfo& partition, Replicas replicas,
                    PartitionProblem& problem) {
    const auto wanted = view_.min_in_sync.find(problem.topic);
    // Without one nothing is committed, whatever min.insync.replicas says.
    const bool majority =
        partition.replicas.empty() || 2 * replicas.offline < partition.replicas.size();
    const std::string also = majority ? "" : "; no quorum of its replicas is online";
    const bool commits = partition.replicas.empty() ||
                         2 * (replicas.offline + replicas.full) < partition.replicas.size();
    if (partition.leader < 0) {
      const bool all_there = replicas.offline == 0 && !partition.replicas.empty();
      AddText(
          problem,
          "cannot be written: no leader" + also +
              (all_there ? ", although its brokers respond; if this persists, a majority of its "
                           "replicas are corrupt (see the broker logs) or were lost with a disk"
                         : ""));
    } else if (missing_.contains(partition.leader)) {
      AddText(problem, "cannot be written: its leader, broker " + std::to_string(partition.leader) +
                           ", does not respond" + also);
    } else if (!majority) {
      AddText(problem, "cannot be written: no quorum of its replicas is online");
    } else if (replicas.leader_is_offline) {
      AddText(problem, "cannot be written: the replica of its leader, broker " +
                           std::to_string(partition.leader) + ", is offline");
    } else if (replicas.leader_is_short) {
      AddText(problem, "cannot be written: its leader, broker " + std::to_string(partition.leader) +
                           ", is low on disk space");
    } else if (!commits) {
      AddText(problem, "cannot be written: " + std::to_string(replicas.full) + " of " +
                           std::to_string(partition.replicas.size()) +
                           " replicas are low on disk space, so no write can commit");
    } else if (replicas.damaged > 0 && 2 * replicas.in_sync <= partition.replicas.size()) {
      AddText(problem,
              "cannot be written: too few of its replicas are intact; if this persists, run "
              "`kronika cluster recover --dry-run`");
    } else if (wanted != view_.min_in_sync.end() &&
               std::cmp_less(replicas.in_sync, wanted->second)) {
      AddText(problem, "cannot be written with acks=all: min.insync.replicas is " +
                           std::to_string(wanted->second));
    } else {
      return;
    }
    problem.writable = false;
  }

  void AddReasons(Health& out) const {
    if (view_.info.controller < 0) out.reasons.emplace_back("no controller");
    for (const auto broker : out.missing) {
      if (view_.held.contains(broker)) {
        out.reasons.push_back(HeldAdvice(broker));
        continue;
      }
      const bool named = view_.silent.contains(broker);
      out.reasons.push_back("broker " + std::to_string(broker) +
                            (named ? " does not respond" : " is missing"));
    }
    for (const auto broker : out.short_of_disk) {
      // Only the broker knows that it lacks inodes or quota.
      const auto cause = view_.shortages.find(broker);
      out.reasons.push_back(cause != view_.shortages.end() ? cause->second : DiskAdvice(broker));
    }
    out.reasons.insert(out.reasons.end(), out.dir_faults.begin(), out.dir_faults.end());
    for (const auto broker : view_.awaiting_vote) {
      out.reasons.push_back("broker " + std::to_string(broker) +
                            " was replaced and does not vote in the metadata quorum yet; keep the "
                            "other brokers running");
    }
    for (const auto& [broker, count] : view_.differing) {
      out.reasons.push_back("broker " + std::to_string(broker) + " has " +
                            Plural(count, "replica") +
                            (count == 1 ? " that differs" : " that differ") +
                            " from another broker's; run `kronika cluster check` for details");
    }
    for (const auto& [broker, count] : view_.damaged) {
      out.reasons.push_back("broker " + std::to_string(broker) + " has " +
                            Plural(count, "corrupt replica") +
                            ", not repaired yet; run `kronika cluster check` for details");
    }
    out.reasons.insert(out.reasons.end(), view_.faults.begin(), view_.faults.end());
    const std::size_t there = view_.info.brokers.size() - view_.silent.size();
    if (there < view_.brokers_expected) {
      out.reasons.push_back(std::to_string(there) + " of " +
                            std::to_string(view_.brokers_expected) + " brokers are online");
    }
    const auto unwritable = static_cast<std::size_t>(
        std::ranges::count(out.partitions, false, &PartitionProblem::writable));
    if (unwritable > 0)
      out.reasons.push_back(Plural(unwritable, "partition") + " cannot be written");
    const auto others = static_cast<std::size_t>(std::ranges::count_if(
        out.partitions, [](const auto& each) { return each.writable && !each.in_sync; }));
    if (others > 0) {
      out.reasons.push_back(Plural(others, unwritable > 0 ? "more partition" : "partition") +
                            " with replicas that are not in sync");
    }
  }

  const HealthView& view_;
  const std::set<std::int32_t> missing_;
  std::vector<PartitionProblem> problems_;
  std::map<std::int32_t, std::size_t> in_offline_dirs_;  // replicas, by broker
};

}  // namespace

Health Judge(const HealthView& view) {
  return Judgement(view).Make();
}

broker::api::ClusterHealth ReportOf(Health health, std::int32_t controller) {
  broker::api::ClusterHealth out{.is_healthy = health.reasons.empty(),
                                 .reasons = std::move(health.reasons),
                                 .controller = controller,
                                 .brokers_missing = std::move(health.missing),
                                 .brokers_short_of_disk = std::move(health.short_of_disk),
                                 .catching_up = std::move(health.catching_up),
                                 .warnings = std::move(health.warnings)};
  for (PartitionProblem& each : health.partitions)
    out.partitions.push_back({std::move(each.topic), each.partition, std::move(each.text)});
  return out;
}

std::vector<std::string> Warnings(const WarningView& view) {
  std::vector<std::string> out;
  for (const auto& topic : view.info.topics) {
    const std::size_t replicas = FewestReplicas(topic);
    const std::string has = "topic " + topic.name + " has " + Plural(replicas, "replica");
    const bool by_default = !topic.internal && view.default_replicas.contains(topic.name);
    // Whoever chooses two replicas expects them to survive a failure, as they do in Kafka.
    if ((topic.internal || by_default || replicas == 2) && HasFewReplicas(view.info, topic)) {
      out.push_back(has + (by_default ? " by default" : "") +
                    ", so the loss of one broker makes it unavailable; " +
                    MoveAdvice(view.info, topic) + " gives it three replicas");
    }
    if (view.restores.contains(topic.name)) {
      out.push_back("topic " + topic.name +
                    " rejects writes until its restore or import is complete; if that has stopped, "
                    "run it again, or `kronika topic delete " +
                    topic.name + " --now`");
    }
    const auto wanted = view.min_in_sync.find(topic.name);
    if (replicas == 0 || wanted == view.min_in_sync.end()) continue;
    if (std::cmp_less_equal(wanted->second, replicas)) continue;
    out.push_back(has + " and min.insync.replicas=" + std::to_string(wanted->second) +
                  ", so it rejects writes with acks=all; give it more replicas, or run `kronika "
                  "topic alter " +
                  topic.name + " -c min.insync.replicas=" + std::to_string(replicas) + "`");
  }
  return out;
}

std::vector<std::string> TopicsWithFewReplicas(const client::ClusterInfo& info) {
  std::vector<std::string> out;
  for (const auto& topic : info.topics) {
    if (HasFewReplicas(info, topic)) out.push_back(topic.name);
  }
  return out;
}

std::string FirstLineOf(const Health& health) {
  const std::string verdict = health.reasons.empty() ? "healthy" : "unhealthy";
  return health.warnings.empty() ? verdict
                                 : verdict + ", " + Plural(health.warnings.size(), "warning");
}

std::string DescribeCatchUp(const CatchUp& catch_up) {
  const std::string out = "broker " + std::to_string(catch_up.broker) + " is catching up: " +
                          Plural(static_cast<std::size_t>(catch_up.partitions), "partition");
  const std::string bytes = WithUnit(std::to_string(catch_up.bytes_left));
  if (catch_up.seconds_left >= 0)
    return out + ", " + bytes + " and about " + RoundedTime(catch_up.seconds_left) + " left";
  if (catch_up.bytes_left == 0) return out + " left";
  return out + " and " + bytes +
         " left; no time estimate yet, or producers write faster than it replicates";
}

std::string DiskAdvice(std::int32_t broker) {
  return "broker " + std::to_string(broker) +
         " is low on disk space and rejects writes: free disk space on it, or lower its "
         "disk_reserve_bytes in the node configuration file and restart it";
}

std::vector<std::string> MissingAdvice(const Health& health) {
  std::vector<std::string> out;
  Numbers stopped;
  for (const auto broker : health.missing) {
    const auto hang = health.hanging.find(broker);
    hang == health.hanging.end() ? stopped.push_back(broker) : out.push_back(hang->second);
  }
  if (stopped.empty()) return out;
  const bool one = stopped.size() == 1;
  out.push_back(std::string(one ? "broker " : "brokers ") + JoinNumbers(stopped) +
                (one ? " does" : " do") + " not respond: start " + (one ? "it" : "them") +
                " again, then check with `kronika cluster health`");
  return out;
}

std::vector<std::string> TopicsInDoubt(const HealthView& view) {
  std::set<std::string> out;
  for (const auto& problem : Judge(view).partitions) out.insert(problem.topic);
  return {out.begin(), out.end()};
}

}  // namespace kronika::health
