#include "broker/controller/testimony.h"

#include <algorithm>
#include <cstring>

#include "base/bytes.h"

namespace kronika::broker {
namespace {

// Why a directory that asks cannot join; older brokers know only the first one.
constexpr std::uint8_t kStale = 1;
constexpr std::uint8_t kReplaced = 2;

// Everybody counts as active when a leader begins; who answers it has a match.
bool HasMajority(const std::vector<raft::ReplicaId>& voters, const raft::NodeStatus& leader,
                 std::span<const BrokerId> absent) {
  const auto answers = std::ranges::count_if(voters, [&](raft::ReplicaId voter) {
    const auto found = std::ranges::find(leader.replicas, voter, &raft::ReplicaStatus::id);
    return std::ranges::find(absent, voter.broker) == absent.end() &&
           found != leader.replicas.end() && found->active && found->match != Index{};
  });
  return static_cast<std::size_t>(answers) > voters.size() / 2;
}

}  // namespace

bool KeepsMajority(const raft::NodeStatus& leader, std::span<const BrokerId> absent) {
  if (!leader.serving) return false;
  const raft::Membership& members = leader.membership;
  return HasMajority(members.voters, leader, absent) &&
         (!members.joint() || HasMajority(members.outgoing, leader, absent));
}

std::vector<GroupId> LedWithout(raft::GroupManager& groups, std::span<const BrokerId> absent) {
  std::vector<GroupId> out;
  groups.ForEach([&](raft::Group& group) {
    if (group.status().serving && KeepsMajority(group.node().status(), absent))
      out.push_back(group.id());
  });
  return out;
}

Testimony Testify(raft::GroupManager& groups, const JoinRequests& joins, BrokerId about,
                  Instant now) {
  Testimony out{.joins = joins.Fresh(now), .led_without = LedWithout(groups, {&about, 1})};
  for (const auto& peer : groups.peers().All()) {
    if (peer.id == about) out.heard_ms = peer.last_beat_ms;
  }
  return out;
}

std::string EncodeTestimony(const Testimony& testimony) {
  LeWriter out;
  out.Int(testimony.heard_ms).Int(static_cast<std::uint32_t>(testimony.joins.size()));
  for (const auto& join : testimony.joins)
    out.Int(join.broker.value)
        .Raw(std::as_bytes(std::span(join.directory.bytes)))
        .Int(
            static_cast<std::uint8_t>((join.stale ? kStale : 0) | (join.replaced ? kReplaced : 0)));
  out.Int(static_cast<std::uint32_t>(testimony.led_without.size()));
  for (const GroupId group : testimony.led_without) out.Int(group.value);
  return out.Take();
}

Result<Testimony> DecodeTestimony(Bytes bytes) {
  LeReader in(bytes);
  Testimony out{.heard_ms = in.Int<std::int64_t>()};
  for (auto joins = in.Int<std::uint32_t>(); joins > 0 && in.ok(); --joins) {
    JoinRequest join{.broker = BrokerId{in.Int<std::int32_t>()}};
    const Bytes directory = in.Take(join.directory.bytes.size());
    if (in.ok()) std::memcpy(join.directory.bytes.data(), directory.data(), directory.size());
    const auto why_not = in.Int<std::uint8_t>();
    join.stale = (why_not & kStale) != 0;
    join.replaced = (why_not & kReplaced) != 0;
    out.joins.push_back(join);
  }
  for (auto groups = in.Int<std::uint32_t>(); groups > 0 && in.ok(); --groups)
    out.led_without.push_back(GroupId{in.Int<std::uint32_t>()});
  if (!in.ok() || in.left() != 0)
    return Fail(ErrorCode::kCorruption, "another broker sent a malformed liveness report");
  return out;
}

}  // namespace kronika::broker
