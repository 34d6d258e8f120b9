// See cluster_grower.h.
#include "tests/sim/clients/cluster_grower.h"

#include <fmt/format.h>

#include <utility>

namespace kronika::sim {

using kafka::KafkaError;
using std::chrono::milliseconds;

SimGrower::SimGrower(ClientWorld& world, std::string topic, std::function<void()> grown)
    : world_(world), client_(world, "grower"), topic_(std::move(topic)), grown_(std::move(grown)) {}

void SimGrower::Later() {
  client_.After(milliseconds(300 + world_.rng.Below(4000)), [this] { Add(); });
}

void SimGrower::Add() {
  kafka::CreatePartitionsRequest request;
  request.timeout_ms = 1000;
  auto& topic = request.topics.emplace_back();
  topic.name = topic_;
  topic.count = partitions_ + 1;
  topic.assignments.reset();
  client_.Ask(
      world_.AnyBroker(), request, world_.Version(0, 3),
      [this](Result<kafka::CreatePartitionsResponse> answer) { Answered(std::move(answer)); });
}

void SimGrower::Answered(Result<kafka::CreatePartitionsResponse> answer) {
  if (!answer) return Later();
  if (answer->results.size() != 1)
    return world_.Violation("a CreatePartitions answer without its topic");
  const KafkaError error = answer->results[0].error_code;
  // "No increase": an earlier question was carried out, and its answer was lost.
  if (error != KafkaError::kNone && error != KafkaError::kInvalidPartitions) {
    world_.Count(fmt::format("more partitions {}", kafka::Name(error)));
    return Later();
  }
  world_.Count("partitions added");
  ++partitions_;
  grown_();
  if (partitions_ < kPartitionsMax) Later();
}

}  // namespace kronika::sim
