// See state.h.
#include "services/registry/state/state.h"

#include <fmt/format.h>

#include <algorithm>

namespace kronika::registry {
namespace {

// Of the keys that are remembered for unserved records.
constexpr std::size_t kUnservedKeyBytesMax = 4096;

template <class Value>
Value CopyOrNew(const Value* value) {
  return value == nullptr ? Value() : *value;
}

// `index` maps keys to sets.
void SetMember(auto& index, const auto& key, const auto& member, bool present) {
  auto set = CopyOrNew(index.Find(key));
  if (present) {
    set.Set(member, true);
  } else {
    set.Erase(member);
  }
  set.empty() ? index.Erase(key) : index.Set(key, std::move(set));
}

void RaiseHighestId(Context& context, std::int32_t id) {
  context.highest_id = std::max(context.highest_id, id);
}

}  // namespace

const Version* Subject::Below(std::int64_t number, Showing showing) const {
  for (auto* at = versions.Floor(number - 1); at != nullptr; at = versions.Floor(at->first - 1)) {
    if (Shows(showing, at->second)) return &at->second;
  }
  return nullptr;
}

std::vector<const Version*> Subject::List(Showing showing) const {
  std::vector<const Version*> out;
  versions.ForEach([&](std::int32_t, const Version& version) {
    if (Shows(showing, version)) out.push_back(&version);
  });
  std::ranges::reverse(out);
  return out;
}

const VersionKey* StoredSchema::UseBy(std::string_view subject) const {
  const auto* last = uses.Floor(VersionView{subject, INT32_MAX});
  return last != nullptr && last->first.subject == subject ? &last->first : nullptr;
}

void State::ChangeContext(std::string_view context, const auto& change) {
  Context changed = FindContext(context);
  change(changed);
  contexts_.Set(std::string(context), std::move(changed));
}

void State::Apply(std::string_view key, std::optional<std::string_view> value, RecordPlace place) {
  std::string short_key(key.substr(0, kUnservedKeyBytesMax));
  unreadable_.Erase(short_key);
  ignored_.Erase(short_key);
  Decoded decoded = DecodeRecord(key, value);
  if (const auto* change = std::get_if<Change>(&decoded)) {
    NoteSpelling(*change, key, !value);
    auto conflict = FindConflict(*change);
    if (!conflict) return std::visit([&](const auto& each) { Take(each, place); }, *change);
    decoded = std::move(*conflict);
  }
  if (auto* unserved = std::get_if<Unserved>(&decoded))
    TakeUnserved(std::move(short_key), {place.offset, std::move(*unserved)});
}

void State::NoteSpelling(const Change& change, std::string_view key, bool tombstone) {
  const std::string ours = EncodeKey(change);
  if (ours != key) SetMember(other_spellings_, ours, std::string(key), !tombstone);
}

std::vector<Record> State::RecordsFor(const std::vector<Change>& changes) const {
  std::vector<Record> out;
  for (const Change& change : changes) {
    out.push_back(EncodeRecord(change));
    const auto* spellings = out.back().value ? nullptr : other_spellings_.Find(out.back().key);
    if (spellings == nullptr) continue;
    spellings->ForEach([&](const std::string& key, bool) { out.push_back({key, std::nullopt}); });
  }
  return out;
}

std::optional<Unserved> State::FindConflict(const Change& change) const {
  const auto* added = std::get_if<SchemaChange>(&change);
  if (added == nullptr || !added->content) return std::nullopt;
  const StoredSchema* known = FindId({added->content->context, added->id});
  if (known == nullptr || known->content->text == added->content->text) return std::nullopt;
  return Unserved{.reason = fmt::format("id {} already belongs to another schema", added->id),
                  .key = added->key,
                  .id = added->id};
}

void State::TakeUnserved(std::string key, UnservedRecord record) {
  const Unserved& what = record.what;
  const bool unreadable = what.kind == Unserved::Kind::kUnreadable;
  const std::string context(what.key ? ContextOf(what.key->subject) : std::string_view());
  if (unreadable && what.id) {
    unreadable_ids_.Set({context, *what.id}, true);
    ChangeContext(context, [&](Context& each) { RaiseHighestId(each, *what.id); });
  } else if (unreadable && what.key && FindContext(context).highest_id < INT32_MAX) {
    // The id that a registry most likely gave it.
    ChangeContext(context, [](Context& each) { ++each.highest_id; });
  }
  (unreadable ? unreadable_ : ignored_)
      .Set(std::move(key), std::make_shared<const UnservedRecord>(std::move(record)));
}

void State::Take(const SchemaChange& change, RecordPlace place) {
  RemoveVersion(change.key);
  if (!change.content) return;
  const ContextId id{change.content->context, change.id};
  StoredSchema stored = CopyOrNew(FindId(id));
  if (!stored.content) {
    stored.content = change.content;
    IndexId(id, *stored.content, true);
  }
  stored.uses.Set(change.key, true);
  Subject subject = CopyOrNew(FindSubject(change.key.subject));
  ChangeContext(id.context, [&](Context& each) {
    RaiseHighestId(each, id.id);
    if (subject.versions.empty()) ++each.subject_count;
  });
  const bool shares = stored.content->SameAs(*change.content);
  subject.versions.Set(change.key.version, {.number = change.key.version,
                                            .id = change.id,
                                            .content = shares ? stored.content : change.content,
                                            .deleted = change.deleted,
                                            .timestamp_ms = place.timestamp_ms});
  subjects_.Set(change.key.subject, std::move(subject));
  ids_.Set(id, std::move(stored));
}

void State::Take(const ConfigChange& change, RecordPlace) {
  if (change.config.is_null()) return configs_.Erase(change.subject);
  configs_.Set(change.subject, std::make_shared<const Json>(change.config));
}

void State::Take(const ModeChange& change, RecordPlace) {
  change.mode.empty() ? modes_.Erase(change.subject) : modes_.Set(change.subject, change.mode);
}

void State::Take(const SubjectDeletion& change, RecordPlace) {
  const Subject* before = FindSubject(change.subject);
  if (before == nullptr) return;
  Subject after = *before;
  for (const Version* live : before->List(Showing::kLive)) {
    Version version = *live;
    version.deleted = true;
    if (live->number <= change.version) after.versions.Set(live->number, std::move(version));
  }
  subjects_.Set(change.subject, std::move(after));
}

void State::Take(const SubjectClearing& change, RecordPlace) {
  std::vector<VersionKey> deleted;
  const auto collect = [&](const std::string& name, const Subject& subject) {
    for (const Version* each : subject.List(Showing::kDeleted))
      deleted.push_back({name, each->number});
  };
  const bool of_all = change.subject.empty() || change.subject == schema::kGlobalContext;
  if (schema::WithoutContext(change.subject).empty()) {
    for (const auto name :
         SubjectNames(of_all ? schema::kAnyContext : change.subject, Showing::kAll))
      collect(std::string(name), *FindSubject(name));
  } else if (const Subject* subject = FindSubject(change.subject)) {
    collect(change.subject, *subject);
  }
  for (const VersionKey& key : deleted) RemoveVersion(key);
}

void State::Take(const IdWatermark& change, RecordPlace) {
  watermark_ = change;
  ChangeContext("", [&](Context& each) { RaiseHighestId(each, change.highest_id); });
}

void State::Take(const ContextChange& change, RecordPlace) {
  ChangeContext(change.context, [&](Context& each) { each.has_record = change.exists; });
}

void State::Take(const ContextWatermark& change, RecordPlace) {
  ChangeContext(change.context, [&](Context& each) {
    each.watermark = change;
    RaiseHighestId(each, change.highest_id);
  });
}

void State::RemoveVersion(const VersionKey& key) {
  const Version* version = FindVersion(key);
  if (version == nullptr) return;
  const ContextId id = version->schema();
  Subject subject = *FindSubject(key.subject);
  subject.versions.Erase(key.version);
  if (subject.versions.empty())
    ChangeContext(id.context, [](Context& each) { --each.subject_count; });
  subject.versions.empty() ? subjects_.Erase(key.subject)
                           : subjects_.Set(key.subject, std::move(subject));
  StoredSchema stored = *FindId(id);
  stored.uses.Erase(key);
  if (!stored.uses.empty()) return ids_.Set(id, std::move(stored));
  IndexId(id, *stored.content, false);
  ids_.Erase(id);
}

void State::IndexId(const ContextId& id, const Content& content, bool present) {
  const std::size_t bytes = SizeOf(content);
  schema_bytes_ = present ? schema_bytes_ + bytes : schema_bytes_ - bytes;
  SetMember(guids_, content.guid, id, present);
  if (content.digest != content.guid) SetMember(guids_, content.digest, id, present);
  for (const auto& reference : content.references)
    SetMember(referrers_, content.Qualified(reference.target), id, present);
}

const Version* State::FindVersion(VersionView key) const {
  const Subject* subject = FindSubject(key.subject);
  return subject == nullptr ? nullptr : subject->versions.Find(key.version);
}

std::string State::ResolveAlias(std::string_view subject) const {
  const Json* config = FindConfig(subject);
  if (config == nullptr) return std::string(subject);
  std::string target = schema::QualifiedSubject(ContextOf(subject), (*config)["alias"].text());
  return schema::WithoutContext(target).empty() ? std::string(subject) : target;
}

Context State::FindContext(std::string_view context) const {
  return CopyOrNew(contexts_.Find(context));
}

std::vector<std::string_view> State::NamedContexts() const {
  std::vector<std::string_view> out;
  contexts_.ForEach([&](const std::string& name, const Context& context) {
    if (!name.empty() && context.exists()) out.push_back(name);
  });
  std::ranges::sort(out, {}, schema::NameOfContext);
  return out;
}

const Json* State::FindConfig(std::string_view subject) const {
  const auto* config = configs_.Find(subject);
  return config == nullptr ? nullptr : config->get();
}

bool State::IsUnreadable(const VersionKey& key) const {
  return unreadable_.size() > 0 && unreadable_.Find(EncodeKey(SchemaChange{.key = key})) != nullptr;
}

std::vector<std::string_view> State::SubjectNames(std::string_view prefix, Showing showing) const {
  std::vector<std::string_view> out;
  subjects_.ForEach([&](const std::string& name, const Subject& subject) {
    if (!schema::MatchesPrefix(name, prefix)) return;
    const bool live = subject.Latest(Showing::kLive) != nullptr;
    if (showing == Showing::kAll || live == (showing == Showing::kLive)) out.push_back(name);
  });
  std::ranges::sort(out);
  return out;
}

std::vector<UnservedRecord> State::UnreadableRecords() const {
  std::vector<UnservedRecord> out;
  unreadable_.ForEach([&](const std::string&, const auto& record) { out.push_back(*record); });
  std::ranges::sort(out, {}, &UnservedRecord::offset);
  return out;
}

}  // namespace kronika::registry
