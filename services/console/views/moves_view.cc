// The views of partitions that move, of brokers that catch up, and of the balancer's plan; see
// views.h.
#include "client/admin/moves.h"
#include "services/console/views.h"

namespace kronika::web {
namespace {

std::vector<std::int32_t> NumbersOfBrokers(const std::vector<BrokerId>& brokers) {
  std::vector<std::int32_t> out;
  out.reserve(brokers.size());
  for (const BrokerId id : brokers) out.push_back(id.value);
  return out;
}

void AddBrokerLoad(const broker::api::BrokerLoad& load, Json& out) {
  out.Set("broker", load.broker.value);
  out.Set("replicas", load.replicas);
  out.Set("learners", load.learners);
  out.Set("preferred_leaders", load.preferred_leaders);
  out.Set("bytes", load.bytes);
  out.Set("disk_percent", load.disk_percent);
}

void AddBalanceMove(const broker::api::BalanceMove& move, Json& out) {
  out.Set("topic", move.topic);
  out.Set("partition", move.partition);
  out.Set("from", NumbersOfBrokers(move.from));
  out.Set("to", NumbersOfBrokers(move.to));
  out.Set("bytes", move.bytes);
  out.Set("reason", move.reason);
  out.Set("state", move.state);
}

}  // namespace

Status ShowMoves(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_TRY(inquiry.DescribeBrokers());
  KRONIKA_ASSIGN(const auto moves, client::ListMoves(inquiry.cluster()));
  out.Objects("catching_up", inquiry.Health().catching_up, [&](const health::CatchUp& each) {
    out.Set("broker", each.broker);
    out.Set("partitions", each.partitions);
    out.Set("bytes_left", each.bytes_left);
    if (each.seconds_left >= 0) out.Set("seconds_left", each.seconds_left);
  });
  std::vector<TopicPartition> all;
  all.reserve(moves.size());
  for (const auto& [name, move] : moves) all.push_back({name.first, name.second});
  const auto page = out.Page(all, question.form.page);
  std::vector<client::TopicInfo> shown;
  for (const auto& each : page)
    shown.push_back({.name = each.topic, .partitions = {{.index = each.partition}}});
  auto sizes = inquiry.Sizes(shown).by_broker;
  out.Objects("moves", page, [&](const TopicPartition& where) {
    const client::MoveUnderWay& move = moves.at({where.topic, where.partition});
    out.Set("topic", where.topic);
    out.Set("partition", where.partition);
    out.Set("replicas", move.replicas);
    out.Set("adding", move.adding);
    out.Set("removing", move.removing);
    std::optional<std::int64_t> bytes;
    for (const std::int32_t id : move.replicas) bytes = std::max(bytes, ValueAt(sizes[id], where));
    std::optional<std::int64_t> copied = bytes;
    for (const std::int32_t id : move.adding) copied = std::min(copied, ValueAt(sizes[id], where));
    out.Set("bytes", bytes);
    out.Set("copied", copied);
  });
  return {};
}

Status ShowBalance(const Question& question, Inquiry& /*inquiry*/, Json& out) {
  const auto plan = question.admin.Call<broker::admin::route::kBalance>();
  // The handler waits for a controller as long as a view may take, so its reason can come too late.
  if (!plan && plan.error().code == ErrorCode::kTimedOut)
    return Fail(ErrorCode::kTimedOut, "no controller can be reached, or it does not respond");
  if (!plan) return std::unexpected(plan.error());
  out.Set("mode", plan->mode);
  out.Set("waits", plan->waits);
  out.Set("moving", plan->moving);
  out.Set("planned", plan->planned);
  out.Set("pinned", plan->pinned);
  out.Set("pinned_topic", plan->pinned_topic);
  out.Set("bytes_left", plan->bytes_left);
  out.Set("seconds_left", plan->seconds_left);
  out.Set("obstacles", plan->obstacles);
  out.Objects("brokers", plan->brokers, [&](const auto& load) { AddBrokerLoad(load, out); });
  out.Objects("moves", out.Page(plan->moves, question.form.page),
              [&](const auto& move) { AddBalanceMove(move, out); });
  return {};
}

}  // namespace kronika::web
