// See mailbox.h.
#include "base/mailbox.h"

namespace kronika {

Mailbox::Ends Mailbox::ConnectDirectly() {
  return {std::shared_ptr<Mailbox>(new Mailbox()), std::shared_ptr<Mailbox>(new Mailbox())};
}

Mailbox::Ends Mailbox::Connect(Loop& first, Loop& second, const Delay& delay) {
  Ends ends = ConnectDirectly();
  ends.first->loop_ = ends.second->other_loop_ = &first;
  ends.second->loop_ = ends.first->other_loop_ = &second;
  ends.first->other_ = ends.second;
  ends.second->other_ = ends.first;
  ends.first->delay_ = ends.second->delay_ = delay;
  return ends;
}

void Mailbox::Suspend(const Error& why) {
  if (!is_direct()) CheckOnLoop(*loop_);
  suspension_ = why;
  for (auto& [ticket, done] : std::exchange(waiting_, {})) {
    if (!closed_) done(nullptr, &why);
  }
}

void Mailbox::Close() {
  closed_ = true;
  // The destructors of both may send, which is ignored now.
  const auto unsent = std::exchange(outgoing_, {});
  const auto unanswered = std::exchange(waiting_, {});
}

void Mailbox::Enqueue(Thunk message) {
  CheckOnLoop(*loop_);
  outgoing_.push_back(std::move(message));
  if (outgoing_.size() > 1) return;
  Thunk flush = [self = shared_from_this()] { self->Flush(); };
  if (delay_) {
    loop_->RunAfter(delay_(), std::move(flush));
  } else {
    loop_->Post(std::move(flush));
  }
}

void Mailbox::Flush() {
  if (closed_ || outgoing_.empty()) return;
  CheckOnLoop(*loop_);
  other_loop_->Post([other = other_, messages = std::exchange(outgoing_, {})]() mutable {
    const auto receiver = other.lock();
    for (Thunk& message : messages) {
      if (!receiver || receiver->closed_) return;
      std::exchange(message, nullptr)();
    }
  });
}

void Mailbox::Redeem(const std::weak_ptr<Mailbox>& asker, Ticket ticket, void* result) {
  auto question = asker.lock()->waiting_.extract(ticket);
  if (question && result != nullptr) question.mapped()(result, nullptr);
}

}  // namespace kronika
