// Cluster: the brokers, topics and leaders as the cluster tells them, and one connection to each
// broker that was needed.
//
// One thread at a time; each thread of a command has its own. Whatever broker answers is asked; a
// broker that did not answer is asked last. Nothing is remembered of a broker's connection after an
// error on it. A kept connection that the broker has closed meanwhile is replaced before its next
// request, so no request has to be sent twice for that.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/net/connection.h"
#include "proto/kafka/errors.h"

namespace kronika::client {

struct ClientOptions {
  std::vector<HostPort> brokers;         // where to ask first; at least one
  Milliseconds request_timeout{10'000};  // of one request, its connection included
  Milliseconds metadata_timeout{2'000};  // of asking one broker for the cluster's state
  Milliseconds retry_pause{100};         // between two attempts
  Milliseconds missing_patience{1'000};  // until a topic that brokers do not name is believed gone
  // A connection that was unused for so long is replaced: load balancers drop theirs silently.
  Milliseconds idle_max{180'000};
  // Told before each pause, and while answers are due, why a call still waits; may be empty.
  std::function<void(const Error&)> waits;
  // Until a first broker has answered: called each time that all of `brokers` were down, and true
  // if they are to be tried again. Empty: the request fails at once.
  std::function<bool(const Error&)> retry_bootstrap = {};
  Security security = {};
  Relay relay = {};  // if set, it carries every request
};

// Brokers learn of a new topic one after the other: that one does not name it is believed once it
// was said for a while.
class MissingTopic {
 public:
  explicit MissingTopic(Milliseconds patience) : patience_(patience) {}
  // Whether DescribeTopic's `error` is final.
  bool Believed(const Error& error) {
    if (error.code != ErrorCode::kNotFound) return false;
    if (!until_) until_ = Now() + patience_;
    return Left(*until_) == Milliseconds(0);
  }

 private:
  Milliseconds patience_;
  std::optional<Moment> until_;
};

struct BrokerInfo {
  std::int32_t id = -1;
  HostPort address;
  std::string rack;
};

struct PartitionInfo {
  std::int32_t index = 0;
  std::int32_t leader = -1;
  std::int32_t leader_epoch = -1;
  std::vector<std::int32_t> replicas;
  std::vector<std::int32_t> in_sync;
  std::vector<std::int32_t> offline;
};

struct TopicInfo {
  std::string name;
  Uuid id;
  bool internal = false;
  kafka::KafkaError error = kafka::KafkaError::kNone;
  std::vector<PartitionInfo> partitions;  // by rising index
  const PartitionInfo* Find(std::int32_t partition) const;
};

struct ClusterInfo {
  std::string cluster_id;
  std::int32_t controller = -1;
  std::vector<BrokerInfo> brokers;  // by rising id
  std::vector<TopicInfo> topics;    // by name
};

// An error of the cluster as ours: code, Kafka's name, its meaning. kDenied for a missing right.
Error FromKafka(kafka::KafkaError error, std::string where, std::string_view detail = {});
// The text of such an error without the code's name; empty: it says no more than the code.
std::string_view DetailOf(const Error& error);
// The code that FromKafka() was given; kNone for any other error.
inline kafka::KafkaError KafkaErrorOf(const Error& error) {
  return static_cast<kafka::KafkaError>(error.kafka_code);
}

// The error code and message in a part of an answer, as FromKafka() gives them.
Status CheckPart(const auto& part, const std::string& where) {
  if (part.error_code == kafka::KafkaError::kNone) return {};
  return std::unexpected(FromKafka(part.error_code, where, part.error_message.value_or("")));
}
// The first such error among `parts`.
Status CheckParts(const auto& parts, const std::string& where) {
  for (const auto& part : parts) KRONIKA_TRY(CheckPart(part, where));
  return {};
}

// A login or a right is missing: asking again does not help.
template <class T>
bool IsDenied(const Result<T>& result) {
  return !result && result.error().code == ErrorCode::kDenied;
}

class Cluster {
 public:
  explicit Cluster(ClientOptions options) : options_(std::move(options)) {}

  const ClientOptions& options() const { return options_; }
  // Of a request that begins now.
  Moment RequestDeadline() const { return Now() + options_.request_timeout; }
  // All topics, or (without making them) those named. Brokers that are learned here are connected
  // to by their id.
  Result<ClusterInfo> Describe(const std::optional<std::vector<std::string>>& topics);
  Result<ClusterInfo> DescribeBrokers() { return Describe(std::vector<std::string>{}); }
  // One topic, its error as a result. kNotFound names the way out.
  Result<TopicInfo> DescribeTopic(const std::string& topic);
  // Until every partition has a leader that the cluster names. kTimedOut; kNotFound, as soon as
  // options().missing_patience is over.
  Result<TopicInfo> AwaitLeaders(const std::string& topic, Moment deadline);

  void TellWaiting(const Error& why) const {
    if (options_.waits) options_.waits(why);
  }
  // Before asking again what `why` was the answer to.
  void PauseAfter(const Error& why) const {
    TellWaiting(why);
    Pause(options_.retry_pause);
  }

  // The connection to a broker of the last Describe(); made if there is none, or a stale one.
  Result<Connection*> To(std::int32_t broker);
  void Drop(std::int32_t broker) { connections_.erase(broker); }
  const std::map<std::int32_t, BrokerInfo>& brokers() const { return brokers_; }

  // Asks a broker of the last Describe(), once.
  template <class Request>
  Result<typename Request::Response> CallAt(std::int32_t broker, const Request& request,
                                            kafka::VersionRange wanted = {0, 127}) {
    KRONIKA_ASSIGN(auto connection, To(broker));
    auto answer = connection->Call(request, RequestDeadline(), wanted);
    if (!answer) Drop(broker);
    return answer;
  }
  // Asks brokers in turn until one answers. A refusal tells more than another broker's silence.
  template <class Request>
  Result<typename Request::Response> CallAny(const Request& request, Milliseconds timeout,
                                             kafka::VersionRange wanted = {0, 127}) {
    KRONIKA_TRY(AwaitFirstBroker(timeout));
    Error last{ErrorCode::kUnavailable, "no broker is known"};
    for (const auto& address : Candidates()) {
      const Moment deadline = Now() + timeout;
      auto connection = AnyAt(address, deadline);
      if (connection) {
        auto answer = (*connection)->Call(request, deadline, wanted);
        if (answer) return answer;
        connection = std::unexpected(std::move(answer).error());
      }
      if (last.code != ErrorCode::kDenied) last = std::move(connection).error();
      GiveUpOn(address);
    }
    return std::unexpected(std::move(last));
  }
  template <class Request>
  Result<typename Request::Response> CallAny(const Request& request) {
    return CallAny(request, options_.request_timeout);
  }
  // Asks only the broker that answered the last CallAny(), for a response that is dispensable.
  template <class Request>
  Result<typename Request::Response> CallSameBroker(const Request& request) {
    if (!any_) return Fail(ErrorCode::kUnavailable, "no broker is connected");
    auto answer = any_->Call(request, RequestDeadline(), {0, 127});
    if (!answer && answer.error().code != ErrorCode::kUnsupported) any_.reset();
    return answer;
  }
  // Repeats `ask` for the time of one request while it fails for a broker that is away: one that
  // was killed is still named for a moment, and what it coordinated has no coordinator yet.
  auto RetryWhileUnavailable(const auto& ask) const {
    for (const Moment deadline = RequestDeadline();;) {
      auto answer = ask();
      const bool may_heal = !answer && (answer.error().code == ErrorCode::kIo ||
                                        answer.error().code == ErrorCode::kUnavailable);
      if (!may_heal || Now() >= deadline) return answer;
      PauseAfter(answer.error());
    }
  }

 private:
  // Repeats only the attempts to connect, so that no request is sent twice.
  Status AwaitFirstBroker(Milliseconds timeout);
  std::vector<HostPort> Candidates() const;
  Result<Connection*> AnyAt(const HostPort& address, Moment deadline);
  void GiveUpOn(const HostPort& address);

  ClientOptions options_;
  std::map<std::int32_t, BrokerInfo> brokers_;
  std::map<std::int32_t, std::unique_ptr<Connection>> connections_;
  std::optional<Connection> any_;  // for what any broker answers
  std::vector<HostPort> silent_;   // did not answer lately; asked last
};

// The timeout that a request names: a broker whose time is over says why, and the client is still
// there to hear it.
inline std::int32_t PatienceOfBroker(const Cluster& cluster) {
  return static_cast<std::int32_t>(cluster.options().request_timeout.count() * 9 / 10);
}

}  // namespace kronika::client
