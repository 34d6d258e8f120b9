#include "broker/coordinator/transaction/peer_payloads.h"

#include <utility>

namespace kronika::broker {

void ConfirmPayload::Fields(PayloadWriter& out, const ConfirmPayload& self) {
  const auto& partitions = self.call.partitions;
  out(self.transactional_id, self.call.producer.id, self.call.producer.epoch,
      self.call.kind == PartitionsCall::Kind::kAddByLeader, partitions.metadata_index,
      static_cast<std::uint32_t>(partitions.topics.size()));
  for (const auto& [id, topic] : partitions.topics)
    out(id, topic.name,
        std::vector<std::int32_t>(topic.partitions.begin(), topic.partitions.end()));
}

void ConfirmPayload::Fields(PayloadReader& in, ConfirmPayload& self) {
  bool adds = false;
  Index index;
  in(self.transactional_id, self.call.producer.id, self.call.producer.epoch, adds, index);
  self.call.kind = adds ? PartitionsCall::Kind::kAddByLeader : PartitionsCall::Kind::kVerify;
  for (auto topics = in.Int<std::uint32_t>(); topics > 0 && in.ok(); --topics) {
    Uuid id;
    std::string name;
    std::vector<std::int32_t> numbers;
    in(id, name, numbers);
    for (const std::int32_t number : numbers) self.call.partitions.Add({id, number}, name, index);
  }
}

Slice EncodeErrors(const std::vector<KafkaError>& errors) {
  LeWriter out;
  for (const KafkaError error : errors) out.Int(static_cast<std::int16_t>(error));
  return Slice::CopyOf(out.Take());
}

std::vector<KafkaError> DecodeErrors(const Result<Slice>& answer, std::size_t count,
                                     KafkaError otherwise) {
  std::vector<KafkaError> out(count, otherwise);
  if (!answer || answer->size() != count * sizeof(std::int16_t)) return out;
  LeReader in(answer->bytes());
  for (KafkaError& error : out) error = static_cast<KafkaError>(in.Int<std::int16_t>());
  return out;
}

}  // namespace kronika::broker
