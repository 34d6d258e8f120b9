// See link_puller.h.
#include "broker/mirror/link_puller.h"

#include <algorithm>
#include <utility>

namespace kronika::broker {
namespace {

using CopyPhase = PartitionCopy::Phase;

constexpr std::size_t kCopiesPerLookup = 1000;
constexpr Duration kSourceDescribePause = std::chrono::milliseconds(100);
constexpr std::size_t kPullBytesMin = 1 << 10;
constexpr std::size_t kPullBytesMax = 8 << 20;
constexpr std::size_t kPullPartitionBytesMax = 2 << 20;
constexpr std::int32_t kPullWaitMs = 500;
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

// Moves at most `count` copies that are ready, and returns their queries.
std::vector<MirrorSource::Query> TakeQueries(std::deque<PartitionCopyPtr>& from, std::size_t count,
                                             std::deque<PartitionCopyPtr>& to) {
  std::vector<MirrorSource::Query> out;
  out.reserve(std::min(count, from.size()));
  for (std::size_t left = from.size(); left > 0 && out.size() < count; --left) {
    PartitionCopyPtr copy = TakeFirstCopy(from);
    if (copy->phase() == CopyPhase::kOver) continue;
    auto query = copy->NextQuery();
    (query ? to : from).push_back(std::move(copy));
    if (query) out.push_back(std::move(*query));
  }
  return out;
}

}  // namespace

void LinkPuller::Configure(std::shared_ptr<const metadata::MirrorLink> link,
                           std::size_t memory_bytes) {
  memory_bytes_ = memory_bytes;
  if (link == link_) return;
  link_ = std::move(link);
  if (!active()) {
    RestartAll(to_describe_, "");
    for (auto& [broker, lane] : lanes_) {
      for (Copies* each : {&lane.to_locate, &lane.to_fetch, &lane.to_offer}) RestartAll(*each, "");
    }
  }
  Schedule(scope_.Now());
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
    Offer(lane);
    if (lane.asked.empty()) Locate(broker, lane);
    if (lane.asked.empty()) Fetch(broker, lane);
  }
  std::erase_if(lanes_, [](const auto& each) {
    const Lane& lane = each.second;
    return lane.asked.empty() && lane.to_fetch.empty() && lane.to_offer.empty();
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
      return lanes_[broker].to_offer.push_back(std::move(copy));
    case CopyPhase::kOver:
      return;
  }
}

void LinkPuller::RestartAll(Copies& copies, const std::string& problem) {
  for (PartitionCopyPtr& copy : std::exchange(copies, {})) {
    copy->Restart(problem);
    Enqueue(std::move(copy));
  }
}

bool LinkPuller::Accept(const auto& response, Copies& asked) {
  Schedule(scope_.Now());
  if (response && active()) return true;
  RestartAll(asked, active() ? "cannot read from the source: " + response.error().Describe() : "");
  return false;
}

void LinkPuller::Describe() {
  const Instant now = scope_.Now();
  if (to_describe_.empty()) return;
  if (now < describe_at_) return Schedule(describe_at_);
  describe_at_ = now + kSourceDescribePause;
  std::vector<std::string> names;
  for (std::size_t left = std::min(to_describe_.size(), kCopiesPerLookup); left > 0; --left) {
    PartitionCopyPtr copy = TakeFirstCopy(to_describe_);
    if (active() && copy->phase() == CopyPhase::kDescribe && copy->retry_at() <= now) {
      names.push_back(copy->query().topic);
      described_.push_back(std::move(copy));
    } else {
      Enqueue(std::move(copy));
    }
  }
  if (names.empty()) {
    if (active()) Schedule(describe_at_);
    return;
  }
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
  auto queries = TakeQueries(lane.to_locate, kCopiesPerLookup, lane.asked);
  if (queries.empty()) return;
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

void LinkPuller::Fetch(std::int32_t broker, Lane& lane) {
  const Instant now = scope_.Now();
  if (lane.to_fetch.empty() || (!lane.to_offer.empty() && now < lane.offer_until)) return;
  const Instant due = lane.keeps_turn ? lane.fetch_at : std::max(lane.fetch_at, rate_allows_at_);
  if (now < due) return Schedule(due);
  // A response, its batches, and those of earlier responses take a third each.
  std::size_t bytes = std::clamp(memory_bytes_ / lanes_.size() / 3, kPullBytesMin, kPullBytesMax);
  std::size_t held = 0;
  for (const PartitionCopyPtr& copy : lane.to_offer) held += copy->held_bytes();
  if (held >= bytes) return;
  if (const std::uint64_t rate = link_->bytes_per_second; rate > 0)
    bytes = std::clamp<std::size_t>(rate / lanes_.size() / 4, kPullBytesMin, bytes);
  auto queries = TakeQueries(lane.to_fetch, SIZE_MAX, lane.asked);
  if (queries.empty()) {
    if (!lane.to_fetch.empty()) Schedule(now + PauseAfterPull(lane.to_fetch.size()));
    return;
  }
  lane.asked_at = now;
  auto take = [this, &lane](Result<std::vector<MirrorSource::Fetched>> fetched) {
    if (Accept(fetched, lane.asked)) OnFetched(lane, std::move(*fetched));
  };
  source_.Fetch(*link_, broker, std::move(queries),
                {.bytes = bytes,
                 .partition_bytes = std::min(bytes, kPullPartitionBytesMax),
                 .wait_ms = lane.to_offer.empty() ? kPullWaitMs : 0},
                scope_.Guard(take));
}

void LinkPuller::OnFetched(Lane& lane, std::vector<MirrorSource::Fetched> response) {
  // A partition that has outlasted the patience once does not delay the others again.
  if (lane.to_offer.empty()) lane.offer_until = scope_.Now() + kOfferPatience;
  Copies asked = std::exchange(lane.asked, {});
  std::vector<bool> answered(asked.size());
  std::size_t bytes = 0;
  std::size_t new_bytes = 0;
  for (MirrorSource::Fetched& fetched : response) {
    PartitionCopy& copy = *asked.at(fetched.query);
    answered[fetched.query] = true;
    bytes += TotalSize(fetched.batches);
    if (fetched.error == KafkaError::kFetchSessionIdNotFound) lane.keeps_turn = true;
    copy.OnFetched(std::move(fetched), lane.asked_at);
    new_bytes += copy.held_bytes();
  }
  const std::size_t charged = lane.keeps_turn ? new_bytes : bytes;
  if (new_bytes > 0) lane.keeps_turn = false;
  bool has_backlog = false;
  for (std::size_t i = 0; i < asked.size(); ++i) {
    if (!answered[i]) asked[i]->OnUnchanged(lane.asked_at);
    has_backlog = has_backlog || asked[i]->HasBacklog();
    Enqueue(std::move(asked[i]));
  }
  if (bytes == 0 || !has_backlog) lane.fetch_at = lane.asked_at + PauseAfterPull(asked.size());
  if (const std::uint64_t rate = link_->bytes_per_second; rate > 0) {
    const Duration cost(static_cast<std::int64_t>(charged * 1'000'000'000 / rate));
    rate_allows_at_ = std::max(rate_allows_at_, lane.asked_at) + cost;
  }
}

void LinkPuller::Offer(Lane& lane) {
  const PartitionCopy::Taken before = copied_;
  for (std::size_t left = std::min(lane.to_offer.size(), kOffersPerTurn); left > 0; --left) {
    PartitionCopyPtr copy = TakeFirstCopy(lane.to_offer);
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
