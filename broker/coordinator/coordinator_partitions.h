// CoordinatorPartitions: the partitions of one internal topic that have a replica on this broker,
// and which of them a group or transactional id belongs to: the one that Java's hash of it names.
//
// On the main loop. `State` derives from CoordinatorPartition; its replica owns it.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/scope.h"
#include "broker/coordinator/coordinator_partition.h"
#include "broker/model/java_hash.h"
#include "broker/model/partition_id.h"
#include "metadata/image/image.h"

namespace kronika::broker {

template <class State>
class CoordinatorPartitions {
 public:
  struct Environment {
    Loop& loop;
    std::function<metadata::ImagePtr()> image;
    std::function<Partition*(const Uuid& topic, std::int32_t partition)> partition;
    std::function<Duration()> stood_still;  // as CoordinatorEnvironment's
    CoordinatorClock clock = {};
  };
  CoordinatorPartitions(std::string_view topic, Environment environment)
      : topic_(topic), environment_(std::move(environment)) {}

  // What a replica of `place` keeps beside its log; null if it is of another topic.
  template <class... More>
  std::unique_ptr<PartitionState> MakeState(const metadata::PartitionRef& place, More&&... more) {
    if (place.topic->name != topic_) return nullptr;
    const PartitionId where{place.topic->id, place.partition->number};
    auto changed = scope_.Guard([this] { LookAgainSoon(); });
    auto closed = scope_.Guard([this, where](const PartitionState* state) {
      const auto found = states_.find(where);
      if (found != states_.end() && found->second == state) states_.erase(found);
    });
    auto partition = [this, where] { return environment_.partition(where.topic, where.number); };
    auto state = std::make_unique<State>(
        CoordinatorEnvironment{environment_.loop, partition, environment_.stood_still, changed,
                               closed, environment_.clock},
        std::forward<More>(more)...);
    states_[where] = state.get();
    return state;
  }

  metadata::ImagePtr CurrentImage() const { return environment_.image(); }

  // Nothing: the topic is not there.
  std::optional<PartitionId> PlaceOf(std::string_view key) const {
    CheckOnLoop(environment_.loop);
    const auto topic = environment_.image()->FindTopic(topic_);
    if (!topic || topic->partitions.empty()) return std::nullopt;
    const auto count = static_cast<std::int32_t>(topic->partitions.size());
    return PartitionId{topic->id, PartitionOfText(key, count)};
  }

  // Null: the key's partition has no replica here.
  State* Find(std::string_view key) const {
    const auto place = PlaceOf(key);
    const auto found = place ? states_.find(*place) : states_.end();
    return found == states_.end() ? nullptr : found->second;
  }

  // As State's, for the key's partition.
  void Call(std::string_view key, typename State::Ask ask, Duration limit,
            typename State::Answered done) {
    State* state = Find(key);
    if (!state) return done({0, KafkaError::kNotCoordinator});
    state->Call(std::move(ask), limit, std::move(done));
  }
  void Confirmed(std::string_view key, typename State::Read read) {
    State* state = Find(key);
    if (!state) return read(KafkaError::kNotCoordinator, nullptr, nullptr);
    state->Confirmed(std::move(read));
  }

  const std::map<PartitionId, State*>& all() const { return states_; }
  // Those that this broker coordinates.
  std::vector<State*> Led() const {
    CheckOnLoop(environment_.loop);
    std::vector<State*> out;
    for (const auto& [place, state] : states_) {
      if (state->coordinator()) out.push_back(state);
    }
    return out;
  }

  // Runs `done` as soon as every partition that is led here is ready, or when `patience` is over;
  // `loaded` says whether they are.
  using Loaded = std::move_only_function<void(bool loaded)>;
  void WhenLoaded(Duration patience, Loaded done) {
    if (!Loading()) return done(true);
    const std::uint64_t number = ++last_waiting_;
    const TimerId limit = scope_.RunAfter(patience, [this, number] {
      auto late = waiting_.extract(number);
      if (!late.empty()) late.mapped().done(!Loading());
    });
    waiting_.emplace(number, Waiting{std::move(done), limit});
  }

 private:
  struct Waiting {
    Loaded done;
    TimerId limit;
  };

  bool Loading() const {
    return std::ranges::any_of(states_, [](const auto& each) {
      return each.second->Availability() == KafkaError::kCoordinatorLoadInProgress;
    });
  }

  // Who is told of a change stands in the middle of it.
  void LookAgainSoon() {
    if (waiting_.empty() || std::exchange(looks_again_, true)) return;
    scope_.Post([this] {
      looks_again_ = false;
      if (Loading()) return;
      for (auto& [number, waiting] : std::exchange(waiting_, {})) {
        environment_.loop.Cancel(waiting.limit);
        waiting.done(true);
      }
    });
  }

  const std::string_view topic_;
  Environment environment_;
  std::map<PartitionId, State*> states_;
  std::map<std::uint64_t, Waiting> waiting_;  // for what is led here to be ready
  std::uint64_t last_waiting_ = 0;
  bool looks_again_ = false;  // in a turn of its own
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
