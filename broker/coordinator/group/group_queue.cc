#include "broker/coordinator/group/group_queue.h"

#include <algorithm>

#include "base/check.h"

namespace kronika::broker {

std::size_t RecordBytes(const CommitCall& call) {
  std::size_t out = 0;
  for (const auto& item : call.offsets) {
    out += kRecordOverheadBytes + call.from.group.size() + item.topic.size() +
           item.offset.metadata.size();
  }
  return out;
}

bool GroupRequest::IsOfMembers() const {
  return std::holds_alternative<ConsumerHeartbeatCall>(call) ||
         std::holds_alternative<JoinCall>(call) || std::holds_alternative<SyncCall>(call) ||
         std::holds_alternative<MemberRef>(call) || std::holds_alternative<LeaveCall>(call);
}

void GroupQueue::Push(GroupRequest request) {
  if (waiting_.size() >= kWaitingMax) return Refuse(request, KafkaError::kCoordinatorNotAvailable);
  waiting_.push_back(std::move(request));
}

Commits GroupQueue::TakeCommits(const GroupOptions& options) {
  Commits out;
  std::size_t offsets = 0;
  std::size_t bytes = 0;
  for (; !waiting_.empty() && offsets < options.removals_per_proposal; waiting_.pop_front()) {
    auto* call = std::get_if<CommitCall>(&waiting_.front().call);
    if (!call) break;
    bytes += RecordBytes(*call);
    if (!out.empty() && bytes > options.commit_bytes_per_proposal) break;
    offsets += call->offsets.size();
    out.emplace_back(waiting_.front().ticket, std::move(*call));
  }
  return out;
}

void GroupQueue::Refuse(const GroupRequest& request, KafkaError error) {
  if (request.ticket == 0) return;
  std::visit(
      Overloaded{
          [&](const JoinCall& call) { RefuseJoin(request.ticket, call.member, error); },
          [&](const SyncCall&) { Answer({request.ticket, SyncAnswer{.error = error}}); },
          [&](const LeaveCall&) { Answer({request.ticket, ManyAnswer{.error = error}}); },
          [&](const DeleteOffsetsCall&) { Answer({request.ticket, ManyAnswer{.error = error}}); },
          [&](const auto&) { Answer({request.ticket, error}); },
      },
      request.call);
}

void GroupQueue::RefuseAll(InFlight& refused, KafkaError error) {
  for (auto& answer : refused.answers) {
    std::visit(Overloaded{
                   [&](JoinAnswer& join) { join = {.error = error, .member = join.member}; },
                   [&](KafkaError& given) { given = given == KafkaError::kNone ? error : given; },
                   [&](auto& other) { other = {.error = error}; },
               },
               answer.what);
    answer.committed = false;
  }
  AnswerAll(refused);
}

void GroupQueue::Propose(InFlight in_flight, std::vector<GroupRecord> records,
                         std::optional<ProducerAndEpoch> transaction) {
  KRONIKA_CHECK(!in_flight_ || (writes_offsets() && in_flight.kind == InFlight::Kind::kOffsets));
  if (in_flight_) beside_.push_back(std::move(*in_flight_));
  in_flight.proposal = ++effects_.last_proposal;
  for (auto& answer : in_flight.answers) answer.committed = true;
  effects_.proposals.emplace(in_flight.proposal, name_);
  effects_.output.proposals.push_back({in_flight.proposal, name_, std::move(records), transaction});
  in_flight_ = std::move(in_flight);
}

InFlight GroupQueue::TakeInFlight(std::uint64_t proposal) {
  const auto other = std::ranges::find(beside_, proposal, &InFlight::proposal);
  if (other != beside_.end()) std::swap(*other, *in_flight_);
  InFlight out = *std::exchange(in_flight_, std::nullopt);
  if (!beside_.empty()) {
    in_flight_ = std::move(beside_.back());
    beside_.pop_back();
  }
  return out;
}

void GroupQueue::StartJob(GroupJob job) {
  effects_.jobs.emplace(++effects_.last_job, name_);
  effects_.output.jobs.push_back(std::move(job));
}

void GroupQueue::StartOrder(const std::shared_ptr<ShareOrder>& order) {
  effects_.jobs.emplace(++effects_.last_job, name_);
  effects_.output.orders.emplace_back(order);
}

void GroupQueue::Arm(std::int64_t deadline_ms) {
  if (deadline_ms >= timer_ms_) return;
  Disarm();
  timer_ms_ = deadline_ms;
  effects_.timers.emplace(deadline_ms, name_);
}

}  // namespace kronika::broker
