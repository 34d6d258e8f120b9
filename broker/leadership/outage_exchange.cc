// See outage_exchange.h.
#include "broker/leadership/outage_exchange.h"

#include <utility>

#include "base/crc32c.h"
#include "broker/rpc/payload_fields.h"
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {

static void Fields(auto& io, MaybeConst<Outage> auto& outage) {
  io(outage.fenced, outage.shards, outage.silent_shards);
  io.IgnoreRest();
}

namespace {

constexpr int kPeriodsBetweenReports = 4;
constexpr int kPeriodsUntilOutageExpires = 40;
constexpr Duration kOutageReportTimeout = std::chrono::seconds(3);
constexpr std::size_t kOutageChecksumBytes = sizeof(std::uint32_t);

}  // namespace

OutageExchange::OutageExchange(Environment environment) : environment_(std::move(environment)) {
  rpc::ReportOutage::Serve(
      environment_.calls,
      scope_.Guard([this](BrokerId from, const Slice& report, Callback<Nothing> answer) {
        answer(Take(from, report).transform([] { return Nothing(); }));
      }));
  scope_.RunAfterPeriod(kPeriod, [this] { OnTimer(); });
}

void OutageExchange::OnPeerLost(BrokerId peer) {
  heard_.erase(peer);
  environment_.outages.erase(peer);
}

void OutageExchange::OnTimer() {
  scope_.RunAfterPeriod(kPeriod, [this] { OnTimer(); });
  for (auto next = heard_.begin(); next != heard_.end();) {
    auto& [peer, heard] = *next++;
    if (++heard.periods_ago > kPeriodsUntilOutageExpires) OnPeerLost(BrokerId(peer));
  }
  ++periods_;
  std::vector<ShardOutage> shards = environment_.own();
  own_.resize(shards.size());
  if (shards != own_) SetOwn(std::move(shards));
  // The end of an outage is repeated until it would have expired.
  const bool lasts = environment_.outages.contains(environment_.self);
  if (!lasts && periods_ > kPeriodsUntilOutageExpires) report_ = {};
  if (report_.empty() || periods_ % kPeriodsBetweenReports != 0) return;
  for (const BrokerId peer : environment_.connected_peers()) Send(peer, periods_ == 0);
}

void OutageExchange::SetOwn(std::vector<ShardOutage> shards) {
  own_ = std::move(shards);
  periods_ = 0;
  Outage outage{.shards = static_cast<std::uint32_t>(own_.size() - 1)};
  for (std::uint32_t shard = 0; shard < own_.size(); ++shard) {
    if (own_[shard].fenced) outage.fenced.append_range(*own_[shard].fenced);
    if (own_[shard].is_silent) outage.silent_shards.push_back(shard);
  }
  std::ranges::sort(outage.fenced);
  const std::string encoded = WritePayload(outage);
  report_ = Slice::CopyOf(WritePayload(crc32c::Value(AsBytes(encoded))) + encoded);
  environment_.outages.erase(environment_.self);
  if (!outage.empty()) environment_.outages[environment_.self] = std::move(outage);
}

void OutageExchange::Send(BrokerId peer, bool is_whole) {
  auto on_answer = [this, peer, is_whole](const Result<Nothing>& known) {
    const bool is_unknown = !known && known.error().code == ErrorCode::kNotFound;
    if (is_unknown && !is_whole && !report_.empty()) Send(peer, true);
  };
  rpc::ReportOutage::Send(environment_.calls, peer,
                          is_whole ? report_ : report_.Sub(0, kOutageChecksumBytes),
                          kOutageReportTimeout, scope_.Guard(on_answer));
}

Status OutageExchange::Take(BrokerId peer, const Slice& report) {
  LeReader in(report.bytes());
  const auto checksum = in.Int<std::uint32_t>();
  if (in.left() > 0) {
    KRONIKA_ASSIGN(auto outage, ReadPayload<Outage>(in.Take(in.left()),
                                                    "malformed inter-broker message: an outage"));
    if (!raft::IsShardCount(outage.shards))
      return Fail(ErrorCode::kCorruption, "malformed inter-broker message: a number of shards");
    environment_.outages.erase(peer);
    if (!outage.empty()) environment_.outages[peer] = std::move(outage);
  } else if (const auto known = heard_.find(peer);
             known == heard_.end() || known->second.checksum != checksum) {
    return Fail(ErrorCode::kNotFound, "that outage is not known here");
  }
  heard_[peer] = {checksum};
  return {};
}

}  // namespace kronika::broker
