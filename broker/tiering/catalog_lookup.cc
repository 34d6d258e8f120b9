// See catalog_lookup.h.
#include "broker/tiering/catalog_lookup.h"

#include <algorithm>

namespace kronika::broker {
namespace {

constexpr Duration kLookupPause = std::chrono::seconds(1);
constexpr Duration kFailedLookupPause = std::chrono::seconds(10);

}  // namespace

std::string EncodeLastExtent(const wal::Catalog& catalog) {
  return wal::Catalog{.chain = catalog.chain,
                      .start_offset = catalog.spans.back().base_offset,
                      .folders = catalog.folders,
                      .spans = {catalog.spans.back()}}
      .Encode();
}

void CatalogLookup::Advance(std::string_view last_extent, std::int64_t log_end, const Loss& loss) {
  const Instant now = tiering_.environment().loop.Now();
  if (busy_ || now < next_attempt_) return;
  next_attempt_ = now + kLookupPause;
  auto told = wal::Catalog::Decode(AsBytes(last_extent));
  if (!told || !told->serves_reads()) return;
  const Question question{log_end, std::min(told->end_offset(), log_end + 1)};
  lost_key_ = told->end_offset() > loss.catalog_end ? loss.key : "";
  repaired_key_.clear();
  if (std::exchange(asked_, question) == question && lost_key_.empty()) return;
  if (!lost_key_.empty()) next_attempt_ = now + kFailedLookupPause;
  busy_ = true;
  const wal::RemoteLog log = tiering_.Open(std::make_shared<wal::Catalog>(*std::move(told)));
  tiering_.upkeep().Ask(0, lifetime_.Guard([this, log](Slot slot) {
    slot_ = std::move(slot);
    ReadTrailer(log, log.catalog().spans.back());
  }));
}

void CatalogLookup::ReadTrailer(const wal::RemoteLog& log, const wal::Span& extent) {
  log.ReadTrailer(extent, lifetime_.Guard([this](const Result<wal::RemoteLog::TrailerPtr>& read) {
    if (!read) return End(false);
    if (!lost_key_.empty()) return LookForRepair(**read, std::exchange(lost_key_, {}));
    OnCatalog((*read)->before);
  }));
}

void CatalogLookup::LookForRepair(const wal::Trailer& newest, const std::string& key) {
  const auto whole = std::make_shared<wal::Catalog>(newest.before);
  const auto lost = wal::ExtentName::Parse(key);
  if (!whole->Add(newest.extent, 0) || !lost || lost->end_offset <= whole->start_offset)
    return OnCatalog(newest.before);
  auto compare = [this, whole, key, before = newest.before](const Result<wal::FoundExtent>& found) {
    if (found && found->extent && whole->KeyOf(*found->extent) != key) repaired_key_ = key;
    OnCatalog(before);
  };
  tiering_.Open(whole).FindExtent(lost->end_offset - 1, nullptr, lifetime_.Guard(compare));
}

void CatalogLookup::OnCatalog(const wal::Catalog& catalog) {
  const std::int64_t log_end = asked_.first;
  if (!catalog.serves_reads() || log_end <= catalog.start_offset) return End(true);
  if (catalog.end_offset() <= log_end) {
    found_(catalog, repaired_key_);
    return End(true);
  }
  const wal::RemoteLog log = tiering_.Open(std::make_shared<wal::Catalog>(catalog));
  log.FindExtent(log_end, nullptr,
                 lifetime_.Guard([this, log](const Result<wal::FoundExtent>& found) {
                   if (!found || !found->extent) return End(false);
                   ReadTrailer(log, *found->extent);
                 }));
}

// The cache has logged and counted a failure.
void CatalogLookup::End(bool answered) {
  busy_ = false;
  slot_.reset();
  if (answered) return;
  asked_ = {};
  next_attempt_ = tiering_.environment().loop.Now() + kFailedLookupPause;
}

}  // namespace kronika::broker
