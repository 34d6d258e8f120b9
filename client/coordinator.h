// Coordinator: the broker that coordinates one consumer group or one transactional id, found and
// followed as it moves.
//
// One thread at a time; blocking, through a Cluster that the caller owns. Source: Kafka protocol
// guide, "FindCoordinator".
#pragma once

#include <optional>
#include <string>

#include "client/net/cluster.h"

namespace kronika::client {

// Asking again helps: the coordinator moved, is about to be ready, or is not elected yet.
bool HealedByLookingAgain(kafka::KafkaError error);

enum class CoordinatorOf : std::int8_t { kGroup = 0, kTransactionalId = 1 };

class Coordinator {
 public:
  Coordinator(Cluster& cluster, std::string key, CoordinatorOf kind = CoordinatorOf::kGroup)
      : cluster_(cluster), key_(std::move(key)), kind_(kind) {}

  Cluster& cluster() const { return cluster_; }
  const std::string& group() const { return key_; }
  const std::string& transactional_id() const { return key_; }
  // "consumer group a", for errors.
  std::string Describe() const;
  // Its broker's id; looked up until `deadline` if it is not known. kUnavailable.
  Result<std::int32_t> Find(Moment deadline);
  // The connection to it.
  Result<Connection*> Connect(Moment deadline);
  // It moved: the next call looks it up. With `connection_is_broken` the connection goes, too.
  void Forget(bool connection_is_broken);

  // Its answer. Where it moved or the connection broke it is looked up and asked again until
  // `deadline`. error_of(answer) is the error that speaks for the whole answer.
  template <class Request, class ErrorOf>
  Result<typename Request::Response> Call(const Request& request, Moment deadline, ErrorOf error_of,
                                          kafka::VersionRange wanted = {0, 127}) {
    for (;;) {
      auto answer = CallOnce(request, deadline, wanted);
      const bool broken = !answer;
      if (!broken && !HealedByLookingAgain(error_of(*answer))) return answer;
      if (broken && answer.error().code == ErrorCode::kUnsupported) return answer;
      Forget(broken);
      if (IsDenied(answer)) return answer;
      if (Left(deadline) == Milliseconds(0)) {
        if (broken) return answer;
        return std::unexpected(FromKafka(error_of(*answer), Describe()));
      }
      Pause(cluster_.options().retry_pause);
    }
  }

  // One attempt. After an error the caller has to Forget().
  template <class Request>
  Result<typename Request::Response> CallOnce(const Request& request, Moment deadline,
                                              kafka::VersionRange wanted) {
    KRONIKA_ASSIGN(auto connection, Connect(deadline));
    return connection->Call(request, deadline, wanted);
  }

 private:
  Result<std::int32_t> Ask();

  Cluster& cluster_;
  std::string key_;
  CoordinatorOf kind_;
  std::optional<std::int32_t> broker_;
};

}  // namespace kronika::client
