// MigrationWait: keeps a broker from touching an old cluster that still runs on an older release,
// so that the operator can put that release back (decision 0107).
//
// On the main loop. An *older* peer is one whose release does not migrate a cluster by itself.
// 1. Only a broker whose own metadata log needs the migration waits in its start, and only if that
//    log names other brokers. Meanwhile it exchanges hellos, but takes no stream.
// 2. The wait ends when no older peer has been heard for some seconds, or when a peer has the
//    migration. So a broker that is down holds up nobody, and neither does one that returns late.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "base/log.h"
#include "base/scope.h"
#include "metadata/image/image.h"
#include "raft/wire/peer_hello.h"

namespace kronika::broker {

class MigrationWait {
 public:
  // A broker dials one with a lower id only after two seconds, and the dial may take three.
  static constexpr Duration kFirstSilence = std::chrono::seconds(6);
  // A dial of an address that does not answer takes three seconds.
  static constexpr Duration kSilence = std::chrono::seconds(5);

  // `image` returns null until the metadata is loaded.
  MigrationWait(Loop& loop, Log& log, std::function<metadata::ImagePtr()> image)
      : log_(log), image_(std::move(image)), scope_(loop) {}

  // `logged` holds the whole metadata log of this broker, committed or not.
  void Await(metadata::ImagePtr logged, Thunk done);
  // Null unless this start has had to wait.
  const metadata::ImagePtr& logged() const { return logged_; }

  // Both are called for peers of this cluster only, also outside the wait.
  void OnOlder(BrokerId peer, raft::OlderSign sign);
  void OnHello(const raft::PeerHello& peer);
  // By its last hello, however old that is.
  bool RunsOlderRelease(BrokerId peer) const { return older_.contains(peer); }

  // Why this broker does not go on, with the way out; empty if it does. A broker without any
  // metadata has a reason too, while it meets older peers.
  std::string Reason() const;

 private:
  std::uint32_t Version() const;
  void EndIfSilent();
  void End();

  Log& log_;
  const std::function<metadata::ImagePtr()> image_;
  metadata::ImagePtr logged_;
  Thunk done_;  // set while the start waits
  std::set<BrokerId> older_;
  std::map<BrokerId, Instant> heard_;  // older peers that hold up this broker
  std::string logged_reason_;
  Scope scope_;
};

}  // namespace kronika::broker
