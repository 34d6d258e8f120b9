// See share_payloads.h.
#include "broker/coordinator/share/share_payloads.h"

#include <type_traits>
#include <utility>

#include "broker/rpc/payload_parts.h"

namespace kronika::broker {
namespace {

void ReadLagParts(LeReader& in, std::vector<ShareProgress>& progress) {
  while (in.ok() && in.left() > 0) {
    const auto target = in.Int<std::uint32_t>();
    const LagParts parts{in.Int<std::int64_t>(), in.Int<std::int64_t>(), in.Int<std::int64_t>(),
                         in.Int<std::int64_t>()};
    if (target < progress.size()) progress[target].parts = parts;
  }
}

template <class Item, class Read>
std::vector<Item> DecodeShareItems(const Result<Slice>& answer, std::size_t count,
                                   KafkaError otherwise, Read read) {
  if (answer) {
    LeReader in(answer->bytes());
    std::vector<Item> out;
    while (out.size() < count) out.push_back(read(in, KafkaError{in.Int<std::int16_t>()}));
    if constexpr (std::is_same_v<Item, ShareProgress>) ReadLagParts(in, out);
    if (in.ok() && in.left() == 0) return out;
  }
  return std::vector<Item>(count, Item{.error = otherwise});
}

}  // namespace

Slice EncodeShareQuestion(const ShareQuestion& question) {
  LeWriter out;
  out.Blob(question.group).Int(static_cast<std::uint32_t>(question.targets.size()));
  for (const auto& [partition, epoch, start] : question.targets) {
    payload_parts::Put(out, partition.topic);
    out.Int(partition.number).Int(epoch.leader_epoch).Int(epoch.offset).Int(start);
  }
  if (question.with_lag_parts) out.Int(std::uint8_t{1});
  return Slice::CopyOf(out.Take());
}

Result<ShareQuestion> DecodeShareQuestion(Bytes bytes) {
  LeReader in(bytes);
  ShareQuestion out{.group = payload_parts::GetText(in)};
  payload_parts::GetList(in, out.targets, [&] {
    return ShareTarget{{payload_parts::GetUuid(in), in.Int<std::int32_t>()},
                       {in.Int<std::int32_t>(), in.Int<std::int64_t>()},
                       in.Int<std::int64_t>()};
  });
  if (in.ok() && in.left() == 1) out.with_lag_parts = in.Int<std::uint8_t>() != 0;
  return payload_parts::Whole(in, std::move(out), "partitions of a share group");
}

Slice EncodeOpenings(const std::vector<ShareOpening>& openings) {
  LeWriter out;
  for (const ShareOpening& each : openings) {
    out.Int(std::to_underlying(each.error)).Int(each.epoch.leader_epoch).Int(each.epoch.offset);
    out.Int(static_cast<std::uint8_t>(each.from_beginning));
  }
  return Slice::CopyOf(out.Take());
}

std::vector<ShareOpening> DecodeOpenings(const Result<Slice>& answer, std::size_t count) {
  return DecodeShareItems<ShareOpening>(
      answer, count, KafkaError::kCoordinatorNotAvailable, [](LeReader& in, KafkaError error) {
        return ShareOpening{.error = error,
                            .epoch = {in.Int<std::int32_t>(), in.Int<std::int64_t>()},
                            .from_beginning = in.Int<std::uint8_t>() != 0};
      });
}

Slice EncodeShareProgress(const std::vector<ShareProgress>& progress) {
  LeWriter out;
  for (const ShareProgress& each : progress)
    out.Int(std::to_underlying(each.error))
        .Int(each.start_offset)
        .Int(each.lag)
        .Int(each.leader_epoch);
  for (std::uint32_t i = 0; i < progress.size(); ++i) {
    if (const auto& parts = progress[i].parts) {
      out.Int(i).Int(parts->locked).Int(parts->delayed);
      out.Int(parts->dead_letters_due).Int(parts->oldest_age_ms);
    }
  }
  return Slice::CopyOf(out.Take());
}

std::vector<ShareProgress> DecodeShareProgress(const Result<Slice>& answer, std::size_t count) {
  return DecodeShareItems<ShareProgress>(
      answer, count, KafkaError::kLeaderNotAvailable, [](LeReader& in, KafkaError error) {
        return ShareProgress{.error = error,
                             .start_offset = in.Int<std::int64_t>(),
                             .lag = in.Int<std::int64_t>(),
                             .leader_epoch = in.Int<std::int32_t>()};
      });
}

}  // namespace kronika::broker
