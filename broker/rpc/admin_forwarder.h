// AdminForwarder: changes of the cluster that a client asks for. The client may ask any broker;
// that broker sends the operation (operations.h) to the controller, which checks the caller's
// rights once more on its own image and commits it.
//
// Called on the broker's loop; completions run there.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/model/kafka_error.h"
#include "broker/model/partition_id.h"
#include "broker/rpc/operations.h"

namespace kronika::broker {

struct ElectionOutcome {
  KafkaError error = KafkaError::kNone;
  std::string text = {};  // for people, with an error
};

struct ProducerIdentity {
  KafkaError error = KafkaError::kNone;
  std::int64_t id = -1;
  std::int16_t epoch = -1;
};

// What became of one topic, partition or resource of a request, in Kafka's terms.
struct ChangeOutcome {
  KafkaError error = KafkaError::kNone;
  std::string text = {};  // for people, with an error
};

ChangeOutcome OutcomeOf(const std::optional<metadata::Refusal>& refusal);
// A call that failed as a whole gives its error to every position.
ChangeOutcome OutcomeAt(const Result<op::TopicResults>& response, std::size_t position);
ChangeOutcome OutcomeAt(const Result<op::Refusals>& response, std::size_t position);

class AdminForwarder {
 public:
  virtual ~AdminForwarder() = default;

  // Completes when this broker itself shows the outcome, unless the operation does not wait for
  // that. At the deadline it succeeds if the controller has answered, and fails with kTimedOut if
  // not. kDenied: the caller's rights do not suffice. kUnsupported: the controller runs a program
  // that does not know the operation.
  template <class Op>
  void Call(const metadata::Caller& caller, typename Op::Request request, Instant deadline,
            Callback<typename Op::Response> done);
  // Lets the first replica of each partition's assignment lead it. Completes when all do as far as
  // this broker knows, or cannot; at the deadline with kRequestTimedOut for those that do not yet.
  virtual void ElectPreferred(std::vector<PartitionId> partitions, Instant deadline,
                              std::move_only_function<void(std::vector<ElectionOutcome>)> done) = 0;
  // A fresh producer id with epoch 0, from a block of this broker's.
  virtual void AllocateProducerId(std::move_only_function<void(ProducerIdentity)> done) = 0;

 private:
  virtual LocalView Local() const = 0;
  // `done` gets the index of the answer, if the operation has one, and the response behind it.
  virtual void Forward(ControllerCall call, Callback<std::pair<Index, Slice>> done) = 0;
  // Runs `done` when `reached` is true, or else at the deadline.
  virtual void WaitUntil(std::move_only_function<bool(const LocalView&)> reached, Instant deadline,
                         Thunk done) = 0;
};

template <class Op>
void AdminForwarder::Call(const metadata::Caller& caller, typename Op::Request request,
                          Instant deadline, Callback<typename Op::Response> done) {
  using Request = typename Op::Request;
  using Response = typename Op::Response;
  if constexpr (HasPrepare<Op>) Op::Prepare(Local(), request);
  ControllerCall call{Op::kSpec, Slice::CopyOf(EncodePayload(request)), deadline, caller};
  Forward(std::move(call), [this, request = std::move(request), deadline, done = std::move(done)](
                               Result<std::pair<Index, Slice>> answer) mutable {
    if (!answer) return done(std::unexpected(std::move(answer).error()));
    auto decoded = DecodePayload<Response>(answer->second.bytes());
    if (!decoded || !Op::kSpec.waits_until_applied) return done(std::move(decoded));
    auto whole =
        std::make_shared<std::pair<Request, Response>>(std::move(request), std::move(*decoded));
    auto reached = [index = answer->first, whole](const LocalView& local) {
      if (local.image->applied < index) return false;
      if constexpr (HasIsVisible<Op>) return Op::IsVisible(local, whole->first, whole->second);
      return true;
    };
    WaitUntil(std::move(reached), deadline,
              [whole, done = std::move(done)]() mutable { done(std::move(whole->second)); });
  });
}

}  // namespace kronika::broker
