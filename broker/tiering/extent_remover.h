// ExtentRemover: deletes the objects of one partition that its catalog has released.
//
// On the shard's loop. Every replica counts the grace, by its steady clock; the leader deletes.
// 1. An object goes by its name alone: it ends at or below the log's start, or is of a released
//    chain. So objects that were never committed go, too, and nothing has to be remembered.
// 2. That was so for a whole grace (safety rule S4), the cluster owns the folder (S5), and the
//    gate permits it (G1).
// 3. A listing ends at the first object that stays. In a folder with a long past it begins near the
//    oldest one, so that delete markers cost nothing.
#pragma once

#include <vector>

#include "broker/tiering/tier_host.h"
#include "broker/tiering/tiering.h"

namespace kronika::broker {

class ExtentRemover {
 public:
  ExtentRemover(Tiering& tiering, TierHost& host) : tiering_(tiering), host_(host) {}

  // Does what is due; to be called now and then.
  void Advance();

 private:
  struct Released {
    std::uint32_t oldest_chain = 0;
    std::int64_t start_offset = 0;
    // Of a catalog without spans, where it tells of an extent that had expired when it came.
    std::uint64_t sequence = 0;
    bool operator==(const Released&) const = default;

    static Released Of(const wal::Catalog& catalog);
    bool Has(const wal::ExtentName& name) const;
  };
  struct Sweep {
    std::size_t number = 0;  // of the folder in the catalog
    wal::RemoteFolder folder;
    Released released;
    Slot slot = nullptr;
    ObjectPage page = {};
    std::size_t next = 0;  // in the page
  };

  void ListFromOldest();
  void ListAfter(std::string key);
  void DeleteNext();
  void GiveUp(const Error& error);

  Tiering& tiering_;
  TierHost& host_;
  Released in_grace_;
  Instant grace_began_;
  Released deletable_;
  std::vector<Released> swept_;  // by folder
  std::unique_ptr<Sweep> sweep_;
  Instant next_attempt_;
  Lifetime lifetime_;
};

}  // namespace kronika::broker
