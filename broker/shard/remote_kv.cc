// See remote_kv.h.
#include "broker/shard/remote_kv.h"

#include <algorithm>
#include <iterator>

namespace kronika {

void RemoteKv::Apply(KvBatch batch, Durability durability, Done<void> done) {
  if (waiting_.empty()) scope_.Post([this] { Flush(); });
  std::ranges::move(batch.ops, std::back_inserter(gathered_.ops));
  if (durability == Durability::kSynced) durability_ = durability;
  waiting_.push_back(std::move(done));
}

void RemoteKv::Flush() {
  auto apply = [store = &store_, batch = std::exchange(gathered_, {}),
                durability = std::exchange(durability_, Durability::kBuffered)](
                   Callback<void> answer) mutable {
    store->Apply(std::move(batch), durability, std::move(answer));
  };
  mailbox_.Ask<void>(
      std::move(apply),
      [owner = scope_.watch(), dones = std::exchange(waiting_, {})](const Status& status) mutable {
        for (Done<void>& done : dones) {
          if (!owner.ended()) done(status);
        }
      });
}

}  // namespace kronika
