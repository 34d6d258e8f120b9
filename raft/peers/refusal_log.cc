#include "raft/peers/refusal_log.h"

#include "base/plural.h"

namespace kronika::raft {

void RefusalLog::Add(BrokerId peer, std::string_view why) {
  constexpr std::size_t kRememberedMax = 100;
  const std::string line =
      fmt::format("a connection with broker {} was rejected: {}", peer.value, why);
  const std::size_t hash = std::hash<std::string>()(line);
  if (logged_.contains(hash)) return;
  if (logged_.size() < kRememberedMax) {
    logged_.insert(hash);
    log_.Error("{}", line);
  } else if (const auto count = further_.Next(loop_.Now())) {
    log_.Error("{} ({} since last logged)", line, Plural(*count, "rejected connection"));
  }
}

}  // namespace kronika::raft
