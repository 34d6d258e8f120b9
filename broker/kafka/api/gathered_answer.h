// GatheredAnswer: a response whose parts come one by one, in any order; it is sent when all of
// them are there or the time is over. Parts that are missing then stay as they were when the
// response was made.
//
// The broker's loop. Held by the completions that fill it and by its timer.
#pragma once

#include <memory>
#include <utility>

#include "base/loop.h"
#include "broker/kafka/request/request.h"

namespace kronika::broker {

template <class Response>
class GatheredAnswer : public std::enable_shared_from_this<GatheredAnswer<Response>> {
 public:
  GatheredAnswer(Reply<Response> reply, Response response)
      : reply_(std::move(reply)), response_(std::move(response)) {}

  // One more part is to come. Returns its completion, which calls `fill(response, arguments...)`.
  template <class Fill>
  auto Expect(Fill fill) {
    ++expected_;
    return [self = this->shared_from_this(), fill = std::move(fill)](const auto&... arguments) {
      if (self->sent_) return;
      fill(self->response_, arguments...);
      if (++self->filled_ == self->total_) self->Send();
    };
  }

  // There are `total` parts, each of which comes within a time limit of its own.
  void SendAfter(std::size_t total) {
    total_ = total;
    if (filled_ == total_) Send();
  }
  // Nothing more will be expected.
  void SendWithin(Loop& loop, Duration limit) {
    SendAfter(expected_);
    if (sent_) return;
    loop_ = &loop;
    timer_ = loop.RunAfter(limit, [self = this->shared_from_this()] { self->Send(); });
  }

 private:
  void Send() {
    if (std::exchange(sent_, true)) return;
    if (loop_) loop_->Cancel(timer_);
    reply_(response_);
  }

  Reply<Response> reply_;
  Response response_;
  std::size_t expected_ = 0;
  std::size_t filled_ = 0;
  std::size_t total_ = SIZE_MAX;
  bool sent_ = false;
  Loop* loop_ = nullptr;  // of the timer
  TimerId timer_;
};

template <class Response>
auto Gather(Reply<Response> reply, Response response) {
  return std::make_shared<GatheredAnswer<Response>>(std::move(reply), std::move(response));
}

// Each of a coordinator's `partitions` gives a part, after a quorum confirmed its leader.
template <class Partitions, class Response, class Fill>
void GatherFrom(const Partitions& partitions, Reply<Response> reply, Response response,
                const Fill& fill) {
  const auto gathered = Gather(std::move(reply), std::move(response));
  gathered->SendAfter(partitions.size());
  for (auto* partition : partitions) partition->Confirmed(gathered->Expect(fill));
}

}  // namespace kronika::broker
