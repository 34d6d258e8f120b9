// See share_payloads.h.
#include "broker/coordinator/share/share_payloads.h"

#include <type_traits>
#include <utility>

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

static void Fields(auto& io, MaybeConst<ShareTarget> auto& target) {
  io(target.partition, target.epoch.leader_epoch, target.epoch.offset, target.start);
}

void ShareQuestion::Fields(PayloadWriter& out, const ShareQuestion& self) {
  out(self.group, self.targets);
  if (self.with_lag_parts) out(true);
}

void ShareQuestion::Fields(PayloadReader& in, ShareQuestion& self) {
  in(self.group, self.targets);
  if (in.ok() && in.left() == 1) in(self.with_lag_parts);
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
