// The batches of __consumer_offsets stay below max.message.bytes where they can.
#include "broker/coordinator/group/state/proposal_batch.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/coordinator/group/group_rig.h"
#include "wal/record_batch.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kDefaultMessageBytes = 1'048'588;

TEST(ProposalBatch, IsCompressedByItsSizeWithFraming) {
  GroupProposal proposal;
  for (const std::size_t count : {9'000, 9'900}) {
    proposal.records.resize(count, {std::string(60, 'k'), std::string(40, 'v')});
    const Slice batch = ProposalBatch(proposal, 1);
    const auto header = wal::ParseBatchHeader(batch.bytes()).value();
    EXPECT_LE(batch.size(), kDefaultMessageBytes);
    EXPECT_EQ(header.codec(), count == 9'000 ? wal::Codec::kNone : wal::Codec::kLz4);
    EXPECT_EQ(static_cast<std::size_t>(header.record_count), count);
  }
}

TEST(ProposalBatch, CommitsThatWaitTogetherDoNotOutgrowIt) {
  GroupRig rig;
  rig.proposals_max = 10;
  CommitCall call = rig.Committing("", -1, {0, 1, 2, 3});
  for (auto& item : call.offsets) item.offset.metadata.assign(4000, 'm');
  for (int i = 0; i < 100; ++i) rig.Send(call);
  while (!rig.proposals.empty()) {
    const Slice batch = ProposalBatch(rig.proposals.front(), 1);
    EXPECT_EQ(wal::ParseBatchHeader(batch.bytes()).value().codec(), wal::Codec::kNone);
    rig.Apply();
  }
  EXPECT_LE(rig.batches, 10U) << "they still share batches";
  ASSERT_EQ(rig.answers.size(), 100U);
  for (const auto& [ticket, answer] : rig.answers)
    EXPECT_EQ(std::get<KafkaError>(answer.what), KafkaError::kNone);
}

}  // namespace
}  // namespace kronika::broker
