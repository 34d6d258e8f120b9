// ListTransactions (key 66), versions 0-2: the transactional ids that this broker coordinates.
//
//   v1   only those whose last transaction began longer ago than a duration
//   v2   only those that a regular expression matches as a whole
//
// As in ListGroups, a partition whose leader begins is waited for, and each leadership is confirmed
// by a quorum. One that is not confirmed fails the request: Flink aborts what this list shows.
//
// With a pause id, the request pauses commits for a backup, and lists the coordinators' progress in
// place of the ids (decision 0099).
#include "proto/kafka/list_transactions.h"

#include <re2/re2.h>
#include <algorithm>
#include <memory>
#include "base/text/re2_syntax.h"
#include "broker/coordinator/transaction/transactions.h"
#include "broker/kafka/api/gathered_answer.h"
#include "broker/kafka/api/serve.h"
#include "proto/kafka/constants.h"

namespace kronika::broker {
namespace {

using kafka::ListTransactionsRequest;
using kafka::ListTransactionsResponse;

constexpr Duration kListTransactionsTimeout = std::chrono::seconds(5);
// Of the compiled pattern; they bound the time that the loop spends on it, and on each id.
constexpr std::int64_t kPatternBytesMax = 256 << 10;
constexpr int kPatternStepsMax = 1000;

// Which transactional ids a request asks for.
class TransactionFilter {
 public:
  TransactionFilter(ListTransactionsRequest request, std::int64_t wall_ms)
      : request_(std::move(request)),
        wall_ms_(wall_ms),
        states_(request_.state_filters.begin(), request_.state_filters.end()) {
    std::ranges::sort(request_.producer_id_filters);
    const auto text = request_.transactional_id_pattern.value_or("");
    if (text.empty()) return;
    RE2::Options options(RE2::Quiet);
    options.set_max_mem(kPatternBytesMax);
    pattern_.emplace(ToRe2Syntax(text), options);
  }

  bool ok() const {
    return !pattern_ || (pattern_->ok() && pattern_->ProgramSize() <= kPatternStepsMax);
  }
  ListTransactionsResponse Refusal(KafkaError error) const {
    return MakeErrorResponse(request_, error);
  }
  bool Passes(const std::string& id, const StoredTransaction& stored) const {
    const auto& producers = request_.producer_id_filters;
    const std::int64_t age_min_ms = request_.duration_filter;
    return (states_.empty() || states_.contains(Name(stored.state))) &&
           (producers.empty() || std::ranges::binary_search(producers, stored.producer.id)) &&
           (age_min_ms < 0 || wall_ms_ - stored.started_ms > age_min_ms) &&
           (!pattern_ || RE2::FullMatch(id, *pattern_));
  }

 private:
  ListTransactionsRequest request_;
  const std::int64_t wall_ms_;
  const std::set<std::string_view> states_;
  std::optional<RE2> pattern_;
};

// A coordinator that is not confirmed is left out, which the client sees from coordinator_count.
void AnswerPause(const Services& services, const ListTransactionsRequest& request,
                 Reply<ListTransactionsResponse> reply) {
  const auto image = services.metadata->Image();
  const auto log = image->FindTopic(kafka::kTransactionTopic);
  ListTransactionsResponse response;
  response.coordinator_count = log ? static_cast<std::int32_t>(log->partitions.size()) : 0;
  response.is_paused = services.transactions->PauseCommits(
      request.pause_id, std::chrono::milliseconds(request.pause_ms));
  image->topics.ForEach([&](const Uuid&, const metadata::TopicPtr& topic) {
    if (topic->mirror && topic->mirror->state == metadata::MirrorState::kMirroring)
      response.mirrored_topics.push_back(topic->name);
  });
  const auto gathered = Gather(std::move(reply), std::move(response));
  for (const auto& [place, partition] : services.transactions->all()) {
    if (partition->coordinator() == nullptr) continue;
    const auto add = [number = place.number](ListTransactionsResponse& out, KafkaError,
                                             const TransactionMap*,
                                             const TransactionCoordinator* coordinator) {
      if (coordinator == nullptr) return;
      const CommitProgress progress = coordinator->Commits();
      out.coordinators.push_back(
          {.partition = number,
           .epoch = progress.epoch,
           .decisions = static_cast<std::int64_t>(progress.decisions),
           .deciding = progress.deciding,
           .unmarked_topics = {progress.unmarked_topics.begin(), progress.unmarked_topics.end()}});
    };
    partition->Confirmed(gathered->Expect(add));
  }
  gathered->SendWithin(*services.loop, kListTransactionsTimeout);
}

void Answer(const Services& services, const RequestContext&,
            Allowed<ListTransactionsRequest> request, Reply<ListTransactionsResponse> reply) {
  if (request->pause_id != 0) return AnswerPause(services, *request, std::move(reply));
  ListTransactionsResponse empty;
  std::set<std::string_view> unknown;
  for (const auto name : request->state_filters) {
    if (!IsTransactionStateName(name) && unknown.insert(name).second)
      empty.unknown_state_filters.emplace_back(name);
  }
  const auto filter =
      std::make_shared<TransactionFilter>(std::move(*request), services.loop->WallNowMs());
  if (!filter->ok()) return reply(filter->Refusal(KafkaError::kInvalidRegularExpression));
  const auto add = [filter](ListTransactionsResponse& response, KafkaError,
                            const TransactionMap* map, const TransactionCoordinator*) {
    if (!map) response = filter->Refusal(KafkaError::kCoordinatorLoadInProgress);
    if (!map || response.error_code != KafkaError::kNone) return;
    for (const auto& [id, stored] : map->ids()) {
      if (!filter->Passes(id, stored)) continue;
      auto& out = response.transaction_states.emplace_back();
      out.transactional_id = id;
      out.producer_id = stored.producer.id;
      out.transaction_state = Name(stored.state);
    }
  };
  auto list = [all = services.transactions, filter, add, empty,
               reply = std::move(reply)](bool loaded) mutable {
    if (!loaded) return reply(filter->Refusal(KafkaError::kCoordinatorLoadInProgress));
    GatherFrom(all->Led(), std::move(reply), std::move(empty), add);
  };
  services.transactions->WhenLoaded(kListTransactionsTimeout, std::move(list));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(ListTransactions, &broker::Answer)
