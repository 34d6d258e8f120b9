// ListTransactions (key 66), versions 0-2: the transactional ids that this broker coordinates.
//
//   v1   only those whose last transaction began longer ago than a duration
//   v2   only those that a regular expression matches as a whole
//
// As in ListGroups, a partition whose leader begins is waited for, and each leadership is confirmed
// by a quorum. One that is not confirmed fails the request: Flink aborts what this list shows.
#include "proto/kafka/list_transactions.h"

#include <re2/re2.h>
#include <algorithm>
#include <memory>
#include "base/text/re2_syntax.h"
#include "broker/coordinator/transaction/transactions.h"
#include "broker/kafka/api/serve.h"

namespace kronika::broker {
namespace {

using kafka::ListTransactionsRequest;
using kafka::ListTransactionsResponse;

constexpr Duration kListTransactionsTimeout = std::chrono::seconds(5);
// Of the compiled pattern; they bound the time that the loop spends on it, and on each id.
constexpr std::int64_t kPatternBytesMax = 256 << 10;
constexpr int kPatternStepsMax = 1000;

class TransactionListing : public std::enable_shared_from_this<TransactionListing> {
 public:
  TransactionListing(ListTransactionsRequest request, Reply<ListTransactionsResponse> reply,
                     std::int64_t wall_ms)
      : request_(std::move(request)), reply_(std::move(reply)), wall_ms_(wall_ms) {}

  void Start(Transactions& transactions) {
    if (const auto text = request_.transactional_id_pattern.value_or(""); !text.empty()) {
      RE2::Options options(RE2::Quiet);
      options.set_max_mem(kPatternBytesMax);
      pattern_.emplace(ToRe2Syntax(text), options);
      if (!pattern_->ok() || pattern_->ProgramSize() > kPatternStepsMax)
        return Refuse(KafkaError::kInvalidRegularExpression);
    }
    for (const auto name : request_.state_filters) {
      if (states_.insert(name).second && !IsTransactionStateName(name))
        response_.unknown_state_filters.emplace_back(name);
    }
    std::ranges::sort(request_.producer_id_filters);
    transactions.WhenLoaded(kListTransactionsTimeout,
                            [self = shared_from_this(), &transactions](bool loaded) {
                              if (!loaded)
                                return self->Refuse(KafkaError::kCoordinatorLoadInProgress);
                              self->Ask(transactions.Led());
                            });
  }

 private:
  void Refuse(KafkaError error) { reply_(MakeErrorResponse(request_, error)); }

  void Ask(const std::vector<TransactionPartition*>& led) {
    waiting_ = led.size();
    if (waiting_ == 0) return reply_(response_);
    for (TransactionPartition* partition : led) {
      partition->Confirmed(
          [self = shared_from_this()](KafkaError, const TransactionMap* map,
                                      const TransactionCoordinator*) { self->Take(map); });
    }
  }

  void Take(const TransactionMap* map) {
    if (map) Add(*map);
    whole_ = whole_ && map != nullptr;
    if (--waiting_ > 0) return;
    if (!whole_) return Refuse(KafkaError::kCoordinatorLoadInProgress);
    reply_(response_);
  }

  void Add(const TransactionMap& map) {
    for (const auto& [id, stored] : map.ids()) {
      if (!Passes(id, stored)) continue;
      auto& out = response_.transaction_states.emplace_back();
      out.transactional_id = id;
      out.producer_id = stored.producer.id;
      out.transaction_state = Name(stored.state);
    }
  }

  bool Passes(const std::string& id, const StoredTransaction& stored) const {
    const auto& producers = request_.producer_id_filters;
    const std::int64_t age_min_ms = request_.duration_filter;
    return (states_.empty() || states_.contains(Name(stored.state))) &&
           (producers.empty() || std::ranges::binary_search(producers, stored.producer.id)) &&
           (age_min_ms < 0 || wall_ms_ - stored.started_ms > age_min_ms) &&
           (!pattern_ || RE2::FullMatch(id, *pattern_));
  }

  ListTransactionsRequest request_;
  Reply<ListTransactionsResponse> reply_;
  const std::int64_t wall_ms_;
  std::set<std::string_view> states_;
  std::optional<RE2> pattern_;
  ListTransactionsResponse response_;
  std::size_t waiting_ = 0;
  bool whole_ = true;
};

void Answer(const Services& services, const RequestContext&,
            Allowed<ListTransactionsRequest> request, Reply<ListTransactionsResponse> reply) {
  std::make_shared<TransactionListing>(std::move(*request), std::move(reply),
                                       services.loop->WallNowMs())
      ->Start(*services.transactions);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(ListTransactions, &broker::Answer)
