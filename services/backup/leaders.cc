// See leaders.h.
#include "services/backup/leaders.h"

#include "client/admin/admin.h"

namespace kronika::backup {
namespace {

bool MayHeal(ErrorCode code) {
  return code == ErrorCode::kIo || code == ErrorCode::kTimedOut || code == ErrorCode::kNotFound ||
         code == ErrorCode::kUnavailable || code == ErrorCode::kNotLeader;
}

}  // namespace

Status Leaders::CallOnce(std::int32_t partition, const Ask& ask) {
  const client::PartitionInfo* found = topic_.Find(partition);
  if (found == nullptr || found->leader < 0) {
    return Fail(ErrorCode::kUnavailable, "the partition has no leader",
                topic_.name + "-" + std::to_string(partition));
  }
  KRONIKA_ASSIGN(const auto leader, cluster_.To(found->leader));
  Status asked = ask(*leader, cluster_.RequestDeadline());
  if (!asked) cluster_.Drop(found->leader);
  return asked;
}

Status Leaders::Call(std::int32_t partition, const Ask& ask) {
  const client::Moment deadline = client::Now() + PatienceOf(cluster_);
  for (client::MissingTopic missing(cluster_.options().missing_patience);;) {
    Status asked = CallOnce(partition, ask);
    if (asked || !MayHeal(asked.error().code)) return asked;
    if (client::Now() >= deadline)
      return Fail(ErrorCode::kTimedOut, asked.error().text, asked.error().where);
    KRONIKA_TRY(watcher_.Passed(0, 0));
    cluster_.PauseAfter(asked.error());
    auto now = cluster_.DescribeTopic(topic_.name);
    topic_deleted_ = now ? now->id != topic_.id : missing.Believed(now.error());
    if (topic_deleted_)
      return Fail(ErrorCode::kNotFound, "the topic was deleted during the operation",
                  "topic " + topic_.name);
    if (now) topic_ = std::move(*now);
  }
}

Result<std::map<std::int32_t, std::int64_t>> Leaders::ListStarts() {
  auto starts = client::ListOffsets(cluster_, topic_.name, client::kStartOfLog,
                                    client::Now() + PatienceOf(cluster_));
  // With a Kafka code it is only one leader that does not know its partition.
  topic_deleted_ = !starts && starts.error().code == ErrorCode::kNotFound &&
                   client::KafkaErrorOf(starts.error()) == kafka::KafkaError::kNone;
  return starts;
}

}  // namespace kronika::backup
