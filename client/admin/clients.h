// The clients that are connected to a cluster, as Kronika's brokers list them.
//
// Blocking, through a Cluster that the caller owns.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "client/net/cluster.h"

namespace kronika::client {

// One connection, or the sum of several.
struct ConnectedClient {
  std::string user;  // without "User:"
  std::string client_id;
  std::string library;  // empty: the client did not name it
  std::string version;
  std::string address;  // with the port only for a single connection
  std::set<std::string> listeners = {};
  std::set<std::int32_t> brokers = {};
  std::int64_t connections = 0;
  std::int64_t connected_ms = 0;     // of the oldest connection
  std::int64_t idle_ms = INT64_MAX;  // since the last request
  std::int64_t requests = 0;
  std::int64_t errors = 0;
  double request_rate = 0;  // per second, as are the next three
  double error_rate = 0;
  double bytes_in_rate = 0;
  double bytes_out_rate = 0;
  std::string last_error =
      {};  // "Produce: NOT_ENOUGH_REPLICAS", on the connection with most errors
};

struct ClientQuery {
  std::vector<std::int32_t> brokers;
  bool each_connection = false;  // else those that differ only in broker and port are summed
  std::size_t connections_per_broker_max = SIZE_MAX;  // rounded up to a page
};

struct ClientList {
  std::vector<ConnectedClient> clients;  // by user, client id and address
  std::vector<Error> gaps;               // why a broker's connections are missing, or some of them
};

// kDenied: the caller may not describe the cluster.
Result<ClientList> ListClients(Cluster& cluster, const ClientQuery& query);

// Puts the busiest first: by "requests", "bytes-in", "bytes-out", "errors" or "connections". False:
// there is no such order.
bool SortClients(std::vector<ConnectedClient>& clients, std::string_view order);

}  // namespace kronika::client
