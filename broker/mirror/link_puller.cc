// See link_puller.h.
#include "broker/mirror/link_puller.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "broker/mirror/shard/offer_step.h"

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
constexpr Duration kOfferRetryPause = std::chrono::milliseconds(2);
constexpr Duration kOfferPatience = std::chrono::milliseconds(200);

// The cost of a fetch grows with its partitions, and so does the pause after it.
Duration PauseAfterPull(std::size_t partitions) {
  const auto counted = static_cast<std::int64_t>(std::min<std::size_t>(partitions, 15'000));
  return std::chrono::milliseconds(25) + std::chrono::microseconds(25) * counted;
}

std::vector<RemoteCopy> TakeFirstCopies(std::deque<RemoteCopy>& copies,
                                        std::size_t count = LinkPuller::kCopiesPerTurn) {
  const auto end = copies.begin() + static_cast<std::ptrdiff_t>(std::min(count, copies.size()));
  std::vector<RemoteCopy> out(std::make_move_iterator(copies.begin()),
                              std::make_move_iterator(end));
  copies.erase(copies.begin(), end);
  return out;
}

std::size_t BytesHeldBy(const std::vector<RemoteCopy>& copies) {
  std::size_t bytes = 0;
  for (const RemoteCopy& copy : copies) bytes += copy.state.held_bytes;
  return bytes;
}

}  // namespace

// A fetch, and how far it has been built.
struct LinkPuller::Request {
  std::int32_t broker = -1;
  FetchPlan plan;
  std::size_t left = 0;  // of the lane's `to_fetch`
  Queries queries = {};
};

// A fetch's response, and how far it has been read.
struct LinkPuller::Response {
  FetchPlan plan;
  std::vector<std::optional<MirrorSource::Fetched>> partitions = {};  // by query
  std::size_t next = 0;                                               // in `partitions`
  std::size_t bytes = 0;
  std::size_t new_bytes = 0;
  bool has_backlog = false;
};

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

void LinkPuller::Add(RemoteCopy copy) {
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
    if (!lane.busy) Locate(broker, lane);
    if (!lane.busy) Fetch(broker, lane);
  }
  std::erase_if(lanes_, [](const auto& each) {
    const Lane& lane = each.second;
    return !lane.busy && lane.to_locate.empty() && lane.to_fetch.empty() && !lane.has_offers();
  });
  if (!describing_) Describe();
  const bool idle = lanes_.empty() && !describing_ && (to_describe_.empty() || !active());
  if (idle && std::exchange(uses_source_, false)) source_.Release(link_->id);
}

void LinkPuller::Enqueue(RemoteCopy copy) {
  const std::int32_t broker = copy.state.source_broker;
  switch (copy.state.phase) {
    case CopyPhase::kDescribe:
      return to_describe_.push_back(std::move(copy));
    case CopyPhase::kLocate:
      return lanes_[broker].to_locate.push_back(std::move(copy));
    case CopyPhase::kFetch:
      return lanes_[broker].to_fetch.push_back(std::move(copy));
    case CopyPhase::kOffer:
      lanes_[broker].held_bytes += copy.state.held_bytes;
      return lanes_[broker].to_offer.push_back(std::move(copy));
    case CopyPhase::kOver:
      return;
  }
}

OnStepped LinkPuller::EnqueueAll(Thunk then) {
  return scope_.Guard([this, then = std::move(then)](std::vector<SteppedCopy> stepped) mutable {
    for (SteppedCopy& each : stepped) Enqueue(std::move(each.copy));
    then();
  });
}

void LinkPuller::Restart(std::vector<RemoteCopy> copies, std::string problem, Thunk then) {
  StepCopies(
      shards_, std::move(copies),
      [problem = std::move(problem)](PartitionCopy& copy, CopyOutput&) { copy.Restart(problem); },
      EnqueueAll(std::move(then)));
}

void LinkPuller::ResetSome(Copies& copies) {
  Restart(TakeFirstCopies(copies), "", [this] {
    if (active()) Schedule(scope_.Now());
  });
}

void LinkPuller::EmptyPausedLane(Lane& lane) {
  for (RemoteCopy& copy : TakeFirstCopies(lane.to_offer)) {
    lane.held_bytes -= copy.state.held_bytes;
    lane.to_fetch.push_front(std::move(copy));
  }
  ResetSome(lane.to_fetch);
  ResetSome(lane.to_locate);
  if (!lane.to_locate.empty() || !lane.to_fetch.empty() || !lane.to_offer.empty())
    Schedule(scope_.Now() + Duration(1));
}

std::optional<std::string> LinkPuller::ProblemOf(const auto& response) const {
  if (!active()) return "";
  if (response) return std::nullopt;
  return "cannot read from the source: " + response.error().Describe();
}

void LinkPuller::Describe() {
  const Instant now = scope_.Now();
  if (to_describe_.empty()) return;
  if (!active()) {
    ResetSome(to_describe_);
    to_reset_ -= std::min(to_reset_, kCopiesPerTurn);
    if (to_reset_ > 0) Schedule(now + Duration(1));
    return;
  }
  if (now < describe_at_) return Schedule(describe_at_);
  describe_at_ = now + kSourceDescribePause;
  std::vector<RemoteCopy> copies;
  std::vector<std::string> names;
  for (RemoteCopy& copy : TakeFirstCopies(to_describe_)) {
    if (copy.state.retry_at <= now) {
      names.push_back(copy.topic);
      copies.push_back(std::move(copy));
    } else {
      to_describe_.push_back(std::move(copy));
    }
  }
  if (names.empty()) return Schedule(describe_at_);
  std::ranges::sort(names);
  names.erase(std::ranges::unique(names).begin(), names.end());
  auto take = [this, names, copies = std::move(copies)](
                  Result<std::vector<MirrorSource::Topic>> response) mutable {
    const auto end = [this] { EndRequest(describing_); };
    if (const auto problem = ProblemOf(response)) return Restart(std::move(copies), *problem, end);
    std::vector<std::size_t> positions;
    positions.reserve(copies.size());
    for (const RemoteCopy& copy : copies) {
      positions.push_back(
          static_cast<std::size_t>(std::ranges::lower_bound(names, copy.topic) - names.begin()));
    }
    const auto topics =
        std::make_shared<const std::vector<MirrorSource::Topic>>(std::move(*response));
    const auto work = [topics](PartitionCopy& copy, std::size_t position, CopyOutput&) {
      copy.OnDescribed(topics->at(position));
    };
    StepCopies(shards_, std::move(copies), std::move(positions), work, EnqueueAll(end));
  };
  uses_source_ = true;
  describing_ = true;
  source_.Describe(*link_, std::move(names), scope_.Guard(std::move(take)));
}

void LinkPuller::TakeQueries(Lane& lane, std::vector<RemoteCopy> copies,
                             std::move_only_function<void(Queries)> done) {
  StepCopies(
      shards_, std::move(copies),
      [](PartitionCopy& copy, CopyOutput& output) { output.query = copy.NextQuery(); },
      scope_.Guard([this, &lane, done = std::move(done)](std::vector<SteppedCopy> stepped) mutable {
        Queries queries;
        queries.reserve(stepped.size());
        for (auto& [copy, output] : stepped) {
          if (output.query) {
            queries.push_back(std::move(*output.query));
            lane.asked.push_back(std::move(copy));
          } else {
            Enqueue(std::move(copy));
          }
        }
        done(std::move(queries));
      }));
}

void LinkPuller::Locate(std::int32_t broker, Lane& lane) {
  if (lane.to_locate.empty()) return;
  lane.busy = true;
  const auto take = [this, &lane](Result<std::vector<MirrorSource::Located>> response) {
    if (const auto problem = ProblemOf(response)) return RestartAsked(lane, *problem);
    const auto work = [asked_at = lane.asked_at](
                          PartitionCopy& copy, const MirrorSource::Located& located, CopyOutput&) {
      copy.OnLocated(located, asked_at);
    };
    StepCopies(shards_, TakeFirstCopies(lane.asked), std::move(*response), work,
               EnqueueAll([this, &lane] { EndRequest(lane.busy); }));
  };
  TakeQueries(lane, TakeFirstCopies(lane.to_locate), [this, broker, &lane, take](Queries queries) {
    if (queries.empty()) return EndRequest(lane.busy);
    lane.asked_at = scope_.Now();
    source_.Locate(*link_, broker, std::move(queries), scope_.Guard(take));
  });
}

std::optional<LinkPuller::FetchPlan> LinkPuller::PlanFetch(const Lane& lane) {
  const Instant now = scope_.Now();
  if (lane.to_fetch.empty() || (lane.has_offers() && now < lane.offer_until)) return std::nullopt;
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
  if (lane.held_bytes >= plan.bytes) return std::nullopt;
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
  lane.busy = true;
  lane.last_kind = plan->kind;
  Request request{.broker = broker, .plan = *plan, .left = lane.to_fetch.size()};
  request.queries.reserve(request.left);
  BuildFetch(lane, std::move(request));
}

void LinkPuller::BuildFetch(Lane& lane, Request request) {
  scope_.NameTurn("a fetch from a mirror's source");
  const std::size_t count = std::min(request.left, kCopiesPerTurn);
  request.left -= count;
  const FetchKind kind = request.plan.kind;
  std::vector<RemoteCopy> wanted;
  wanted.reserve(count);
  for (RemoteCopy& copy : TakeFirstCopies(lane.to_fetch, count)) {
    if (kind == FetchKind::kAll || copy.state.caught_up == (kind == FetchKind::kCaughtUp)) {
      wanted.push_back(std::move(copy));
    } else {
      lane.to_fetch.push_back(std::move(copy));
    }
  }
  auto go_on = [this, &lane, request = std::move(request)](Queries queries) mutable {
    std::ranges::move(queries, std::back_inserter(request.queries));
    if (request.left == 0) return SendFetch(lane, std::move(request));
    scope_.Post(
        [this, &lane, rest = std::move(request)]() mutable { BuildFetch(lane, std::move(rest)); });
  };
  TakeQueries(lane, std::move(wanted), std::move(go_on));
}

void LinkPuller::SendFetch(Lane& lane, Request request) {
  const FetchPlan plan = request.plan;
  Queries& queries = request.queries;
  lane.asked_at = scope_.Now();
  if (queries.empty()) {
    PlanPause(lane, {.plan = plan}, lane.to_fetch.size());
    return EndRequest(lane.busy);
  }
  auto take = [this, &lane, plan](Result<std::vector<MirrorSource::Fetched>> partitions) {
    if (const auto problem = ProblemOf(partitions)) return RestartAsked(lane, *problem);
    // A partition that has outlasted the patience once does not delay the others again.
    if (!lane.has_offers()) lane.offer_until = scope_.Now() + kOfferPatience;
    lane.round_trip = scope_.Now() - lane.asked_at;
    Response response{.plan = plan};
    response.partitions.resize(lane.asked.size());
    for (MirrorSource::Fetched& fetched : *partitions) {
      response.bytes += TotalSize(fetched.batches);
      if (fetched.error == KafkaError::kFetchSessionIdNotFound) lane.keeps_turn = true;
      auto& own = response.partitions.at(fetched.query);
      if (!own) own = std::move(fetched);
    }
    ReadResponse(lane, std::move(response));
  };
  const bool may_wait = !lane.has_offers() && plan.kind == FetchKind::kAll;
  // A Kronika source keeps one session for each connection, so the larger kind gets it.
  const bool in_session =
      plan.kind == FetchKind::kAll || queries.size() > lane.to_fetch.size() ||
      (queries.size() == lane.to_fetch.size() && plan.kind == FetchKind::kCaughtUp);
  source_.Fetch(*link_, request.broker, std::move(queries),
                {.bytes = plan.bytes,
                 .partition_bytes = std::min(plan.bytes, kPullPartitionBytesMax),
                 .wait_ms = may_wait ? kPullWaitMs : 0,
                 .in_session = in_session},
                scope_.Guard(take));
}

void LinkPuller::RestartAsked(Lane& lane, const std::string& problem) {
  Restart(TakeFirstCopies(lane.asked), problem, [this, &lane, problem] {
    if (lane.asked.empty()) return EndRequest(lane.busy);
    scope_.Post([this, &lane, problem] { RestartAsked(lane, problem); });
  });
}

void LinkPuller::ReadResponse(Lane& lane, Response response) {
  scope_.NameTurn("a response of a mirror's source");
  using Input = std::optional<MirrorSource::Fetched>;
  std::vector<RemoteCopy> copies = TakeFirstCopies(lane.asked);
  std::vector<Input> inputs(copies.size());
  for (Input& input : inputs) input = std::move(response.partitions[response.next++]);
  const auto work = [asked_at = lane.asked_at, had_room = response.bytes < response.plan.bytes / 2](
                        PartitionCopy& copy, Input& fetched, CopyOutput& output) {
    if (fetched) {
      copy.OnFetched(std::move(*fetched), asked_at);
      output.credit_bytes = copy.credit().Take();
    } else {
      copy.OnUnchanged(asked_at);
    }
    copy.OnResponse(had_room);
  };
  auto go_on = [this, &lane,
                response = std::move(response)](std::vector<SteppedCopy> stepped) mutable {
    for (auto& [copy, output] : stepped) {
      response.new_bytes += copy.state.held_bytes;
      response.has_backlog = response.has_backlog || copy.state.has_backlog;
      if (response.plan.kind == FetchKind::kFirstCopies)
        lane.credit_bytes =
            std::min(lane.credit_bytes + output.credit_bytes, FirstCopyCredit::kBytesMax);
      Enqueue(std::move(copy));
    }
    if (lane.asked.empty()) {
      PlanPause(lane, response, response.partitions.size());
      return EndRequest(lane.busy);
    }
    scope_.Post([this, &lane, rest = std::move(response)]() mutable {
      ReadResponse(lane, std::move(rest));
    });
  };
  StepCopies(shards_, std::move(copies), std::move(inputs), work, scope_.Guard(std::move(go_on)));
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

// If the link was paused during the last step, that may have left problems.
void LinkPuller::EndRequest(bool& busy) {
  busy = false;
  to_reset_ = to_describe_.size();
  Schedule(scope_.Now());
}

void LinkPuller::Offer(Lane& lane) {
  if (lane.offering || lane.to_offer.empty()) return;
  lane.offering = true;
  std::vector<RemoteCopy> copies =
      TakeFirstCopies(lane.to_offer, OfferStep::kOffersMax * shards_.size());
  auto take = [this, &lane, held_bytes = BytesHeldBy(copies)](std::vector<SteppedCopy> stepped) {
    lane.offering = false;
    lane.held_bytes -= held_bytes;
    const std::size_t batches_before = copied_.batches;
    std::vector<RemoteCopy> skipped;
    for (auto& [copy, output] : stepped) {
      if (!output.taken && copy.state.phase == CopyPhase::kOffer) {
        skipped.push_back(std::move(copy));
        continue;
      }
      const PartitionCopy::Taken taken = output.taken.value_or(PartitionCopy::Taken());
      copied_.batches += taken.batches;
      copied_.bytes += taken.bytes;
      copied_.records += taken.records;
      Enqueue(std::move(copy));
    }
    // Those that have not had their turn come first next time.
    lane.held_bytes += BytesHeldBy(skipped);
    std::ranges::move(skipped | std::views::reverse, std::front_inserter(lane.to_offer));
    to_reset_ = to_describe_.size();
    // Never in the same instant, so that the loops serve their sockets between two offers.
    const bool is_stuck = copied_.batches == batches_before && !lane.to_offer.empty();
    Schedule(scope_.Now() + (is_stuck ? kOfferRetryPause : Duration(1)));
  };
  StepCopies(shards_, std::move(copies), OfferStep(), scope_.Guard(std::move(take)));
}

}  // namespace kronika::broker
