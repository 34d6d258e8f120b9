// Matching and assigning; see consumer_jobs.h.
#include "broker/coordinator/group/consumer_jobs.h"

#include <re2/re2.h>

#include <algorithm>
#include <memory>
#include <tuple>

#include "base/crypto/siphash.h"
#include "base/text/re2_syntax.h"
#include "metadata/image/rights.h"

namespace kronika::broker {
namespace {

std::unique_ptr<const RE2> CompileTopicPattern(const std::string& pattern) {
  RE2::Options options(RE2::Quiet);
  // The bound also keeps the check of a new pattern short, which runs on the loop.
  options.set_max_mem(1 << 20);
  options.set_never_capture(true);
  const std::string text = ToRe2Syntax(pattern);
  auto out = std::make_unique<const RE2>(text, options);
  const bool ascii = std::ranges::all_of(text, [](unsigned char c) { return c < 0x80; });
  if (out->error_code() != RE2::ErrorPatternTooLarge || !ascii) return out;
  // Topic names are ASCII, and a class such as \p{L} is far smaller in Latin-1 than in UTF-8.
  options.set_encoding(RE2::Options::EncodingLatin1);
  auto narrow = std::make_unique<const RE2>(text, options);
  return narrow->ok() ? std::move(narrow) : std::move(out);
}

bool AllMayDescribe(const PatternSubscribers& subscribers, std::string_view topic,
                    const metadata::Image& image) {
  return std::ranges::all_of(subscribers.callers, [&](const metadata::Caller& caller) {
    return IsAllowed(image, caller, metadata::Operation::kDescribe,
                     {metadata::ResourceType::kTopic, topic});
  });
}

bool MayGainTopics(const PatternSubscribers& subscribers, const metadata::Image& image) {
  return subscribers.all_known || image.rights != metadata::RightsMode::kEnforce;
}

MatchedTopics MatchAll(const std::string& pattern, const PatternSubscribers& subscribers,
                       const MatchedTopics& earlier, const metadata::Image& image) {
  MatchedTopics out{.metadata_index = image.applied};
  const auto add = [&](const std::string& name) {
    if (AllMayDescribe(subscribers, name, image)) out.topics.insert(name);
  };
  if (!MayGainTopics(subscribers, image)) {
    std::ranges::for_each(earlier.topics, add);
    return out;
  }
  const auto expression = CompileTopicPattern(pattern);
  image.topic_names.ForEach([&](const std::string& name, const Uuid&) {
    if (RE2::FullMatch(name, *expression)) add(name);
  });
  return out;
}

void MatchChanged(const std::string& pattern, const PatternSubscribers& subscribers,
                  const MatchJob& job, MatchedTopics& matched) {
  const metadata::Image& image = *job.image;
  matched.metadata_index = image.applied;
  const auto expression = CompileTopicPattern(pattern);
  for (const auto& changes : job.changes) {
    for (const auto& name : changes->names) {
      if (!image.topic_names.Find(name)) {
        matched.topics.erase(name);
      } else if (MayGainTopics(subscribers, image) && RE2::FullMatch(name, *expression) &&
                 AllMayDescribe(subscribers, name, image)) {
        matched.topics.insert(name);
      }
    }
  }
}

}  // namespace

std::optional<std::string> PatternFault(const std::string& pattern) {
  const auto expression = CompileTopicPattern(pattern);
  if (expression->ok()) return std::nullopt;
  // What follows the colon repeats the pattern.
  return expression->error().substr(0, expression->error().find(':'));
}

std::int64_t TopicsHash(const std::set<std::string_view>& names, const metadata::Image& image) {
  std::uint64_t out = 0;
  for (const auto name : names) {
    if (const auto topic = image.FindTopic(name))
      out +=
          SipHash128({.first = topic->partitions.size()}, std::as_bytes(std::span(topic->id.bytes)))
              .low;
  }
  return static_cast<std::int64_t>(out);
}

void MatchJob::Run() {
  for (const auto& [pattern, its_subscribers] : subscribers) {
    MatchedTopics& matched = matches[pattern];
    if (changes.empty()) {
      matched = MatchAll(pattern, its_subscribers, matched, *image);
    } else {
      MatchChanged(pattern, its_subscribers, *this, matched);
    }
  }
}

void AssignJob::Run() {
  std::ranges::sort(members, {}, [](const Member& member) {
    return std::tie(member.heartbeat_in_ms, member.id);
  });
  AssignorInput input;
  for (Member& member : members) {
    AssignorMember to{.id = member.id,
                      .instance = member.details->instance,
                      .previous = std::move(member.target)};
    const auto subscribe = [&](const std::string& name) {
      const auto topic = image->FindTopic(name);
      if (!topic) return;
      to.topics.insert(topic->id);
      input.partition_counts[topic->id] = static_cast<std::int32_t>(topic->partitions.size());
    };
    std::ranges::for_each(member.details->topics, subscribe);
    std::ranges::for_each(matches[member.details->pattern].topics, subscribe);
    input.members.push_back(std::move(to));
  }
  auto targets = assignor == kRangeAssignor   ? AssignRange(input)
                 : assignor == kShareAssignor ? AssignShared(input)
                                              : AssignUniform(input);
  for (std::size_t i = 0; i < members.size(); ++i) members[i].target = std::move(targets[i]);
}

}  // namespace kronika::broker
