// The view of partitions that move and of brokers that catch up; see views.h.
#include "cmd/client/admin/moves.h"
#include "cmd/services/console/views.h"

namespace kronika::web {

Status ShowMoves(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_TRY(inquiry.DescribeBrokers());
  KRONIKA_ASSIGN(const auto moves, client::ListMoves(inquiry.cluster()));
  out.Objects("catching_up", inquiry.Health().catching_up, [&](const cmd::CatchUp& each) {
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

}  // namespace kronika::web
