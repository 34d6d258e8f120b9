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
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "broker/kafka/request/lookup.h"
#include "broker/kafka/request/shard_services.h"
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
    Share& share = shares_[shards_.map().Of(*topic, partition)];
    share.positions.push_back(answers_.size());
    share.items.push_back({{topic->id, number}, std::move(question), if_absent_});
    Refuse(KafkaError::kNotLeaderOrFollower);  // until its shard answers
  }

  // Each shard calls its own copy of `work(Partition&, const Question&, Respond)` for each of its
  // replicas. `done` gets the answers in the order in which they were added, perhaps at once.
  template <class Work>
  void Ask(Duration limit, Work work, std::move_only_function<void(Answers)> done) && {
    if (shares_.empty()) return done(std::move(answers_));
    const auto all = std::make_shared<Gathering>(
        Gathering{std::move(answers_), shares_.size(), std::move(done)});
    for (auto& [shard, share] : shares_) {
      shards_[shard].template Ask<Answers>(
          [limit, work, items = std::move(share.items)](ShardServices& services,
                                                        Callback<Answers> answer) mutable {
            AnswerInShard(services, items, limit, work, std::move(answer));
          },
          [all, positions = std::move(share.positions)](Result<Answers> answers) {
            for (std::size_t i = 0; answers && i < positions.size(); ++i)
              all->answers[positions[i]] = std::move((*answers)[i]);
            if (--all->missing == 0) all->Finish();
          });
    }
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
    PartitionId partition;
    Question question;
    KafkaError if_absent = KafkaError::kNone;
  };
  // Of one shard.
  struct Share {
    std::vector<std::size_t> positions;  // among all answers
    std::vector<Item> items;
  };
  // Answers that arrive in `missing` parts. It stays on the loop that made it.
  struct Gathering {
    void Finish() { std::exchange(done, nullptr)(std::move(answers)); }

    Answers answers;
    std::size_t missing = 0;
    std::move_only_function<void(Answers)> done;  // null once it has run
    TimerId timer = {};
  };

  template <class Work>
  static void AnswerInShard(ShardServices& shard, const std::vector<Item>& items, Duration limit,
                            Work& work, Callback<Answers> answer) {
    const auto own = std::make_shared<Gathering>(
        Gathering{Answers(items.size(), Answer{.error = KafkaError::kRequestTimedOut}),
                  items.size(), std::move(answer)});
    for (std::size_t i = 0; i < items.size(); ++i) {
      Respond respond = [&loop = shard.loop, own, i](Answer given) {
        if (!own->done) return;
        own->answers[i] = std::move(given);
        if (--own->missing > 0) return;
        loop.Cancel(own->timer);
        own->Finish();
      };
      const auto& [id, question, if_absent] = items[i];
      if (Partition* replica = shard.partitions.Find(id.topic, id.number)) {
        work(*replica, question, std::move(respond));
      } else {
        respond({.error = if_absent});
      }
    }
    if (own->done) own->timer = shard.loop.RunAfter(limit, [own] { own->Finish(); });
  }

  const Sharded<ShardServices>& shards_;
  KafkaError if_absent_;
  Answers answers_;
  std::map<ShardId, Share> shares_;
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
