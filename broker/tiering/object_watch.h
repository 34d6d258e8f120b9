// ObjectWatch: what one replica knows of its objects from the bucket itself, and so how much it may
// drop from its disk (safety rule S7). A catalog only says that an object was there once.
//
// On the shard's loop. It keeps nothing across a restart.
// 1. Records may go once the bucket has shown their objects, within kShownCounts.
// 2. After a start, a claim or a recovery, the objects of the local records are compared with the
//    bucket. From then on a disk at its reserve may drop them while the store is silent.
// 3. A range that was reported lost stays on the disk, and is asked for again until it is back.
#pragma once

#include <functional>
#include <memory>

#include "broker/tiering/catalog_audit.h"
#include "broker/tiering/tier_host.h"

namespace kronika::broker {

class ObjectWatch {
 public:
  static constexpr Duration kShownCounts = std::chrono::minutes(5);
  static constexpr Duration kSilentAfter = std::chrono::seconds(3);

  // Answers of the bucket count only for the version that they were asked in.
  struct Version {
    std::uint64_t claim = 0;
    Generation generation;
    std::uint32_t chain = 0;
    std::uint32_t replacements = 0;  // TierHost::catalog_replacements()
    bool operator==(const Version&) const = default;
  };

  // `on_news` is called in a turn of its own when Droppable() or lost() may have changed.
  ObjectWatch(Tiering& tiering, TierHost& host, std::function<void()> on_news)
      : tiering_(tiering), host_(host), on_news_(std::move(on_news)) {}
  ~ObjectWatch() { tiering_.SetLoss(group_, {}); }

  // Does what is due; to be called now and then, and before Droppable().
  void Advance();
  // How far the local start may move towards `wanted` now. It asks the bucket for the rest.
  std::int64_t Droppable(std::int64_t wanted, bool disk_is_at_reserve);
  // Somebody could not get the object with this offset.
  void Suspect(std::int64_t offset) { suspect_ = offset; }
  // Compares the whole catalog as soon as the store answers.
  void CompareLater() { compares_all_ = true; }

  // For an audit that somebody else owns.
  Tiering& tiering() const { return tiering_; }
  Version CurrentVersion() const;
  void Note(const Version& version, const CatalogAudit::Outcome& outcome);

  const std::vector<LostRange>& lost() const { return lost_; }
  // The bucket was asked again for all of them, and still lacks them.
  bool loss_is_confirmed() const { return loss_is_confirmed_ && !lost_.empty(); }
  // For people, with the way out.
  std::string Describe(const LostRange& range) const;

 private:
  void FollowCatalog();
  bool IsComparisonDue() const;
  void BeginComparison();
  void Compare(CatalogAudit::Query query, std::function<void()> on_success);
  void Probe(std::int64_t from, std::int64_t to);
  void ScheduleRecheck(Duration pause);
  void WakeAfter(Duration pause);
  void PublishLoss();

  Tiering& tiering_;
  TierHost& host_;
  const GroupId group_ = host_.group_id();
  const std::function<void()> on_news_;
  Version version_;
  std::vector<LostRange> lost_;  // ascending
  bool loss_is_confirmed_ = false;

  // Before a drop.
  std::unique_ptr<CatalogAudit> probe_;
  std::int64_t shown_to_ = 0;
  Instant shown_at_;
  std::optional<Instant> unanswered_since_;
  Instant next_probe_;

  // In the background.
  bool waits_ = false;  // for a slot
  bool waits_urgently_ = false;
  Slot slot_;
  std::unique_ptr<CatalogAudit> comparison_;
  Instant next_comparison_;
  bool is_compared_ = false;
  bool compares_all_ = false;  // also what has left the disk
  std::optional<std::int64_t> suspect_;
  Instant next_recheck_;
  Duration recheck_pause_{};
  std::int64_t recheck_from_ = 0;
  Scope scope_{tiering_.environment().loop};
};

}  // namespace kronika::broker
