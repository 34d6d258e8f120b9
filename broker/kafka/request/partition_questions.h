// PartitionQuestions: what one Kafka request asks of this broker's replicas. Each shard gets one
// message with the questions for its partitions, in their order.
//
// On the main loop. `Question` and `Answer` are values, and `Answer` has a KafkaError `error`.
// 1. The shard keeps the time limit. Only the partitions that are late get REQUEST_TIMED_OUT, and
//    what a replica answers at once is never late.
// 2. A partition whose shard does not answer gets NOT_LEADER_OR_FOLLOWER.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "broker/kafka/request/lookup.h"
#include "broker/kafka/request/shard/shard_services.h"
#include "broker/model/sharded.h"

namespace kronika::broker {

// Why the replica may not answer a client that knows that leader epoch; kNone: it may.
inline KafkaError CheckLeadsIn(const Partition& replica, std::int32_t client_epoch) {
  const PartitionStatus status = replica.Status();
  return status.leads ? CheckLeaderEpoch(client_epoch, status.leader_epoch)
                      : KafkaError::kNotLeaderOrFollower;
}

template <class Question, class Answer>
class PartitionQuestions {
 public:
  using Answers = std::vector<Answer>;
  using Respond = std::move_only_function<void(Answer)>;

  // `if_absent` is the error of a partition that has no replica here.
  explicit PartitionQuestions(const Sharded<ShardServices>& shards,
                              KafkaError if_absent = KafkaError::kNotLeaderOrFollower)
      : shards_(shards), if_absent_(if_absent) {}

  // Each of these two adds one answer. `topic` is null if it is not known.
  void Refuse(KafkaError error) { answers_.push_back({.error = error}); }
  void Add(const metadata::Topic* topic, std::int32_t number, Question question = {}) {
    if (topic == nullptr || !HasPartition(*topic, number))
      return Refuse(KafkaError::kUnknownTopicOrPartition);
    const auto& partition = *topic->partitions[static_cast<std::size_t>(number)];
    positions_.push_back(answers_.size());
    items_.push_back(
        {shards_.map().Of(*topic, partition), {topic->id, number}, std::move(question)});
    Refuse(KafkaError::kNotLeaderOrFollower);  // until its shard answers
  }

  // Each shard calls its own copy of `work(Partition&, const Question&, Respond)` for each of its
  // replicas. `done` gets the answers in the order in which they were added, perhaps at once.
  template <class Work>
  void Ask(Duration limit, Work work, std::move_only_function<void(Answers)> done) && {
    auto in_shard = [work = std::move(work), if_absent = if_absent_](
                        ShardServices& shard, const Item& item, Callback<Answer> answer) mutable {
      Partition* replica = shard.partitions.Find(item.partition.topic, item.partition.number);
      if (replica == nullptr) return answer(Answer{.error = if_absent});
      work(*replica, item.question, Respond(std::move(answer)));
    };
    auto fill = [answers = std::move(answers_), positions = std::move(positions_),
                 done = std::move(done)](std::vector<Result<Answer>> results) mutable {
      for (std::size_t i = 0; i < results.size(); ++i) {
        if (results[i]) {
          answers[positions[i]] = *std::move(results[i]);
        } else if (results[i].error().code == ErrorCode::kTimedOut) {
          answers[positions[i]].error = KafkaError::kRequestTimedOut;
        }
      }
      done(std::move(answers));
    };
    shards_.template AskEach<Answer>(std::move(items_), std::mem_fn(&Item::shard), in_shard,
                                     std::move(fill), limit);
  }

  // The same for `Answer work(Partition&, const Question&)`, which never waits.
  template <class Work>
  void Ask(Work work, std::move_only_function<void(Answers)> done) && {
    auto at_once = [work = std::move(work)](Partition& replica, const Question& question,
                                            Respond respond) mutable {
      respond(work(replica, question));
    };
    std::move(*this).Ask(Duration::zero(), std::move(at_once), std::move(done));
  }

 private:
  struct Item {
    ShardId shard = kMainShard;
    PartitionId partition;
    Question question;
  };

  const Sharded<ShardServices>& shards_;
  KafkaError if_absent_;
  Answers answers_;
  std::vector<Item> items_;
  std::vector<std::size_t> positions_;  // of the items' answers
};

// For PartitionQuestions::Ask(): replies with `response` after `fill(partition, answer)` for each
// partition of its topics. One answer was added for each of them, in that order.
template <class Response, class Fill>
auto ReplyWithAnswers(Reply<Response> reply, Response response, Fill fill) {
  return [reply = std::move(reply), response = std::move(response), fill](auto answers) mutable {
    auto answer = answers.begin();
    for (auto& topic : response.topics) {
      for (auto& partition : topic.partitions) fill(partition, *answer++);
    }
    reply(response);
  };
}

}  // namespace kronika::broker
