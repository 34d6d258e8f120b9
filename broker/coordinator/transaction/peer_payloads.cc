#include "broker/coordinator/transaction/peer_payloads.h"

#include <utility>

#include "broker/rpc/payload_parts.h"

namespace kronika::broker {

using namespace payload_parts;

Slice EncodeConfirm(const ConfirmPayload& payload) {
  const PartitionsCall& call = payload.call;
  LeWriter out;
  out.Blob(payload.transactional_id).Int(call.producer.id).Int(call.producer.epoch);
  out.Int(static_cast<std::uint8_t>(call.kind == PartitionsCall::Kind::kAddByLeader));
  out.Int(call.partitions.metadata_index.value);
  out.Int(static_cast<std::uint32_t>(call.partitions.topics.size()));
  for (const auto& [id, topic] : call.partitions.topics) {
    Put(out, id);
    out.Blob(topic.name).Int(static_cast<std::uint32_t>(topic.partitions.size()));
    for (const std::int32_t number : topic.partitions) out.Int(number);
  }
  return Slice::CopyOf(out.Take());
}

Result<ConfirmPayload> DecodeConfirm(Bytes bytes) {
  LeReader in(bytes);
  ConfirmPayload out{.transactional_id = GetText(in)};
  out.call.producer = {in.Int<std::int64_t>(), in.Int<std::int16_t>()};
  out.call.kind = in.Int<std::uint8_t>() != 0 ? PartitionsCall::Kind::kAddByLeader
                                              : PartitionsCall::Kind::kVerify;
  const Index index{in.Int<std::uint64_t>()};
  for (auto topics = in.Int<std::uint32_t>(); topics > 0 && in.ok(); --topics) {
    const Uuid id = GetUuid(in);
    const std::string name = GetText(in);
    for (auto left = in.Int<std::uint32_t>(); left > 0 && in.ok(); --left)
      out.call.partitions.Add({id, in.Int<std::int32_t>()}, name, index);
  }
  return Whole(in, std::move(out), "partitions of a transaction");
}

Slice EncodeMarkers(const MarkersPayload& payload) {
  const TransactionMarker& marker = payload.marker;
  LeWriter out;
  out.Int(payload.process_nonce).Int(payload.number);
  out.Int(marker.producer_id).Int(marker.producer_epoch).Int(marker.coordinator_epoch);
  out.Int(static_cast<std::uint8_t>(marker.commit));
  out.Int(static_cast<std::uint8_t>(marker.second_version));
  out.Int(static_cast<std::uint32_t>(payload.targets.size()));
  for (const auto& target : payload.targets) {
    Put(out, target.partition.topic);
    out.Int(target.partition.number).Int(target.leader_epoch);
  }
  return Slice::CopyOf(out.Take());
}

Result<MarkersPayload> DecodeMarkers(Bytes bytes) {
  LeReader in(bytes);
  MarkersPayload out;
  out.process_nonce = in.Int<std::uint64_t>();
  out.number = in.Int<std::uint64_t>();
  out.marker = {.producer_id = in.Int<std::int64_t>(),
                .producer_epoch = in.Int<std::int16_t>(),
                .coordinator_epoch = in.Int<std::int32_t>(),
                .commit = in.Int<std::uint8_t>() != 0,
                .second_version = in.Int<std::uint8_t>() != 0};
  GetList(in, out.targets, [&] {
    return MarkersPayload::Target{{GetUuid(in), in.Int<std::int32_t>()}, in.Int<std::int32_t>()};
  });
  return Whole(in, std::move(out), "markers");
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
