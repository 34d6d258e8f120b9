// CatalogRepair: uploads again what the bucket has lost and this replica still has.
//
//   committed:  [a][b][lost][c][d]
//   draft:      [a][b][e      ][f]  ─▶ audited ─▶ one entry replaces the catalog
//
// Every trailer indexes the objects before it, so all that follows the loss is uploaded anew. A
// follower does that only as far as its leader lacks the records, and then offers it the draft.
//
// On the shard's loop. It lives for one term and one version of the catalog.
// 1. The draft counts only once it reaches as far as the committed catalog (safety rule S1).
// 2. An ordinary Uploader writes its objects, under new keys (S2, S3). The objects that it
//    replaces, and those of a repair that is given up, go when the log's start passes them.
// 3. A leader uploads nothing else meanwhile: such a trailer would lead back to the lost object.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "broker/tiering/catalog_audit.h"
#include "broker/tiering/uploader.h"

namespace kronika::broker {

// From a follower to its leader. The leader answers kNotFound if it lacks the records behind the
// draft, so that the follower uploads on.
struct CatalogOffer {
  GroupId group;
  std::int64_t lost_from = 0;
  std::uint64_t last_nonce =
      0;  // of the follower's committed catalog, which has to be the leader's
  wal::Catalog draft = {};

  std::string Encode() const;
  static Result<CatalogOffer> Decode(Bytes bytes);
};

// For an ordinary upload. The first after a repair outranks, for a restore, the object of an upload
// that the repair had cut short.
std::uint64_t NonceAfter(const wal::Catalog& catalog, std::uint64_t random);

class CatalogRepair final : private TierHost {
 public:
  struct Environment {
    Tiering& tiering;
    TierHost& replica;
    std::function<wal::PartitionLog*()> open_log;  // also of a follower
    std::function<Result<Index>(const wal::Catalog&)> propose;
    std::function<BrokerId()> leader;
  };
  // Without a draft it makes one of the extents that end at `lost_from`.
  CatalogRepair(Environment environment, std::int64_t lost_from, std::optional<wal::Catalog> draft);

  std::int64_t lost_from() const { return lost_from_; }
  // It has failed, or the leader has taken it over.
  bool has_ended() const { return scope_.ended(); }
  bool awaits_commit() const { return environment_.replica.applied() < proposed_; }

 private:
  void ReadSoundPart();
  void BeginWith(const wal::Catalog& sound);
  void Tick();
  void Advance();
  void Offer();
  void AuditAndPropose();
  void GiveUp(std::string_view why);

  // The replica as the uploader sees it: with the draft as its catalog.
  wal::PartitionLog* LeaderLog() const override { return environment_.open_log(); }
  wal::CatalogPtr CurrentCatalog() const override { return draft_; }
  std::uint32_t catalog_replacements() const override { return 0; }
  const metadata::TopicSettings& settings() const override { return settings_; }
  GroupId group_id() const override { return replica_.group_id(); }
  const std::string& name() const override { return replica_.name(); }
  std::int64_t local_start_offset() const override { return replica_.local_start_offset(); }
  std::int64_t last_stable_offset() const override;
  std::uint32_t segment_bytes() const override { return replica_.segment_bytes(); }
  std::int64_t now_ms() const override { return replica_.now_ms(); }
  Index applied() const override { return {}; }
  std::uint64_t NonceOf(std::uint64_t random) const override;
  Result<Index> ProposeExtent(const wal::Extent& extent) override;
  void OnReadFailed(const Error& error) override { replica_.OnReadFailed(error); }

  const Environment environment_;
  TierHost& replica_ = environment_.replica;
  const std::int64_t lost_from_;
  metadata::TopicSettings settings_;
  wal::CatalogPtr draft_;
  bool is_offering_ = false;
  Index proposed_;
  Scope scope_{environment_.tiering.environment().loop};  // the uploader's ends with it
  Uploader uploader_{scope_, &environment_.tiering, *this};
  std::unique_ptr<CatalogAudit> audit_;
};

}  // namespace kronika::broker
