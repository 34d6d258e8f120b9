// A deletion gate that is open until the test says otherwise.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "base/loop.h"
#include "broker/model/deletion_gate.h"

namespace kronika::broker {

class FakeGate final : public DeletionGate {
 public:
  explicit FakeGate(const Loop& loop) : loop_(loop) {}

  Answer Check() override { return is_open ? Answer(permit()) : std::nullopt; }
  void Confirm(Answered done) override {
    waiting_.push_back(std::move(done));
    if (answers_at_once) AnswerWaiting();
  }
  void AnswerWaiting() {
    for (Answered& done : std::exchange(waiting_, {})) done(confirm() ? Check() : std::nullopt);
  }
  DeletionPermit permit() const {
    return Permit(trusts_clock ? std::optional(loop_.WallNowMs()) : std::nullopt);
  }

  bool is_open = true;
  bool trusts_clock = true;
  bool answers_at_once = true;
  // It may also bring the change that the image had lacked.
  std::function<bool()> confirm = [] { return true; };

 private:
  const Loop& loop_;
  std::vector<Answered> waiting_;
};

}  // namespace kronika::broker
