// RefusedParts: the answers to those elements of a request's list that the gate took out.
//
// A plain value. It owns its texts, so it outlives the request.
#pragma once

#include <cstddef>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

namespace kronika::broker::rights {

template <class Answer>
class RefusedParts {
 public:
  // Takes out of `parts` each one for which `refusal_of(part)` gives an answer.
  template <class Part, class RefusalOf>
  void TakeOut(std::vector<Part>& parts, RefusalOf refusal_of) {
    std::size_t kept = 0;
    for (std::size_t at = 0; at < parts.size(); ++at) {
      if (std::optional<Answer> refusal = refusal_of(parts[at])) {
        answers_.push_back(std::move(*refusal));
        positions_.push_back(at);
        continue;
      }
      if (kept != at) parts[kept] = std::move(parts[at]);
      ++kept;
    }
    parts.erase(parts.begin() + static_cast<std::ptrdiff_t>(kept), parts.end());
  }

  bool empty() const { return answers_.empty(); }

  // Merges them into the handler's answers, in the order of the request. Called once.
  void PutBack(std::vector<Answer>& answers) {
    std::vector<Answer> merged;
    auto next = answers.begin();
    for (std::size_t i = 0; i < answers_.size(); ++i) {
      while (merged.size() < positions_[i] && next != answers.end())
        merged.push_back(std::move(*next++));
      merged.push_back(std::move(answers_[i]));
    }
    std::move(next, answers.end(), std::back_inserter(merged));
    answers = std::move(merged);
  }

 private:
  std::vector<Answer> answers_;
  std::vector<std::size_t> positions_;  // in the request
};

}  // namespace kronika::broker::rights
