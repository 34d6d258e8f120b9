// See paused_commits.h.
#include "client/paused_commits.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/crypto/secret.h"
#include "proto/kafka/constants.h"
#include "proto/kafka/list_transactions.h"

namespace kronika::client {
namespace {

constexpr Milliseconds kPausePoll{5};
// The longest pause of another client, and the time that a broker leaves after it.
constexpr Milliseconds kPauseAwaitedMax{30'000};

std::int64_t NewPauseId() {
  return LoadBe<std::int64_t>(AsBytes(RandomBytes(sizeof(std::int64_t))).data()) | 1;
}

Result<kafka::ListTransactionsResponse> RequestPause(Cluster& cluster, std::int32_t broker,
                                                     std::int64_t id, Milliseconds length) {
  kafka::ListTransactionsRequest request;
  request.producer_id_filters = {-1};  // a broker that ignores the pause then lists nothing
  request.pause_id = id;
  request.pause_ms = static_cast<std::int32_t>(length.count());
  KRONIKA_ASSIGN(auto answer, cluster.CallAt(broker, request));
  const std::string where = "broker " + std::to_string(broker);
  if (answer.error_code == kafka::KafkaError::kClusterAuthorizationFailed)
    return std::unexpected(FromKafka(answer.error_code, where));
  if (answer.coordinator_count < 0)
    return Fail(ErrorCode::kUnsupported, "it cannot pause commits", where);
  return answer;
}

}  // namespace

PausedCommits::PausedCommits(Cluster& cluster, std::function<Status()> goes_on)
    : cluster_(cluster), goes_on_(std::move(goes_on)), id_(NewPauseId()) {}

// In the order of their ids, so that two backups do not wait for each other.
Status PausedCommits::Begin(Milliseconds length, const IsCopied& is_copied) {
  KRONIKA_ASSIGN(const auto info, cluster_.DescribeBrokers());
  for (const BrokerInfo& broker : info.brokers) KRONIKA_TRY(PauseAt(broker.id, length, is_copied));
  if (std::ssize(before_) == coordinator_count_) return {};
  return Fail(ErrorCode::kUnavailable, "a partition has no leader",
              "topic " + std::string(kafka::kTransactionTopic));
}

Status PausedCommits::PauseAt(std::int32_t broker, Milliseconds length, const IsCopied& is_copied) {
  const std::string where = "broker " + std::to_string(broker);
  asked_.insert(broker);
  bool was_paused = false;
  for (const Moment deadline = Now() + kPauseAwaitedMax;;) {
    KRONIKA_ASSIGN(const auto answer, RequestPause(cluster_, broker, id_, length));
    const bool is_committing = std::ranges::any_of(answer.coordinators, [&](const auto& each) {
      return each.deciding || std::ranges::any_of(each.unmarked_topics, is_copied);
    });
    if (answer.is_paused && !is_committing) {
      for (const auto& each : answer.coordinators)
        before_[each.partition] = {each.epoch, each.decisions};
      coordinator_count_ = std::max(coordinator_count_, answer.coordinator_count);
      mirrored_topics_.insert(answer.mirrored_topics.begin(), answer.mirrored_topics.end());
      return {};
    }
    if ((was_paused && !answer.is_paused) || Now() >= deadline) {
      return Fail(ErrorCode::kUnavailable,
                  is_committing ? "a commit does not complete; see `kronika txn list`"
                                : "it is still paused for another backup",
                  where);
    }
    was_paused = answer.is_paused;
    KRONIKA_TRY(goes_on_());
    Pause(was_paused ? kPausePoll : cluster_.options().retry_pause);
  }
}

Status PausedCommits::End() {
  Status ended;
  Coordinators after;
  for (const std::int32_t broker : std::exchange(asked_, {})) {
    const auto answer = RequestPause(cluster_, broker, id_, Milliseconds(0));
    if (!answer) {
      ended = std::unexpected(answer.error());
      continue;
    }
    for (const auto& each : answer->coordinators)
      after[each.partition] = {each.epoch, each.decisions};
    coordinator_count_ = std::max(coordinator_count_, answer->coordinator_count);
  }
  if (!ended || (after == before_ && std::ssize(after) == coordinator_count_)) return ended;
  return Fail(ErrorCode::kUnavailable,
              "a transaction committed or a coordinator moved while the offsets were read");
}

}  // namespace kronika::client
