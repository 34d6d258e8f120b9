// RemoteRetention: which extents retention lets go, by the rules that wal/log/expiry.h has for
// segments. A log's size counts each offset once: the extents, and what waits for its upload.
//
// On the shard's loop. A plan never waits for the store. It goes by the catalog's spans, and has
// the first extent that stays looked up for the next plan.
#pragma once

#include <optional>

#include "broker/tiering/tier_host.h"
#include "broker/tiering/tiering.h"

namespace kronika::broker {

class RemoteRetention {
 public:
  // Without `tiering` only whole spans go.
  RemoteRetention(Tiering* tiering, TierHost& host) : tiering_(tiering), host_(host) {}

  // The offset below which records go; on a leader.
  std::int64_t Plan(const wal::RetentionRules& rules, std::int64_t now_ms);
  // Of the extents from the one that holds `offset` on; more, until a plan has looked that up.
  std::uint64_t BytesFrom(std::int64_t offset) const;

 private:
  struct Oldest {
    wal::Span extent;  // all before it had expired
    wal::RetentionRules rules;
    std::uint32_t chain = 0;
  };
  void LookUp(const wal::RetentionRules& rules, wal::RemoteLog::SpanFilter stays);

  Tiering* const tiering_;
  TierHost& host_;
  std::optional<Oldest> oldest_;
  wal::Span planned_;  // the extent at which the last plan ended, if it knew that
  bool looking_ = false;
  Lifetime lifetime_;
};

}  // namespace kronika::broker
