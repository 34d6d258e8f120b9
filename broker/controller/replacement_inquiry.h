// ReplacementInquiry: asks every live broker what speaks against giving up another one's directory,
// and judges by replacement_check.h; or against a new broker, by addition_check.h. On the main
// loop.
//
// Silence takes two seconds to be seen and a new directory up to one to be heard, so an objection
// that may pass is looked into again until kPatience is over.
#pragma once

#include <functional>
#include <memory>

#include "broker/controller/live_inquiry.h"
#include "broker/controller/replacement_check.h"
#include "raft/calls.h"

namespace kronika::broker {

class ReplacementInquiry {
 public:
  static constexpr Duration kPatience = std::chrono::seconds(4);

  struct Environment {
    Loop& loop;
    raft::GroupManager& groups;  // for the peers and their calls
    Sharded<raft::GroupManager> shards;
    const JoinRequests& joins;
    std::function<metadata::ImagePtr()> image;
    BrokerId self;
  };

  explicit ReplacementInquiry(Environment environment) : environment_(std::move(environment)) {}

  // Lets other brokers ask what this one knows.
  void Serve();
  // kInvalidArgument with one line for people: the broker may not be replaced.
  void Ask(const ReplacementRequest& request, Callback<void> done);
  // The same by another judgement of what the live brokers know of `about`.
  using Judgement = std::function<std::optional<Objection>(const std::vector<Witness>& witnesses)>;
  void Ask(BrokerId about, Judgement judge, Callback<void> done);

 private:
  void TestifyHere(BrokerId about, Callback<Testimony> done) const;

  Environment environment_;
  LiveInquiry inquiry_{environment_.loop, environment_.groups};
};

}  // namespace kronika::broker
