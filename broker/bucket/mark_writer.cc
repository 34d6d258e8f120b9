// See mark_writer.h.
#include "broker/bucket/mark_writer.h"

#include <algorithm>
#include <utility>

namespace kronika::broker {
namespace {

constexpr std::size_t kMarkRemovalsMax = 16;
// Until then a mark that was written and is not listed counts as late, not as lost.
constexpr Duration kListedWithin = std::chrono::minutes(1);

}  // namespace

void MarkWriter::OnListing(const Marks& listed, const MarkVerdict& verdict) {
  if (!environment_.is_controller()) return problem_.clear();
  if (busy_ || verdict.standing == Standing::kOtherPlace) return;
  const metadata::ImagePtr image = environment_.image();
  const metadata::OwnerMark newest = NewestMark(image->ownership);
  const bool missing = !image->ownership.marks.empty() && !std::ranges::contains(listed, newest);
  if (verdict.standing == Standing::kBehind) {
    // The holder of a later claim would take no notice.
    const bool tells = verdict.foreign && verdict.foreign->claim == newest.claim;
    if (!HasYielded(image->ownership))
      return Commit({newest.claim, 0, environment_.rng.Next()}, tells);
    if (tells && missing) Write(newest);
    return;
  }
  if (missing) return Write(newest);
  if (newest.sequence >= kSettledSequence && environment_.loop.Now() < defers_until_) return;
  if (NeedsDisputeMark(listed, verdict)) return Write({.claim = newest.claim});
  RemoveOldMarks(listed, newest);
  CheckOlderMarks();
  Commit({newest.claim, newest.sequence + 1, nonce_}, /*writes=*/true);
}

bool MarkWriter::NeedsDisputeMark(const Marks& listed, const MarkVerdict& verdict) const {
  const metadata::OwnerMark newest = NewestMark(environment_.image()->ownership);
  const bool drops_out_soon =
      verdict.foreign && verdict.foreign->sequence + kRecentMarks / 2 <= newest.sequence;
  return (drops_out_soon || disputed_claim_ == newest.claim) &&
         std::ranges::none_of(listed, [&](const metadata::OwnerMark& mark) {
           return mark.claim == newest.claim && mark.sequence == 0;
         });
}

// One block for each new mark, from the newest to the oldest and then again. This finds own marks
// whose deletion failed, and foreign ones that came very late or under an earlier release.
void MarkWriter::CheckOlderMarks() {
  const MarkPosition recent = StartOfRecentMarks(environment_.image()->ownership);
  if (checking_older_ || recent.sequence == 0) return;
  if (unchecked_end_ == 0 || unchecked_end_ > recent.sequence) unchecked_end_ = recent.sequence;
  const MarkPosition block{recent.claim, (unchecked_end_ - 1) / kMarksPerBlock * kMarksPerBlock};
  checking_older_ = true;
  auto check = [this, recent, block](Result<Marks> listed) {
    checking_older_ = false;
    const metadata::ImagePtr image = environment_.image();
    const metadata::OwnerMark newest = NewestMark(image->ownership);
    if (!listed || newest.claim != block.claim) return;
    std::erase_if(*listed, [&](const auto& mark) { return mark.sequence >= recent.sequence; });
    const MarkVerdict found = JudgeMarks(image->ownership, newest, *listed);
    if (found.foreign) disputed_claim_ = block.claim;
    RemoveOldMarks(*listed, newest);
    // The store may refuse to delete a mark, so a block is listed again only while it shrinks.
    const bool shrinks = listed->size() < std::exchange(marks_in_block_, listed->size());
    if (found.own && shrinks) return;
    marks_in_block_ = SIZE_MAX;
    unchecked_end_ = block.sequence;
  };
  ListMarkBlock(*environment_.store, environment_.image()->cluster, block, lifetime_.Guard(check));
}

void MarkWriter::Commit(const metadata::OwnerMark& mark, bool writes) {
  busy_ = true;
  auto decide = [mark, judged = NewestMark(environment_.image()->ownership)](
                    const metadata::Image& image) -> Result<metadata::Records> {
    if (NewestMark(image.ownership) != judged)
      return Fail(ErrorCode::kBusy, "another ownership marker was committed concurrently");
    return metadata::Records{metadata::BucketMarked{mark}};
  };
  environment_.commit(decide, lifetime_.Guard([this, mark, writes](const Result<Index>& committed) {
    busy_ = false;
    if (committed && writes) Write(mark);
  }));
}

void MarkWriter::Write(const metadata::OwnerMark& mark) {
  if (mark == written_ && environment_.loop.Now() < written_at_ + kListedWithin) return;
  busy_ = true;
  PutMark(*environment_.store, environment_.image()->cluster, mark,
          lifetime_.Guard([this, mark](const Status& put) {
            busy_ = false;
            problem_ = put ? "" : put.error().Describe();
            if (!put) return;
            written_ = mark;
            written_at_ = environment_.loop.Now();
          }));
}

// The mark before the newest stays for late listings. What a failure leaves is listed again.
void MarkWriter::RemoveOldMarks(const Marks& listed, const metadata::OwnerMark& newest) {
  const metadata::ImagePtr image = environment_.image();
  for (const metadata::OwnerMark& mark : listed) {
    if (removing_ == kMarkRemovalsMax) return;
    const bool old = IsOwnMark(image->ownership, mark) && mark.sequence + 1 < newest.sequence;
    if (!old) continue;
    ++removing_;
    environment_.store->Delete(MarkKey(image->cluster, mark),
                               lifetime_.Guard([this](const Status&) { --removing_; }));
  }
}

}  // namespace kronika::broker
