// See uploaded_log.h.
#include "services/backup/bucket/uploaded_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>

#include "base/text/name_list.h"
#include "wal/record_builder.h"
#include "wal/remote/trailer.h"

namespace kronika::backup {
namespace {

using wal::Catalog;
using wal::Trailer;

struct ListedExtent {
  wal::RemoteFolder folder;
  wal::ExtentName name;
  std::uint64_t bytes = 0;

  std::string Key() const { return folder.Prefix() + name.ToString(); }
  std::int64_t end() const { return name.end_offset; }
  auto chain() const { return std::tuple(name.claim, name.generation, name.chain); }
  SurveyName::History history() const { return {name.claim, name.generation.value}; }
  auto recency() const { return std::tuple(chain(), name.end_offset, name.nonce); }
};
using ListedExtents = std::vector<ListedExtent>;

// A chunk is read as a segment.
struct ChunkPlace {
  std::shared_ptr<const Trailer> trailer;
  std::size_t chunk = 0;

  SegmentReader Open(const Bucket& bucket) const {
    const wal::Chunk entry = trailer->chunks[chunk];
    const std::string key = trailer->extent.Key();
    const auto download = [*this, &bucket, entry, key](std::uint64_t position,
                                                       std::uint64_t bytes) -> Result<Slice> {
      KRONIKA_ASSIGN(const auto whole, bucket.Get(key, {entry.position, entry.length}));
      if (const Status sound = wal::CheckRemoteChunk(*trailer, chunk, whole.bytes()); !sound)
        return Fail(ErrorCode::kCorruption, sound.error().text, bucket.UrlOf(key));
      return whole.Sub(position, bytes);
    };
    return {bucket.UrlOf(key), entry.length, download};
  }
};

// `listed` are those that end inside the span, by their ends. Orphans may hide a loss.
bool HasAll(const wal::Span& span, std::uint64_t extents, std::span<const ListedExtent> listed) {
  std::uint64_t ends = 0;
  bool has_last = false;
  for (std::int64_t before = -1; const ListedExtent& each : listed) {
    ends += std::exchange(before, each.end()) != each.end() ? 1 : 0;
    if (each.name.nonce == span.last.nonce)
      has_last =
          each.bytes == wal::kFooterBytes + span.last.trailer_position + span.last.trailer_bytes;
  }
  return has_last && ends >= extents;
}

// A span of several extents is taken to have been written at an even rate. `oldest_ms` is the time
// of the first extent.
std::int64_t EstimateExpired(const Catalog& catalog, std::int64_t oldest_ms, LossQuery losses) {
  std::int64_t out = 0;
  for (const wal::Span& span : catalog.spans) {
    if (oldest_ms >= losses.expired_before_ms) break;
    const std::int64_t offsets = span.end_offset - std::max(span.base_offset, catalog.start_offset);
    if (span.youngest_ms < losses.expired_before_ms) {
      out += offsets;
    } else if (span.extents > 1) {
      const double share = static_cast<double>(losses.expired_before_ms - oldest_ms) /
                           static_cast<double>(span.youngest_ms - oldest_ms);
      out += std::max<std::int64_t>(static_cast<std::int64_t>(share * static_cast<double>(offsets)),
                                    1);
    }
    oldest_ms = span.youngest_ms;
  }
  return out;
}

class LogSearch final : private Watcher {
 public:
  LogSearch(const Bucket& bucket, const UploadQuery& query, Watcher& watcher)
      : bucket_(bucket), query_(query), watcher_(watcher) {}

  Result<UploadedLog> Run() {
    KRONIKA_ASSIGN(listed_, List(query_.folder));
    std::ranges::sort(listed_, std::greater(), &ListedExtent::recency);
    std::optional<Error> damage;
    const auto newest =
        std::ranges::find_if(listed_, [this](const auto& each) { return IsChosen(each); });
    for (const ListedExtent& last : listed_) {
      if (query_.last && query_.last != PinOf(last.name)) continue;
      if (!IsChosen(last) || broken_.contains(last.Key())) continue;
      warnings_.clear();
      auto found = EndingWith(last);
      if (!found && !IsOfOneObject(found.error())) return std::unexpected(found.error());
      if (!found && !damage) damage = found.error();
      if (!found || !*found) continue;
      for (const std::string& text : warnings_) Warn(text);
      if (damage)
        Warn(fmt::format("the restored log ends early, at offset {}, because of {}", last.end(),
                         damage->Describe()));
      const auto later = std::ranges::count_if(listed_, [&](const ListedExtent& each) {
        return IsChosen(each) && each.end() > last.end();
      });
      // A damaged object is among those, and a missing one is not.
      if (damage && later > (damage->code == ErrorCode::kNotFound ? 0 : 1))
        (*found)->offsets_left_out = newest->end() - last.end();
      (*found)->history = last.history();
      (*found)->superseded = !query_.last && last.history() < newest->history();
      (*found)->last = PinOf(last.name);
      return std::move(**found);
    }
    if (damage)
      return Fail(damage->code, damage->Describe() + "; use --topic to restore only other topics",
                  query_.name);
    if (query_.last) {
      return Fail(ErrorCode::kNotFound,
                  "the objects with which its restore began are gone: restore into a new cluster",
                  query_.name);
    }
    if (!listed_.empty()) {
      Warn(newest == listed_.end()
               ? "all its objects are newer than --generation or --survey, so it is restored empty"
               : "its first upload was not finished, so it is restored empty");
    }
    return UploadedLog::EmptyAt(query_.start);
  }

 private:
  void Begin(Stage, std::int64_t) override {}
  Status Passed(std::uint64_t bytes, std::int64_t offsets) override {
    checked_to_ += offsets;
    return watcher_.Passed(bytes, 0);
  }
  void Warn(const std::string& text) override { watcher_.Warn(query_.name + ": " + text); }

  bool IsChosen(const ListedExtent& extent) const {
    return extent.name.generation.value <= query_.generation_max &&
           extent.name.claim <= query_.claim_max;
  }

  Result<ListedExtents> List(const wal::RemoteFolder& folder) {
    ListedExtents out;
    const auto add = [&](const ListedObject& object) {
      if (const auto name = wal::ExtentName::Parse(object.key))
        out.push_back({folder, *name, object.bytes});
      return Passed(0, 0);
    };
    // A listing that cannot be read is no reason to take an earlier extent.
    if (const Status listed = bucket_.ForEach(folder.Prefix(), add); !listed)
      return Fail(ErrorCode::kUnavailable, listed.error().text, listed.error().where);
    return out;
  }

  Result<Trailer> ReadTrailer(const std::string& key, const wal::ExtentObject& object) {
    KRONIKA_TRY(Passed(object.trailer_bytes, 0));
    KRONIKA_ASSIGN(const auto bytes,
                   bucket_.Get(key, {object.trailer_position, object.trailer_bytes}));
    auto out = wal::DecodeTrailer(bytes.bytes(), object);
    if (out && out->extent.Key() != key)
      out = Fail(ErrorCode::kCorruption, "the object is not the expected one");
    if (!out) out.error().where = bucket_.UrlOf(key);
    return out;
  }

  Result<Trailer> ReadTrailer(const ListedExtent& extent) {
    const std::string key = extent.Key();
    if (extent.bytes < wal::kFooterBytes)
      return Fail(ErrorCode::kCorruption, "the object is truncated", bucket_.UrlOf(key));
    KRONIKA_ASSIGN(const auto footer,
                   bucket_.Get(key, {extent.bytes - wal::kFooterBytes, wal::kFooterBytes}));
    const auto object = wal::DecodeFooter(footer.bytes(), extent.name, extent.bytes);
    if (!object) return Fail(object.error().code, object.error().text, bucket_.UrlOf(key));
    return ReadTrailer(key, *object);
  }

  // None: its chain may lack keys up to there.
  Result<std::optional<UploadedLog>> EndingWith(const ListedExtent& last) {
    KRONIKA_ASSIGN(const auto trailer, ReadTrailer(last));
    Catalog catalog = trailer.before;
    if (!catalog.Add(trailer.extent, catalog.committed_ms))
      return Fail(ErrorCode::kCorruption,
                  "the object does not match its catalog (the list of uploaded objects)",
                  bucket_.UrlOf(last.Key()));
    if (!catalog.is_whole()) return std::nullopt;
    catalog.Trim(query_.start);
    KRONIKA_ASSIGN(const auto oldest_ms,
                   catalog.serves_reads() ? FitToListing(catalog) : INT64_MAX);
    if (catalog.spans.empty()) return UploadedLog::EmptyAt(catalog.start_offset);
    UploadedLog out{.log = {query_.name, catalog.start_offset, catalog.end_offset()},
                    .youngest_ms = catalog.spans.back().youngest_ms};
    if (catalog.serves_reads() && !query_.copies) {
      out.log.remote = std::make_shared<RemoteLog>(ToAdopt(catalog, oldest_ms));
      out.lacks_objects = lacks_objects_;
      for (const auto& each : catalog.folders) out.adopted.push_back(each.folder);
    } else if (const Status read = ReadChain(catalog, out.log); !read) {
      for (auto& [end, key] : visited_) {
        if (end > checked_to_) broken_.insert(std::move(key));
      }
      return std::unexpected(read.error());
    }
    return out;
  }

  // What is listed of the chain above its start, in all its folders; by their ends.
  Result<ListedExtents> ListChain(const Catalog& catalog) {
    ListedExtents out;
    std::int64_t to = catalog.end_offset();
    for (const auto& [folder, from] : std::views::reverse(catalog.folders)) {
      KRONIKA_ASSIGN(const auto listed, folder == query_.folder ? listed_ : List(folder));
      for (const ListedExtent& each : listed) {
        if (each.name.chain == catalog.chain && each.end() > std::max(from, catalog.start_offset) &&
            each.end() <= to)
          out.push_back(each);
      }
      to = from;
    }
    std::ranges::sort(out, {}, &ListedExtent::end);
    return out;
  }

  // Of the catalog's extent that holds `offset`.
  Result<Trailer> ReadTrailerAt(const Catalog& catalog, std::int64_t offset) {
    std::vector<wal::Span> spans = catalog.spans;
    for (std::int64_t below = INT64_MAX;;) {
      const auto span = std::ranges::upper_bound(spans, offset, {}, &wal::Span::end_offset);
      if (span == spans.end() || span->end_offset >= below)
        return Fail(ErrorCode::kCorruption,
                    fmt::format("no uploaded object holds offset {}", offset));
      below = span->end_offset;
      KRONIKA_ASSIGN(Trailer trailer, ReadTrailer(catalog.KeyOf(*span), span->last));
      if (trailer.extent.span.base_offset <= offset) return trailer;
      spans = std::move(trailer.before.spans);
    }
  }

  // Of the catalog's oldest extent that is not deleted. The first listed object may be another
  // one, which a repair has replaced, so the listing alone decides only if a trailer is lost.
  Result<Trailer> ReadFirstTrailer(const Catalog& catalog, const ListedExtents& listed) {
    auto first = ReadTrailerAt(catalog, listed.front().end() - 1);
    if (first || !IsOfOneObject(first.error())) return first;
    return ReadFirstListed(listed, catalog.start_offset);
  }

  // Of the extent that has `start`, or else begins first. One without batches, or one that was
  // never committed, may end where that one does; one of an abandoned history may end before it.
  Result<Trailer> ReadFirstListed(const ListedExtents& listed, std::int64_t start) {
    KRONIKA_ASSIGN(Trailer first, ReadTrailer(listed.front()));
    std::map first_ends = {std::pair(listed.front().chain(), listed.front().end())};
    for (const ListedExtent& each : std::span(listed).subspan(1)) {
      if (first.extent.span.base_offset <= start) break;
      if (first_ends.try_emplace(each.chain(), each.end()).first->second != each.end()) continue;
      KRONIKA_ASSIGN(Trailer other, ReadTrailer(each));
      if (other.extent.span.base_offset < first.extent.span.base_offset) first = std::move(other);
    }
    return first;
  }

  // Passes what is deleted at the front, and warns of what is missing elsewhere. Gives the time
  // from which retention counts for the first extent.
  Result<std::int64_t> FitToListing(Catalog& catalog) {
    KRONIKA_ASSIGN(const auto listed, ListChain(catalog));
    const auto first = listed.empty() ? Trailer{.extent = {.span = {catalog.end_offset()}}}
                                      : ReadFirstTrailer(catalog, listed);
    if (!first && !IsOfOneObject(first.error())) return std::unexpected(first.error());
    if (!first) {
      warnings_.push_back("its oldest records cannot be read: " + first.error().Describe());
    } else if (const auto base = first->extent.span.base_offset; base > catalog.start_offset) {
      warnings_.push_back(
          fmt::format("the objects with the offsets {} to {} were deleted, so the restored log "
                      "starts after them",
                      catalog.start_offset, base - 1));
      catalog.Trim(base);
    }
    // The first span still counts extents that are released.
    auto unseen = first ? static_cast<std::int64_t>(catalog.sequence - first->extent.sequence) : 0;
    std::vector<std::string> holes;
    for (const wal::Span& span : std::views::reverse(catalog.spans)) {
      const auto behind = [&](std::int64_t offset) {
        return std::ranges::upper_bound(listed, offset, {}, &ListedExtent::end);
      };
      const auto left = static_cast<std::uint64_t>(std::max<std::int64_t>(unseen, 1));
      const auto extents =
          span.base_offset < catalog.start_offset ? std::min(left, span.extents) : span.extents;
      unseen -= static_cast<std::int64_t>(span.extents);
      if (HasAll(span, extents, {behind(span.base_offset), behind(span.end_offset)})) continue;
      holes.push_back(fmt::format("{} to {}", std::max(span.base_offset, catalog.start_offset),
                                  span.end_offset - 1));
    }
    lacks_objects_ = !holes.empty();
    if (lacks_objects_) {
      warnings_.push_back(fmt::format(
          "objects are missing or truncated among the offsets {}. Consumers will stall there until "
          "the objects are restored or `kronika topic trim` removes those offsets",
          FirstNames(holes)));
    }
    return first ? first->extent.span.youngest_ms : INT64_MAX;
  }

  RemoteLog ToAdopt(const Catalog& catalog, std::int64_t oldest_ms) const {
    RemoteLog out{.catalog = Slice::CopyOf(catalog.Encode())};
    LogFacts facts{.end = catalog.end_offset(),
                   .bytes = catalog.end_position() - catalog.spans.front().position,
                   .records = catalog.end_offset() - catalog.start_offset,
                   .expired = EstimateExpired(catalog, oldest_ms, query_.losses)};
    for (const wal::UnendedTransaction& each : catalog.unended) {
      const Slice marker =
          wal::BuildTransactionMarker({.base_offset = facts.end++,
                                       .producer_id = each.producer_id,
                                       .producer_epoch = each.producer_epoch},
                                      catalog.spans.back().youngest_ms, /*commit=*/false, 0);
      out.markers.push_back({*wal::ParseBatchHeader(marker.bytes()), marker});
      facts.batch_bytes_max = marker.size();
      facts.doubts.aborts[each.producer_id] = each.first_offset;
    }
    out.facts = facts;
    return out;
  }

  // Gives `log` its segments and facts. After an error, the extents in `visited_` that end beyond
  // `checked_to_` lead to the damage.
  Status ReadChain(Catalog catalog, StoredLog& log) {
    visited_.clear();
    std::vector<ChunkPlace> places;
    for (std::int64_t end = log.end; end > log.start;) {
      checked_to_ = end - 1;
      if (catalog.spans.empty() || catalog.end_offset() != end)
        return Fail(ErrorCode::kCorruption,
                    fmt::format("no uploaded object ends at offset {}", end));
      const wal::Span span = catalog.spans.back();
      const std::string key = catalog.KeyOf(span);
      if (broken_.contains(key))
        return Fail(ErrorCode::kCorruption,
                    "this object cannot be restored: it, or an earlier one that it needs, is "
                    "corrupt or missing",
                    bucket_.UrlOf(key));
      visited_.emplace_back(end, key);
      KRONIKA_ASSIGN(auto read, ReadTrailer(key, span.last));
      catalog = std::exchange(read.before, {});
      end = std::min(read.extent.span.base_offset, end - 1);
      const auto trailer = std::make_shared<const Trailer>(std::move(read));
      for (std::size_t chunk = trailer->chunks.size(); chunk-- > 0;) {
        if (trailer->EndOfChunk(chunk) > log.start) places.push_back({trailer, chunk});
      }
    }
    std::ranges::reverse(places);
    for (const auto& [trailer, chunk] : places)
      log.segments.push_back({.bytes = trailer->chunks[chunk].length});
    const auto remote = std::make_shared<RemoteLog>();
    remote->open = [&bucket = bucket_, places = std::move(places)](std::size_t at) {
      return places[at].Open(bucket);
    };
    log.remote = remote;
    checked_to_ = log.start;
    KRONIKA_ASSIGN(remote->facts, CheckLog(log, *this, query_.losses));
    return {};
  }

  const Bucket& bucket_;
  const UploadQuery& query_;
  Watcher& watcher_;
  ListedExtents listed_;  // of the query's folder; the newest first
  std::int64_t checked_to_ = 0;
  std::vector<std::pair<std::int64_t, std::string>> visited_;  // end offsets and keys
  // Both are of the catalog that was last fitted to the listing.
  bool lacks_objects_ = false;
  std::vector<std::string> warnings_;
  // Keys of extents that lead to a damaged one. A repair puts the same offsets under other keys.
  std::set<std::string> broken_;
};

}  // namespace

UploadedLog UploadedLog::EmptyAt(std::int64_t offset) {
  const RemoteLog remote{.facts = LogFacts{.end = offset}};
  return {.log = {.start = offset, .end = offset, .remote = std::make_shared<RemoteLog>(remote)}};
}

Result<UploadedLog> FindUploadedLog(const Bucket& bucket, const UploadQuery& query,
                                    Watcher& watcher) {
  if (query.last == kNoExtent) return UploadedLog::EmptyAt(query.start);
  return LogSearch(bucket, query, watcher).Run();
}

}  // namespace kronika::backup
