// Where partitions are sent, and what may be answered; see cluster_mover.h.
#include "tests/sim/clients/cluster_mover.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <utility>

namespace kronika::sim {

using kafka::KafkaError;
using std::chrono::milliseconds;

namespace {

constexpr Duration kLookAgain = milliseconds(100);
constexpr std::int32_t kReplicas = 3;

}  // namespace

SimMover::SimMover(ClientWorld& world) : world_(world), client_(world, "mover") {}

void SimMover::Later(void (SimMover::*next)()) {
  const Duration pause = resting_ ? kLookAgain : milliseconds(100 + world_.rng.Below(1500));
  client_.After(pause, [this, next] { (this->*next)(); });
}

void SimMover::Start() {
  Later(&SimMover::LearnTopics);
}

void SimMover::Rest() {
  resting_ = true;
  home_ = false;
  if (std::exchange(rests_, false)) Start();
}

void SimMover::Resume() {
  resting_ = false;
  if (std::exchange(rests_, false)) Start();
}

// Topics come and go; what any broker lists now.
void SimMover::LearnTopics() {
  kafka::MetadataRequest request;
  request.topics.reset();
  client_.Ask(world_.AnyBroker(), request, world_.Version(4, 12),
              [this](Result<kafka::MetadataResponse> answer) {
                if (!answer) return Later(&SimMover::LearnTopics);
                places_.clear();
                for (const auto& topic : answer->topics) {
                  for (const auto& partition : topic.partitions) {
                    places_.push_back({.topic = topic.name.value_or(""),
                                       .partition = partition.partition_index,
                                       .replicas = topic.name == "s" ? 1 : kReplicas});
                  }
                }
                Look();
              });
}

void SimMover::Look() {
  kafka::ListPartitionReassignmentsRequest request;
  request.include_balancer = true;
  client_.Ask(world_.AnyBroker(), request, 0,
              [this](Result<kafka::ListPartitionReassignmentsResponse> answer) {
                Looked(std::move(answer));
              });
}

void SimMover::Looked(Result<kafka::ListPartitionReassignmentsResponse> answer) {
  if (!answer || answer->error_code != KafkaError::kNone) return Later(&SimMover::Look);
  for (Place& place : places_) {
    place.moving = std::ranges::any_of(answer->topics, [&](const auto& topic) {
      return topic.name == place.topic &&
             std::ranges::any_of(topic.partitions, [&](const auto& partition) {
               return partition.partition_index == place.partition;
             });
    });
  }
  if (!resting_) return Decide();
  if (!home_) return BringHome();
  if (!answer->topics.empty()) return Later(&SimMover::Look);
  rests_ = true;
}

std::vector<std::int32_t> SimMover::AnyBrokers(std::size_t count, std::int32_t among) {
  std::vector<std::int32_t> out(static_cast<std::size_t>(among));
  std::iota(out.begin(), out.end(), world_.first_id);
  for (std::size_t i = out.size() - 1; i > 0; --i) std::swap(out[i], out[world_.rng.Below(i + 1)]);
  out.resize(count);
  return out;
}

void SimMover::Decide() {
  if (places_.empty()) return Later(&SimMover::LearnTopics);
  Moves moves;
  for (std::uint64_t count = 1 + world_.rng.Below(3); count > 0; --count) {
    const Place& place = places_[world_.rng.Below(places_.size())];
    const bool named =
        std::ranges::any_of(moves, [&](const auto& move) { return move.first == &place; });
    if (named) continue;
    if (place.moving && world_.rng.Chance(0.3)) {
      moves.emplace_back(&place, std::nullopt);
      world_.Count("moves taken back");
      continue;
    }
    const auto fewest = static_cast<std::uint64_t>(place.replicas == 1 ? 1 : place.replicas - 1);
    const std::uint64_t more = place.replicas == 1 ? 0 : world_.rng.Below(2);
    moves.emplace_back(&place, AnyBrokers(fewest + more, world_.brokers));
    world_.Count(place.moving ? "targets changed on the way" : "moves begun");
  }
  Ask(moves, false);
}

void SimMover::BringHome() {
  Moves moves;
  for (const Place& place : places_) {
    if (place.replicas > 1)
      moves.emplace_back(&place, AnyBrokers(static_cast<std::size_t>(place.replicas), kReplicas));
  }
  if (moves.empty()) {
    home_ = true;
    return Look();
  }
  Ask(moves, true);
}

void SimMover::Ask(const Moves& moves, bool home) {
  kafka::AlterPartitionReassignmentsRequest request;
  request.timeout_ms = 1000;
  for (const auto& [place, replicas] : moves) {
    auto& topic = request.topics.emplace_back();
    topic.name = place->topic;
    topic.partitions.push_back({.partition_index = place->partition, .replicas = replicas});
  }
  client_.Ask(world_.AnyBroker(), request, world_.Version(0, 1),
              [this, home](Result<kafka::AlterPartitionReassignmentsResponse> answer) {
                const bool taken = answer && Taken(*answer);
                if (resting_ && home) home_ = taken;
                Later(&SimMover::LearnTopics);
              });
}

// A topic may be gone by now, and a move may be over.
bool SimMover::Taken(const kafka::AlterPartitionReassignmentsResponse& response) {
  bool all = response.error_code == KafkaError::kNone;
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partitions) {
      const KafkaError error = partition.error_code;
      if (error == KafkaError::kNone || error == KafkaError::kUnknownTopicOrPartition ||
          error == KafkaError::kNoReassignmentInProgress)
        continue;
      all = false;
      last_failure_ = std::string(kafka::Name(error));
      // Another operator has set a broker aside meanwhile.
      const std::string why = partition.error_message.value_or("");
      if (why.find("drained") != std::string::npos || why.find("decommission") != std::string::npos)
        continue;
      if (error == KafkaError::kInvalidReplicaAssignment || error == KafkaError::kInvalidRequest)
        world_.Violation(fmt::format("a move of {}-{} is answered {}: {}", topic.name,
                                     partition.partition_index, last_failure_, why));
    }
  }
  return all;
}

std::string SimMover::Describe() const {
  std::string out = fmt::format("\n  mover {}; last failure: {}",
                                rests_  ? "rests"
                                : home_ ? "waits for the last moves"
                                        : "works",
                                last_failure_);
  for (const Place& place : places_) {
    if (place.moving) out += fmt::format("\n  {}-{} moves", place.topic, place.partition);
  }
  return out;
}

}  // namespace kronika::sim
