// JoinRequests: the directories that lately asked to be a broker and that the metadata refuses: the
// new disk of a broker that is to be replaced, or a mistake. On the worker's loop.
//
// A directory that asks is heard of about once a second; after kFreshFor of silence it is
// forgotten. At most kRequestsMax are kept, the newest.
#pragma once

#include <vector>

#include "base/ids.h"
#include "base/loop.h"

namespace kronika::broker {

struct JoinRequest {
  BrokerId broker = kNoBroker;  // as whom it asks
  Uuid directory;
  // The directory is the broker's, or was at the founding, and what asks is not its newest state:
  // it was formatted again, rolled back or copied, and can never join.
  bool stale = false;
  // The broker has got another directory since, and this one is not empty: it can never join.
  bool replaced = false;

  bool may_join() const { return !stale && !replaced; }
  bool operator==(const JoinRequest&) const = default;
};

class JoinRequests {
 public:
  static constexpr Duration kFreshFor = std::chrono::seconds(5);
  static constexpr std::size_t kRequestsMax = 16;

  // A hello came that the image refuses.
  void Heard(const JoinRequest& request, Instant now);
  std::vector<JoinRequest> Fresh(Instant now) const;

 private:
  struct Timed {
    JoinRequest request;
    Instant heard;
  };
  std::vector<Timed> requests_;  // the newest last
};

}  // namespace kronika::broker
