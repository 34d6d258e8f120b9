// See catalog_repair.h.
#include "broker/tiering/catalog_repair.h"

#include <algorithm>
#include <utility>

namespace kronika::broker {
namespace {

constexpr Duration kRepairTick = std::chrono::seconds(1);
constexpr std::uint64_t kRepairNoncesFrom = UINT64_MAX - (std::uint64_t{1} << 46);
constexpr std::uint64_t kRepairNonceStep = std::uint64_t{1} << 36;

}  // namespace

std::string CatalogOffer::Encode() const {
  return LeWriter().Int(group.value).Int(lost_from).Int(last_nonce).Blob(draft.Encode()).Take();
}

Result<CatalogOffer> CatalogOffer::Decode(Bytes bytes) {
  LeReader in(bytes);
  CatalogOffer out{{in.Int<std::uint32_t>()}, in.Int<std::int64_t>(), in.Int<std::uint64_t>()};
  KRONIKA_ASSIGN(out.draft, wal::Catalog::Decode(in.Blob()));
  if (in.ok() && out.lost_from >= 0 && out.lost_from <= out.draft.end_offset()) return out;
  return Fail(ErrorCode::kCorruption, "a tiered storage repair request is malformed");
}

std::uint64_t NonceAfter(const wal::Catalog& catalog, std::uint64_t random) {
  const bool was_repaired =
      !catalog.spans.empty() && catalog.spans.back().last.nonce > kRepairNoncesFrom;
  return was_repaired ? kRepairNoncesFrom - random % (UINT64_MAX - kRepairNoncesFrom) : random;
}

CatalogRepair::CatalogRepair(Environment environment, std::int64_t lost_from,
                             std::optional<wal::Catalog> draft)
    : environment_(std::move(environment)), lost_from_(lost_from), settings_(replica_.settings()) {
  settings_.remote.upload_interval_ms = 0;
  settings_.compacts = false;
  scope_.Post([this, draft = std::move(draft)] { draft ? BeginWith(*draft) : ReadSoundPart(); });
}

void CatalogRepair::ReadSoundPart() {
  const wal::CatalogPtr committed = replica_.CurrentCatalog();
  if (lost_from_ <= committed->start_offset) return BeginWith({.sequence = committed->sequence});
  const wal::RemoteLog log = environment_.tiering.Open(committed);
  auto read = [this](const Result<wal::RemoteLog::TrailerPtr>& trailer) {
    if (!trailer) return GiveUp(trailer.error().Describe());
    wal::Catalog sound = (*trailer)->before;
    if (!sound.Add((*trailer)->extent, 0) || sound.end_offset() != lost_from_)
      return GiveUp("no uploaded object ends where the missing range begins");
    BeginWith(sound);
  };
  log.FindExtent(lost_from_ - 1, nullptr,
                 scope_.Guard([this, log, read](const Result<wal::FoundExtent>& found) {
                   if (!found || !found->extent)
                     return GiveUp("the object before the missing range was not found");
                   log.ReadTrailer(*found->extent, scope_.Guard(read));
                 }));
}

// All else is the committed catalog's: a trailer may be older than a restore, or than a trim.
void CatalogRepair::BeginWith(const wal::Catalog& sound) {
  auto draft = std::make_shared<wal::Catalog>(*replica_.CurrentCatalog());
  draft->sequence = sound.sequence;
  draft->spans = sound.spans;
  draft->unended = sound.unended;
  if (!sound.folders.empty()) draft->folders = sound.folders;
  draft->Trim(0);
  draft_ = std::move(draft);
  Tick();
}

void CatalogRepair::Tick() {
  scope_.RunAfter(kRepairTick, [this] { Tick(); });
  Advance();
}

void CatalogRepair::Advance() {
  if (audit_ || awaits_commit()) return;
  const wal::CatalogPtr committed = replica_.CurrentCatalog();
  if (!committed->serves_reads()) return scope_.End();
  if (committed->start_offset > draft_->start_offset) {
    auto trimmed = std::make_shared<wal::Catalog>(*draft_);
    trimmed->Trim(committed->start_offset);
    draft_ = std::move(trimmed);
  }
  if (draft_->end_offset() < local_start_offset())
    return GiveUp("the records are no longer on the local disk");
  if (replica_.LeaderLog() == nullptr) return Offer();
  draft_->end_offset() < committed->end_offset() ? uploader_.Advance() : AuditAndPropose();
}

void CatalogRepair::Offer() {
  if (std::exchange(is_offering_, true)) return;
  const CatalogOffer offer{group_id(), lost_from_,
                           replica_.CurrentCatalog()->spans.back().last.nonce, *draft_};
  environment_.tiering.environment().offer_catalog(environment_.leader(), offer.Encode(),
                                                   scope_.Guard([this](const Status& taken) {
                                                     is_offering_ = false;
                                                     if (taken) return scope_.End();
                                                     if (taken.error().code == ErrorCode::kNotFound)
                                                       uploader_.Advance();
                                                   }));
}

// Whatever lost the objects may be at work still, and a follower may have another bucket. An entry
// that comes too late for a further extent changes nothing, and the draft goes on.
void CatalogRepair::AuditAndPropose() {
  auto audited = [this](const CatalogAudit::Outcome& outcome) {
    audit_.reset();
    if (!outcome.lost.empty())
      return GiveUp("the re-uploaded objects are also missing from the bucket");
    if (!outcome.failure) proposed_ = environment_.propose(*draft_).value_or(Index());
  };
  audit_ = std::make_unique<CatalogAudit>(environment_.tiering,
                                          CatalogAudit::Query{draft_, lost_from_}, audited);
}

void CatalogRepair::GiveUp(std::string_view why) {
  environment_.tiering.environment().log.Warn(
      "{}: cannot currently re-upload the records missing from the bucket, starting at offset {}: "
      "{}",
      name(), lost_from_, why);
  scope_.End();
}

std::int64_t CatalogRepair::last_stable_offset() const {
  return replica_.CurrentCatalog()->end_offset();
}

// Of the objects that end at one offset, a restore takes the one with the highest nonce.
std::uint64_t CatalogRepair::NonceOf(std::uint64_t random) const {
  const wal::CatalogPtr committed = replica_.CurrentCatalog();
  const std::uint64_t last = committed->spans.empty() ? 0 : committed->spans.back().last.nonce;
  return std::max(last, kRepairNoncesFrom) + 1 + random % kRepairNonceStep;
}

Result<Index> CatalogRepair::ProposeExtent(const wal::Extent& extent) {
  auto longer = std::make_shared<wal::Catalog>(*draft_);
  if (longer->Add(extent, now_ms())) draft_ = std::move(longer);
  scope_.Post([this] { Advance(); });
  return Index();
}

}  // namespace kronika::broker
