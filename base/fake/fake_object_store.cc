// See fake_object_store.h.
#include "base/fake/fake_object_store.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace kronika {

template <class T>
void FakeObjectStore::Send(ObjectCall call, std::uint64_t bytes, std::function<Result<T>()> effect,
                           Done<T> done) {
  const BucketFaults& faults = bucket_.faults;
  const Duration delay(bucket_.rng.Below(faults.delay_max.count() + 1));
  const bool arrives = !bucket_.rng.Chance(faults.lost_request);
  const bool answers =
      arrives && !bucket_.rng.Chance(faults.lost_answer) && delay < faults.deadline;
  auto answer = std::make_shared<Result<T>>(
      Fail(ErrorCode::kTimedOut, "the store did not answer in time", location_));
  if (arrives) {
    bucket_.loop.RunAfter(delay, [effect = std::move(effect), answer, answers] {
      Result<T> result = effect();
      if (answers) *answer = std::move(result);
    });
  }
  ObjectCallCounts& counts = counts_[std::to_underlying(call)];
  ++counts.requests;
  loop_.RunAfter(answers ? delay + Duration(1) : faults.deadline,
                 lifetime_.Guard([&counts, bytes, answer, done = std::move(done)]() mutable {
                   counts.failures += *answer ? 0 : 1;
                   counts.bytes += *answer ? bytes : 0;
                   done(std::move(*answer));
                 }));
}

void FakeObjectStore::Put(std::string key, Slices body, Done<void> done) {
  auto put = [&bucket = bucket_, key = std::move(key), bytes = Flatten(body)] {
    if (bucket.on_change) bucket.on_change(ObjectCall::kPut, key);
    bucket.objects[key] = {std::string(bytes.text()),
                           bucket.loop.Now() + bucket.faults.listing_lag};
    return Status();
  };
  Send<void>(ObjectCall::kPut, TotalSize(body), std::move(put), std::move(done));
}

void FakeObjectStore::Get(std::string key, ByteRange range, Done<Slice> done) {
  auto get = [&bucket = bucket_, key = std::move(key), range]() -> Result<Slice> {
    const auto found = bucket.objects.find(key);
    if (found == bucket.objects.end()) return Fail(ErrorCode::kNotFound, "no such object", key);
    const std::string_view bytes = found->second.bytes;
    if (range.position + range.bytes > bytes.size())
      return Fail(ErrorCode::kCorruption, "the object is shorter than expected", key);
    Slice out = Slice::CopyOf(bytes.substr(range.position, range.bytes));
    if (bucket.rng.Chance(bucket.faults.damaged_read))
      out.mutable_bytes()[bucket.rng.Below(out.size())] ^= std::byte{1};
    return out;
  };
  Send<Slice>(ObjectCall::kGet, range.bytes, std::move(get), std::move(done));
}

void FakeObjectStore::List(ListRequest request, Done<ObjectPage> done) {
  auto list = [&bucket = bucket_, request = std::move(request)] {
    ObjectPage out;
    for (auto at = bucket.objects.lower_bound(std::max(request.prefix, request.start_after));
         at != bucket.objects.end() && at->first.starts_with(request.prefix); ++at) {
      if (at->first == request.start_after || bucket.loop.Now() < at->second.listed_from) continue;
      out.truncated = out.objects.size() == request.keys_max;
      if (out.truncated) break;
      out.objects.push_back({at->first, at->second.bytes.size()});
    }
    return out;
  };
  Send<ObjectPage>(ObjectCall::kList, 0, std::move(list), std::move(done));
}

void FakeObjectStore::Delete(std::string key, Done<void> done) {
  auto erase = [&bucket = bucket_, key = std::move(key)] {
    if (bucket.on_change) bucket.on_change(ObjectCall::kDelete, key);
    bucket.objects.erase(key);
    return Status();
  };
  Send<void>(ObjectCall::kDelete, 0, std::move(erase), std::move(done));
}

}  // namespace kronika
