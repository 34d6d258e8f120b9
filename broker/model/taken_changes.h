// TakenChanges: what a PartitionState changed between two checkpoints. It is taken in constant
// time, at one applied index, and goes into the batch in steps while more records are applied.
//
// The partition's loop. Nobody alters the changes once they are taken (SAFETY C5).
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/disk/kv.h"

namespace kronika::broker {

// By key: the new value, or none for a key that is gone.
using StateChanges = std::map<std::string, std::optional<std::string>, std::less<>>;

class TakenChanges {
 public:
  static constexpr std::size_t kPerStep = 2'000;

  explicit TakenChanges(StateChanges changes = {})
      : TakenChanges(std::make_shared<const StateChanges>(std::move(changes)), {}) {}
  // `spent` are earlier ones, which are freed along the way.
  TakenChanges(std::shared_ptr<const StateChanges> changes, StateChanges spent)
      : changes_(std::move(changes)), next_(changes_->begin()), spent_(std::move(spent)) {}

  auto begin() const { return changes_->begin(); }
  auto end() const { return changes_->end(); }
  std::size_t size() const { return changes_->size(); }

  // Adds the next ones, with `prefix` before their keys. True: it was the last step.
  bool AddSome(const std::string& prefix, KvBatch& batch) {
    for (std::size_t left = kPerStep; left > 0 && next_ != end(); --left, ++next_)
      batch.ops.push_back({prefix + next_->first, next_->second});
    for (std::size_t left = kPerStep; left > 0 && !spent_.empty(); --left)
      spent_.erase(spent_.begin());
    return next_ == end() && spent_.empty();
  }

 private:
  std::shared_ptr<const StateChanges> changes_;
  StateChanges::const_iterator next_;
  StateChanges spent_;
};

}  // namespace kronika::broker
