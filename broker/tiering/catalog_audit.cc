// See catalog_audit.h.
#include "broker/tiering/catalog_audit.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace kronika::broker {
namespace {

constexpr std::size_t kProbesPerAudit = 256;

bool ShowsLoss(const Error& error) {
  return error.code == ErrorCode::kNotFound || error.code == ErrorCode::kCorruption;
}

std::uint64_t ObjectBytesOf(const wal::Span& extent) {
  return wal::kFooterBytes + extent.last.trailer_position + extent.last.trailer_bytes;
}

std::string FolderOfKey(const std::string& key) {
  return key.substr(0, key.rfind('/') + 1);
}

}  // namespace

CatalogAudit::CatalogAudit(Tiering& tiering, Query query,
                           std::move_only_function<void(Outcome)> done)
    : tiering_(tiering),
      query_(std::move(query)),
      done_(std::move(done)),
      outcome_{query_.from, std::max(query_.from, query_.catalog->start_offset)} {
  scope_.Post([this] { FindNext(); });
}

void CatalogAudit::FindNext() {
  const bool has_probed_enough = query_.method == Method::kProbe && passed_ == kProbesPerAudit;
  if (outcome_.to >= std::min(query_.to, query_.catalog->end_offset()) || has_probed_enough)
    return Finish(std::nullopt);
  // Each level that the search descends after the call has returned cost a trailer's download.
  const auto downloads = std::make_shared<int>(0);
  const auto descend = [this, downloads](const wal::Span& span) {
    span_ = span;
    if (!in_search_) ++*downloads;
  };
  const auto narrow = [note = scope_.Guard(descend)](const wal::Span& span) mutable {
    note(span);
    return true;
  };
  auto found = [this, downloads](Result<wal::FoundExtent> result) {
    const bool is_paced = !in_search_ && query_.method == Method::kList;
    Thunk go_on = [this, result = std::move(result)] { OnFound(result); };
    if (!is_paced) return scope_.Post(std::move(go_on));
    Duration pause = tiering_.PaceAudit();
    for (int paid = 1; paid < *downloads; ++paid) pause = tiering_.PaceAudit();
    scope_.RunAfter(pause, std::move(go_on));
  };
  in_search_ = true;
  tiering_.Open(query_.catalog).FindExtent(outcome_.to, narrow, scope_.Guard(std::move(found)));
  in_search_ = false;
}

void CatalogAudit::OnFound(const Result<wal::FoundExtent>& found) {
  if (found) return CheckExtent();
  ShowsLoss(found.error()) ? Pass(false) : Finish(found.error());
}

void CatalogAudit::Request(std::move_only_function<void(Slot)> send) {
  const Duration pause = query_.method == Method::kList ? tiering_.PaceAudit() : Duration();
  scope_.RunAfter(pause, [this, send = std::move(send)]() mutable {
    tiering_.audit_requests().Ask(0, scope_.Guard(std::move(send)));
  });
}

void CatalogAudit::CheckExtent() {
  const std::string key = query_.catalog->KeyOf(span_);
  const std::vector<ListedObject>& listed = page_.objects;
  const bool is_on_page =
      FolderOfKey(key) == listed_folder_ && (!page_.truncated || key <= listed.back().key);
  const bool is_last = span_.end_offset >= std::min(query_.to, query_.catalog->end_offset());
  if (!is_on_page && !is_last && query_.method == Method::kList) return ListFrom(key);
  const auto at = std::ranges::lower_bound(listed, key, {}, &ListedObject::key);
  if (at != listed.end() && *at == ListedObject{key, ObjectBytesOf(span_)}) return Pass(true);
  Probe(key);
}

void CatalogAudit::ListFrom(const std::string& key) {
  Request([this,
           request = ListRequest{FolderOfKey(key), key.substr(0, key.size() - 1)}](Slot slot) {
    auto listed = [this, folder = request.prefix, slot = std::move(slot)](Result<ObjectPage> page) {
      if (!page) return Finish(page.error());
      tiering_.OnAuditAnswered();
      listed_folder_ = folder;
      page_ = *std::move(page);
      CheckExtent();
    };
    tiering_.environment().store.List(request, scope_.Guard(std::move(listed)));
  });
}

void CatalogAudit::Probe(const std::string& key) {
  Request([this, key](Slot slot) {
    const std::uint64_t bytes = ObjectBytesOf(span_);
    auto got = [this, key, bytes, slot = std::move(slot)](const Result<Slice>& footer) {
      if (!footer && !ShowsLoss(footer.error())) return Finish(footer.error());
      tiering_.OnAuditAnswered();
      if (!footer) return Pass(false);
      const auto object = wal::DecodeFooter(footer->bytes(), *wal::ExtentName::Parse(key), bytes);
      Pass(object && *object == span_.last);
    };
    tiering_.environment().store.Get(key, {bytes - wal::kFooterBytes, wal::kFooterBytes},
                                     scope_.Guard(std::move(got)));
  });
}

void CatalogAudit::Pass(bool is_present) {
  std::vector<LostRange>& lost = outcome_.lost;
  if (!is_present) {
    const std::int64_t first = std::max(span_.base_offset, query_.catalog->start_offset);
    if (lost.empty() || (lost.back().end < first && lost.size() < kRangesMax))
      lost.push_back({.first = first, .objects = 0, .key = query_.catalog->KeyOf(span_)});
    lost.back().end = span_.end_offset;
    lost.back().objects += span_.extents;
  }
  outcome_.to = span_.end_offset;
  ++passed_;
  FindNext();
}

void CatalogAudit::Finish(std::optional<Error> failure) {
  outcome_.failure = std::move(failure);
  std::exchange(done_, nullptr)(std::move(outcome_));
}

}  // namespace kronika::broker
