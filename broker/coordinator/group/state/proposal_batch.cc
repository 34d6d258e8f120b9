// See proposal_batch.h.
#include "broker/coordinator/group/state/proposal_batch.h"

#include "wal/record_builder.h"

namespace kronika::broker {
namespace {

// Of the whole batch: many small records have a tenth of their bytes in framing.
constexpr std::size_t kCompressAboveBytes = 1'000'000;

wal::RecordBuilder BuilderWith(const GroupProposal& proposal, std::int64_t wall_ms,
                               wal::Codec codec) {
  const ProducerAndEpoch producer = proposal.transaction.value_or(ProducerAndEpoch{});
  wal::RecordBuilder builder({.codec = codec,
                              .producer_id = producer.id,
                              .producer_epoch = producer.epoch,
                              .transactional = proposal.transaction.has_value()});
  for (const auto& record : proposal.records)
    builder.Add({.timestamp = wall_ms, .key = record.key, .value = record.value, .headers = {}});
  return builder;
}

}  // namespace

Slice ProposalBatch(const GroupProposal& proposal, std::int64_t wall_ms) {
  wal::RecordBuilder plain = BuilderWith(proposal, wall_ms, wal::Codec::kNone);
  if (plain.uncompressed_bytes() <= kCompressAboveBytes) return plain.Build();
  return BuilderWith(proposal, wall_ms, wal::Codec::kLz4).Build();
}

}  // namespace kronika::broker
