// Keeps the containers that name one ZooKeeper from forming two clusters, by a claim in it.
//
// Each volume has a random *token*. Below the chroot, the brokers write these nodes:
//   /kronika/cluster             the claim: a token, and whether that cluster contains broker 1
//   /kronika/new/TOKEN,ID@HOST   a broker with an empty volume that asks for the claim
//   /kronika/running-ID          ephemeral: the token of the container that runs with this id
//
// Main thread, before other threads exist; blocks. Source: decision 0091.
// 1. A broker whose id does not prove that its cluster is the only one starts only with the claim.
// 2. On an empty volume, it takes the claim only after a delay in which no other broker appears,
//    and never if its id and host name imply a broker 1.
// 3. An empty volume that has met another broker records that, and never creates a cluster.
// 4. A running broker restores its nodes if they are lost, and stops if they are another's.
// 5. Broker 1 on an empty volume waits without limit for a ZooKeeper in another container.
#pragma once

#include <optional>
#include <string>

#include "cmd/kronika/image/settings.h"
#include "cmd/kronika/image/zookeeper_session.h"

namespace kronika::cmd::container {

class ZooKeeperClaim {
 public:
  ZooKeeperClaim(ZooKeeperUse use, std::string data_dir);

  // Returns once the broker may start, for which it may wait without limit; SIGTERM ends the
  // process meanwhile. kInvalidArgument: there is another broker, and the log has the advice.
  Status Acquire();
  // Starts a child process that carries out rule 4 for as long as this process exists.
  Status KeepWhileRunning();

 private:
  Status LoadToken();
  // One attempt. kAlreadyExists: there is another broker. kFenced: there may be one.
  Status Poll();
  Status Connect();
  Status TakeClaim();
  Status CheckNewCluster();
  Status CheckNoOtherBroker();
  Status TakeId();
  // The node's data, after creating it if it is missing.
  Result<std::string> CreateOrRead(const std::string& path, const std::string& data,
                                   ZnodeKind kind);
  std::string WithAdvice(std::string_view why) const;

  const ZooKeeperUse use_;
  const std::string data_dir_;
  const std::string chroot_;
  std::string token_;
  bool has_cluster_;
  const bool began_empty_;
  bool had_claim_ = false;
  std::string voters_;  // the list to advise
  std::optional<ZooKeeperSession> session_;
  std::optional<client::Moment> asked_at_;     // for the claim, since connecting
  std::optional<client::Moment> id_taken_at_;  // by another container, as seen since connecting
};

}  // namespace kronika::cmd::container
