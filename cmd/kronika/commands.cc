// The list of subcommands; see command.h.
#include "cmd/cli/command.h"
#include "cmd/kronika/cluster/broker_can_stop.h"
#include "cmd/kronika/storage/storage_check.h"
#include "cmd/kronika/storage/storage_owner.h"
#include "cmd/kronika/tools/kubernetes.h"

namespace kronika::cmd {

CommandList AllCommands() {
  CommandList all;
  for (auto* list :
       {&DevCommands,          &StartCommands,        &FormatCommands,      &CertCommands,
        &ConfigCommands,       &LiveConfigCommands,   &TopicCommands,       &TopicChangeCommands,
        &TopicTrimCommands,    &GroupCommands,        &GroupConfigCommands, &GroupReplayCommands,
        &TxnCommands,          &ClusterCommands,      &FoundingCommands,    &BalanceCommands,
        &CheckCommands,        &RecoverCommands,      &HoldCommands,        &PartitionCommands,
        &BrokerCommands,       &BrokerMemberCommands, &BrokerStateCommands, &BackupCommands,
        &StorageCheckCommands, &StorageOwnerCommands, &UserCommands,        &AclCommands,
        &RightsCommands,       &QuotaCommands,        &VerifyCommands,      &BenchCommands,
        &DumpCommands,         &ProfileCommands,      &CompletionCommands,  &LinkCommands,
        &CanStopCommands,      &KubernetesCommands,   &VersionCommands}) {
    for (auto& command : list()) all.push_back(std::move(command));
  }
  return all;
}

std::string HelpOfNoun(std::string_view noun) {
  static constexpr std::pair<std::string_view, std::string_view> kNouns[] = {
      {"cert", "Make and renew certificates of brokers and clients"},
      {"config", "Show and change configs of a running cluster; check node files"},
      {"topic", "Make, show, change and delete topics; write and read records"},
      {"group",
       "Show consumer and share groups and their lag; move their offsets; configure and delete "
       "them"},
      {"txn", "Show transactions; abort one that holds up consumers"},
      {"cluster", "Show the brokers; say whether all is well; upgrade; move leaders; recover"},
      {"partition", "Move partitions to other brokers"},
      {"broker", "Add, replace, drain and decommission brokers"},
      {"storage", "Check the bucket of tiered storage; show and settle who owns it"},
      {"user", "Make, list and delete users; change their passwords"},
      {"acl", "Say who may do what on topics, groups and the cluster"},
      {"rights", "Switch the ACLs off, to reporting or to enforcing"},
      {"quota", "Limit what users, client ids and addresses may use of each broker"},
      {"verify", "Write to a cluster, then prove from every replica that nothing was lost"},
      {"bench", "Measure how fast a cluster takes and gives records"},
      {"profile", "Keep the addresses of clusters under names"},
      {"dump", "Print and check what lies in a data directory, without a broker"}};
  for (const auto& [name, help] : kNouns) {
    if (name == noun) return std::string(help);
  }
  return {};
}

}  // namespace kronika::cmd
