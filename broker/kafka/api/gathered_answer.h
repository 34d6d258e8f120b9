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
  GatheredAnswer(Loop& loop, Reply<Response> reply, Response response)
      : loop_(loop), reply_(std::move(reply)), response_(std::move(response)) {}

  // One more part is to come.
  void Expect() { ++missing_; }

  // A part that was expected has come; `fill` writes it.
  template <class Fill>
  void Take(Fill&& fill) {
    if (sent_) return;
    fill(response_);
    if (--missing_ == 0 && complete_) Send();
  }

  // Nothing more will be expected.
  void SendWithin(Duration limit) {
    complete_ = true;
    if (missing_ == 0) return Send();
    timer_ = loop_.RunAfter(limit, [self = this->shared_from_this()] { self->Send(); });
  }

 private:
  void Send() {
    if (std::exchange(sent_, true)) return;
    loop_.Cancel(timer_);
    reply_(response_);
  }

  Loop& loop_;
  Reply<Response> reply_;
  Response response_;
  std::size_t missing_ = 0;
  bool complete_ = false;
  bool sent_ = false;
  TimerId timer_;
};

}  // namespace kronika::broker
