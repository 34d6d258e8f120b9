// MarkWriter: what the controller's broker does after each listing of the owner marks.
//
// On the main loop.
// 1. A mark is committed before it is written, and only after the one before it was listed. So an
//    outage adds nothing to the metadata, and no mark goes into another bucket.
// 2. A cluster that is behind commits one last mark. Its sequence is 0, so it overtakes nobody.
// 3. A mark that is not listed may be written again, with the same bytes.
// 4. A process that has just started leaves the next mark to an original that may be running.
// 5. No foreign mark drops out of the regular listings unless one with sequence 0 stays in them. If
//    the other side wrote none, this one writes the dispute mark: sequence 0 and nonce 0. It is
//    never committed, and so is foreign to every cluster.
#pragma once

#include <optional>

#include "base/lifetime.h"
#include "broker/bucket/environment.h"
#include "broker/bucket/marks.h"

namespace kronika::broker {

class MarkWriter {
 public:
  explicit MarkWriter(const BucketEnvironment& environment)
      : environment_(environment), nonce_(environment.rng.Next()) {}

  // `verdict` is of `listed` and the present image.
  void OnListing(const Marks& listed, const MarkVerdict& verdict);
  // Why the last write failed; empty: it did not.
  const std::string& problem() const { return problem_; }

 private:
  void Commit(const metadata::OwnerMark& mark, bool writes);
  void Write(const metadata::OwnerMark& mark);
  bool NeedsDisputeMark(const Marks& listed, const MarkVerdict& verdict) const;
  void CheckOlderMarks();
  void RemoveOldMarks(const Marks& listed, const metadata::OwnerMark& newest);

  const BucketEnvironment& environment_;
  const std::uint64_t nonce_;
  const Instant defers_until_ = environment_.loop.Now() + 2 * environment_.interval;
  bool busy_ = false;
  std::size_t removing_ = 0;
  bool checking_older_ = false;
  std::uint64_t unchecked_end_ = 0;              // CheckOlderMarks() goes on below this sequence
  std::size_t marks_in_block_ = SIZE_MAX;        // at its last listing of that block
  std::optional<std::uint64_t> disputed_claim_;  // in which it found a foreign mark
  std::optional<metadata::OwnerMark> written_;
  Instant written_at_;
  std::string problem_;
  Lifetime lifetime_;
};

}  // namespace kronika::broker
