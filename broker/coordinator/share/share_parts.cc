// See share_parts.h.
#include "broker/coordinator/share/share_parts.h"

#include "broker/coordinator/share/shard/shard_shares.h"

namespace kronika::broker {

ShareParts::ShareParts(const Environment& with)
    : dead_letters({with.loop, with.calls, with.leadership, with.admin, with.partitions}),
      sessions(with.shards, static_cast<std::size_t>(with.settings.share_sessions_max)),
      calls({with.loop, with.log, with.calls, with.leadership, with.image,
             with.shards.To<ShardShareCalls>(std::mem_fn(&ShardShares::calls)), with.groups}) {}

}  // namespace kronika::broker
