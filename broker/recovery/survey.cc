// The bytes of a survey; see survey.h.
#include "broker/recovery/survey.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "metadata/store/codec.h"
#include "metadata/store/store.h"
#include "raft/core/membership.h"
#include "raft/wire/life_bytes.h"

namespace kronika::broker {
namespace {

constexpr std::uint32_t kSurveyMagic = 0x3256534b;  // "KSV2"
constexpr std::uint32_t kImageMagic = 0x314e474b;   // "KGN1"

std::unexpected<Error> Malformed() {
  return Fail(ErrorCode::kCorruption, "a cluster recovery message is malformed or truncated");
}

std::string Sealed(std::uint32_t magic, std::string_view body) {
  return LeWriter().Int(magic).Int(crc32c::Value(AsBytes(body))).Raw(AsBytes(body)).Take();
}

Result<Bytes> Unsealed(std::uint32_t magic, Bytes bytes) {
  LeReader in(bytes);
  if (in.Int<std::uint32_t>() != magic) {
    return Fail(
        ErrorCode::kUnsupported,
        "the command and the broker are from different releases: use the broker's kronika binary");
  }
  const auto checksum = in.Int<std::uint32_t>();
  const Bytes body = in.Take(in.left());
  if (!in.ok() || crc32c::Value(body) != checksum) return Malformed();
  return body;
}

template <class Items, class Put>
void PutList(LeWriter& out, const Items& items, Put put) {
  out.Int(static_cast<std::uint32_t>(items.size()));
  for (const auto& item : items) put(item);
}

void Put(LeWriter& out, const Uuid& id) {
  out.Raw(std::as_bytes(std::span(id.bytes)));
}

void Put(LeWriter& out, LogPoint point) {
  out.Int(point.term.value).Int(point.index.value);
}

void Put(LeWriter& out, const SurveyedReplica& replica) {
  out.Int(replica.group.value).Int(replica.incarnation.value);
  Put(out, replica.topic);
  Put(out, replica.applied);
  PutList(out, replica.later, [&](LogPoint point) { Put(out, point); });
  out.Blob(raft::EncodeMembership(replica.membership)).Int<std::uint8_t>(replica.changes ? 1 : 0);
  out.Int(replica.committed_offset).Int(replica.end_offset).Int(replica.open_transactions);
}

// Goes on after a failure, with empty values; the first one is kept.
class Reader : public LeReader {
 public:
  using LeReader::LeReader;

  template <class Value>
  Value Or(Result<Value> decoded) {
    if (!decoded && status_) status_ = std::unexpected(decoded.error());
    return std::move(decoded).value_or(Value{});
  }
  template <class TakeOne>
  auto List(TakeOne take) {
    std::vector<decltype(take())> out;
    for (auto count = Int<std::uint32_t>(); count > 0 && ok(); --count) out.push_back(take());
    return out;
  }
  Uuid Id() {
    Uuid out;
    const Bytes bytes = Take(out.bytes.size());
    if (ok()) std::memcpy(out.bytes.data(), bytes.data(), bytes.size());
    return out;
  }
  LogPoint Point() { return {.term = {Int<std::uint64_t>()}, .index = {Int<std::uint64_t>()}}; }
  Status End() const { return ok() && left() == 0 ? status_ : Malformed(); }

 private:
  Status status_;
};

SurveyedReplica TakeReplica(Reader& in) {
  SurveyedReplica out{.group = {in.Int<std::uint32_t>()}};
  out.incarnation = {in.Int<std::uint64_t>()};
  out.topic = in.Id();
  out.applied = in.Point();
  out.later = in.List([&] { return in.Point(); });
  out.membership = in.Or(raft::DecodeMembership(in.Blob()));
  out.changes = in.Int<std::uint8_t>() != 0;
  out.committed_offset = in.Int<std::int64_t>();
  out.end_offset = in.Int<std::int64_t>();
  out.open_transactions = in.Int<std::int32_t>();
  return out;
}

Result<metadata::BrokerRegistered> DecodeSelf(Bytes bytes) {
  const auto records = metadata::DecodeRecords(bytes);
  if (!records || records->size() != 1) return Malformed();
  const auto* self = std::get_if<metadata::BrokerRegistered>(&records->front());
  if (self == nullptr) return Malformed();
  return *self;
}

}  // namespace

bool SurveyedReplica::Has(LogPoint point) const {
  if (point.index <= applied.index) return point == applied;
  const auto run = std::ranges::lower_bound(later, point.index, {}, &LogPoint::index);
  return run != later.end() && run->term == point.term;
}

const SurveyedReplica* Survey::Find(GroupId group) const {
  const auto found = std::ranges::lower_bound(replicas, group, {}, &SurveyedReplica::group);
  return found != replicas.end() && found->group == group ? &*found : nullptr;
}

std::string EncodeSurvey(const Survey& survey) {
  LeWriter out;
  Put(out, survey.cluster);
  out.Blob(metadata::EncodeRecords({survey.self})).Blob(raft::EncodeLives(survey.self.lives));
  out.Int(survey.generation.value).Blob(survey.hold ? EncodeHold(*survey.hold) : "");
  out.Int<std::uint8_t>(survey.settled ? 1 : 0).Int(survey.term_max.value);
  PutList(out, survey.hears, [&](BrokerId peer) { out.Int(peer.value); });
  PutList(out, survey.remembered, [&](const RememberedPeer& peer) { out.Blob(EncodePeer(peer)); });
  out.Blob(survey.image ? EncodeImage(*survey.image) : "");
  PutList(out, survey.replicas, [&](const SurveyedReplica& replica) { Put(out, replica); });
  PutList(out, survey.fenced, [&](GroupId group) { out.Int(group.value); });
  PutList(out, survey.offline,
          [&](const auto& each) { out.Int(each.first.value).Blob(each.second); });
  return Sealed(kSurveyMagic, out.Take());
}

Result<Survey> DecodeSurvey(Bytes bytes) {
  KRONIKA_ASSIGN(const auto body, Unsealed(kSurveyMagic, bytes));
  Reader in(body);
  Survey out{.cluster = in.Id(), .self = in.Or(DecodeSelf(in.Blob()))};
  out.self.lives = in.Or(raft::DecodeLives(AsText(in.Blob())));
  out.generation = {in.Int<std::uint32_t>()};
  if (const Bytes hold = in.Blob(); !hold.empty()) out.hold = in.Or(DecodeHold(AsText(hold)));
  out.settled = in.Int<std::uint8_t>() != 0;
  out.term_max = {in.Int<std::uint64_t>()};
  out.hears = in.List([&] { return BrokerId{in.Int<std::int32_t>()}; });
  out.remembered = in.List([&] { return in.Or(DecodePeer(AsText(in.Blob()))); });
  if (const Bytes image = in.Blob(); !image.empty()) out.image = in.Or(DecodeImage(image));
  out.replicas = in.List([&] { return TakeReplica(in); });
  out.fenced = in.List([&] { return GroupId{in.Int<std::uint32_t>()}; });
  for (auto count = in.Int<std::uint32_t>(); count > 0 && in.ok(); --count) {
    const GroupId group{in.Int<std::uint32_t>()};
    out.offline[group] = AsText(in.Blob());
  }
  KRONIKA_TRY(in.End());
  const bool sorted = std::ranges::is_sorted(out.replicas, {}, &SurveyedReplica::group);
  if (!sorted || (out.image != nullptr) != (out.Find(kMetadataGroup) != nullptr))
    return Malformed();
  return out;
}

std::string EncodeImage(const metadata::Image& image) {
  return Sealed(kImageMagic, metadata::EncodePairs(metadata::Dump(image)));
}

Result<metadata::ImagePtr> DecodeImage(Bytes bytes) {
  KRONIKA_ASSIGN(const auto body, Unsealed(kImageMagic, bytes));
  KRONIKA_ASSIGN(const auto pairs, metadata::DecodePairs(body));
  return metadata::LoadImage(pairs);
}

}  // namespace kronika::broker
