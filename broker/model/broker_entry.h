// BrokerEntry: one line of `kronika broker list`: what the cluster has decided and heard of a
// broker. A plain value.
#pragma once

#include <cstddef>
#include <string>

#include "base/ids.h"

namespace kronika::broker::admin {

struct BrokerEntry {
  BrokerId id = kNoBroker;
  std::string address;  // for clients; empty: it never registered
  std::string state;    // "joining", "serving", "drained", "leaving", "gone"
  bool alive = false;
  bool votes = false;        // on the metadata
  std::size_t replicas = 0;  // of partitions
  std::size_t leads = 0;     // partitions
  Uuid directory;
  std::string rack;
};

}  // namespace kronika::broker::admin
