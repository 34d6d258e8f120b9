// See bucket_oracle.h.
#include "tests/sim/oracles/bucket_oracle.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

namespace kronika::sim {
namespace {

// Of a key, or of a prefix.
std::string ParentPrefix(const std::string& name) {
  return name.substr(0, name.rfind('/', name.size() - 2) + 1);
}

// Empty: the chain has no earlier extent above the log's start.
std::string KeyBefore(const wal::Trailer& trailer) {
  const wal::Catalog& before = trailer.before;
  const bool continues = before.chain == trailer.extent.chain && !before.spans.empty();
  return continues ? before.KeyOf(before.spans.back()) : "";
}

}  // namespace

void BucketOracle::OnRelease(const wal::RemoteFolder& folder, std::uint32_t oldest_chain,
                             std::int64_t start_offset) {
  std::vector<Release>& releases = releases_[folder.Prefix()];
  const Release last = releases.empty() ? Release{} : releases.back();
  if (oldest_chain > last.oldest_chain || start_offset > last.start_offset) {
    releases.push_back({std::max(last.oldest_chain, oldest_chain),
                        std::max(last.start_offset, start_offset), bucket_.loop.Now()});
  }
}

void BucketOracle::OnCatalog(const wal::Catalog& catalog) {
  if (catalog.folders.empty()) return;
  OnRelease(catalog.folders.back().folder, catalog.oldest_chain, catalog.start_offset);
  std::string key = catalog.spans.empty() ? "" : catalog.KeyOf(catalog.spans.back());
  while (!key.empty() && committed_.insert(key).second && !ReleasedAt(key)) {
    const auto trailer = ReadTrailer(key);
    if (!trailer) return violate_(fmt::format("a catalog names {}: {}", key, trailer.error().text));
    key = KeyBefore(*trailer);
  }
}

void BucketOracle::OnTopicDeleted(const std::string& prefix) {
  deleted_topics_.try_emplace(prefix, bucket_.loop.Now());
}

void BucketOracle::OnPut(const std::string& key) {
  if (!written_.emplace(key, bucket_.loop.Now()).second) violate_(key + " is written twice");
}

void BucketOracle::OnDelete(const std::string& key) {
  const std::optional<Instant> released = ReleasedAt(key);
  if (!released) return violate_(key + " is deleted, and was not released");
  const Duration waited = bucket_.loop.Now() - *released;
  if (waited >= grace_) return;
  violate_(fmt::format("{} is deleted {} ms after its release", key,
                       waited / std::chrono::milliseconds(1)));
}

std::optional<Instant> BucketOracle::ReleasedAt(const std::string& key) const {
  const auto name = wal::ExtentName::Parse(key);
  const auto topic = deleted_topics_.find(ParentPrefix(ParentPrefix(key)));
  const auto deleted = topic == deleted_topics_.end() ? std::nullopt : std::optional(topic->second);
  const auto partition = releases_.find(ParentPrefix(key));
  if (!name || partition == releases_.end()) return deleted;
  for (const Release& release : partition->second) {
    if (name->chain < release.oldest_chain || name->end_offset <= release.start_offset)
      return std::min(release.when, deleted.value_or(release.when));
  }
  return deleted;
}

std::string BucketOracle::FindLeftover() const {
  for (const auto& [key, object] : bucket_.objects) {
    if (ReleasedAt(key)) return key;
  }
  return "";
}

Result<wal::Trailer> BucketOracle::ReadTrailer(const std::string& key) const {
  const auto found = bucket_.objects.find(key);
  if (found == bucket_.objects.end()) return Fail(ErrorCode::kNotFound, "the bucket lacks it");
  const Bytes bytes = AsBytes(found->second.bytes);
  KRONIKA_ASSIGN(const auto object, wal::DecodeFooter(bytes.last(wal::kFooterBytes),
                                                      *wal::ExtentName::Parse(key), bytes.size()));
  return wal::DecodeTrailer(bytes.subspan(object.trailer_position, object.trailer_bytes), object);
}

Result<Slices> BucketOracle::ReadWholeChain(const std::string& last) const {
  KRONIKA_ASSIGN(wal::Trailer newest, ReadTrailer(last));
  if (!newest.before.Add(newest.extent, 0) || !newest.before.is_whole())
    return Fail(ErrorCode::kNotFound, "the chain is not whole");
  Slices out;
  for (std::string key = last; !key.empty();) {
    KRONIKA_ASSIGN(const wal::Trailer trailer, ReadTrailer(key));
    const std::string_view object = bucket_.objects.at(key).bytes;
    out.push_back(Slice::CopyOf(object.substr(0, trailer.extent.span.bytes())));
    key = KeyBefore(trailer);
  }
  std::ranges::reverse(out);
  return out;
}

BucketOracle::Chain BucketOracle::NewestWholeChain(const wal::RemoteFolder& folder) const {
  const std::string prefix = folder.Prefix();
  std::set<std::pair<std::int64_t, std::string>> by_end;
  for (auto at = bucket_.objects.lower_bound(prefix);
       at != bucket_.objects.end() && at->first.starts_with(prefix); ++at)
    by_end.emplace(wal::ExtentName::Parse(at->first)->end_offset, at->first);
  for (const auto& [end_offset, key] : std::views::reverse(by_end)) {
    if (auto batches = ReadWholeChain(key)) return {end_offset, *std::move(batches)};
  }
  return {};
}

}  // namespace kronika::sim
