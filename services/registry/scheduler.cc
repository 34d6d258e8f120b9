// See scheduler.h.
#include "services/registry/scheduler.h"

#include <fmt/format.h>

#include <algorithm>

#include "metadata/controller/broker_states.h"

namespace kronika::registry {
namespace {

constexpr std::size_t kPendingRequestsMax = 4096;
constexpr std::size_t kPendingBytesMax = std::size_t{64} << 20;
constexpr Duration kAdoptionTimeMax = std::chrono::minutes(5);

// The brokers that may get replicas. A cordon is temporary, so it must not lower their number.
std::size_t CountPlaces(const metadata::Image& image) {
  return static_cast<std::size_t>(std::ranges::count_if(image.ExpectedBrokers(), [&](BrokerId id) {
    return metadata::WhyNoReplicas(*image.FindBroker(id)).empty();
  }));
}

ApiError BrokerIsStopping() {
  return {Code::kBusy, "The broker is stopping; use another broker's registry"};
}

}  // namespace

Scheduler::Scheduler(Environment environment)
    : environment_(std::move(environment)),
      writer_(std::make_shared<TopicClient>(environment_.client)) {}

void Scheduler::Submit(Request request, Respond respond) {
  if (scope_.ended()) return respond(ErrorReply(BrokerIsStopping()));
  // Requests that wait for a quorum must not crowd out the look-ups of known ids.
  const bool starts_at_once =
      request.freshness == Freshness::kNone ||
      (request.freshness == Freshness::kUnlessHit && environment_.follower.view());
  const std::size_t requests_max = kPendingRequestsMax / (starts_at_once ? 1 : 2);
  if (pending_.size() >= requests_max || pending_bytes_ + request.body.size() > kPendingBytesMax)
    return respond(ErrorReply({Code::kBusy, "Too many requests are in progress; retry later"}));
  const Id id = ++last_id_;
  const Instant deadline =
      scope_.Now() + (request.checks_all_schemas ? kAdoptionTimeMax : kRequestTimeMax);
  pending_bytes_ += request.body.size();
  pending_.emplace(id, Pending{std::make_shared<const Request>(std::move(request)),
                               std::move(respond), deadline});
  starts_at_once ? Enqueue(id) : Confirm(id);
}

void Scheduler::Stop() {
  scope_.End();
  lanes_ = {};
  for (auto& [id, pending] : std::exchange(pending_, {})) {
    Audit(pending);
    pending.respond(ErrorReply(BrokerIsStopping()));
  }
}

void Scheduler::Confirm(Id id) {
  const Instant deadline = std::min(pending_.at(id).deadline, scope_.Now() + kRequestTimeMax);
  environment_.follower.Confirm(deadline, scope_.Guard([this, id](const Status& confirmed) {
    if (!confirmed) {
      return FinishWith(
          id, {Code::kTimedOut, "The registry cannot confirm that it is up to date; retry later: " +
                                    confirmed.error().text});
    }
    Pending& pending = pending_.at(id);
    pending.confirmed = true;
    pending.runs ? Execute(id) : Enqueue(id);
  }));
}

void Scheduler::Enqueue(Id id) {
  const Lane lane = pending_.at(id).request->lane;
  lanes_[std::to_underlying(lane)].waiting.push_back(id);
  RunLane(lane);
}

void Scheduler::RunLane(Lane lane) {
  Queue& queue = lanes_[std::to_underlying(lane)];
  while (!queue.waiting.empty() && queue.running < kThreadsOfLane[std::to_underlying(lane)]) {
    const Id id = queue.waiting.front();
    queue.waiting.pop_front();
    ++queue.running;
    pending_.at(id).runs = true;
    Execute(id);
  }
}

void Scheduler::LeaveLane(Pending& pending) {
  if (!std::exchange(pending.runs, false)) return;
  const Lane lane = pending.request->lane;
  --lanes_[std::to_underlying(lane)].running;
  scope_.Post([this, lane] { RunLane(lane); });
}

void Scheduler::Execute(Id id) {
  const Pending& pending = pending_.at(id);
  if (scope_.Now() >= pending.deadline)
    return FinishWith(id, {Code::kTimedOut, "The registry is too busy; retry later"});
  const metadata::ImagePtr image = environment_.image();
  const ViewPtr view = environment_.follower.view();
  if (pending.request->lane == Lane::kWrites && view->history() != HistoryOf(*image))
    return Confirm(id);
  const auto execute = [request = pending.request, image, view, end = MomentOf(pending.deadline),
                        bytes_max = environment_.schema_bytes_max, version = environment_.version] {
    const auto out_of_time = [end] { return client::Now() >= end; };
    if (view)
      return registry::Execute(
          *request, {view->state(), view->parsed(), *image, out_of_time, bytes_max, version});
    ParsedSchemas none;
    return registry::Execute(*request, {State(), none, *image, out_of_time, bytes_max, version});
  };
  environment_.jobs.Run(
      execute, [this, id, view](Outcome outcome) { OnExecuted(id, view, std::move(outcome)); });
}

void Scheduler::OnExecuted(Id id, const ViewPtr& view, Outcome outcome) {
  Pending& pending = pending_.at(id);
  const bool missed =
      outcome.is_fallback || (outcome.reply.status != 200 && outcome.reply.status != 400);
  if (missed && pending.request->freshness == Freshness::kUnlessHit && !pending.confirmed) {
    LeaveLane(pending);
    return Confirm(id);
  }
  pending.result = std::move(outcome);
  switch (pending.result.effect) {
    case Outcome::Effect::kNone:
      return Finish(id);
    case Outcome::Effect::kAppend:
      return Append(id, view);
    case Outcome::Effect::kCreateTopic:
      return environment_.jobs.Run(
          [writer = writer_, brokers = CountPlaces(*environment_.image())] {
            return writer->CreateTopic(brokers);
          },
          [this, id](const Status& created) {
            created ? Confirm(id) : OnWriteFailed(id, created.error());
          });
    case Outcome::Effect::kAdoptTopic:
      pending.outcome = "unknown";
      return environment_.jobs.Run([writer = writer_] { return writer->AdoptTopic(); },
                                   [this, id](const Status& adopted) {
                                     if (!adopted) return OnWriteFailed(id, adopted.error());
                                     pending_.at(id).outcome = "done";
                                     Finish(id);
                                   });
  }
}

void Scheduler::Append(Id id, const ViewPtr& view) {
  Pending& pending = pending_.at(id);
  pending.outcome = "unknown";
  const std::int64_t end = view->end() + std::ssize(pending.result.records);
  auto append = [writer = writer_, deadline = MomentOf(pending.deadline),
                 what = ConditionalAppend{view->history().topic_id, view->end(),
                                          std::move(pending.result.records)}] {
    return writer->Append(what, deadline);
  };
  const auto done = [this, id, end, history = view->history()](const Result<bool>& committed) {
    if (!committed) return OnWriteFailed(id, committed.error());
    Pending& write = pending_.at(id);
    write.outcome = *committed ? "done" : "";
    if (!*committed) {
      ++conflicts_;
      return Confirm(id);
    }
    // The caller's next look-up here sees its write. If the view lags, the write stands anyway.
    environment_.follower.AwaitOffset(history, end, write.deadline,
                                      scope_.Guard([this, id](const Status&) { Finish(id); }));
  };
  environment_.jobs.Run(std::move(append), done);
}

void Scheduler::OnWriteFailed(Id id, const Error& why) {
  Pending& pending = pending_.at(id);
  if (why.code == ErrorCode::kTimedOut && !pending.outcome.empty()) {
    return FinishWith(id,
                      {Code::kTimedOut,
                       "The write to _schemas timed out, and may still take effect: " + why.text});
  }
  pending.outcome = "";
  FinishWith(id, {Code::kStoreFailed, "The registry cannot write to _schemas: " + why.text});
}

void Scheduler::Finish(Id id) {
  Pending pending = std::move(pending_.extract(id).mapped());
  pending_bytes_ -= pending.request->body.size();
  LeaveLane(pending);
  Audit(pending);
  pending.respond(std::move(pending.result.reply));
}

void Scheduler::FinishWith(Id id, const ApiError& error) {
  pending_.at(id).result.reply = ErrorReply(error);
  Finish(id);
}

void Scheduler::Audit(const Pending& pending) const {
  const Request& request = *pending.request;
  if (const auto& denial = pending.result.denial) {
    environment_.audit.Write(
        denial->enforced ? broker::AuditEvent::kDenied : broker::AuditEvent::kWouldDeny,
        {{"principal", request.caller.principal},
         {"address", request.caller.address},
         {"listener", "registry"},
         {"api", request.name},
         {"operation", NameOf(denial->operation)},
         {"resource_type", NameOf(denial->type)},
         {"resource", denial->resource}});
  }
  if (pending.outcome.empty()) return;
  environment_.audit.Write(broker::AuditEvent::kChange, {{"principal", request.caller.principal},
                                                         {"address", request.caller.address},
                                                         {"api", "registry"},
                                                         {"change", request.name},
                                                         {"subject", pending.result.subject},
                                                         {"version", request.argument},
                                                         {"outcome", pending.outcome}});
}

client::Moment Scheduler::MomentOf(Instant deadline) const {
  return client::Now() + std::chrono::duration_cast<client::Milliseconds>(deadline - scope_.Now());
}

}  // namespace kronika::registry
