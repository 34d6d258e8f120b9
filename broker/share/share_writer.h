// ShareWriter: turns the changes of a partition's share groups into entries of its Raft log, and
// tells who waits when they are committed.
//
// On the shard's loop; lives for one term. Invariants:
// 1. The changes of one turn make one entry, unless they are many.
// 2. Changes are proposed in their order, and none is dropped within the term. While the journal
//    has no room, or leadership is handed over, they wait (safety rule Q6).
// 3. Success is told only when all earlier changes are applied here, in this term (Q2).
#pragma once

#include <deque>
#include <functional>
#include <utility>
#include <vector>

#include "base/scope.h"
#include "broker/share/share_environment.h"
#include "broker/share/share_offsets.h"

namespace kronika::broker {

class ShareWriter {
 public:
  // Of one change. With it an entry stays below 64 KiB, which the smallest journal takes.
  static constexpr std::size_t kOutcomesMax = 1'000;

  // `collect` adds the changes that were not worth making before the entry is.
  ShareWriter(Loop& loop, ShareHost& host, std::function<void()> collect)
      : host_(host), collect_(std::move(collect)), scope_(loop) {}
  // Whoever waits is told kNotLeaderOrFollower.
  ~ShareWriter();
  ShareWriter(const ShareWriter&) = delete;
  ShareWriter& operator=(const ShareWriter&) = delete;

  void Add(ShareChange change);
  // `collect` has something to add.
  void FlushSoon();
  // `done` never runs inside the call.
  void AwaitCommit(ShareDone done);
  void OnApplied();

  // Changes wait for room.
  bool blocked() const { return blocked_; }
  bool idle() const { return !flush_due_ && host_.applied() >= last_proposed_; }

 private:
  void Flush();
  // False: some are left.
  bool ProposeAll();

  ShareHost& host_;
  std::function<void()> collect_;
  std::deque<ShareChange> unproposed_;
  std::vector<ShareDone> await_proposal_;
  std::deque<std::pair<Index, ShareDone>> await_commit_;
  Index last_proposed_;
  bool flush_due_ = false;
  bool blocked_ = false;
  Scope scope_;
};

}  // namespace kronika::broker
