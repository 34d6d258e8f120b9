// SimCaller: a simulated client that finds the broker for a request by itself, and repeats the
// request after a retriable error.
//
// One thread, on the clients' loop. A request is kept for its repetitions, so the texts that it
// views must outlive the call. A caller is destroyed only when the loop runs no more.
#pragma once

#include <compare>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "tests/sim/clients/cluster_client.h"

namespace kronika::sim {

struct Target {
  enum Kind { kAnyBroker, kBroker, kGroup, kTransaction, kLeader } kind = kAnyBroker;
  std::string name = {};    // of the group, the transactional id or the topic
  std::int32_t number = 0;  // the broker or the partition
  std::strong_ordering operator<=>(const Target&) const = default;
};

template <class Request>
struct Call {
  Target to;
  Request request;
  std::int16_t version = 0;
  int attempts = 1;
};

struct Outcome {
  kafka::KafkaError error = kafka::KafkaError::kNone;  // kNetworkException: no answer came
  bool in_doubt = false;  // an attempt that failed may have been carried out, or may still be
  bool ok() const { return error == kafka::KafkaError::kNone; }
};

// The error of an answer that is about one partition, topic or group.
template <class Response>
kafka::KafkaError ErrorOf(const Response& answer) {
  if constexpr (requires { answer.error_code; }) {
    if (answer.error_code != kafka::KafkaError::kNone) return answer.error_code;
  }
  if constexpr (requires { answer.brokers; }) {
    return kafka::KafkaError::kNone;  // Metadata is asked about many topics
  } else if constexpr (requires { answer.results[0].group_id; }) {
    return answer.results.at(0).error_code;
  } else if constexpr (requires { answer.results_by_topic; }) {
    return answer.results_by_topic.at(0).results_by_partition.at(0).partition_error_code;
  } else if constexpr (requires { answer.responses[0].partition_responses; }) {
    return answer.responses.at(0).partition_responses.at(0).error_code;
  } else if constexpr (requires { answer.acquisition_lock_timeout_ms; }) {
    return answer.error_code;
  } else if constexpr (requires { answer.responses[0].partitions; }) {
    return answer.responses.at(0).partitions.at(0).error_code;
  } else if constexpr (requires { answer.responses; }) {
    return answer.responses.at(0).error_code;
  } else if constexpr (requires { answer.groups; }) {
    const auto& group = answer.groups.at(0);
    if (group.error_code != kafka::KafkaError::kNone) return group.error_code;
    return group.topics.at(0).partitions.at(0).error_code;
  } else if constexpr (requires { answer.topics[0].partitions; }) {
    return answer.topics.at(0).partitions.at(0).error_code;
  } else if constexpr (requires { answer.topics; }) {
    return answer.topics.at(0).error_code;
  } else {
    return answer.error_code;
  }
}

class SimCaller {
 public:
  template <class Request>
  using Answered = std::function<void(Outcome, const typename Request::Response&)>;

  SimCaller(ClientWorld& world, std::string name)
      : world_(world), client_(world, std::move(name)) {}

  template <class Request>
  void Send(Call<Request> call, Answered<Request> done) {
    Attempt(std::make_shared<Call<Request>>(std::move(call)), false, std::move(done));
  }
  // Where the last request went; kNoBroker after a failure.
  BrokerId BrokerOf(const Target& target) const;
  // The next request looks for its broker anew.
  void Forget(const Target& target) { routes_.erase(target); }
  const std::string& name() const { return client_.name(); }
  const std::string& last_failure() const { return last_failure_; }

 private:
  template <class Request>
  void Attempt(std::shared_ptr<Call<Request>> call, bool in_doubt, Answered<Request> done);
  // kNoBroker: it is not known now.
  void Find(const Target& target, const std::function<void(BrokerId)>& found);
  // Returns whether another attempt may succeed.
  bool NoteFailure(const Target& target, std::string_view request, kafka::KafkaError error);
  bool Traces() const;
  void Trace(BrokerId broker, std::string_view message, const std::string& json) const;

  ClientWorld& world_;
  SimClient client_;
  std::map<Target, BrokerId> routes_;
  std::string last_failure_;
};

template <class Request>
void SimCaller::Attempt(std::shared_ptr<Call<Request>> call, bool in_doubt,
                        Answered<Request> done) {
  using Response = typename Request::Response;
  Find(call->to, [this, call, in_doubt, done = std::move(done)](BrokerId broker) {
    const auto answered = [this, call, in_doubt, done, broker](const Result<Response>& answer) {
      if (Traces()) Trace(broker, Response::kName, answer ? answer->ToJson(call->version) : "lost");
      Outcome outcome{answer ? ErrorOf(*answer) : kafka::KafkaError::kNetworkException, in_doubt};
      const bool retriable = !outcome.ok() && NoteFailure(call->to, Request::kName, outcome.error);
      if (retriable && broker != kNoBroker) outcome.in_doubt = true;
      if (!retriable || --call->attempts == 0)
        return answer ? done(outcome, *answer) : done(outcome, Response{});
      world_.After(20, 150, [this, call, outcome, done] { Attempt(call, outcome.in_doubt, done); });
    };
    if (broker == kNoBroker) return answered(Fail(ErrorCode::kUnavailable, "no broker is known"));
    if (Traces()) Trace(broker, Request::kName, call->request.ToJson(call->version));
    client_.Ask<Request>(broker, call->request, call->version, answered);
  });
}

}  // namespace kronika::sim
