// LiveInquiry: one question to this broker and to every other that is alive, and one judgement of
// all answers. On the main loop.
//
//   begin ──▶ ask all ──▶ judge ──none──▶ done
//     ▲                     │
//     └──── a little later, while the objection may pass
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "base/scope.h"
#include "broker/controller/replacement_check.h"
#include "broker/rpc/calls.h"
#include "raft/group_manager.h"

namespace kronika::broker {

class LiveInquiry {
 public:
  struct Round {
    CallKind kind{};
    Slice question;
    BrokerId except = kNoBroker;                 // is not asked
    std::function<void(Thunk done)> ask_shards;  // of this broker; it takes their answer itself
    std::function<void(BrokerId, const Result<Slice>&)> take;
    std::function<std::optional<Objection>()> judge;  // once everybody answered or was given up
  };

  LiveInquiry(Loop& loop, raft::GroupManager& groups) : loop_(loop), groups_(groups) {}

  // `begin` is called for each attempt. kInvalidArgument with one line for people: the objection.
  void Ask(std::function<Round()> begin, Duration patience, Callback<void> done);

 private:
  struct Inquiry {
    std::function<Round()> begin;
    Instant deadline;
    Done<void> done;
    Round round{};
    std::size_t awaited = 0;
  };
  using InquiryPtr = std::shared_ptr<Inquiry>;
  void Start(const InquiryPtr& inquiry);
  void Judge(const InquiryPtr& inquiry);

  Loop& loop_;
  raft::GroupManager& groups_;
  Scope scope_{loop_};
};

}  // namespace kronika::broker
