// ReplayPlan: which dead letters a replay takes, from which topic, and where it keeps its position.
// `kronika group replay` and the console share it, so either continues a replay of the other.
//
// Blocking, on one thread.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "client/share/dead_letter_replay.h"
#include "client/topic_choice.h"

namespace kronika::client {

// The options that select letters. A replay commits them with its position, so they are a format.
inline constexpr std::string_view kSelectingOptions[] = {"--topic", "--offset", "--since",
                                                         "--until"};

// Which of a group's letters are asked for. An empty list means all.
struct LetterChoice {
  struct Range {
    std::int64_t first = INT64_MIN;
    std::int64_t last = INT64_MAX;
  };

  std::vector<TopicChoice> topics;
  std::vector<Range> offsets;
  Range times;
  std::set<std::string> words;  // each option that was added, joined with its value

  // `option` is one of kSelectingOptions. kInvalidArgument.
  Status Add(std::string_view option, std::string_view value);
  bool Includes(const DeadLetter& letter) const;
};

struct ReplayRequest {
  std::string group;
  std::optional<std::string> from = {};  // the dead-letter topic, in place of the group's own
  LetterChoice choice = {};
  bool again = false;
  bool accepts_loss = false;
};

struct ReplayPlan {
  // The caller adds dry_run, codec and patience.
  ReplayOptions options;
  // Why a replayed record may replace a newer value of its key. Empty: it cannot, or --accept-loss
  // allows it. Otherwise the caller must not replay.
  std::string loss;
};

// Is called for each chosen letter that is skipped, because the group does not read its topic.
using OnSkippedTopic = std::function<void(const std::string& topic)>;
// kNotFound: there is no dead-letter topic, or a chosen topic or partition does not exist.
Result<ReplayPlan> PlanReplay(const ReplayRequest& request, Cluster& cluster,
                              OnSkippedTopic on_skipped);

}  // namespace kronika::client
