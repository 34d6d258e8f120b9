// See mirror_lookup.h.
#include "metadata/image/mirror_lookup.h"

#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "base/text/re2_syntax.h"

namespace kronika::metadata {
namespace {

using NamePatterns = std::vector<std::shared_ptr<const RE2>>;

Result<NamePatterns> CompileNamePatterns(const std::vector<std::string>& texts) {
  NamePatterns out;
  for (const std::string& text : texts) {
    out.push_back(std::make_shared<const RE2>(ToRe2Syntax(text), RE2::Quiet));
    if (out.back()->ok()) continue;
    return Fail(ErrorCode::kInvalidArgument,
                "'" + text + "' is not a valid regular expression: " + out.back()->error());
  }
  return out;
}

bool MatchesAnyPattern(const NamePatterns& patterns, std::string_view name) {
  return std::ranges::any_of(patterns, [name](const auto& pattern) {
    return RE2::FullMatch(re2::StringPiece(name.data(), name.size()), *pattern);
  });
}

}  // namespace

const MirrorLink* FindMirrorLink(const Image& image, std::string_view name) {
  const MirrorLink* found = nullptr;
  image.mirror_links.ForEach([&](const Uuid&, const auto& link) {
    if (link->name == name) found = link.get();
  });
  return found;
}

const MirrorLink* FindMirrorLink(const Image& image, const Uuid& id) {
  const auto* link = image.mirror_links.Find(id);
  return link ? link->get() : nullptr;
}

std::vector<TopicPtr> TopicsOfLink(const Image& image, const Uuid& link) {
  std::vector<TopicPtr> out;
  image.mirrored_topics.ForEach([&](const Uuid& id, const Uuid& owner) {
    if (owner != link) return;
    if (TopicPtr topic = image.FindTopic(id)) out.push_back(std::move(topic));
  });
  std::ranges::sort(out, {}, &Topic::name);
  return out;
}

std::uint32_t NextMirrorPeriod(const Image& image, const Topic& topic) {
  constexpr std::uint32_t kPeriodsPerGeneration = 1000;
  const std::uint32_t skipped = (image.generation.value - 1) * kPeriodsPerGeneration;
  return std::max(topic.mirror ? topic.mirror->period : 0, skipped) + 1;
}

bool LinkOwns(const Image& image, const Uuid& link, const Acl& acl) {
  const Uuid* owner = image.mirrored_acls.Find(acl);
  return owner != nullptr && *owner == link;
}

bool LinkOwns(const Image& image, const Uuid& link, const QuotaKey& quota) {
  const Uuid* owner = image.mirrored_quotas.Find(quota);
  return owner != nullptr && *owner == link;
}

const MirrorLink* FindLinkThatAwaits(const Image& image, const std::string& name) {
  if (image.mirror_links.empty()) return nullptr;
  // As `kronika mirror reverse` names it. No character of a topic's name follows '~'.
  constexpr std::size_t kPrefixMax = 235;
  constexpr std::size_t kSuffixSize = 8;
  const std::string prefix = name.substr(0, kPrefixMax) + ".tail-";
  const auto* last = image.topic_names.Floor(prefix + "~");
  const auto has_prefix = [&] { return last != nullptr && last->first.starts_with(prefix); };
  while (has_prefix() && last->first.size() != prefix.size() + kSuffixSize) {
    std::string before = last->first;
    --before.back();
    last = image.topic_names.Floor(before + "~");
  }
  if (!has_prefix()) return nullptr;
  const MirrorLink* found = nullptr;
  image.mirror_links.ForEach([&](const Uuid&, const auto& link) {
    if (link->state == LinkState::kEnded || std::ranges::binary_search(link->ended_topics, name))
      return;
    const auto selects = CompileMirrorFilter(link->topics);
    if (selects && (*selects)(name)) found = link.get();
  });
  return found;
}

std::vector<ProducerIdRange> OwnProducerIds(const Image& image) {
  std::vector<ProducerIdRange> out;
  std::int64_t first = 0;
  for (const ProducerIdRange& skipped : image.skipped_producer_ids) {
    if (skipped.first >= skipped.end) continue;  // see link_events.h
    if (first < skipped.first) out.push_back({.first = first, .end = skipped.first});
    first = skipped.end;
  }
  if (first < image.next_producer_id)
    out.push_back({.first = first, .end = image.next_producer_id});
  return out;
}

std::vector<ProducerIdRange> OwnProducerIdsBelow(const Image& image, std::int64_t end) {
  std::vector<ProducerIdRange> out = OwnProducerIds(image);
  std::erase_if(out, [end](const ProducerIdRange& range) { return range.first >= end; });
  if (!out.empty()) out.back().end = std::min(out.back().end, end);
  return out;
}

Result<MirrorMatcher> CompileMirrorFilter(const MirrorFilter& filter) {
  KRONIKA_ASSIGN(const auto include, CompileNamePatterns(filter.include));
  KRONIKA_ASSIGN(const auto exclude, CompileNamePatterns(filter.exclude));
  return MirrorMatcher([include, exclude](std::string_view name) {
    return (include.empty() || MatchesAnyPattern(include, name)) &&
           !MatchesAnyPattern(exclude, name);
  });
}

std::string_view NameOf(LinkState state) {
  return std::array{"active", "paused", "ended"}.at(std::to_underlying(state));
}

std::string_view NameOf(MirrorState state) {
  return std::array{"mirroring", "promoted", "failed_over"}.at(std::to_underlying(state));
}

}  // namespace kronika::metadata
