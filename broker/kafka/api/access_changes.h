// What the handlers of ACLs and of users have in common: changes to the controller, and an outcome
// for each of them. On the broker's loop.
#pragma once

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "broker/kafka/request/services.h"

namespace kronika::broker {

struct AccessOutcome {
  KafkaError error = KafkaError::kNone;
  std::string text = {};                    // for people, with an error
  std::vector<metadata::Acl> removed = {};  // by a filter
};

// The controller's answer is about those of `outcomes` that have no error yet.
inline void AddAccessResults(Result<op::ChangeAccess::Response> results,
                             std::vector<AccessOutcome>& outcomes) {
  const auto asked = std::ranges::count(outcomes, KafkaError::kNone, &AccessOutcome::error);
  if (results && std::ssize(*results) != asked)
    results = Fail(ErrorCode::kCorruption, "the controller's response does not match the request");
  std::size_t next = 0;
  for (AccessOutcome& outcome : outcomes) {
    if (outcome.error != KafkaError::kNone) continue;
    if (!results) {
      outcome = {FromError(results.error()), results.error().text};
    } else if (auto& result = (*results)[next++]; result.refusal) {
      outcome = {OutcomeOf(result.refusal).error, result.refusal->text};
    } else {
      outcome.removed = std::move(result.removed);
    }
  }
}

// A change that is wrong is refused here, and not sent.
inline void ForwardAccessChanges(const Services& services, const metadata::Caller& caller,
                                 std::vector<metadata::AccessChange> changes,
                                 std::move_only_function<void(std::vector<AccessOutcome>)> done) {
  constexpr Duration kTimeout =
      std::chrono::seconds(20);  // the requests have no limit of their own
  std::vector<AccessOutcome> outcomes;
  op::ChangeAccess::Request sound;
  for (auto& change : changes) {
    ChangeOutcome checked = OutcomeOf(metadata::CheckAccessChange(change));
    if (checked.error == KafkaError::kNone) sound.push_back(std::move(change));
    outcomes.push_back({checked.error, std::move(checked.text)});
  }
  services.admin->Call<op::ChangeAccess>(caller, std::move(sound), services.loop->Now() + kTimeout,
                                         [outcomes = std::move(outcomes), done = std::move(done)](
                                             Result<op::ChangeAccess::Response> results) mutable {
                                           AddAccessResults(std::move(results), outcomes);
                                           done(std::move(outcomes));
                                         });
}

}  // namespace kronika::broker
