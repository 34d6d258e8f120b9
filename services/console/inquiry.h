// Inquiry: the Kafka client behind one request of the page.
//
// One thread of the console; blocking. Invariants:
// 1. A broker that fails is not asked again. The answer then has gaps, and a note says why.
// 2. No broker is asked after the deadline.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "broker/console/console_query.h"
#include "client/consumer_groups.h"
#include "metadata/acl/caller.h"
#include "services/console/schema_access.h"
#include "services/health/health.h"

namespace kronika::web {

using client::TopicPartition;
using ByPartition = std::map<TopicPartition, std::int64_t>;
using QueryKind = broker::ConsoleQuery::Kind;
using RowsByBroker = std::map<std::int32_t, broker::ConsoleRows>;

struct PartitionSizes {
  std::map<std::int32_t, ByPartition> by_broker;
  ByPartition largest;  // of each partition's replicas
  ByPartition remote;   // in the bucket; only of tiered partitions
};

template <class Map>
std::optional<typename Map::mapped_type> ValueAt(const Map& map,
                                                 const typename Map::key_type& key) {
  const auto found = map.find(key);
  return found == map.end() ? std::nullopt : std::optional(found->second);
}

// "where: text", for people.
std::string Sentence(const Error& error);
// As many as a cell of a table shows.
std::vector<std::string> FirstNames(const std::vector<TopicPartition>& partitions);

// Who sent the request. The brokers check its rights; the `sees_` flags only spare the
// audit log a denial at each refresh, and let the page say that something is left out.
struct Visitor {
  metadata::Caller caller;
  std::optional<std::string> why_no_changes;
  std::optional<std::string> why_no_schema_changes;
  client::Relay relay;
  bool relays_all = false;  // false: Kafka's requests go to the first listener, without a login
  bool sees_cluster = true;
  bool sees_all_topics = true;
  bool sees_offsets_topic = true;
  SchemaAccess schemas = {};
};

class Inquiry {
 public:
  Inquiry(std::vector<HostPort> brokers, client::Moment deadline, Visitor visitor,
          client::Milliseconds call_max);

  // Asks for the brokers and for these topics (none: all), which info() has from then on.
  Status Describe(const std::optional<std::vector<std::string>>& topics);
  Status DescribeBrokers() { return Describe(std::vector<std::string>{}); }
  // The same for one topic. kNotFound.
  Status DescribeTopic(const std::string& topic);
  const client::ClusterInfo& info() const { return info_; }
  std::optional<std::string> IdOf(const std::string& topic) const;
  // kNotFound unless info() has the topic with this id.
  Status RequireId(const std::string& topic, std::string_view id) const;
  std::int32_t LeaderOf(const TopicPartition& where) const;  // -1: it has none

  // What `kronika cluster health` says of the brokers and topics of info().
  health::Health Health();
  // As client::ListOffsets, but only of these partitions, and with one request to each leader.
  ByPartition Offsets(const std::set<TopicPartition>& partitions, std::int64_t timestamp);
  PartitionSizes Sizes(std::span<const client::TopicInfo> topics);
  // Asks each broker of info(), or only one. kDenied; other errors become notes.
  Result<RowsByBroker> Query(const broker::ConsoleQuery& query,
                             std::optional<std::int64_t> only = std::nullopt);

  // `call(connection)` returns a Result<T>. None: the broker did not answer.
  template <class T, class Call>
  std::optional<T> With(std::int32_t broker, Call call) {
    if (silent_.contains(broker) || OutOfTime()) return std::nullopt;
    const auto connection = cluster_.To(broker);
    Result<T> answer = connection ? call(**connection) : std::unexpected(connection.error());
    if (answer) return std::move(*answer);
    GiveUpOn(broker, answer.error());
    return std::nullopt;
  }
  template <class Request>
  auto Ask(std::int32_t broker, const Request& request) {
    return With<typename Request::Response>(broker, [&](client::Connection& connection) {
      return connection.Call(request, CallDeadline());
    });
  }

  const Visitor& visitor() const { return visitor_; }
  client::Cluster& cluster() { return cluster_; }
  client::Moment CallDeadline() const;
  bool OutOfTime();
  // Sorting asks the brokers about every row, not only one page. False, with a note: too many.
  bool MaySort(std::size_t rows);
  // The first few notes are kept.
  void Note(std::string text);
  const std::vector<std::string>& notes() const { return notes_; }

 private:
  void GiveUpOn(std::int32_t broker, const Error& why);

  const Visitor visitor_;
  client::Cluster cluster_;
  const client::Moment deadline_;
  client::ClusterInfo info_;
  std::set<std::int32_t> silent_;
  std::vector<std::string> notes_;
};

}  // namespace kronika::web
