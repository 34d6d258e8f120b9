// Health: the faults of a cluster, as a pure function of its metadata and of which brokers answer.
// A broker that was just killed is still named, leads and counts as in sync until the others have
// noticed; that it does not answer counts here at once.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/api/health.h"
#include "client/admin/data_dirs.h"
#include "client/net/cluster.h"

namespace kronika::health {

// A broker that is sent what it missed from the segments of leaders.
using CatchUp = broker::api::BrokerCatchingUp;

struct HealthView {
  client::ClusterInfo info;
  std::set<std::int32_t> away;           // brokers of the cluster that it does not hear of
  std::set<std::int32_t> silent;         // brokers that the cluster names and that do not answer
  std::set<std::int32_t> short_of_disk;  // brokers without room in any data directory
  std::map<std::string, std::int32_t> min_in_sync;  // by topic, where it is known
  std::size_t brokers_expected = 0;
  std::optional<Error> denied = {};     // a refusal that leaves the view incomplete
  std::set<std::int32_t> held = {};     // brokers with another history than the cluster
  std::vector<CatchUp> catch_ups = {};  // as each leader tells of its own partitions
  // By broker, how many of its replicas; none that has 0.
  std::map<std::int32_t, std::size_t> differing = {};
  std::map<std::int32_t, std::size_t> damaged = {};
  std::vector<std::string> warnings = {};     // as the brokers report them
  std::set<std::int32_t> awaiting_vote = {};  // replaced brokers that are not yet voters again
  // By broker, the warning that explains why its disk hangs, or what its disk lacks.
  std::map<std::int32_t, std::string> hanging = {};
  std::map<std::int32_t, std::string> shortages = {};
  // The directories of the brokers of which one is offline, or only some are low on space.
  std::map<std::int32_t, client::DataDirs> impaired = {};
  // Those brokers that did not list their replicas: no partition is blamed on their directories.
  std::set<std::int32_t> without_lists = {};
  std::vector<std::string> faults = {};  // the brokers' warnings of lost objects or stopped writes
};

struct PartitionProblem {
  std::string topic;
  std::int32_t partition = 0;
  bool writable = true;  // with acks=all
  bool in_sync = true;   // all of its replicas
  std::string text;
  // The parts of `text`, by which equal problems are grouped.
  std::string cause = {};  // why it is not writable
  std::vector<std::int32_t> offline = {};
  std::vector<std::int32_t> behind = {};  // online, but not in sync
  std::vector<std::int32_t> short_of_disk = {};
};

struct Health {
  std::vector<std::string> reasons;   // a line each; none: healthy
  std::vector<std::int32_t> missing;  // brokers that do not answer, or hold replicas and are gone
  std::vector<std::int32_t> short_of_disk;
  std::vector<PartitionProblem> partitions;
  std::vector<CatchUp> catching_up = {};             // by broker; no fault by itself
  std::vector<std::string> warnings = {};            // the brokers'; they make no cluster unhealthy
  std::map<std::int32_t, std::string> hanging = {};  // as in HealthView
  std::vector<std::string> dir_faults = {};  // those of `reasons` that name a data directory
};

Health Judge(const HealthView& view);
broker::api::ClusterHealth ReportOf(Health health, std::int32_t controller);

// What is well now, and was hardly meant to be as it is. It makes no cluster unhealthy.
struct WarningView {
  const client::ClusterInfo& info;
  std::set<std::string> default_replicas = {};           // topics for which nobody chose the number
  std::map<std::string, std::int32_t> min_in_sync = {};  // by topic, where it is known
  std::map<std::string, std::string> restores = {};      // kronika.restore, by topic
};
// A line each, with the way out.
std::vector<std::string> Warnings(const WarningView& view);
// Topics that one lost broker would stop, if the cluster has enough brokers to change that.
std::vector<std::string> TopicsWithFewReplicas(const client::ClusterInfo& info);

// "healthy", "unhealthy, 2 warnings".
std::string FirstLineOf(const Health& health);
// "broker 3 is catching up: 6 partitions, 1.5GiB and about 20 s left".
std::string DescribeCatchUp(const CatchUp& catch_up);
// "broker 2 is short of disk", with the way out.
std::string DiskAdvice(std::int32_t broker);
// What to do about the missing brokers, a line each. One whose disk hangs is running already.
std::vector<std::string> MissingAdvice(const Health& health);
// Topics that have a replica which is not in sync: only there the number that must be matters.
std::vector<std::string> TopicsInDoubt(const HealthView& view);

}  // namespace kronika::health
