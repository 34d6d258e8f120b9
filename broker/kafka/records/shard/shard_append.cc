// See shard_append.h.
#include "broker/kafka/records/shard/shard_append.h"

#include <utility>

#include "broker/coordinator/transaction/confirmer.h"
#include "broker/model/gathering.h"

namespace kronika::broker {
namespace {

constexpr std::int16_t kAbortableFirstVersion = 11;
constexpr std::int16_t kAddsPartitionFirstVersion = 12;

// Turns what a transaction's coordinator said into an error that producers of `version` act on.
// They retry after NOT_ENOUGH_REPLICAS without asking for another leader.
void TranslateForProducer(AppendResult& result, std::int16_t version) {
  const bool is_ending =
      result.error == KafkaError::kConcurrentTransactions && version < kAddsPartitionFirstVersion;
  if (is_ending || result.error == KafkaError::kCoordinatorNotAvailable) {
    result.text = "the transaction could not be verified with its coordinator: " +
                  std::string(kafka::Text(result.error));
    result.error = KafkaError::kNotEnoughReplicas;
  } else if (result.error == KafkaError::kTransactionAbortable) {
    result.text = "the partition was not added to the transaction";
    if (version < kAbortableFirstVersion) result.error = KafkaError::kInvalidTxnState;
  }
}

// Held by the completions of its appends.
class ShardAppend : public std::enable_shared_from_this<ShardAppend> {
 public:
  ShardAppend(ShardServices& shard, std::vector<BatchToAppend> batches, AppendRules rules,
              Callback<std::vector<AppendResult>> done)
      : shard_(shard),
        batches_(std::move(batches)),
        rules_(std::move(rules)),
        results_(std::make_shared<Gathering<AppendResult>>(
            std::vector<AppendResult>(batches_.size(), {.error = KafkaError::kRequestTimedOut}),
            batches_.size(), std::move(done))) {}

  void Start() {
    rules_.work.Run(shard_.asker, [this] {
      for (std::size_t at = 0; at < batches_.size(); ++at) StartBatch(at);
    });
    if (rules_.time_limit) results_->LimitTo(*rules_.time_limit, shard_.loop);
  }

 private:
  void StartBatch(std::size_t at) {
    BatchToAppend& given = batches_[at];
    given.sent.arrival = shard_.refused_batches->NextArrival();
    Partition* partition = shard_.partitions.Find(given.sent.topic, given.sent.partition);
    if (partition == nullptr) return OnAppended(at, {.error = KafkaError::kNotLeaderOrFollower});
    if (given.refusal) return OnAppended(at, std::move(*given.refusal));
    // Small enough to need no allocation.
    AppendDone done = [self = shared_from_this(), at](AppendResult result) {
      self->OnAppended(at, std::move(result));
    };
    if (const auto restore = std::move(given.restore))
      return partition->Restore(*restore, std::move(done));
    AppendRequest append{.batch = std::move(given.batch),
                         .acks = rules_.acks,
                         .produce_version = rules_.version,
                         .from_client = true,
                         .timeout_ms = rules_.timeout_ms,
                         .connection = rules_.connection,
                         .charge_work = rules_.work.ChargerOver(shard_.asker),
                         .expected_end = given.expected_end};
    append.follows_refusal = [this, at] {  // `done` keeps this object alive
      return shard_.refused_batches->FollowsRefusal(batches_[at].sent);
    };
    if (given.is_transactional) append.ask_coordinator = CoordinatorQuery(given.sent);
    partition->Append(std::move(append), std::move(done));
  }

  AskCoordinator CoordinatorQuery(const SentBatch& sent) const {
    return [confirmer = shard_.confirmer, sent, id = rules_.transactional_id,
            adds = rules_.version >= kAddsPartitionFirstVersion](ProducerAndEpoch producer,
                                                                 ConfirmationDone done) {
      auto confirm = [sent, id, adds, producer](TransactionConfirmer& there,
                                                Callback<KafkaError> answer) {
        there.Confirm({.transactional_id = id,
                       .producer = producer,
                       .topic = sent.topic,
                       .partition = sent.partition,
                       .add = adds},
                      std::move(answer));
      };
      confirmer.Ask<KafkaError>(std::move(confirm),
                                [done = std::move(done)](const Result<KafkaError>& answer) mutable {
                                  done(answer.value_or(KafkaError::kCoordinatorNotAvailable));
                                });
    };
  }

  void OnAppended(std::size_t at, AppendResult result) {
    TranslateForProducer(result, rules_.version);
    if (result.error != KafkaError::kNone) {
      const KafkaError error = shard_.refused_batches->Note(batches_[at].sent, result.error);
      if (error != result.error)
        result = {.error = error,
                  .text = "the previous batch for this partition was rejected: resend both"};
    }
    results_->Set(at, std::move(result));
    results_->CountPart();
  }

  ShardServices& shard_;
  std::vector<BatchToAppend> batches_;
  const AppendRules rules_;
  const std::shared_ptr<Gathering<AppendResult>> results_;
};

}  // namespace

void AppendInShard(ShardServices& shard, std::vector<BatchToAppend> batches, AppendRules rules,
                   Callback<std::vector<AppendResult>> done) {
  std::make_shared<ShardAppend>(shard, std::move(batches), std::move(rules), std::move(done))
      ->Start();
}

}  // namespace kronika::broker
