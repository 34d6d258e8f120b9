// See oldest_object.h.
#include "broker/tiering/oldest_object.h"

#include <algorithm>
#include <memory>
#include <ranges>
#include <utility>

#include "wal/remote/trailer.h"

namespace kronika::broker {
namespace {

constexpr std::uint64_t kExtentsPerStepBack = 512;

std::string StepBack(const wal::RemoteFolder& folder, const wal::Catalog& before) {
  std::uint64_t extents = 0;
  for (const wal::Span& span : std::views::reverse(before.spans)) {
    extents += span.extents;
    if (extents > kExtentsPerStepBack) return KeyBefore(folder, before.chain, span.end_offset);
  }
  // Without spans, records may have expired before their upload: a gap of unknown size.
  return before.spans.empty() ? "" : KeyBefore(folder, before.oldest_chain, before.start_offset);
}

struct OldestObjectSearch : std::enable_shared_from_this<OldestObjectSearch> {
  OldestObjectSearch(ObjectStore& in, const wal::RemoteFolder& of, Done<std::string> then)
      : store(in), folder(of), done(std::move(then)) {}

  void ListFrom(std::string key) {
    from = std::move(key);
    if (from.empty()) return done("");
    store.List({folder.Prefix(), from, 1}, [self = shared_from_this()](Result<ObjectPage> page) {
      if (!page) return self->done(std::unexpected(page.error()));
      if (page->objects.empty()) return self->done("");
      if (page->objects.front() == self->oldest) return self->done(self->from);
      self->oldest = std::move(page->objects.front());
      self->ReadFooter();
    });
  }

  void ReadFooter() {
    const auto name = wal::ExtentName::Parse(oldest.key);
    if (!name || oldest.bytes < wal::kFooterBytes) return done("");
    store.Get(oldest.key, {oldest.bytes - wal::kFooterBytes, wal::kFooterBytes},
              [self = shared_from_this(), name = *name](const Result<Slice>& footer) {
                if (!footer) return self->done("");
                const auto object = wal::DecodeFooter(footer->bytes(), name, self->oldest.bytes);
                object ? self->ReadTrailer(*object) : self->done("");
              });
  }

  void ReadTrailer(const wal::ExtentObject& object) {
    store.Get(oldest.key, {object.trailer_position, object.trailer_bytes},
              [self = shared_from_this(), object](const Result<Slice>& bytes) {
                if (!bytes) return self->done("");
                const auto trailer = wal::DecodeTrailer(bytes->bytes(), object);
                if (!trailer) return self->done("");
                self->ListFrom(std::min(self->from, StepBack(self->folder, trailer->before)));
              });
  }

  ObjectStore& store;
  const wal::RemoteFolder folder;
  Done<std::string> done;
  std::string from;
  ListedObject oldest;  // so far
};

}  // namespace

std::string KeyBefore(const wal::RemoteFolder& folder, std::uint32_t chain,
                      std::int64_t end_offset) {
  const std::string name = wal::ExtentName{.chain = chain, .end_offset = end_offset}.ToString();
  return folder.Prefix() + name.substr(0, name.find('-', name.find('-') + 1));
}

void FindOldestObject(ObjectStore& store, const wal::RemoteFolder& folder, std::string from,
                      Done<std::string> done) {
  std::make_shared<OldestObjectSearch>(store, folder, std::move(done))->ListFrom(std::move(from));
}

}  // namespace kronika::broker
