// What kafka-consumer-groups.sh and kafka-share-groups.sh share. `kind` says which one runs.
//
// Blocking, through a Cluster that the caller owns. An error of BadInput() is printed with the
// tool's options; one with a Java exception (java_text.h) as Kafka's tool prints that.
#pragma once

#include <map>
#include <string>
#include <vector>
#include "client/consumer_groups.h"
#include "cmd/kafka_tools/tool.h"

namespace kronika::cmd {

using client::GroupKind;

// Those of --describe and --list.
UseCheck CheckViews(const Arguments& arguments);
// Of --delete-offsets and --dry-run, and what goes with neither --group nor --topic.
UseCheck CheckScope(const Arguments& arguments);

// Has `act` work on the cluster, and prints its error. Kafka's tools end with exit code 0 when the
// cluster refuses something, and scripts rely on that; a cluster that does not answer gives 1.
ToolEnd RunGroupTool(const Arguments& arguments, GroupKind kind,
                     Status (*act)(client::Cluster&, const Arguments&));

// The names in `text`, spelled as in `valid`. `complaint` has places for both.
Result<std::vector<std::string>> ParseNames(const std::string& text,
                                            const std::vector<std::string>& valid,
                                            std::string_view complaint);
// In the order of Kafka's tools.
Result<std::vector<client::ListedGroup>> ListGroupsOfKind(client::Cluster& cluster, GroupKind kind,
                                                          const client::GroupFilter& filter);
// Of --group or --all-groups; sorted, each once.
Result<std::vector<std::string>> ChosenGroups(client::Cluster& cluster, const Arguments& arguments,
                                              GroupKind kind);
// The same, described. A group that does not exist as `kind` is an error.
Result<std::vector<client::GroupInfo>> DescribeChosenGroups(client::Cluster& cluster,
                                                            const Arguments& arguments,
                                                            GroupKind kind);
// Of --topic; sorted, each once. A topic that does not exist has the one partition -1.
Result<std::vector<client::TopicPartition>> ChosenPartitions(client::Cluster& cluster,
                                                             const Arguments& arguments);

// Deletes `groups` but those with an objection, which is printed as their error.
Status DeleteChosenGroups(client::Cluster& cluster, const std::vector<std::string>& groups,
                          GroupKind kind, const std::map<std::string, std::string>& objections);
// At most one place to reset to, and at most one of --dry-run and --execute.
UseCheck CheckOneScenario(const Arguments& arguments);
// A share group with members is the error NON_EMPTY_GROUP.
Status ResetChosenGroups(client::Cluster& cluster, const Arguments& arguments, GroupKind kind);

Status DescribeConsumerGroups(client::Cluster& cluster, const Arguments& arguments);
Status DescribeShareGroups(client::Cluster& cluster, const Arguments& arguments);

// Cells of tables. "-" stands for a negative number.
std::string NumberOrDash(std::int64_t number);
// "a:0,1;b:2"
std::string AssignmentText(const std::vector<client::TopicPartition>& assigned);
// "host:9092  (1)"
std::string CoordinatorText(const client::Cluster& cluster, const client::GroupInfo& group);

}  // namespace kronika::cmd
