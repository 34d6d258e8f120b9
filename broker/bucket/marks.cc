// See marks.h.
#include "broker/bucket/marks.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <memory>
#include <utility>

#include "base/planted.h"
#include "wal/remote/object_names.h"

namespace kronika::broker {
namespace {

// Marks pile up only where the store refuses to delete them.
constexpr std::size_t kMarkPagesMax = 1'000;

std::string MarksPrefix(const Uuid& cluster) {
  return wal::ClusterPrefix(cluster) + "marks/";
}

std::string MarksPrefix(const Uuid& cluster, MarkPosition at) {
  return fmt::format("{}{:010}-{:020}", MarksPrefix(cluster), at.claim, at.sequence);
}

std::optional<metadata::OwnerMark> ParseMark(const Uuid& cluster, std::string_view key) {
  std::string_view rest = key.substr(key.rfind('/') + 1);
  const auto take = [&rest](int base) {
    std::uint64_t number = 0;
    const std::size_t length = std::min(rest.find('-'), rest.size());
    std::from_chars(rest.begin(), rest.begin() + length, number, base);
    rest.remove_prefix(std::min(length + 1, rest.size()));
    return number;
  };
  const metadata::OwnerMark mark{.claim = take(10), .sequence = take(10), .nonce = take(16)};
  return MarkKey(cluster, mark) == key ? std::optional(mark) : std::nullopt;
}

struct MarkListing {
  Uuid cluster;
  std::string prefix;
  Done<Marks> done;
  Marks found = {};
  std::size_t pages = 0;
};

void ListMarksAfter(ObjectStore& store, std::string key, MarkListing listing) {
  ListRequest request{.prefix = listing.prefix, .start_after = std::move(key)};
  store.List(
      std::move(request), [&store, listing = std::move(listing)](Result<ObjectPage> page) mutable {
        if (!page) return listing.done(std::unexpected(page.error()));
        for (const ListedObject& object : page->objects) {
          if (const auto mark = ParseMark(listing.cluster, object.key))
            listing.found.push_back(*mark);
        }
        if (!page->truncated) return listing.done(std::move(listing.found));
        if (++listing.pages == kMarkPagesMax)
          return listing.done(Fail(ErrorCode::kCorruption,
                                   "too many objects under the prefix of the ownership markers",
                                   listing.prefix));
        ListMarksAfter(store, page->objects.back().key, std::move(listing));
      });
}

Standing StandingOf(const MarkVerdict& found, const metadata::OwnerMark& newest,
                    const metadata::OwnerMark& expected) {
  // A mark is committed only after the one before it was listed.
  const std::uint64_t written =
      expected.claim == newest.claim && expected.sequence > 0 ? expected.sequence - 1 : 0;
  const std::uint64_t own = found.own ? found.own->sequence : 0;
  if (const auto& other = found.foreign) {
    if (other->claim > newest.claim ||
        other->sequence >= std::max({own, written, std::uint64_t{1}}))
      return Standing::kBehind;
  }
  if (newest.sequence < kSettledSequence) return Standing::kUnmarked;
  if (!found.own || own < written) return Standing::kOtherPlace;
  if (own < kSettledSequence) return Standing::kUnmarked;
  return found.foreign && !KRONIKA_PLANTED("side-ahead-deletes") ? Standing::kAhead
                                                                 : Standing::kOwner;
}

}  // namespace

std::string MarkKey(const Uuid& cluster, const metadata::OwnerMark& mark) {
  return fmt::format("{}-{:016x}", MarksPrefix(cluster, {mark.claim, mark.sequence}), mark.nonce);
}

MarkPosition StartOfRecentMarks(const metadata::Ownership& ownership) {
  if (ownership.marks.empty()) return {};
  // The newest mark of a cluster that has yielded has sequence 0.
  const metadata::OwnerMark furthest = std::ranges::max(ownership.marks);
  return {furthest.claim, furthest.sequence - std::min(furthest.sequence, kRecentMarks)};
}

void ListMarks(ObjectStore& store, const Uuid& cluster, MarkPosition from, Done<Marks> done) {
  const std::string start = MarksPrefix(cluster, from);
  if (from.sequence == 0)
    return ListMarksAfter(store, start, {cluster, MarksPrefix(cluster), std::move(done)});
  struct Halves {
    Done<Marks> done;
    std::optional<Result<Marks>> first = {};
  };
  const auto join = [halves =
                         std::make_shared<Halves>(Halves{std::move(done)})](Result<Marks> half) {
    auto& first = halves->first;
    if (!first) {
      first = std::move(half);
      return;
    }
    if (!*first || !half) return halves->done(half ? *first : half);
    half->insert(half->end(), (*first)->begin(), (*first)->end());
    std::ranges::sort(*half);
    halves->done(std::move(half));
  };
  ListMarksAfter(store, start, {cluster, MarksPrefix(cluster), join});
  ListMarksAfter(store, {}, {cluster, MarksPrefix(cluster, {from.claim, 0}), join});
}

void ListMarkBlock(ObjectStore& store, const Uuid& cluster, MarkPosition within, Done<Marks> done) {
  static_assert(kMarksPerBlock == 1'000, "three digits");
  std::string prefix = MarksPrefix(cluster, within);
  prefix.resize(prefix.size() - 3);
  ListMarksAfter(store, {}, {cluster, std::move(prefix), std::move(done)});
}

void PutMark(ObjectStore& store, const Uuid& cluster, const metadata::OwnerMark& mark,
             Done<void> done) {
  constexpr std::string_view kBody = "An owner mark of a Kronika cluster. Do not remove it.\n";
  store.Put(MarkKey(cluster, mark), {Slice::CopyOf(kBody)}, std::move(done));
}

metadata::OwnerMark NewestMark(const metadata::Ownership& ownership) {
  return ownership.marks.empty() ? metadata::OwnerMark{} : ownership.marks.back();
}

bool IsOwnMark(const metadata::Ownership& ownership, const metadata::OwnerMark& mark) {
  return std::ranges::any_of(ownership.marks, [&](const metadata::OwnerMark& own) {
    return own.claim == mark.claim && own.nonce == mark.nonce && own.sequence >= mark.sequence;
  });
}

bool HasYielded(const metadata::Ownership& ownership) {
  return !ownership.marks.empty() && ownership.marks.back().sequence == 0;
}

MarkVerdict JudgeMarks(const metadata::Ownership& ownership, const metadata::OwnerMark& expected,
                       const Marks& listed) {
  const metadata::OwnerMark newest = NewestMark(ownership);
  MarkVerdict out;
  for (const metadata::OwnerMark& mark : listed) {
    if (mark.claim >= newest.claim) (IsOwnMark(ownership, mark) ? out.own : out.foreign) = mark;
  }
  out.standing = HasYielded(ownership) ? Standing::kBehind : StandingOf(out, newest, expected);
  return out;
}

bool HoldsClaim(const metadata::OwnerMark& mark, const Marks& listed) {
  return !listed.empty() && listed.back() == mark &&
         std::ranges::count(listed, mark.claim, &metadata::OwnerMark::claim) == 1;
}

}  // namespace kronika::broker
