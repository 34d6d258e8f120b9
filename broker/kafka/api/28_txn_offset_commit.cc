// TxnOffsetCommit (key 28), versions 0-6: stores a group's offsets as a part of a transaction. They
// count from the transaction's commit marker on.
//
//   v2   leader epochs; clients understand COORDINATOR_LOAD_IN_PROGRESS
//   v3   the member and its generation, so that a member that lost its partitions is refused
//   v4   clients understand TRANSACTION_ABORTABLE
//   v5   the request itself adds the group's partition to the transaction (KIP-890)
//   v6   topics by id; clients understand GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH (KIP-1319)
//
// The transaction's coordinator is asked first, and the member is checked afterwards. So a group
// never waits for that coordinator, and no rebalance comes between the check and the record.
#include "proto/kafka/txn_offset_commit.h"

#include "base/text/utf8.h"
#include "broker/coordinator/transaction/confirmer.h"
#include "broker/kafka/api/group_answer.h"
#include "broker/kafka/api/offsets_to_commit.h"
#include "broker/kafka/api/serve.h"

namespace kronika::broker {
namespace {

using kafka::TxnOffsetCommitRequest;
using kafka::TxnOffsetCommitResponse;

constexpr std::int16_t kLoadingFirstVersion = 2;
constexpr std::int16_t kTxnCommitAbortableFirstVersion = 4;
constexpr std::int16_t kTxnCommitAddsGroupFirstVersion = 5;
constexpr std::int16_t kTxnCommitTopicIdsFirstVersion = 6;

// Producers stop for good at a code that they do not expect.
KafkaError ForProducer(KafkaError error, std::int16_t version) {
  switch (error) {
    case KafkaError::kGroupIdNotFound:
    case KafkaError::kStaleMemberEpoch:
      return version < kTxnCommitTopicIdsFirstVersion ? KafkaError::kIllegalGeneration : error;
    case KafkaError::kTransactionAbortable:
      return version < kTxnCommitAbortableFirstVersion ? KafkaError::kInvalidTxnState : error;
    case KafkaError::kConcurrentTransactions:
    case KafkaError::kCoordinatorLoadInProgress:
      return version < kLoadingFirstVersion ? KafkaError::kCoordinatorNotAvailable
                                            : KafkaError::kCoordinatorLoadInProgress;
    default:
      return error;
  }
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<TxnOffsetCommitRequest> request, Reply<TxnOffsetCommitResponse> reply) {
  if (request->group_id.empty() || !IsUtf8(request->group_id))
    return reply(MakeErrorResponse(*request, KafkaError::kInvalidGroupId));
  if (request->producer_id < 0)
    return reply(MakeErrorResponse(*request, KafkaError::kInvalidProducerIdMapping));
  if (request->producer_epoch < 0)
    return reply(MakeErrorResponse(*request, KafkaError::kInvalidProducerEpoch));
  CommitCall call{.from = ToMember(*request, request->generation_id)};
  call.transaction = ProducerAndEpoch{request->producer_id, request->producer_epoch};
  const bool by_id = context.version >= kTxnCommitTopicIdsFirstVersion;
  TxnOffsetCommitResponse response = TakeOffsets(services, *request, by_id, call);
  if (call.offsets.empty()) return reply(response);
  services.groups->CommitInTransaction(
      std::move(call), *services.confirmer,
      {.transactional_id = std::string(request->transactional_id),
       .add = context.version >= kTxnCommitAddsGroupFirstVersion},
      [response = std::move(response), reply = std::move(reply)](GroupAnswer answer) mutable {
        AnswerTaken(response, ForProducer(UnpackError(answer), reply.version()));
        reply(response);
      });
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(TxnOffsetCommit, &broker::Answer)
