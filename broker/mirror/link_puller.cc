// See link_puller.h.
#include "broker/mirror/link_puller.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/steps.h"

namespace kronika::broker {
namespace {

using CopyPhase = PartitionCopy::Phase;

constexpr Duration kSourceDescribePause = std::chrono::milliseconds(100);
constexpr std::size_t kPullBytesMin = 1 << 10;
constexpr std::size_t kPullBytesMax = 8 << 20;
constexpr std::size_t kPullPartitionBytesMax = 2 << 20;
constexpr std::int32_t kPullWaitMs = 500;
// A fetch asks for what the rate allows in at most this time.
constexpr Duration kPullSpanMax = std::chrono::milliseconds(250);
constexpr std::size_t kOffersPerTurn = 64;
constexpr std::size_t kOfferedBatchesPerTurn = 512;
constexpr std::size_t kOfferedBytesPerTurn = 1 << 20;
constexpr Duration kOfferRetryPause = std::chrono::milliseconds(2);
constexpr Duration kOfferPatience = std::chrono::milliseconds(200);

// The cost of a fetch grows with its partitions, and so does the pause after it.
Duration PauseAfterPull(std::size_t partitions) {
  const auto counted = static_cast<std::int64_t>(std::min<std::size_t>(partitions, 15'000));
  return std::chrono::milliseconds(25) + std::chrono::microseconds(25) * counted;
}

PartitionCopyPtr TakeFirstCopy(std::deque<PartitionCopyPtr>& copies) {
  PartitionCopyPtr out = std::move(copies.front());
  copies.pop_front();
  return out;
}

// Looks at the first `count` copies, moves those that are ready, and adds their queries to `out`.
void TakeQueries(std::deque<PartitionCopyPtr>& from, std::size_t count,
                 std::deque<PartitionCopyPtr>& to, std::vector<MirrorSource::Query>& out,
                 const auto& is_wanted) {
  for (std::size_t left = std::min(count, from.size()); left > 0; --left) {
    PartitionCopyPtr copy = TakeFirstCopy(from);
    if (copy->phase() == CopyPhase::kOver) continue;
    auto query = is_wanted(*copy) ? copy->NextQuery() : std::nullopt;
    (query ? to : from).push_back(std::move(copy));
    if (query) out.push_back(std::move(*query));
  }
}

}  // namespace

// A fetch's response, and how far it has been read.
struct LinkPuller::Response {
  std::vector<MirrorSource::Fetched> partitions;
  std::vector<bool> answered;  // by query
  FetchPlan plan;
  std::size_t next = 0;  // in `partitions`
  std::size_t bytes = 0;
  std::size_t new_bytes = 0;
  bool has_backlog = false;
};

void LinkPuller::OfferQueue::Push(PartitionCopyPtr copy) {
  const std::size_t bytes = copy->held_bytes();
  held_bytes_ += bytes;
  copies_.emplace_back(std::move(copy), bytes);
}

PartitionCopyPtr LinkPuller::OfferQueue::Pop() {
  auto [copy, bytes] = std::move(copies_.front());
  copies_.pop_front();
  held_bytes_ -= bytes;
  return std::move(copy);
}

void LinkPuller::Configure(std::shared_ptr<const metadata::MirrorLink> link,
                           std::size_t memory_bytes) {
  memory_bytes_ = memory_bytes;
  if (link == link_) return;
  link_ = std::move(link);
  to_reset_ = to_describe_.size();
  Schedule(scope_.Now());
}

void LinkPuller::SetFirstCopyRate(std::optional<std::uint64_t> rate) {
  if (!rate && ThrottlesFirstCopy()) {
    rate_allows_at_ = {};
    Schedule(scope_.Now());
  }
  first_copy_rate_ = rate;
}

void LinkPuller::Add(PartitionCopyPtr copy) {
  Enqueue(std::move(copy));
  Schedule(scope_.Now());
}

void LinkPuller::Schedule(Instant when) {
  if (run_at_ && *run_at_ <= when) return;
  if (run_at_) scope_.Cancel(timer_);
  run_at_ = when;
  timer_ = scope_.RunAt(when, [this] {
    run_at_.reset();
    Run();
  });
}

void LinkPuller::Run() {
  for (auto& [broker, lane] : lanes_) {
    if (!active()) {
      EmptyPausedLane(lane);
      continue;
    }
    Offer(lane);
    if (!lane.busy()) Locate(broker, lane);
    if (!lane.busy()) Fetch(broker, lane);
  }
  std::erase_if(lanes_, [](const auto& each) {
    const Lane& lane = each.second;
    return !lane.busy() && lane.to_locate.empty() && lane.to_fetch.empty() && lane.to_offer.empty();
  });
  if (described_.empty()) Describe();
  const bool idle = lanes_.empty() && described_.empty() && (to_describe_.empty() || !active());
  if (idle && std::exchange(uses_source_, false)) source_.Release(link_->id);
}

void LinkPuller::Enqueue(PartitionCopyPtr copy) {
  const std::int32_t broker = copy->source_broker();
  switch (copy->phase()) {
    case CopyPhase::kDescribe:
      return to_describe_.push_back(std::move(copy));
    case CopyPhase::kLocate:
      return lanes_[broker].to_locate.push_back(std::move(copy));
    case CopyPhase::kFetch:
      return lanes_[broker].to_fetch.push_back(std::move(copy));
    case CopyPhase::kOffer:
      return lanes_[broker].to_offer.Push(std::move(copy));
    case CopyPhase::kOver:
      return;
  }
}

void LinkPuller::RestartSome(Copies& copies, const std::string& problem) {
  for (std::size_t left = std::min(copies.size(), kCopiesPerTurn); left > 0; --left) {
    PartitionCopyPtr copy = TakeFirstCopy(copies);
    copy->Restart(problem);
    Enqueue(std::move(copy));
  }
}

void LinkPuller::EmptyPausedLane(Lane& lane) {
  for (std::size_t left = std::min(lane.to_offer.size(), kCopiesPerTurn); left > 0; --left)
    lane.to_fetch.push_front(lane.to_offer.Pop());
  RestartSome(lane.to_fetch, "");
  RestartSome(lane.to_locate, "");
  if (!lane.to_locate.empty() || !lane.to_fetch.empty() || !lane.to_offer.empty())
    Schedule(scope_.Now() + Duration(1));
}

std::optional<std::string> LinkPuller::ProblemOf(const auto& response) const {
  if (!active()) return "";
  if (response) return std::nullopt;
  return "cannot read from the source: " + response.error().Describe();
}

bool LinkPuller::Accept(const auto& response, Copies& asked) {
  Schedule(scope_.Now());
  const auto problem = ProblemOf(response);
  if (problem) RestartSome(asked, *problem);
  return !problem;
}

void LinkPuller::Describe() {
  const Instant now = scope_.Now();
  if (to_describe_.empty()) return;
  if (!active()) {
    RestartSome(to_describe_, "");
    to_reset_ -= std::min(to_reset_, kCopiesPerTurn);
    if (to_reset_ > 0) Schedule(now + Duration(1));
    return;
  }
  if (now < describe_at_) return Schedule(describe_at_);
  describe_at_ = now + kSourceDescribePause;
  std::vector<std::string> names;
  for (std::size_t left = std::min(to_describe_.size(), kCopiesPerTurn); left > 0; --left) {
    PartitionCopyPtr copy = TakeFirstCopy(to_describe_);
    if (copy->phase() == CopyPhase::kDescribe && copy->retry_at() <= now) {
      names.push_back(copy->query().topic);
      described_.push_back(std::move(copy));
    } else {
      Enqueue(std::move(copy));
    }
  }
  if (names.empty()) return Schedule(describe_at_);
  std::ranges::sort(names);
  names.erase(std::ranges::unique(names).begin(), names.end());
  auto take = [this, names](const Result<std::vector<MirrorSource::Topic>>& topics) {
    if (!Accept(topics, described_)) return;
    for (PartitionCopyPtr& copy : std::exchange(described_, {})) {
      const auto position = std::ranges::lower_bound(names, copy->query().topic) - names.begin();
      copy->OnDescribed(topics->at(static_cast<std::size_t>(position)));
      Enqueue(std::move(copy));
    }
  };
  uses_source_ = true;
  source_.Describe(*link_, std::move(names), scope_.Guard(std::move(take)));
}

void LinkPuller::Locate(std::int32_t broker, Lane& lane) {
  std::vector<MirrorSource::Query> queries;
  TakeQueries(lane.to_locate, kCopiesPerTurn, lane.asked, queries,
              [](PartitionCopy&) { return true; });
  if (queries.empty()) {
    if (!lane.to_locate.empty()) Schedule(scope_.Now() + Duration(1));
    return;
  }
  lane.asked_at = scope_.Now();
  auto take = [this, &lane](const Result<std::vector<MirrorSource::Located>>& located) {
    if (!Accept(located, lane.asked)) return;
    std::size_t position = 0;
    for (PartitionCopyPtr& copy : std::exchange(lane.asked, {})) {
      copy->OnLocated(located->at(position++), lane.asked_at);
      Enqueue(std::move(copy));
    }
  };
  source_.Locate(*link_, broker, std::move(queries), scope_.Guard(take));
}

std::optional<LinkPuller::FetchPlan> LinkPuller::PlanFetch(const Lane& lane) {
  const Instant now = scope_.Now();
  if (lane.to_fetch.empty() || (!lane.to_offer.empty() && now < lane.offer_until))
    return std::nullopt;
  FetchPlan plan{.rate = link_->bytes_per_second};
  if (ThrottlesFirstCopy())
    plan = {.rate = first_copy_rate_.value_or(0), .kind = FetchKind::kFirstCopies};
  const bool waits_for_rate = plan.rate > 0 && !lane.keeps_turn;
  Instant due = waits_for_rate ? std::max(lane.fetch_at, rate_allows_at_) : lane.fetch_at;
  if (plan.kind == FetchKind::kFirstCopies) {
    if (now < due || (lane.last_kind == plan.kind && now >= lane.caught_up_fetch_at))
      plan = {.kind = FetchKind::kCaughtUp};
    due = std::min(due, lane.caught_up_fetch_at);
  }
  if (now < due) {
    Schedule(due);
    return std::nullopt;
  }
  // A response, its batches, and those of earlier responses take a third each.
  plan.bytes = std::clamp(memory_bytes_ / lanes_.size() / 3, kPullBytesMin, kPullBytesMax);
  if (lane.to_offer.held_bytes() >= plan.bytes) return std::nullopt;
  if (plan.rate == 0) return plan;
  // Local producers wait behind each response, so it is as small as the round trip allows.
  const Duration span = std::max(PauseAfterPull(lane.to_fetch.size()), 2 * lane.round_trip);
  const auto pieces =
      static_cast<std::size_t>(std::chrono::seconds(1) / std::min(span, kPullSpanMax));
  const auto sharing = std::ranges::count(lanes_ | std::views::values, true, &Lane::needs_rate);
  const std::size_t piece =
      plan.rate / std::max<std::size_t>(static_cast<std::size_t>(sharing), 1) / pieces;
  const std::size_t credit = plan.kind == FetchKind::kFirstCopies ? lane.credit_bytes : 0;
  plan.bytes = std::clamp(piece + credit, kPullBytesMin, plan.bytes);
  return plan;
}

void LinkPuller::Fetch(std::int32_t broker, Lane& lane) {
  const auto plan = PlanFetch(lane);
  if (!plan) return;
  lane.fetching = true;
  lane.last_kind = plan->kind;
  std::vector<MirrorSource::Query> queries;
  queries.reserve(lane.to_fetch.size());
  auto step = [this, broker, &lane, plan = *plan, left = lane.to_fetch.size(),
               queries = std::move(queries)]() mutable {
    const std::size_t count = std::min(left, kCopiesPerTurn);
    TakeQueries(lane.to_fetch, count, lane.asked, queries, [&](PartitionCopy& copy) {
      return plan.kind == FetchKind::kAll ||
             copy.credit().caught_up() == (plan.kind == FetchKind::kCaughtUp);
    });
    left -= count;
    if (left == 0) SendFetch(broker, lane, std::move(queries), plan);
    return left == 0;
  };
  RunInSteps(scope_, "a fetch from a mirror's source", std::move(step));
}

void LinkPuller::SendFetch(std::int32_t broker, Lane& lane,
                           std::vector<MirrorSource::Query> queries, FetchPlan plan) {
  lane.asked_at = scope_.Now();
  if (queries.empty()) {
    PlanPause(lane, {.plan = plan}, lane.to_fetch.size());
    return EndFetch(lane);
  }
  auto take = [this, &lane, plan](Result<std::vector<MirrorSource::Fetched>> fetched) {
    constexpr std::string_view kName = "a response of a mirror's source";
    if (const auto problem = ProblemOf(fetched))
      return RunInSteps(scope_, kName,
                        [this, &lane, text = *problem] { return RestartFetch(lane, text); });
    // A partition that has outlasted the patience once does not delay the others again.
    if (lane.to_offer.empty()) lane.offer_until = scope_.Now() + kOfferPatience;
    lane.round_trip = scope_.Now() - lane.asked_at;
    Response response{std::move(*fetched), std::vector<bool>(lane.asked.size()), plan};
    RunInSteps(scope_, kName, [this, &lane, response = std::move(response)]() mutable {
      return ReadResponse(lane, response);
    });
  };
  const bool may_wait = lane.to_offer.empty() && plan.kind == FetchKind::kAll;
  // A Kronika source keeps one session for each connection, so the larger kind gets it.
  const bool in_session =
      plan.kind == FetchKind::kAll || queries.size() > lane.to_fetch.size() ||
      (queries.size() == lane.to_fetch.size() && plan.kind == FetchKind::kCaughtUp);
  source_.Fetch(*link_, broker, std::move(queries),
                {.bytes = plan.bytes,
                 .partition_bytes = std::min(plan.bytes, kPullPartitionBytesMax),
                 .wait_ms = may_wait ? kPullWaitMs : 0,
                 .in_session = in_session},
                scope_.Guard(take));
}

bool LinkPuller::RestartFetch(Lane& lane, const std::string& problem) {
  RestartSome(lane.asked, problem);
  if (!lane.asked.empty()) return false;
  EndFetch(lane);
  return true;
}

bool LinkPuller::ReadResponse(Lane& lane, Response& response) {
  for (std::size_t left = kCopiesPerTurn; response.next < response.partitions.size(); --left) {
    if (left == 0) return false;
    MirrorSource::Fetched& fetched = response.partitions[response.next++];
    PartitionCopy& copy = *lane.asked.at(fetched.query);
    response.answered[fetched.query] = true;
    response.bytes += TotalSize(fetched.batches);
    if (fetched.error == KafkaError::kFetchSessionIdNotFound) lane.keeps_turn = true;
    copy.OnFetched(std::move(fetched), lane.asked_at);
    response.new_bytes += copy.held_bytes();
    const std::size_t earned = copy.credit().Take();
    if (response.plan.kind == FetchKind::kFirstCopies)
      lane.credit_bytes = std::min(lane.credit_bytes + earned, FirstCopyCredit::kBytesMax);
  }
  for (std::size_t left = kCopiesPerTurn; !lane.asked.empty(); --left) {
    if (left == 0) return false;
    const bool answered = response.answered[response.answered.size() - lane.asked.size()];
    PartitionCopyPtr copy = TakeFirstCopy(lane.asked);
    if (!answered) copy->OnUnchanged(lane.asked_at);
    copy->OnResponse(/*had_room=*/response.bytes < response.plan.bytes / 2);
    response.has_backlog = response.has_backlog || copy->HasBacklog();
    Enqueue(std::move(copy));
  }
  PlanPause(lane, response, response.answered.size());
  EndFetch(lane);
  return true;
}

void LinkPuller::PlanPause(Lane& lane, const Response& response, std::size_t partitions) {
  const FetchPlan& plan = response.plan;
  std::size_t charged = lane.keeps_turn ? response.new_bytes : response.bytes;
  if (plan.kind == FetchKind::kFirstCopies) {
    const std::size_t covered = std::min(response.new_bytes, lane.credit_bytes);
    lane.credit_bytes -= covered;
    charged = response.new_bytes - covered;
  }
  if (plan.rate > 0 && charged > 0) {
    const Duration cost(static_cast<std::int64_t>(charged * 1'000'000'000 / plan.rate));
    rate_allows_at_ = std::max(rate_allows_at_, lane.asked_at) + cost;
  }
  const bool is_limited = plan.kind != FetchKind::kCaughtUp;
  if (is_limited && response.new_bytes > 0) lane.keeps_turn = false;
  if (is_limited) lane.needs_rate = response.has_backlog;
  if (response.bytes == 0 || !response.has_backlog)
    (is_limited ? lane.fetch_at : lane.caught_up_fetch_at) =
        lane.asked_at + PauseAfterPull(partitions);
}

void LinkPuller::EndFetch(Lane& lane) {
  lane.fetching = false;
  Schedule(scope_.Now());
}

void LinkPuller::Offer(Lane& lane) {
  const PartitionCopy::Taken before = copied_;
  for (std::size_t left = std::min(lane.to_offer.size(), kOffersPerTurn); left > 0; --left) {
    PartitionCopyPtr copy = lane.to_offer.Pop();
    const PartitionCopy::Taken taken = copy->Offer();
    Enqueue(std::move(copy));
    copied_.batches += taken.batches;
    copied_.bytes += taken.bytes;
    copied_.records += taken.records;
    if (copied_.batches - before.batches >= kOfferedBatchesPerTurn ||
        copied_.bytes - before.bytes >= kOfferedBytesPerTurn)
      break;
  }
  if (lane.to_offer.empty()) return;
  // Never in the same instant, so that the loop serves its sockets between two offers.
  Schedule(scope_.Now() + (copied_.batches > before.batches ? Duration(1) : kOfferRetryPause));
}

}  // namespace kronika::broker
