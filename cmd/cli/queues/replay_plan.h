// ReplayPlan: which dead letters a replay takes, from which topic, and where it keeps its position.
// `kronika group replay` and the console share it, so either continues a replay of the other.
//
// Blocking, on one thread. Its arguments are GROUP, --topic, --offset, --since, --until, --from,
// --again and --accept-loss.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "client/share/dead_letter_replay.h"
#include "cmd/cli/client_arguments.h"

namespace kronika::cmd {

// Which of a group's letters are asked for. An empty list means all.
struct LetterChoice {
  std::vector<TopicChoice> topics;
  std::vector<NumberRange> offsets;
  NumberRange times{.first = INT64_MIN};

  bool Includes(const client::DeadLetter& letter) const;
};
// kInvalidArgument.
Result<LetterChoice> ReadLetterChoice(const Arguments& arguments);

struct ReplayPlan {
  // The caller adds dry_run, codec and patience.
  client::ReplayOptions options;
  // Why a replayed record may replace a newer value of its key. Empty: it cannot, or --accept-loss
  // allows it. Otherwise the caller must not replay.
  std::string loss;
};

// Is called for each chosen letter that is skipped, because the group does not read its topic.
using OnSkippedTopic = std::function<void(const std::string& topic)>;
// kNotFound: there is no dead-letter topic, or a chosen topic or partition does not exist.
Result<ReplayPlan> PlanReplay(const Arguments& arguments, const LetterChoice& choice,
                              client::Cluster& cluster, OnSkippedTopic on_skipped);

}  // namespace kronika::cmd
