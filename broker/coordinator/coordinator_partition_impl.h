// The members of CoordinatorPartition. Each derived class includes this in its one source file, and
// instantiates the template there.
#pragma once

#include "broker/coordinator/coordinator_partition.h"

namespace kronika::broker {

template <class Machine, class Map>
void CoordinatorPartition<Machine, Map>::Close() {
  scope_.End();
  StepDown();
  environment_.loop.Cancel(timer_);
  environment_.loop.Cancel(undecided_timer_);
  for (auto& [read, until] : undecided_) read(KafkaError::kNotCoordinator, nullptr, nullptr);
  environment_.closed(this);
}

template <class Machine, class Map>
Duration CoordinatorPartition<Machine, Map>::StoodStill() const {
  return environment_.stood_still();
}

template <class Machine, class Map>
CoordinatorTime CoordinatorPartition<Machine, Map>::Now() const {
  const Duration steady = environment_.loop.Now().since_start - StoodStill();
  const CoordinatorClock& clock = environment_.clock;
  return {.steady_ms = std::chrono::duration_cast<std::chrono::milliseconds>(steady).count(),
          .wall_ms = clock.agreed_wall_ms ? clock.agreed_wall_ms() : environment_.loop.WallNowMs(),
          .may_expire = clock.gate != nullptr && clock.gate->AllowsRulesByTime()};
}

template <class Machine, class Map>
void CoordinatorPartition<Machine, Map>::OnLeadership(std::optional<Term> term) {
  environment_.changed();
  ReadAgainSoon();
  if (!term) return StepDown();
  // In doubt for a moment, it goes on in the term in which it stepped down.
  if (*term == term_ && coordinator_) return;
  StepDown();
  term_ = *term;
  life_ = std::make_shared<bool>(true);
  coordinator_ = MakeCoordinator(term_);
  Arm();
}

template <class Machine, class Map>
void CoordinatorPartition<Machine, Map>::StepDown() {
  if (coordinator_) OnCoordinatorEnds(*coordinator_);
  life_.reset();
  coordinator_.reset();
  for (auto& [ticket, open] : std::exchange(open_, {})) {
    environment_.loop.Cancel(open.limit);
    open.done({ticket, KafkaError::kNotCoordinator});
  }
}

template <class Machine, class Map>
KafkaError CoordinatorPartition<Machine, Map>::Availability() const {
  if (coordinator_) return KafkaError::kNone;
  const Partition* partition = environment_.partition();
  return partition && partition->Status().begins_to_lead ? KafkaError::kCoordinatorLoadInProgress
                                                         : KafkaError::kNotCoordinator;
}

template <class Machine, class Map>
void CoordinatorPartition<Machine, Map>::Call(Ask ask, Duration limit, Answered done) {
  const Ticket ticket = ++last_ticket_;
  if (const KafkaError error = Availability(); error != KafkaError::kNone)
    return done({ticket, error});
  Open& open = open_[ticket];
  open.done = std::move(done);
  if (limit > Duration::zero()) {
    open.limit = environment_.loop.RunAfter(
        limit, [this, ticket] { Deliver({ticket, KafkaError::kCoordinatorNotAvailable}); });
  }
  ask(*coordinator_, ticket, Now());
  Pump();
}

template <class Machine, class Map>
void CoordinatorPartition<Machine, Map>::Pump() {
  if (std::exchange(pumping_, true)) return;
  std::vector<Answer> unconfirmed;
  while (coordinator_) {
    Output output = coordinator_->Take();
    const auto giver = life();
    const bool started = StartWork(output);
    if (!started && output.proposals.empty() && output.answers.empty()) break;
    for (auto& proposal : output.proposals) {
      if (!giver.expired()) Write(std::move(proposal));
    }
    for (auto& answer : output.answers) {
      if (answer.committed) {
        Deliver(std::move(answer));
      } else {
        unconfirmed.push_back(std::move(answer));
      }
    }
  }
  pumping_ = false;
  if (!unconfirmed.empty()) Confirm(std::move(unconfirmed));
  Arm();
}

template <class Machine, class Map>
void CoordinatorPartition<Machine, Map>::Write(Proposal proposal) {
  Partition* partition = environment_.partition();
  if (!partition) return coordinator_->OnRefused(proposal.id, KafkaError::kNotCoordinator, Now());
  constexpr std::int16_t kProduceVersion = 11;  // as which the partition takes our batches
  AppendRequest request = ToAppend(proposal);
  request.acks = Acks::kAll;
  request.produce_version = kProduceVersion;
  partition->Append(std::move(request), [this, asker = life(), proposal = std::move(proposal)](
                                            const AppendResult& result) {
    if (!asker.expired()) OnWritten(proposal, result);
  });
}

template <class Machine, class Map>
void CoordinatorPartition<Machine, Map>::OnWritten(const Proposal& proposal,
                                                   const AppendResult& result) {
  if (result.error == KafkaError::kNone) {
    coordinator_->OnApplied(proposal.id, Now());
  } else if (!result.may_be_in_log) {
    coordinator_->OnRefused(proposal.id, OnRefusal(proposal, result.error), Now());
  } else {
    // It may be in the log of the next leader: this one knows nothing any more.
    return StepDown();
  }
  Pump();
}

// What a deposed coordinator believes must not reach anybody.
template <class Machine, class Map>
void CoordinatorPartition<Machine, Map>::Confirm(std::vector<Answer> answers) {
  Partition* partition = environment_.partition();
  if (!partition) {
    for (auto& answer : answers) Deliver(Answer{answer.ticket, KafkaError::kNotCoordinator});
    return;
  }
  partition->FindOffset(
      {.kind = OffsetQuery::Kind::kLatest},
      [this, asker = life(), answers = std::move(answers)](const OffsetAnswer& confirmed) mutable {
        if (asker.expired()) return;
        for (auto& answer : answers) {
          if (confirmed.error != KafkaError::kNone)
            answer = Answer{answer.ticket, KafkaError::kNotCoordinator};
          Deliver(std::move(answer));
        }
      });
}

template <class Machine, class Map>
void CoordinatorPartition<Machine, Map>::Confirmed(Read read) {
  constexpr Duration kUndecidedMax = std::chrono::seconds(2);
  ConfirmedUntil(environment_.loop.Now() + kUndecidedMax, std::move(read));
}

template <class Machine, class Map>
void CoordinatorPartition<Machine, Map>::ConfirmedUntil(Instant until, Read read) {
  const KafkaError error = Availability();
  if (error == KafkaError::kCoordinatorLoadInProgress && environment_.loop.Now() < until) {
    undecided_.push_back({std::move(read), until});
    environment_.loop.Cancel(undecided_timer_);
    undecided_timer_ =
        environment_.loop.RunAt(undecided_.front().until, [this] { ReadAgainSoon(); });
    return;
  }
  Partition* partition = environment_.partition();
  if (error != KafkaError::kNone || !partition) {
    return read(error == KafkaError::kNone ? KafkaError::kNotCoordinator : error, nullptr, nullptr);
  }
  partition->FindOffset({.kind = OffsetQuery::Kind::kLatest},
                        [this, owner = scope_.watch(), asker = life(), until,
                         read = std::move(read)](const OffsetAnswer& confirmed) mutable {
                          if (owner.ended())
                            return read(KafkaError::kNotCoordinator, nullptr, nullptr);
                          const bool same = !asker.expired();
                          if (same && confirmed.error == KafkaError::kNone)
                            return read(KafkaError::kNone, &map_, coordinator_.get());
                          const bool leads_again =
                              !same && Availability() != KafkaError::kNotCoordinator;
                          if (leads_again) return ConfirmedUntil(until, std::move(read));
                          read(KafkaError::kNotCoordinator, nullptr, nullptr);
                        });
}

// Who is told of a change stands in the middle of it.
template <class Machine, class Map>
void CoordinatorPartition<Machine, Map>::ReadAgainSoon() {
  if (undecided_.empty()) return;
  environment_.loop.Cancel(undecided_timer_);
  scope_.Post([this] {
    for (auto& [read, until] : std::exchange(undecided_, {}))
      ConfirmedUntil(until, std::move(read));
  });
}

template <class Machine, class Map>
void CoordinatorPartition<Machine, Map>::Deliver(Answer answer) {
  const auto found = open_.find(answer.ticket);
  if (found == open_.end()) return;  // its time was over
  Open open = std::move(found->second);
  open_.erase(found);
  environment_.loop.Cancel(open.limit);
  open.done(std::move(answer));
}

template <class Machine, class Map>
void CoordinatorPartition<Machine, Map>::Arm() {
  if (!coordinator_) return;
  const std::int64_t next = coordinator_->NextDeadline();
  if (next >= timer_ms_) return;  // an early wake finds nothing to do and arms again
  environment_.loop.Cancel(timer_);
  timer_ms_ = next;
  timer_ = environment_.loop.RunAt(Instant{std::chrono::milliseconds(next) + StoodStill()},
                                   [this] { OnTimer(); });
}

template <class Machine, class Map>
void CoordinatorPartition<Machine, Map>::OnTimer() {
  timer_ms_ = INT64_MAX;
  if (!coordinator_) return;
  coordinator_->Tick(Now());
  Pump();
}

}  // namespace kronika::broker
