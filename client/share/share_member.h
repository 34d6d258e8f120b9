// ShareMember: one member of a share group. It joins, tells that it lives, learns its partitions,
// and leaves.
//
// One thread at a time; blocking, and nothing happens between calls. A member that the group has
// dropped joins again under its id. Source: KIP-932, "ShareGroupHeartbeat API".
#pragma once

#include <map>
#include <set>
#include <string>

#include "client/coordinator.h"

namespace kronika::client {

class ShareMember {
 public:
  ShareMember(Cluster& cluster, std::string group, std::string topic);

  // One attempt at a heartbeat, if one is due. After an error the assignment stays.
  Status Beat();
  // One attempt. Without it the group drops the member after its session timeout.
  Status Leave();

  const std::string& group() const { return coordinator_.group(); }
  const std::string& id() const { return id_; }
  std::set<std::int32_t> PartitionsOf(const Uuid& topic) const;

 private:
  Status Send(std::int32_t epoch);

  Coordinator coordinator_;
  const std::string topic_;
  const std::string id_;
  std::int32_t epoch_ = 0;
  bool answered_ = false;  // the last heartbeat, so the next may leave the subscription out
  Moment next_beat_{};
  std::map<Uuid, std::set<std::int32_t>> assignment_;
};

}  // namespace kronika::client
