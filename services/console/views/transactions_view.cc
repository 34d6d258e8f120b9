// The view of open transactions, the oldest first; see views.h.
#include "client/transactions.h"
#include "services/console/views.h"

namespace kronika::web {

Status ShowTransactions(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_TRY(client::TransactionVersion(inquiry.cluster()));
  KRONIKA_ASSIGN(auto open, client::ListTransactions(
                                inquiry.cluster(),
                                {"Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence"}));
  const Filter filter(question.form.filter);
  std::vector<std::pair<std::int64_t, std::size_t>> order;  // the start, and the place in `open`
  const std::int64_t now_ms = client::WallMilliseconds();
  for (std::size_t i = 0; i < open.size(); ++i) {
    if (filter.Matches(open[i].id)) order.emplace_back(open[i].open_since_ms.value_or(now_ms), i);
  }
  std::ranges::sort(order);
  out.Objects("transactions", out.Page(order, question.form.page), [&](const auto& row) {
    const client::TransactionInfo& each = open[row.second];
    out.Set("id", each.id);
    out.Set("state", each.state);
    out.Set("producer", each.producer.id);
    out.Set("open_ms", std::max<std::int64_t>(0, now_ms - row.first));
    out.Set("timeout_ms", each.timeout.count());
    out.Set("partition_count", each.partitions.size());
    out.Set("partitions", FirstNames(each.partitions));
  });
  return {};
}

}  // namespace kronika::web
