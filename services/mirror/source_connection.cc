// See source_connection.h.
#include "services/mirror/source_connection.h"

#include <algorithm>
#include <utility>

#include "proto/kafka/list_offsets.h"
#include "proto/kafka/metadata.h"
#include "proto/kafka/offset_for_leader_epoch.h"
#include "services/mirror/source_profile.h"

namespace kronika::mirror {
namespace {

using kafka::KafkaError;

constexpr client::Milliseconds kSourceLookupTimeout{10'000};
constexpr client::Milliseconds kSourceFetchTimeout{30'000};
constexpr client::Milliseconds kSourceIdleMax{180'000};
constexpr std::int32_t kSourceThrottleMsMax = 60'000;
// A broker that is cut off from its cluster would give outdated metadata for ever.
constexpr client::Milliseconds kSourceMetadataBrokerTime{10'000};
constexpr kafka::VersionRange kSourceFetchVersions{11, 17};
constexpr std::int64_t kSourceEarliest = -2;
constexpr std::int64_t kSourceLatest = -1;

// Of queries, by topic and partition.
using QueryPositions = std::map<std::pair<std::string_view, std::int32_t>, std::size_t>;

QueryPositions PositionsOfQueries(const SourceConnection::Queries& queries) {
  QueryPositions out;
  for (std::size_t i = 0; i < queries.size(); ++i)
    out[{queries[i].topic, queries[i].partition}] = i;
  return out;
}

void TakeSourceTopic(const kafka::MetadataResponse::Topic& from, broker::MirrorSource::Topic& to) {
  to.error = from.error_code;
  to.id = from.topic_id;
  to.partitions.resize(from.partitions.size());
  for (const auto& each : from.partitions) {
    const auto number = static_cast<std::size_t>(each.partition_index);
    if (number < to.partitions.size()) to.partitions[number] = {each.leader_id, each.leader_epoch};
  }
}

}  // namespace

template <class Request>
Result<typename Request::Response> SourceConnection::Call(const Request& request,
                                                          kafka::VersionRange versions) {
  if (client::Now() < throttled_until_) client::Pause(client::Left(throttled_until_));
  const bool is_fetch = Request::kApiKey == kafka::ApiKey::kFetch;
  const auto deadline = client::Now() + (is_fetch ? kSourceFetchTimeout : kSourceLookupTimeout);
  auto response = connection_->Call(request, deadline, versions);
  if (response) {
    const std::int32_t pause_ms = std::clamp(response->throttle_time_ms, 0, kSourceThrottleMsMax);
    throttled_until_ = client::Now() + client::Milliseconds(pause_ms);
  } else {
    connection_.reset();
  }
  return response;
}

Status SourceConnection::Connect(const HostPort& address) {
  if (connection_ && connection_->address() == address && !connection_->IsStale(kSourceIdleMax))
    return {};
  connection_.reset();
  session_ = {};
  located_.clear();
  KRONIKA_ASSIGN(const auto options, read_options_());
  connected_at_ = client::Now();
  const client::Moment deadline = connected_at_ + options.metadata_timeout;
  auto opened = options.relay ? client::Connection::Through(options.relay, address, deadline)
                              : client::Connection::Open(address, deadline, options.security);
  if (!opened) return std::unexpected(std::move(opened).error());
  connection_.emplace(std::move(*opened));
  KRONIKA_TRY(ReadMetadata({}));
  return {};
}

Result<SourceConnection::Described> SourceConnection::ReadMetadata(
    const std::vector<std::string>& topics) {
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.emplace();
  Described out;
  std::map<std::string_view, std::size_t> positions;
  for (const std::string& name : topics) {
    request.topics->emplace_back().name = name;
    positions[name] = out.topics.size();
    out.topics.push_back({.name = name, .error = KafkaError::kUnknownTopicOrPartition});
  }
  KRONIKA_ASSIGN(const auto response, Call(request, {10, 12}));
  if (Status same = CheckSourceClusterId(response.cluster_id.value_or(""), link_); !same) {
    same.error().where = connection_->address().Describe();
    connection_.reset();
    return std::unexpected(std::move(same).error());
  }
  for (const auto& each : response.brokers)
    out.brokers[each.node_id] = {std::string(each.host), static_cast<std::uint16_t>(each.port)};
  for (const auto& topic : response.topics) {
    const auto position = positions.find(topic.name.value_or(""));
    if (position != positions.end()) TakeSourceTopic(topic, out.topics[position->second]);
  }
  return out;
}

Result<std::set<Uuid>> SourceConnection::ReadTopicIds(const std::set<std::string>& topics) {
  std::set<Uuid> out;
  if (topics.empty()) return out;
  KRONIKA_ASSIGN(const auto described, ReadMetadata({topics.begin(), topics.end()}));
  for (const Source::Topic& topic : described.topics) out.insert(topic.id);
  return out;
}

Result<SourceConnection::Described> SourceConnection::Describe(
    const std::vector<std::string>& topics) {
  std::vector<HostPort> candidates;
  for (const std::string& each : link_.bootstrap) {
    KRONIKA_ASSIGN(auto address, HostPort::Parse(each));
    candidates.push_back(std::move(address));
  }
  for (const auto& [id, address] : brokers_) {
    if (!std::ranges::contains(candidates, address)) candidates.push_back(address);
  }
  if (connection_ && client::Now() - connected_at_ > kSourceMetadataBrokerTime) ++candidate_;
  const client::Moment deadline = client::Now() + kSourceLookupTimeout;
  Error error{ErrorCode::kUnavailable, "the source has no address"};
  for (std::size_t left = candidates.size(); left > 0 && client::Now() < deadline; --left) {
    candidate_ %= candidates.size();
    const Status connected = Connect(candidates[candidate_]);
    auto described = connected ? ReadMetadata(topics) : std::unexpected(connected.error());
    if (described) {
      brokers_ = described->brokers;
      return described;
    }
    // A refusal says more than another broker's silence.
    if (error.code != ErrorCode::kDenied && error.code != ErrorCode::kFenced)
      error = std::move(described).error();
    ++candidate_;
  }
  return std::unexpected(std::move(error));
}

Status SourceConnection::ReadEpochEnds(const Queries& queries, std::vector<Source::Located>& out) {
  const QueryPositions positions = PositionsOfQueries(queries);
  kafka::OffsetForLeaderEpochRequest request;
  request.replica_id = -1;
  for (const auto& [key, position] : positions) {
    const Source::Query& query = queries[position];
    if (query.copied_epoch < 0) continue;
    if (request.topics.empty() || request.topics.back().topic != query.topic)
      request.topics.emplace_back().topic = query.topic;
    request.topics.back().partitions.push_back({.partition = query.partition,
                                                .current_leader_epoch = query.leader_epoch,
                                                .leader_epoch = query.copied_epoch});
  }
  if (request.topics.empty()) return {};
  KRONIKA_ASSIGN(const auto response, Call(request, {3, 4}));
  for (const auto& topic : response.topics) {
    for (const auto& each : topic.partitions) {
      const auto position = positions.find({topic.topic, each.partition});
      if (position == positions.end()) continue;
      out[position->second] = {
          .error = each.error_code, .epoch = each.leader_epoch, .epoch_end = each.end_offset};
    }
  }
  return {};
}

Status SourceConnection::ReadOffsets(const Queries& queries, std::int64_t timestamp,
                                     std::vector<Source::Located>& out) {
  const QueryPositions positions = PositionsOfQueries(queries);
  kafka::ListOffsetsRequest request;
  request.replica_id = -1;
  for (const auto& [key, position] : positions) {
    const Source::Query& query = queries[position];
    if (request.topics.empty() || request.topics.back().name != query.topic)
      request.topics.emplace_back().name = query.topic;
    request.topics.back().partitions.push_back({.partition_index = query.partition,
                                                .current_leader_epoch = query.leader_epoch,
                                                .timestamp = timestamp});
  }
  KRONIKA_ASSIGN(const auto response, Call(request, {5, 7}));
  for (const auto& topic : response.topics) {
    for (const auto& each : topic.partitions) {
      const auto position = positions.find({topic.name, each.partition_index});
      if (position == positions.end()) continue;
      Source::Located& located = out[position->second];
      if (located.error == KafkaError::kNone) located.error = each.error_code;
      (timestamp == kSourceEarliest ? located.log_start : located.high_watermark) = each.offset;
    }
  }
  return {};
}

Result<std::vector<broker::MirrorSource::Located>> SourceConnection::Locate(
    const HostPort& address, const Queries& queries) {
  KRONIKA_TRY(Connect(address));
  std::vector<Source::Located> out(queries.size());
  KRONIKA_TRY(ReadEpochEnds(queries, out));
  KRONIKA_TRY(ReadOffsets(queries, kSourceEarliest, out));
  KRONIKA_TRY(ReadOffsets(queries, kSourceLatest, out));
  std::set<std::string> names;
  for (const Source::Query& query : queries) names.insert(query.topic);
  KRONIKA_ASSIGN(const auto ids, ReadTopicIds(names));
  for (std::size_t i = 0; i < queries.size(); ++i) {
    if (out[i].error == KafkaError::kNone && !ids.contains(queries[i].topic_id))
      out[i] = {.error = KafkaError::kUnknownTopicId};
    located_.emplace(queries[i].topic_id, queries[i].partition);
  }
  return out;
}

Result<std::vector<broker::MirrorSource::Fetched>> SourceConnection::Fetch(
    const HostPort& address, const Queries& queries, const Source::FetchLimits& limits) {
  KRONIKA_TRY(Connect(address));
  const auto is_located = [this](const Source::Query& query) {
    return located_.contains({query.topic_id, query.partition});
  };
  if (!std::ranges::all_of(queries, is_located)) {
    // The others learn nothing, as from a throttled response.
    std::vector<Source::Fetched> refused(queries.size());
    for (std::size_t i = 0; i < queries.size(); ++i) {
      refused[i].query = i;
      if (!is_located(queries[i])) refused[i].error = KafkaError::kFetchSessionIdNotFound;
    }
    return refused;
  }
  SourceSession single;
  SourceSession& session = limits.in_session ? session_ : single;
  KRONIKA_ASSIGN(auto response, Call(session.MakeRequest(queries, limits), kSourceFetchVersions));
  if (response.error_code != KafkaError::kNone) {
    session = {};  // the source may evict a session at any time
    KRONIKA_ASSIGN(response, Call(session.MakeRequest(queries, limits), kSourceFetchVersions));
  }
  if (response.error_code != KafkaError::kNone)
    return std::unexpected(client::FromKafka(response.error_code, address.Describe()));
  std::vector<Source::Fetched> out = session.TakeResponse(response);
  std::set<std::string> names;
  for (const auto& topic : response.responses) {
    if (!topic.topic.empty()) names.emplace(topic.topic);
  }
  KRONIKA_ASSIGN(const auto ids, ReadTopicIds(names));
  for (Source::Fetched& each : out) {
    if (!names.empty() && !ids.contains(queries[each.query].topic_id))
      each = {.query = each.query, .error = KafkaError::kUnknownTopicId};
  }
  return out;
}

}  // namespace kronika::mirror
