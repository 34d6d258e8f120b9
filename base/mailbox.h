// Mailbox: one end of an ordered connection between two loops. A *message* is a function that runs
// on the other end's loop, and a *question* is a message whose answer comes back to a callback.
//
// Each end is used on its own loop only, which test builds assert.
// 1. Messages, questions and answers arrive in the order in which their end sent them.
// 2. What a turn sends crosses in one Loop::Post.
// 3. A message owns values, or shares immutable ones. The callback of a question never leaves its
//    loop, so it may hold anything.
// 4. Two ends on one loop may be connected directly. A message then runs inside Send(), and an
//    answer may come inside Ask(). Callers have to be ready for both kinds of connection.
// 5. After Close() an end sends and runs nothing, and its callbacks are destroyed unanswered. On a
//    direct connection `work` has the callback itself, and can still call it.
// 6. While an end is suspended, its questions fail. One that had left may still be carried out.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/loop.h"
#include "base/result.h"

namespace kronika {

class Mailbox : public std::enable_shared_from_this<Mailbox> {
 public:
  using Ends = std::pair<std::shared_ptr<Mailbox>, std::shared_ptr<Mailbox>>;
  // How long an end holds what it has to send. The simulator draws it anew each time.
  using Delay = std::function<Duration()>;

  static Ends ConnectDirectly();
  // The loops are no scopes, since each is posted to from the other one.
  static Ends Connect(Loop& first, Loop& second, const Delay& delay = nullptr);

  template <class Message>
  void Send(Message message) {
    if (closed_) return;
    if (is_direct()) return message();
    Enqueue(std::move(message));
  }

  // Runs `work(Callback<T> answer)` on the other loop, and `done` here with what it answers. `work`
  // may keep `answer` for later. If it destroys it instead, `done` is destroyed, too.
  template <class T, class Work>
  void Ask(Work work, Callback<T> done) {
    if (closed_) return;
    if (is_direct()) return work(std::move(done));
    if (suspension_) return done(std::unexpected(*suspension_));
    const Ticket ticket = ++last_ticket_;
    waiting_.emplace_hint(waiting_.end(), ticket,
                          [done = std::move(done)](void* result, const Error* failure) mutable {
                            if (failure != nullptr) return done(std::unexpected(*failure));
                            done(std::move(*static_cast<Result<T>*>(result)));
                          });
    Enqueue([other = other_, ticket, work = std::move(work)]() mutable {
      work(Callback<T>(Answer<T>(other.lock(), ticket)));
    });
  }

  // Posts what this turn has sent so far. It then runs before all that a third loop sends to the
  // other loop in reaction to later work of this one. A delay takes precedence.
  void FlushNow() {
    if (!delay_) Flush();
  }

  // The other loop is stalled. Open questions fail with `why`, and so do new ones until Resume().
  void Suspend(const Error& why);
  void Resume() { suspension_.reset(); }
  bool is_direct() const { return loop_ == nullptr; }
  bool suspended() const { return suspension_.has_value(); }

  // The owner closes both ends before it destroys what their messages use, or either loop.
  void Close();

 private:
  using Ticket = std::uint64_t;

  // The callback that the answering loop gets in place of the asker's.
  template <class T>
  class Answer {
   public:
    Answer(std::shared_ptr<Mailbox> end, Ticket ticket) : end_(std::move(end)), ticket_(ticket) {}
    Answer(Answer&&) noexcept = default;
    Answer& operator=(Answer&&) = delete;
    ~Answer() {
      if (end_) end_->Send([asker = end_->other_, ticket = ticket_] { Redeem(asker, ticket); });
    }

    void operator()(Result<T> result) {
      const auto end = std::move(end_);
      end->Send([asker = end->other_, ticket = ticket_, result = std::move(result)]() mutable {
        Redeem(asker, ticket, &result);
      });
    }

   private:
    std::shared_ptr<Mailbox> end_;  // null once it has answered
    Ticket ticket_;
  };

  Mailbox() = default;
  void Enqueue(Thunk message);
  void Flush();
  // `result` points to the Result<T> of the question; null if it will never be answered.
  static void Redeem(const std::weak_ptr<Mailbox>& asker, Ticket ticket, void* result = nullptr);

  Loop* loop_ = nullptr;
  Loop* other_loop_ = nullptr;
  std::weak_ptr<Mailbox> other_;
  Delay delay_;
  std::vector<Thunk> outgoing_;
  std::map<Ticket, std::move_only_function<void(void*, const Error*)>> waiting_;
  std::optional<Error> suspension_;
  Ticket last_ticket_ = 0;
  bool closed_ = false;
};

// Remote: an object that belongs to the loop at the other end of a mailbox. It is reached only
// through messages, which are given a reference to it. A copy is cheap.
template <class Part>
class Remote {
 public:
  // Runs on the other loop for each message, so the object may be made after this handle.
  using Locate = std::function<Part&()>;

  Remote(Mailbox& mailbox, Locate locate)
      : mailbox_(&mailbox), locate_(std::make_shared<const Locate>(std::move(locate))) {}

  // Runs `work(Part&)` there.
  template <class Work>
  void Send(Work work) const {
    mailbox_->Send([locate = locate_, work = std::move(work)]() mutable { work((*locate)()); });
  }

  // Runs `work(Part&, Callback<T> answer)` there; otherwise as Mailbox::Ask().
  template <class T, class Work>
  void Ask(Work work, Callback<T> done) const {
    mailbox_->Ask<T>([locate = locate_, work = std::move(work)](
                         Callback<T> answer) mutable { work((*locate)(), std::move(answer)); },
                     std::move(done));
  }

  // A question would fail at once.
  bool is_silent() const { return mailbox_->suspended(); }

  // A handle to the member, or the base class, that `select(Part&)` returns there.
  template <class Member, class Select>
  Remote<Member> To(Select select) const {
    return {*mailbox_, [locate = locate_, select]() -> Member& { return select((*locate)()); }};
  }

 private:
  Mailbox* mailbox_;
  std::shared_ptr<const Locate> locate_;  // shared, so that a message need not copy it
};

// For an object that exists already, and outlives the mailbox's messages.
template <class Part>
Remote<Part> RemoteTo(Mailbox& mailbox, Part& part) {
  return {mailbox, [object = &part]() -> Part& { return *object; }};
}

// A function for this end's loop, which has `function` called on the other loop with copies of its
// arguments. `function` is copied and destroyed on both loops.
template <class Function>
auto CallAcross(Mailbox& mailbox, Function function) {
  return [&mailbox, function = std::move(function)](const auto&... arguments) {
    mailbox.Send([function, arguments...] { function(arguments...); });
  };
}

}  // namespace kronika
