#include "broker/controller/admin.h"

#include <algorithm>
#include <utility>

namespace kronika::broker {
namespace {

// Below what clients wait for an answer: they are told why there is none.
constexpr Duration kRefillPatience = std::chrono::seconds(5);
constexpr std::size_t kIdWaitersMax = 10'000;

}  // namespace

void Admin::Forward(ControllerCall call, Callback<std::pair<Index, Slice>> done) {
  if (call.payload.size() > call.spec.request_bytes_max) {
    return scope_.Post([done = std::move(done)]() mutable {
      done(
          Fail(ErrorCode::kInvalidArgument,
               "the request is too large, so nothing was changed: send fewer changes per request"));
    });
  }
  auto answered = [has_index = call.spec.waits_until_applied,
                   done = std::move(done)](Result<Slice> answer) mutable {
    if (!answer) return done(std::unexpected(std::move(answer).error()));
    if (!has_index) return done(std::pair(Index{}, std::move(*answer)));
    const std::size_t head = std::min(sizeof(Index::value), answer->size());
    const auto index = DecodePayload<Index>(answer->bytes().first(head));
    if (!index) return done(std::unexpected(index.error()));
    done(std::pair(*index, answer->Sub(head, answer->size() - head)));
  };
  environment_.controller.Send(std::move(call), scope_.Guard(std::move(answered)));
}

void Admin::WaitUntil(std::move_only_function<bool(const LocalView&)> reached, Instant deadline,
                      Thunk done) {
  auto waiting = std::make_shared<Waiting>();
  waiting->reached = std::move(reached);
  waiting->done = std::move(done);
  // A committed change is a success, even if a broker is late to show it.
  waiting->timer = scope_.RunAt(std::max(deadline, environment_.loop.Now()), [this, waiting] {
    waiting_.remove(waiting);
    waiting->done();
  });
  waiting_.push_back(waiting);
  OnNews();
}

void Admin::OnNews() {
  if (news_posted_ || (waiting_.empty() && id_waiters_.empty())) return;
  news_posted_ = true;
  scope_.Post([this] {
    news_posted_ = false;
    std::list<std::shared_ptr<Waiting>> ready;
    for (auto it = waiting_.begin(); it != waiting_.end();) {
      auto next = std::next(it);
      if ((*it)->reached(Local())) ready.splice(ready.end(), waiting_, it);
      it = next;
    }
    for (auto& waiting : ready) {
      scope_.Cancel(waiting->timer);
      waiting->done();
    }
  });
}

void Admin::AllocateProducerId(std::move_only_function<void(ProducerIdentity)> done) {
  if (id_waiters_.size() >= kIdWaitersMax)
    return done({.error = KafkaError::kCoordinatorLoadInProgress});
  id_waiters_.push_back(std::move(done));
  Refill();
}

void Admin::Refill() {
  const metadata::ImagePtr image = environment_.metadata.Image();
  const auto& skipped = image->skipped_producer_ids;
  if (!skipped.empty() && next_producer_id_ < skipped.back().end) producer_ids_left_ = 0;
  while (producer_ids_left_ > 0 && !id_waiters_.empty()) {
    auto done = std::move(id_waiters_.front());
    id_waiters_.pop_front();
    --producer_ids_left_;
    done({.id = next_producer_id_++, .epoch = 0});
  }
  if (id_waiters_.empty() || refilling_) return;
  refilling_ = true;
  auto answered = scope_.Guard([this](Result<Slice> answer) {
    refilling_ = false;
    using Block = op::AllocateProducerIds::Response;
    const Result<Block> block =
        answer ? DecodePayload<Block>(answer->bytes()) : std::unexpected(answer.error());
    if (block) {
      next_producer_id_ = block->first;
      producer_ids_left_ = block->count;
      return Refill();
    }
    std::deque<std::move_only_function<void(ProducerIdentity)>> failed;
    std::swap(failed, id_waiters_);
    for (auto& done : failed) done({.error = KafkaError::kCoordinatorNotAvailable});
  });
  environment_.controller.Ask(CallKind::kAllocateProducerIds,
                              Slice::CopyOf(EncodePayload(environment_.self)),
                              environment_.loop.Now() + kRefillPatience, std::move(answered));
}

}  // namespace kronika::broker
