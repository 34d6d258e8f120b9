// See clients.h.
#include "client/admin/clients.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <tuple>

#include "proto/kafka/api_table.h"
#include "proto/kafka/describe_cluster.h"

namespace kronika::client {
namespace {

using ListedConnection = kafka::DescribeClusterResponse::Connection;

class ClientSums {
 public:
  explicit ClientSums(bool each_connection) : each_connection_(each_connection) {}

  void Add(std::int32_t broker, const ListedConnection& in) {
    const std::string user = in.principal.substr(in.principal.find(':') + 1);
    const std::string& address = each_connection_ ? in.address : in.host;
    const Key key{{user, in.client_id, address, in.software_name, in.software_version},
                  each_connection_ ? broker : -1};
    auto [at, is_new] = sums_.try_emplace(key);
    auto& [sum, most_errors] = at->second;
    if (is_new) sum = {user, in.client_id, in.software_name, in.software_version, address};
    sum.listeners.insert(in.listener);
    sum.brokers.insert(broker);
    ++sum.connections;
    sum.connected_ms = std::max(sum.connected_ms, in.connected_ms);
    sum.idle_ms = std::min(sum.idle_ms, in.idle_ms);
    sum.requests += in.requests;
    sum.errors += in.errors;
    sum.request_rate += in.request_rate;
    sum.error_rate += in.error_rate;
    sum.bytes_in_rate += in.bytes_in_rate;
    sum.bytes_out_rate += in.bytes_out_rate;
    if (in.errors <= most_errors) return;
    most_errors = in.errors;
    const kafka::ApiInfo* api = kafka::FindApi(in.last_error_api);
    sum.last_error =
        fmt::format("{}: {}", api ? std::string(api->name) : std::to_string(in.last_error_api),
                    kafka::Name(static_cast<kafka::KafkaError>(in.last_error_code)));
  }

  std::vector<ConnectedClient> Take() {
    std::vector<ConnectedClient> out;
    out.reserve(sums_.size());
    for (auto& [key, each] : sums_) out.push_back(std::move(each.first));
    return out;
  }

 private:
  using Key = std::pair<std::array<std::string, 5>, std::int32_t>;

  const bool each_connection_;
  // With the most errors of any of its connections.
  std::map<Key, std::pair<ConnectedClient, std::int64_t>> sums_;
};

Status ReadConnections(Cluster& cluster, std::int32_t broker, std::size_t count_max,
                       ClientSums& sums) {
  const std::string where = fmt::format("broker {}", broker);
  kafka::DescribeClusterRequest request;
  request.connections_from = 0;
  for (std::size_t count = 0; count < count_max;) {
    KRONIKA_ASSIGN(const auto page, cluster.CallAt(broker, request));
    KRONIKA_TRY(CheckPart(page, where));
    if (page.next_connections_from < 0) {
      return Fail(ErrorCode::kUnsupported, "it does not list its clients; only Kronika does",
                  where);
    }
    for (const ListedConnection& each : page.connections) sums.Add(broker, each);
    count += page.connections.size();
    if (page.next_connections_from <= request.connections_from) return {};
    request.connections_from = page.next_connections_from;
  }
  return Fail(ErrorCode::kBusy,
              fmt::format("only its first {} connections are included; use `kronika client list`",
                          count_max),
              where);
}

}  // namespace

Result<ClientList> ListClients(Cluster& cluster, const ClientQuery& query) {
  ClientSums sums(query.each_connection);
  ClientList out;
  for (const std::int32_t broker : query.brokers) {
    const Status read = ReadConnections(cluster, broker, query.connections_per_broker_max, sums);
    if (IsDenied(read)) return std::unexpected(read.error());
    if (!read) out.gaps.push_back(read.error());
  }
  out.clients = sums.Take();
  return out;
}

bool SortClients(std::vector<ConnectedClient>& clients, std::string_view order) {
  using Measure = double (*)(const ConnectedClient&);
  const std::map<std::string_view, Measure> measures = {
      {"requests", [](const ConnectedClient& c) { return c.request_rate; }},
      {"bytes-in", [](const ConnectedClient& c) { return c.bytes_in_rate; }},
      {"bytes-out", [](const ConnectedClient& c) { return c.bytes_out_rate; }},
      {"errors", [](const ConnectedClient& c) { return static_cast<double>(c.errors); }},
      {"connections", [](const ConnectedClient& c) { return static_cast<double>(c.connections); }}};
  const auto found = measures.find(order);
  if (found == measures.end()) return false;
  std::ranges::sort(clients, {}, [measure = found->second](const ConnectedClient& c) {
    return std::tuple(-measure(c), std::tie(c.user, c.client_id, c.address));
  });
  return true;
}

}  // namespace kronika::client
