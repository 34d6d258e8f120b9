// See share_parts.h.
#include "broker/coordinator/share/share_parts.h"

namespace kronika::broker {

ShareParts::ShareParts(const Environment& with)
    : dead_letters({with.loop, with.calls, with.leadership, with.admin, with.image, with.partition,
                    with.settings, with.topic_defaults, with.self}),
      for_partitions{with.loop, with.log, with.image, with.settings, dead_letters, with.gate},
      sessions(with.partition, static_cast<std::size_t>(with.settings.share_sessions_max)),
      calls({with.loop, with.log, with.calls, with.leadership, with.image, with.partition,
             with.groups}) {}

}  // namespace kronika::broker
