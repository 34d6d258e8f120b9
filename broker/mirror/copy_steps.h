// How the main loop works with PartitionCopy objects, which live in the shards. A *step* runs one
// function on some copies, with one question to each shard that has any of them.
//
// On the main loop.
// 1. A copy is part of one step at a time, so its state is current when that ends.
// 2. A copy whose shard does not answer is taken to be in the phase kDescribe. If that is wrong,
//    the next step does nothing but return the true state. So a copy is only ever given the
//    response to its own last query (safety rule M2).
#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "broker/mirror/shard/shard_mirrors.h"

namespace kronika::broker {

// What a step has got from a copy. Each kind of step fills in at most one member.
struct CopyOutput {
  std::optional<MirrorSource::Query> query = {};
  std::optional<PartitionCopy::Taken> taken = {};
  std::size_t credit_bytes = 0;
};

struct SteppedCopy {
  RemoteCopy copy;
  CopyOutput output = {};
};
using OnStepped = std::move_only_function<void(std::vector<SteppedCopy>)>;

// A shard's answer for one copy.
using CopyAnswer = std::pair<PartitionCopy::State, CopyOutput>;
// `answers` are those of the shards in `asked`, each in the order of its copies.
std::vector<SteppedCopy> JoinCopyAnswers(std::vector<RemoteCopy> copies,
                                         const std::vector<ShardId>& asked,
                                         std::vector<Result<std::vector<CopyAnswer>>> answers);

// Runs `work(PartitionCopy&, Input&, CopyOutput&)` for each copy that is not over, with the input
// at the same position. Each shard has its own `work` for all of its copies, so that may count.
// `done` gets them in the order of `copies`.
template <class Input, class Work>
void StepCopies(const Sharded<ShardMirrors>& shards, std::vector<RemoteCopy> copies,
                std::vector<Input> inputs, const Work& work, OnStepped done) {
  struct Share {
    ShardId shard = kMainShard;
    std::vector<std::pair<CopyKey, Input>> items;
  };
  std::vector<Share> shares(shards.size());
  for (std::size_t i = 0; i < copies.size(); ++i) {
    Share& share = shares[copies[i].shard];
    share.shard = copies[i].shard;
    share.items.emplace_back(copies[i].key, std::move(inputs.at(i)));
  }
  std::erase_if(shares, [](const Share& share) { return share.items.empty(); });
  std::vector<ShardId> asked;
  asked.reserve(shares.size());
  for (const Share& share : shares) asked.push_back(share.shard);

  const auto run = [work](ShardMirrors& shard, Share share,
                          Callback<std::vector<CopyAnswer>> answer) {
    Work own = work;
    std::vector<CopyAnswer> out;
    out.reserve(share.items.size());
    for (auto& [key, input] : share.items) {
      auto& [state, output] = out.emplace_back();
      PartitionCopy* copy = shard.FindCopy(key);
      if (copy == nullptr) continue;
      own(*copy, input, output);
      state = copy->state();
    }
    answer(std::move(out));
  };
  shards.AskEach<std::vector<CopyAnswer>>(
      std::move(shares), [](const Share& share) { return share.shard; }, run,
      [copies = std::move(copies), asked = std::move(asked),
       done = std::move(done)](std::vector<Result<std::vector<CopyAnswer>>> answers) mutable {
        done(JoinCopyAnswers(std::move(copies), asked, std::move(answers)));
      });
}

// The same for `work(PartitionCopy&, CopyOutput&)`.
template <class Work>
void StepCopies(const Sharded<ShardMirrors>& shards, std::vector<RemoteCopy> copies, Work work,
                OnStepped done) {
  struct NoInput {};
  std::vector<NoInput> inputs(copies.size());
  StepCopies(
      shards, std::move(copies), std::move(inputs),
      [work = std::move(work)](PartitionCopy& copy, NoInput&, CopyOutput& output) mutable {
        work(copy, output);
      },
      std::move(done));
}

}  // namespace kronika::broker
