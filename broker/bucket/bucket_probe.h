// BucketProbe: finds out whether this broker can use the bucket now, for the judgement of its
// fitness (leadership/fitness.h). A follower may not have asked the store for minutes.
//
// On the main loop. It lists an empty prefix, at most once in five seconds, and only while this
// broker or a peer has a problem with the bucket.
#pragma once

#include <cstdint>
#include <string>

#include "base/scope.h"
#include "broker/bucket/bucket_parts.h"
#include "broker/leadership/fitness.h"

namespace kronika::broker {

class BucketProbe {
 public:
  explicit BucketProbe(const BucketParts& parts) : parts_(parts) {}

  // Fills in the symptoms that concern the bucket. `wanted`: a peer asks for a test.
  void Observe(bool wanted, Symptoms& symptoms);

 private:
  std::string Problem() const;
  void SendRequest();

  const BucketParts& parts_;
  std::uint64_t errors_seen_ = 0;
  bool waiting_ = false;
  Instant next_request_;
  Instant works_until_;
  std::string failure_;  // of the last request
  Scope scope_{parts_.environment.loop};
};

}  // namespace kronika::broker
