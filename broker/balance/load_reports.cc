// See load_reports.h.
#include "broker/balance/load_reports.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "broker/rpc/peer_calls.h"
#include "proto/controller.pb.h"

namespace kronika::broker {
namespace {

constexpr Duration kLoadReportTimeout = std::chrono::seconds(3);

}  // namespace

LoadReports::LoadReports(Environment environment) : environment_(std::move(environment)) {
  rpc::LoadReport::Serve(
      environment_.calls,
      scope_.Guard([this](BrokerId, Nothing, Done<Slice> answer) { Make(std::move(answer)); }));
}

void LoadReports::Make(Callback<Slice> done) {
  const DiskState disk = environment_.disk();
  const auto& space = disk.space();
  if (!space)
    return done(Fail(ErrorCode::kUnavailable, "the size of the broker's disk is not known yet"));
  wire::LoadReport report;
  report.set_total_bytes(space->total_bytes - std::min(space->total_bytes, space->reserved_bytes));
  report.set_used_bytes(report.total_bytes() - std::min(report.total_bytes(), space->free_bytes));
  report.set_usable_bytes(disk.usable_bytes());
  report.set_first_copy(environment_.in_first_copy());
  for (const BrokerId id : metadata::BalancedBrokers(*environment_.image())) {
    if (environment_.is_held(id)) report.add_held(id.value);
  }
  environment_.shards.AskAll<wire::LoadReport>(
      [can_use_bucket = environment_.can_use_bucket()](ShardLoad& shard,
                                                       Callback<wire::LoadReport> answer) {
        shard.Report(can_use_bucket, std::move(answer));
      },
      scope_.Guard([report = std::move(report), done = std::move(done)](
                       const std::vector<Result<wire::LoadReport>>& parts) mutable {
        for (const auto& part : parts) {
          if (!part) return done(std::unexpected(part.error()));
          AddShardLoad(*part, report);
        }
        done(Slice::CopyOf(EncodePayload(report)));
      }));
}

void LoadReports::Collect(const std::vector<BrokerId>& brokers, std::function<void(Encoded)> done) {
  struct Collection {
    std::size_t awaited;
    std::function<void(Encoded)> done;
    Encoded reports = {};
  };
  const auto all = std::make_shared<Collection>(Collection{brokers.size(), std::move(done)});
  for (const BrokerId id : brokers) {
    auto take = scope_.Guard([all, id](Result<Slice> report) {
      if (report) all->reports[id] = std::move(*report);
      if (--all->awaited == 0) all->done(std::move(all->reports));
    });
    if (id == environment_.self) {
      Make(std::move(take));
    } else {
      rpc::LoadReport::Send(environment_.calls, id, {}, kLoadReportTimeout, std::move(take));
    }
  }
}

CopyProgress LoadReports::Decode(const Encoded& reports, metadata::BalanceFacts& facts) {
  CopyProgress progress;
  for (const auto& [id, bytes] : reports) {
    const auto report = DecodePayload<wire::LoadReport>(bytes.bytes());
    if (!report || report->groups_size() != report->bytes_size()) continue;
    facts.disks[id] = {report->total_bytes(), report->used_bytes(), report->usable_bytes(),
                       report->uploaded_bytes()};
    for (int i = 0; i < report->groups_size(); ++i)
      facts.bytes[GroupId{report->groups(i)}] = report->bytes(i);
    for (const std::int32_t other : report->behind()) facts.behind.insert(BrokerId{other});
    for (const std::int32_t other : report->held()) facts.held.insert(BrokerId{other});
    for (const std::uint32_t group : report->differing()) facts.differing.insert(GroupId{group});
    for (const std::uint32_t group : report->damaged()) facts.damaged.insert(GroupId{group});
    for (const auto& move : report->failing()) {
      facts.failing[GroupId{move.group()}] =
          fmt::format("replication from broker {} to broker {} keeps failing: {}", id.value,
                      move.to(), move.error());
    }
    facts.first_copy = facts.first_copy || report->first_copy();
    progress.bytes_left += report->copy_bytes_left();
    progress.bytes_per_second += report->copy_bytes_per_second();
  }
  return progress;
}

}  // namespace kronika::broker
