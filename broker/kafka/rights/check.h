// Check: one request at the gate, and what generated checks and written rules can do with it:
// refuse all of it, take parts out, or change the answer on its way back.
//
// The request's loop, inside Admit. Once the request is answered, further demands do nothing.
#pragma once

#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/kafka/rights/access.h"
#include "broker/kafka/rights/refused_parts.h"

namespace kronika::broker::rights {

// How a request is refused as a whole. Kafka differs from API to API.
enum class Refusal {
  kEchoed,  // everything that the request names has the error
  kBare,    // only the top of the answer has
};

template <class Request>
class Check {
 public:
  using Response = typename Request::Response;

  Check(const RecordServices& services, const RequestContext& context, Request& request,
        Reply<Response>& reply)
      : access_(services, context, Request::kApiKey),
        settings_(services.settings),
        request_(request),
        reply_(reply) {}

  const Access& access() const { return access_; }
  const metadata::BrokerSettings& settings() const { return settings_; }
  Request& request() { return request_; }
  std::int16_t version() const { return reply_.version(); }
  bool is_answered() const { return is_answered_; }

  // Refuses the whole request unless the caller has the right.
  void Demand(const Right& right, std::string_view name, Refusal how = Refusal::kEchoed) {
    if (!is_answered_ && !access_.Allows(right, name)) Refuse(DenialOf(right), how);
  }

  // Refuses those of `parts` on whose `name_of(part)` the caller lacks the right.
  template <class Part, class Answer, class NameOf>
  void DemandOfEach(const Right& right, std::vector<Part> Request::* parts,
                    std::vector<Answer> Response::* answers, NameOf name_of) {
    RefuseEach(parts, answers, [&](const Part& part) {
      return access_.Allows(right, name_of(part)) ? KafkaError::kNone : DenialOf(right);
    });
  }

  // Refuses those of `parts` for which `judge(part)` gives an error.
  template <class Part, class Answer, class Judge>
  void RefuseEach(std::vector<Part> Request::* parts, std::vector<Answer> Response::* answers,
                  Judge judge) {
    if (is_answered_) return;
    RefusedParts<Answer> refused;
    refused.TakeOut(request_.*parts, [&](Part& part) -> std::optional<Answer> {
      const KafkaError error = judge(part);
      if (error == KafkaError::kNone) return std::nullopt;
      Request alone;
      (alone.*parts).push_back(std::move(part));
      return std::move((MakeErrorResponse(alone, error, kafka::Text(error)).*answers).front());
    });
    if (refused.empty()) return;
    Amend([answers, refused = std::move(refused)](Response& response) mutable {
      if (!FailedAsWhole(response)) refused.PutBack(response.*answers);
    });
  }

  // Why `topic`, which has a name or else a topic id, is refused. An id that names no topic has no
  // rights to ask for, and never reaches the handler.
  template <class Topic>
  KafkaError JudgeTopic(const Right& right, const Topic& topic, bool by_id) const {
    std::string_view name = topic.name;
    if constexpr (requires { topic.topic_id; }) {
      if (by_id) {
        const auto known = access_.image().FindTopic(topic.topic_id);
        if (known == nullptr) return KafkaError::kUnknownTopicId;
        name = known->name;
      }
    }
    return access_.Allows(right, name) ? KafkaError::kNone : DenialOf(right);
  }

  void Refuse(KafkaError error, Refusal how = Refusal::kEchoed) {
    if (how == Refusal::kBare) request_ = {};
    AnswerWith(MakeErrorResponse(request_, error, kafka::Text(error)));
  }

  // In the handler's place.
  void AnswerWith(const Response& response) {
    is_answered_ = true;
    if constexpr (requires { request_.acks; }) {
      if (request_.acks == 0)
        return reply_.Close("a produce request with acks=0 was not authorized", response);
    }
    reply_(response);
  }

  // `change(Response&)` may run long after this Check is gone.
  template <class Change>
  void Amend(Change change) {
    reply_.Amend(std::move(change));
  }

 private:
  static bool FailedAsWhole([[maybe_unused]] const Response& response) {
    if constexpr (requires { response.error_code; })
      return response.error_code != KafkaError::kNone;
    return false;
  }

  const Access access_;
  const metadata::BrokerSettings& settings_;
  Request& request_;
  Reply<Response>& reply_;
  bool is_answered_ = false;
};

}  // namespace kronika::broker::rights
