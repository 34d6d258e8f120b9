// See fitness_monitor.h.
#include "broker/leadership/fitness_monitor.h"

#include <algorithm>
#include <set>

#include "broker/rpc/peer_calls.h"
#include "proto/controller.pb.h"

namespace kronika::broker {
namespace {

constexpr Duration kExchangePeriod = std::chrono::seconds(1);
constexpr Duration kExchangeTimeout = std::chrono::seconds(3);
constexpr Duration kReportLife = std::chrono::seconds(10);

}  // namespace

void FitnessMonitor::Start(Observe observe) {
  observe_ = std::move(observe);
  rpc::FitnessReport::Serve(
      environment_.groups.calls(),
      scope_.Guard([this](BrokerId from, const Slice& report, Callback<Slice> answer) {
        TakeReport(from, report);
        answer(EncodeReport());
      }));
  scope_.RunAfterPeriod(FitnessJudge::kPeriod, [this] { Sample(); });
}

const FitnessReport& FitnessMonitor::ReportOf(BrokerId broker) const {
  if (broker == environment_.self) return judge_.report();
  const auto found = peers_.find(broker);
  return found == peers_.end() ? no_report_ : found->second;
}

UnfitReasons FitnessMonitor::Of(BrokerId broker) const {
  const raft::DiskRoom room = broker == environment_.self
                                  ? environment_.own_room()
                                  : environment_.groups.peers().RoomOf(broker);
  return ReportOf(broker).reasons.WithShortDisk(raft::IsShort(room));
}

void FitnessMonitor::AddReportsTo(BrokersView& view) const {
  if (judge_.report().reasons.any()) view.unfit[environment_.self] = judge_.report().reasons;
  for (const auto& [id, report] : peers_) {
    if (report.reasons.any()) view.unfit[id] = report.reasons;
    if (report.bucket == BucketAccess::kWorks) view.can_use_bucket.insert(id);
  }
}

std::string FitnessMonitor::WhyHanging(BrokerId broker) const {
  const FitnessReport& report = ReportOf(broker);
  for (const UnfitReason reason : kHangReasons) {
    if (report.reasons.Has(reason)) return DescribeUnfit(broker, reason, report);
  }
  return "";
}

std::vector<UnfitBroker> FitnessMonitor::Unfit() const {
  std::set<BrokerId> brokers = {environment_.self};
  for (const auto& peer : environment_.groups.peers().All()) brokers.insert(peer.id);
  std::vector<UnfitBroker> out;
  for (const BrokerId id : brokers) {
    for (const UnfitReason reason : kUnfitReasons) {
      // It cannot judge the owner marks while its metadata stands still; the disk is the cause.
      if (reason == UnfitReason::kNoBucket && Of(id).Hangs()) continue;
      if (Of(id).Has(reason)) out.push_back({id, reason, DescribeUnfit(id, reason, ReportOf(id))});
    }
  }
  return out;
}

void FitnessMonitor::Sample() {
  scope_.RunAfterPeriod(FitnessJudge::kPeriod, [this] { Sample(); });
  for (auto& [id, age] : report_ages_) {
    age += FitnessJudge::kPeriod;
    if (age > kReportLife) peers_.erase(id);
  }
  const bool test_bucket = std::ranges::any_of(
      peers_, [](const auto& peer) { return !peer.second.bucket_problem.empty(); });
  const Instant now = scope_.Now();
  const UnfitReasons before = judge_.report().reasons;
  judge_.AddSample(observe_(test_bucket), peers_, now);
  LogChanges(before);
  // It goes on for a moment, so that the peers hear of the recovery.
  if (judge_.HasSymptoms()) exchange_until_ = now + 2 * kExchangePeriod;
  const bool changed = before.bits != judge_.report().reasons.bits;
  if (changed || (now < exchange_until_ && now >= exchange_at_)) ExchangeReports();
}

void FitnessMonitor::LogChanges(UnfitReasons before) {
  const FitnessReport& report = judge_.report();
  for (const UnfitReason reason : kUnfitReasons) {
    if (before.Has(reason) == report.reasons.Has(reason)) continue;
    if (before.Has(reason)) {
      environment_.log.Info(
          "this broker has recovered from a condition that made it unfit to lead partitions: {}",
          Name(reason));
    } else {
      environment_.log.Warn("{}", DescribeUnfit(environment_.self, reason, report));
    }
  }
}

void FitnessMonitor::ExchangeReports() {
  exchange_at_ = scope_.Now() + kExchangePeriod;
  const Slice report = EncodeReport();
  for (const auto& peer : environment_.groups.peers().All()) {
    if (!peer.connected) continue;
    auto take = scope_.Guard([this, id = peer.id](const Result<Slice>& answer) {
      if (answer) TakeReport(id, *answer);
    });
    rpc::FitnessReport::Send(environment_.groups.calls(), peer.id, report, kExchangeTimeout,
                             std::move(take));
  }
}

Slice FitnessMonitor::EncodeReport() const {
  const FitnessReport& report = judge_.report();
  wire::FitnessReport out;
  out.set_reasons(report.reasons.bits);
  out.set_oldest_call(report.oldest_call);
  if (report.write_time)
    out.set_write_ms(static_cast<std::uint32_t>(*report.write_time / std::chrono::milliseconds(1)));
  out.set_bucket_problem(report.bucket_problem);
  out.set_bucket_access(std::to_underlying(report.bucket));
  return Slice::CopyOf(EncodePayload(out));
}

void FitnessMonitor::TakeReport(BrokerId peer, const Slice& payload) {
  const auto in = DecodePayload<wire::FitnessReport>(payload.bytes());
  if (!in) return;
  FitnessReport report{.reasons = {in->reasons()},
                       .bucket_problem = in->bucket_problem(),
                       .oldest_call = in->oldest_call()};
  if (in->has_write_ms()) report.write_time = std::chrono::milliseconds(in->write_ms());
  if (in->bucket_access() <= std::to_underlying(BucketAccess::kFails))
    report.bucket = static_cast<BucketAccess>(in->bucket_access());
  peers_[peer] = std::move(report);
  report_ages_[peer] = {};
}

}  // namespace kronika::broker
