// See removal_notes.h.
#include "broker/replicas/start/removal_notes.h"

#include <fmt/format.h>

#include <charconv>
#include <string>

#include "broker/model/store_keys.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kNotesDroppedAtOnce = 1000;

std::string KeyOfNote(const RemovalNote& note) {
  return fmt::format("{}{:016x}/{:08x}", kRemovedPrefix, note.index.value, note.group.value);
}

}  // namespace

Result<std::set<RemovalNote>> RemovalNotes::Load(const Kv& kv) {
  KRONIKA_ASSIGN(const auto pairs, kv.Scan(kRemovedPrefix));
  std::set<RemovalNote> out;
  for (const auto& [key, value] : pairs) {
    RemovalNote note;
    const char* end = key.data() + key.size();
    const char* slash =
        std::from_chars(key.data() + kRemovedPrefix.size(), end, note.index.value, 16).ptr;
    if (slash != end) std::from_chars(slash + 1, end, note.group.value, 16);
    if (key != KeyOfNote(note))
      return Fail(ErrorCode::kCorruption, "a key of a removed replica is malformed", "store");
    out.insert(note);
  }
  return out;
}

void RemovalNotes::Add(RemovalNote note, KvBatch& batch) {
  notes_.insert(note);
  batch.Put(KeyOfNote(note), "");
}

void RemovalNotes::DropUpTo(Index stored, Kv& kv) {
  KvBatch batch;
  while (!notes_.empty() && notes_.begin()->index <= stored &&
         batch.ops.size() < kNotesDroppedAtOnce)
    batch.Delete(KeyOfNote(notes_.extract(notes_.begin()).value()));
  if (!batch.empty()) kv.Apply(std::move(batch), Durability::kBuffered, [](const Status&) {});
}

}  // namespace kronika::broker
