// Freshness: how old this broker's image may be. A broker that is cut off or behind does not know
// which passwords and rights were revoked (safety rule C12).
//
//   ask the controller at time T ──▶ an index, confirmed by a quorum ──▶ applied here ──▶ as of T
//
// On the worker's loop.
// 1. The age counts from the question, so a late answer or a slow disk makes no image look newer.
// 2. An image from the disk has no age until the cluster has confirmed it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "base/loop.h"
#include "base/result.h"
#include "base/scope.h"
#include "metadata/image/image.h"

namespace kronika::broker {

class Freshness {
 public:
  static constexpr Duration kAgeMax = std::chrono::seconds(30);

  struct Environment {
    Loop& loop;
    std::function<metadata::ImagePtr()> image;
    std::function<bool()> registered;  // the image holds the registration of this start
    std::function<void(Instant deadline, Callback<Index> done)> ask;  // CallKind::kConfirmedIndex
  };

  explicit Freshness(Environment environment)
      : environment_(std::move(environment)), started_(environment_.loop.Now()) {}

  void Start() { OnTimer(); }
  // The image holds all that was committed so long ago. None: not known since the start.
  std::optional<Duration> Age() const;

 private:
  struct Answer {
    Instant asked;
    Index index;
  };
  void OnTimer();
  bool AnswerIsApplied() const;

  const Environment environment_;
  const Instant started_;
  std::optional<Instant> confirmed_;
  std::optional<Answer> answer_;
  bool asking_ = false;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
