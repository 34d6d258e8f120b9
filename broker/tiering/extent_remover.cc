// See extent_remover.h.
#include "broker/tiering/extent_remover.h"

#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "broker/tiering/oldest_object.h"

namespace kronika::broker {
namespace {

// Other partitions have their turn between two pages.
constexpr std::uint32_t kKeysPerPage = 100;
constexpr std::uint64_t kExtentsListedWhole = 1000;
constexpr Duration kSweepPauseMax = std::chrono::minutes(1);

}  // namespace

ExtentRemover::Released ExtentRemover::Released::Of(const wal::Catalog& catalog) {
  return {catalog.oldest_chain, catalog.start_offset, catalog.spans.empty() ? catalog.sequence : 0};
}

bool ExtentRemover::Released::Has(const wal::ExtentName& name) const {
  return name.chain < oldest_chain || name.end_offset <= start_offset;
}

void ExtentRemover::Advance() {
  const Tiering::Environment& broker = tiering_.environment();
  const wal::CatalogPtr catalog = host_.CurrentCatalog();
  const Instant now = broker.loop.Now();
  if (now - grace_began_ >= broker.owner.grace() || KRONIKA_PLANTED("deleted-without-grace"))
    deletable_ = in_grace_;
  if (deletable_ == in_grace_) {
    in_grace_ = Released::Of(*catalog);
    grace_began_ = now;
  }
  if (sweep_ || now < next_attempt_ || host_.LeaderLog() == nullptr || !broker.gate.Check()) return;
  swept_.resize(catalog->folders.size());
  for (std::size_t i = 0; i < swept_.size(); ++i) {
    const wal::RemoteFolder& folder = catalog->folders[i].folder;
    if (swept_[i] == deletable_ || !broker.owner.MayDelete(folder.cluster)) continue;
    sweep_ = std::make_unique<Sweep>(i, folder, deletable_);
    return catalog->sequence <= kExtentsListedWhole ? ListAfter("") : ListFromOldest();
  }
}

void ExtentRemover::ListFromOldest() {
  const auto key_of = [this](const Released& released) {
    return KeyBefore(sweep_->folder, released.oldest_chain, released.start_offset);
  };
  if (const Released& swept = swept_[sweep_->number]; swept != Released{})
    return ListAfter(key_of(swept));
  auto found = [this](Result<std::string> key) {
    key ? ListAfter(*std::move(key)) : GiveUp(key.error());
  };
  tiering_.upkeep().Ask(0, lifetime_.Guard([this, key_of, found](Slot slot) {
    sweep_->slot = std::move(slot);
    FindOldestObject(tiering_.environment().store, sweep_->folder, key_of(sweep_->released),
                     lifetime_.Guard(found));
  }));
}

void ExtentRemover::ListAfter(std::string key) {
  sweep_->slot.reset();
  auto listed = [this](Result<ObjectPage> page) {
    if (!page) return GiveUp(page.error());
    sweep_->page = *std::move(page);
    sweep_->next = 0;
    DeleteNext();
  };
  tiering_.upkeep().Ask(0, lifetime_.Guard([this, key = std::move(key), listed](Slot slot) {
    sweep_->slot = std::move(slot);
    tiering_.environment().store.List({sweep_->folder.Prefix(), key, kKeysPerPage},
                                      lifetime_.Guard(listed));
  }));
}

void ExtentRemover::DeleteNext() {
  const Tiering::Environment& broker = tiering_.environment();
  if (host_.LeaderLog() == nullptr || !broker.owner.MayDelete(sweep_->folder.cluster) ||
      !broker.gate.Check())
    return sweep_.reset();
  const std::vector<ListedObject>& objects = sweep_->page.objects;
  for (; sweep_->next < objects.size(); ++sweep_->next) {
    const auto name = wal::ExtentName::Parse(objects[sweep_->next].key);
    if (!name) continue;
    // A recovery may have put an earlier catalog in place.
    if (!sweep_->released.Has(*name) || !Released::Of(*host_.CurrentCatalog()).Has(*name)) break;
    auto deleted = [this](const Status& status) {
      if (!status) return GiveUp(status.error());
      tiering_.OnDeleted();
      DeleteNext();
    };
    return broker.store.Delete(objects[sweep_->next++].key, lifetime_.Guard(deleted));
  }
  if (sweep_->next == objects.size() && sweep_->page.truncated)
    return ListAfter(objects.back().key);
  swept_[sweep_->number] = sweep_->released;
  sweep_.reset();
}

void ExtentRemover::GiveUp(const Error& error) {
  const Tiering::Environment& broker = tiering_.environment();
  tiering_.OnDeleteFailed(error);
  next_attempt_ = broker.loop.Now() + std::min(kSweepPauseMax, broker.owner.grace());
  sweep_.reset();
}

}  // namespace kronika::broker
