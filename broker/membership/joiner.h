// Joiner: how a broker with an empty directory learns which replica of the metadata group it is:
// it asks each peer that takes its hello, until the image of one knows its directory. On the
// worker's loop.
//
// 1. Peers refuse the hello of a directory that they do not know (D-8), so nothing is asked before
//    the operator's word. A broker that the founding text names beyond the voters is let in, and
//    introduces itself to the controller through them.
// 2. The answer is a replica that was placed for this very directory, after it became the broker's
//    (SAFETY A4): every broker gives the same answer.
// 3. Until then this broker has no replica of anything, and nothing of its own to say.
#pragma once

#include <functional>
#include <memory>

#include "base/log.h"
#include "base/loop.h"
#include "base/scope.h"
#include "metadata/image/image.h"
#include "raft/group_manager.h"

namespace kronika::broker {

class Joiner {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    raft::GroupManager& groups;
    BrokerId self;
    Uuid directory;
    Slice registration;   // as for CallKind::kRegister
    std::string command;  // that lets this directory in
    // Called once.
    std::function<void(raft::ReplicaId)> placed;
  };

  explicit Joiner(Environment environment) : environment_(std::move(environment)) {}

  void Start();
  // Lets other brokers ask: the answer is what `image` says.
  static void Serve(raft::Calls& calls, std::function<metadata::ImagePtr()> image);
  // Lets brokers that the image has, and not where they are, be introduced to the controller; and
  // those that it does not have, if the founding text names them. Any other one waits for an
  // operator: it may speak to this broker only since both joined at the same time.
  struct Introduction {
    std::function<metadata::ImagePtr()> image;
    std::function<bool(BrokerId)> is_named;
    std::function<void(const Slice& registration, Done<Slice> done)> introduce;
  };
  static void ServeStrangers(raft::Calls& calls, Introduction introduction);

 private:
  void Ask();
  void OnAnswer(const Result<Incarnation>& answer);

  Environment environment_;
  TimerId timer_;
  bool done_ = false;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
