// RemoteKv: the way to a Kv that belongs to the loop at the other end of a mailbox.
//
// Called on this end's loop.
// 1. The batches of one turn become one batch, which is synced if one of them asked for that.
// 2. Get and Scan read the store directly, which has to allow that from any thread. Unlike those of
//    a Kv, they see a batch only after its completion.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/disk/kv.h"
#include "base/mailbox.h"
#include "base/scope.h"

namespace kronika {

class RemoteKv final : public Kv {
 public:
  // All three outlive it.
  RemoteKv(Loop& loop, Mailbox& mailbox, Kv& store)
      : mailbox_(mailbox), store_(store), scope_(loop) {}

  void Apply(KvBatch batch, Durability durability, Done<void> done) override;
  Result<std::optional<std::string>> Get(std::string_view key) const override {
    return store_.Get(key);
  }
  Result<std::vector<std::pair<std::string, std::string>>> Scan(
      std::string_view prefix) const override {
    return store_.Scan(prefix);
  }
  std::optional<Error> Obstacle() const override { return obstacle_; }
  // As the store's own loop has last seen it.
  void SetObstacle(std::optional<Error> obstacle) { obstacle_ = std::move(obstacle); }

 private:
  void Flush();

  Mailbox& mailbox_;
  Kv& store_;
  KvBatch gathered_;
  Durability durability_ = Durability::kBuffered;
  std::vector<Done<void>> waiting_;
  std::optional<Error> obstacle_;
  Scope scope_;
};

}  // namespace kronika
