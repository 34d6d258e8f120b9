// What a share group's coordinator and the partitions' leaders ask each other, as bytes.
//
//   OpenShare        ShareQuestion → a ShareOpening for each target
//   ChangeShares     ShareQuestion → a ShareProgress for each target, with only its error
//   DescribeShares   ShareQuestion → a ShareProgress for each target
//
// Pure; any thread. The layout follows rpc/calls.h. Decoding trusts nothing (kCorruption).
#pragma once

#include "broker/coordinator/group/state/share_requests.h"
#include "broker/rpc/calls.h"
#include "broker/share/share_offsets.h"

namespace kronika::broker {

struct ShareQuestion {
  static constexpr std::size_t kTargetsMax = 512;  // bounds the turn of whoever answers
  std::string group;
  std::vector<ShareTarget> targets = {};
  // One more byte. The answer then ends with the parts that are known,
  // each after the number of its target.
  bool with_lag_parts = false;

  static void Fields(PayloadWriter& out, const ShareQuestion& self);
  static void Fields(PayloadReader& in, ShareQuestion& self);
};

// The decoders always give `count` items: errors if the call failed or its answer cannot be read.
Slice EncodeOpenings(const std::vector<ShareOpening>& openings);
std::vector<ShareOpening> DecodeOpenings(const Result<Slice>& answer, std::size_t count);
Slice EncodeShareProgress(const std::vector<ShareProgress>& progress);
std::vector<ShareProgress> DecodeShareProgress(const Result<Slice>& answer, std::size_t count);

}  // namespace kronika::broker
