// Discards: a broker whose disk fills up asks for the end of the hidden topics that it holds,
// before its reserve is reached and records are refused (broker/partition/disk_reserve.h).
//
// On the worker's loop. The controller ends a topic only if it is still hidden.
// 1. Most of a tiered topic may take no disk at all. It first loses its uploaded segments, and ends
//    only if the disk stays short and its other local bytes would relieve it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "base/log.h"
#include "base/loop.h"
#include "broker/model/deletion_gate.h"
#include "broker/rpc/admin_forwarder.h"
#include "metadata/image/image.h"

namespace kronika::broker {

class Replicas;

class Discards {
 public:
  static constexpr Duration kTieredPatience = std::chrono::seconds(30);

  struct Environment {
    Loop& loop;
    DeletionGate& gate;
    BrokerId self;
    std::uint64_t disk_reserve_bytes = 0;
    // As ShedUploaded() below.
    std::function<std::optional<std::uint64_t>(const metadata::Topic&)> shed_uploaded;
  };
  explicit Discards(Environment environment) : environment_(std::move(environment)) {}

  // To be called with each look at the disk; empty while there is room.
  op::DeleteTopics::Request Choose(const metadata::Image& image, std::uint64_t free_bytes);

 private:
  const Environment environment_;
  std::map<Uuid, Instant> shed_since_;  // by tiered topic, while the disk is short
};

// Has the topic's replicas here drop what the bucket has, and gives their other bytes. None: the
// topic is not tiered.
std::optional<std::uint64_t> ShedUploaded(Replicas& replicas, const metadata::Topic& topic);

// What fails is chosen again with the next look at the disk.
void AskToDiscard(op::DeleteTopics::Request topics, std::uint64_t free_bytes, AdminForwarder& admin,
                  const Loop& loop, Log& log);

}  // namespace kronika::broker
