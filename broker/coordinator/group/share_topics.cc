// See share_topics.h.
#include "broker/coordinator/group/share_topics.h"

#include <algorithm>
#include <utility>

#include "metadata/image/truncations.h"

namespace kronika::broker {
namespace {

SharedTopic NewSharedTopic(const metadata::Topic& topic) {
  SharedTopic out{.name = topic.name,
                  .created_at = topic.created_at,
                  .first_partition_count = static_cast<std::int32_t>(topic.partitions.size())};
  for (const metadata::PartitionPtr& partition : topic.partitions)
    out.created_at = std::max(out.created_at, metadata::EmptiedAt(*partition));
  return out;
}

}  // namespace

const SharedTopics& ShareTopics::stored() const {
  static const SharedTopics kNone;
  const StoredShareGroup* group = context_.applied.shares().Find(queue_.name());
  return group ? group->topics : kNone;
}

SharedTopic ShareTopics::Current(const metadata::Topic& topic) const {
  const auto count = static_cast<std::int32_t>(topic.partitions.size());
  const auto found = stored().find(topic.id);
  SharedTopic out = found != stored().end() ? found->second : NewSharedTopic(topic);
  // An earlier coordinator may have had a newer image.
  out.partition_count = std::max(out.partition_count, count);
  // A recovery may have lost later records, whose deletions the partitions remember. Only a new
  // record has an epoch above theirs.
  out.generation = std::max(out.generation, context_.image->generation);
  return out;
}

bool ShareTopics::DeletingGroup() const {
  return !stored().empty() && stored().begin()->second.deletion == SharedTopic::Deletion::kGroup;
}

ShareTopics::Records ShareTopics::Review(const ByText<int>& subscribed) const {
  const metadata::Image& image = *context_.image;
  Records out;
  for (const auto& [id, topic] : stored()) {
    if (!topic.changing() && image.applied >= topic.created_at && !image.FindStoredTopic(id))
      out.push_back(SharedTopicRecord(queue_.name(), id, nullptr));
  }
  for (const auto& [name, count] : subscribed) {
    const auto topic = image.FindTopic(name);
    if (!topic) continue;
    const SharedTopic next = Current(*topic);
    const auto found = stored().find(topic->id);
    if (found == stored().end() || found->second != next)
      out.push_back(SharedTopicRecord(queue_.name(), topic->id, &next));
  }
  return out;
}

ShareTopics::Records ShareTopics::Reset(Ticket ticket, const ResetSharesCall& call,
                                        InFlight& step) {
  ManyAnswer answer;
  SharedTopics next;
  std::vector<PartitionId> partitions;
  bool deleting = DeletingGroup();
  for (const auto& [name, number, start] : call.starts) {
    const auto topic = context_.image->FindTopic(name);
    const bool exists = topic && number >= 0 && number < std::ssize(topic->partitions);
    partitions.push_back({exists ? topic->id : Uuid{}, number});
    answer.each.push_back(!exists     ? KafkaError::kUnknownTopicOrPartition
                          : start < 0 ? KafkaError::kInvalidRequest
                                      : KafkaError::kNone);
    if (answer.each.back() != KafkaError::kNone) continue;
    auto [entry, added] = next.try_emplace(topic->id);
    if (added) entry->second = Current(*topic);
    entry->second.resets[number] = start;
    deleting = deleting || entry->second.deleting();
  }
  if (deleting) return Change({}, {{ticket, KafkaError::kCoordinatorLoadInProgress}}, step);
  return Change(next, {{ticket, std::move(answer)}, std::move(partitions)}, step);
}

ShareTopics::Records ShareTopics::Delete(Ticket ticket, const DeleteSharesCall& call,
                                         InFlight& step) {
  ManyAnswer answer;
  SharedTopics next;
  for (const auto& name : call.topics) {
    const auto topic = context_.image->FindTopic(name);
    const auto found = topic ? stored().find(topic->id) : stored().end();
    const bool known = found != stored().end();
    answer.each.push_back(known ? KafkaError::kNone : KafkaError::kUnknownTopicOrPartition);
    if (!known) continue;
    SharedTopic& entry = next.insert(*found).first->second;
    entry.deletion = std::max(entry.deletion, SharedTopic::Deletion::kOffsets);
    entry.resets.clear();
  }
  return Change(next, {{ticket, std::move(answer)}}, step);
}

ShareTopics::Records ShareTopics::DeleteGroup(Ticket ticket, InFlight& step) {
  if (stored().empty()) {
    step.answers.push_back({ticket, KafkaError::kNone});
    return Tombstones(queue_.name(), *context_.applied.shares().Find(queue_.name()));
  }
  SharedTopics next = stored();
  for (auto& [id, topic] : next) {
    topic.deletion = SharedTopic::Deletion::kGroup;
    topic.resets.clear();
  }
  return Change(next, {{ticket, KafkaError::kNone}}, step);
}

// A call that is repeated after its time limit writes nothing, and waits for the same order.
ShareTopics::Records ShareTopics::Change(const SharedTopics& next, Waiter waiter, InFlight& step) {
  Records out;
  for (const auto& [id, topic] : next) {
    const auto found = stored().find(id);
    if (found == stored().end() || found->second != topic)
      out.push_back(SharedTopicRecord(queue_.name(), id, &topic));
  }
  if (next.empty()) {
    step.answers.push_back(std::move(waiter.answer));
  } else if (out.empty()) {
    Keep(std::move(waiter));
  } else {
    staged_ = std::move(waiter);
  }
  return out;
}

void ShareTopics::Keep(Waiter waiter) {
  waiters_.push_back(std::move(waiter));
  if (waiters_.size() <= kWaitersMax) return;
  queue_.Answer({waiters_.front().answer.ticket, KafkaError::kCoordinatorNotAvailable});
  waiters_.pop_front();
}

ShareTopics::Records ShareTopics::Finish() {
  finishing_ = true;
  if (DeletingGroup())
    return Tombstones(queue_.name(), *context_.applied.shares().Find(queue_.name()));
  Records out;
  for (const auto& [id, topic] : stored()) {
    if (!topic.changing()) continue;
    SharedTopic next = topic;
    next.resets.clear();
    out.push_back(SharedTopicRecord(queue_.name(), id, topic.deleting() ? nullptr : &next));
  }
  return out;
}

void ShareTopics::Send() {
  auto order = std::make_shared<ShareOrder>(ShareOrder{queue_.next_job(), queue_.name()});
  for (const auto& [id, topic] : stored()) {
    if (!topic.changing()) continue;
    order->metadata_index = std::max(order->metadata_index, topic.created_at);
    for (const auto& [number, start] : topic.resets)
      order->targets.push_back({{id, number}, topic.epoch, start});
    for (std::int32_t number = 0; topic.deleting() && number < topic.partition_count; ++number)
      order->targets.push_back({{id, number}, topic.epoch, ShareTarget::kDelete});
  }
  if (order->targets.empty()) return;
  if (order_) queue_.ForgetJob(order_->job);
  order_ = std::move(order);
  confirmed_ = false;
  queue_.StartOrder(order_);
}

void ShareTopics::OnApplied() {
  if (staged_) {
    Keep(*std::exchange(staged_, std::nullopt));
    send_due_ = true;
  }
  if (std::exchange(send_due_, false)) Send();
  if (!std::exchange(finishing_, false)) return;
  const auto order = std::exchange(order_, nullptr);
  for (auto& [answer, partitions] : std::exchange(waiters_, {})) {
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      if (order->refused.contains(partitions[i]))
        std::get<ManyAnswer>(answer.what).each[i] = KafkaError::kPolicyViolation;
    }
    answer.committed = true;
    queue_.Answer(std::move(answer));
  }
}

void ShareTopics::OnRefused(KafkaError error) {
  finishing_ = false;
  if (staged_) queue_.Answer({staged_->answer.ticket, error});
  staged_.reset();
}

void ShareTopics::OnJobDone(std::uint64_t id) {
  if (order_ && order_->job == id) confirmed_ = true;
}

}  // namespace kronika::broker
