#include "broker/controller/replacement_check.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/planted.h"
#include "base/text/name_list.h"
#include "metadata/configs/protection.h"
#include "metadata/controller/hidden_topics.h"
#include "metadata/identity/additions.h"
#include "metadata/image/directory_claim.h"

namespace kronika::broker {
namespace {

constexpr std::int64_t kSilentMs = 2000;

std::string Command(BrokerId broker, const Uuid& directory) {
  return "`" + metadata::ReplaceWith(broker, directory) + "`";
}

std::optional<Objection> Unheard(const std::vector<Witness>& witnesses) {
  for (const auto& witness : witnesses) {
    if (witness.testimony) continue;
    return Objection{
        fmt::format("broker {} is connected but did not report which brokers it can reach: {}",
                    witness.broker.value, witness.testimony.error().text),
        true};
  }
  return std::nullopt;
}

std::vector<JoinRequest> AllJoins(const std::vector<Witness>& witnesses) {
  std::vector<JoinRequest> out;
  for (const auto& witness : witnesses) {
    if (witness.testimony) std::ranges::copy(witness.testimony->joins, std::back_inserter(out));
  }
  return out;
}

// The directory was formatted for another broker: the number was mistyped.
std::optional<Objection> AsksToBeAnother(const ReplacementRequest& request,
                                         const metadata::Image& image,
                                         const std::vector<JoinRequest>& joins) {
  for (const auto& join : joins) {
    if (join.directory != request.directory || join.broker == request.broker || !join.may_join())
      continue;
    return Objection{fmt::format("data directory {} is requesting to join as broker {}, not {}: {}",
                                 join.directory.ToString(), join.broker.value, request.broker.value,
                                 WayIn(join, image))};
  }
  return std::nullopt;
}

std::optional<Objection> Alive(const ReplacementRequest& request,
                               const std::vector<Witness>& witnesses) {
  for (const auto& witness : witnesses) {
    const std::int64_t heard = witness.testimony->heard_ms;
    if (heard < 0 || heard >= kSilentMs || KRONIKA_PLANTED("living-broker-replaced")) continue;
    return Objection{fmt::format("broker {} is alive: broker {} heard from it {} ms ago. Check the "
                                 "broker id, or stop the broker before you replace it",
                                 request.broker.value, witness.broker.value, heard),
                     true};
  }
  return std::nullopt;
}

// `given_up`: the directory that the broker has and is to lose. It asked to join once, too.
std::optional<Objection> DoesNotAsk(const ReplacementRequest& request, const Uuid& given_up,
                                    const std::vector<JoinRequest>& joins) {
  const JoinRequest wanted{request.broker, request.directory};
  if (std::ranges::find(joins, wanted) != joins.end()) return std::nullopt;
  for (const auto& join : joins) {
    if (join.broker != request.broker || join.directory == given_up || !join.may_join()) continue;
    return Objection{
        fmt::format("data directory {} is not requesting to join as broker {}, but {} is: {}",
                    request.directory.ToString(), join.broker.value, join.directory.ToString(),
                    Command(join.broker, join.directory)),
        true};
  }
  return Objection{fmt::format("data directory {} is not requesting to join as broker {}: format "
                               "it with `{}`, start it, and repeat this command while it runs",
                               request.directory.ToString(), request.broker.value,
                               metadata::ReplaceCommand(request.broker)),
                   true};
}

// It was formatted without --replace, which gives the UUID of the founding again.
std::optional<Objection> CannotJoin(const ReplacementRequest& request,
                                    const std::vector<JoinRequest>& joins) {
  const JoinRequest stale{request.broker, request.directory, true};
  if (std::ranges::find(joins, stale) == joins.end()) return std::nullopt;
  return Objection{
      fmt::format("data directory {} previously belonged to broker {}, and was formatted again "
                  "without --replace or is a stale copy: empty it, format it with `{}`, start it, "
                  "and repeat this command with the new UUID",
                  request.directory.ToString(), request.broker.value,
                  metadata::ReplaceCommand(request.broker))};
}

// The old disk was found again. `current`: the directory that took its place.
std::optional<Objection> IsTheOldOne(const ReplacementRequest& request, const Uuid& current,
                                     const std::vector<JoinRequest>& joins) {
  const JoinRequest replaced{
      .broker = request.broker, .directory = request.directory, .replaced = true};
  if (request.directory == current || std::ranges::find(joins, replaced) == joins.end())
    return std::nullopt;
  return Objection{
      fmt::format("data directory {} of broker {} has been replaced by {}: start the broker from "
                  "the newer one. If that is lost, move the old one aside, format an empty one "
                  "with `{}`, start it, and repeat this command with the new UUID",
                  request.directory.ToString(), request.broker.value, current.ToString(),
                  metadata::ReplaceCommand(request.broker))};
}

struct Losses {
  std::vector<std::string> partitions;
  std::set<std::string> protected_topics;
  std::set<BrokerId> away;  // brokers whose return would save some
  bool only_copies = true;
};

Losses LossesOf(const ReplacementRequest& request, const metadata::Image& image,
                const std::vector<Witness>& witnesses) {
  std::set<GroupId> safe;
  std::set<BrokerId> live;
  for (const auto& witness : witnesses) {
    live.insert(witness.broker);
    safe.insert(witness.testimony->led_without.begin(), witness.testimony->led_without.end());
  }
  Losses out;
  image.groups.ForEach([&](GroupId id, const metadata::GroupPlace&) {
    const auto place = image.FindGroup(id);
    const metadata::GroupMembers& members = place.partition->members;
    if (!members.ReplicaOf(request.broker).valid() || safe.contains(id)) return;
    const bool only_copy = members.voters.size() == 1;
    out.partitions.push_back(metadata::PartitionLabel(*place.topic, *place.partition) +
                             (only_copy ? " (the only copy)" : ""));
    if (metadata::IsProtected(*place.topic)) out.protected_topics.insert(place.topic->name);
    if (only_copy) return;
    out.only_copies = false;
    for (const auto& voter : members.voters) {
      if (voter.broker != request.broker && !live.contains(voter.broker))
        out.away.insert(voter.broker);
    }
  });
  return out;
}

std::optional<Objection> Loses(const ReplacementRequest& request, const metadata::Image& image,
                               const std::vector<Witness>& witnesses) {
  const bool metadata_safe = std::ranges::any_of(witnesses, [](const Witness& witness) {
    return std::ranges::find(witness.testimony->led_without, kMetadataGroup) !=
           witness.testimony->led_without.end();
  });
  if (!metadata_safe) {
    return Objection{fmt::format("the metadata quorum has no majority without broker {}: start the "
                                 "other offline brokers first",
                                 request.broker.value),
                     true};
  }
  Losses losses = LossesOf(request, image, witnesses);
  const std::size_t count = losses.partitions.size();
  if (count <= request.losses_accepted) return std::nullopt;
  std::vector<std::int32_t> away;
  for (const BrokerId broker : losses.away) away.push_back(broker.value);
  const std::string of_protected =
      FirstNames(std::vector(losses.protected_topics.begin(), losses.protected_topics.end()));
  return Objection{
      fmt::format("without broker {}'s old data directory, {} of its partitions ha{} no majority: "
                  "{}. {}{}To accept the permanent loss of their data, use --accept-loss {}",
                  request.broker.value, count, count == 1 ? "s" : "ve",
                  FirstNames(std::move(losses.partitions)),
                  of_protected.empty() ? "" : "Protected topics among them: " + of_protected + ". ",
                  away.empty() ? ""
                               : fmt::format("Start the offline brokers first: broker {}. ",
                                             fmt::join(away, ", ")),
                  count),
      !losses.only_copies};
}

}  // namespace

std::string WayIn(const JoinRequest& join, const metadata::Image& image) {
  const metadata::Broker* known = image.FindBroker(join.broker);
  if (!known) return "`" + metadata::AddCommand(join.broker) + "`";
  if (known->state == metadata::BrokerState::kGone)
    return metadata::DecommissionedText(join.broker);
  return Command(join.broker, join.directory);
}

std::optional<Objection> ObjectionTo(const ReplacementRequest& request,
                                     const metadata::Image& image,
                                     const std::vector<Witness>& witnesses) {
  const metadata::Broker* known = image.FindBroker(request.broker);
  if (known && known->state == metadata::BrokerState::kGone)
    return Objection{metadata::DecommissionedText(request.broker)};
  const std::vector<JoinRequest> joins = AllJoins(witnesses);
  if (auto never = CannotJoin(request, joins)) return never;
  if (auto old = IsTheOldOne(request, known ? known->directory : Uuid{}, joins)) return old;
  if (known && known->directory == request.directory) return std::nullopt;  // said twice
  if (auto unheard = Unheard(witnesses)) return unheard;
  if (auto another = AsksToBeAnother(request, image, joins)) return another;
  if (auto alive = Alive(request, witnesses)) return alive;
  if (auto silent = DoesNotAsk(request, known ? known->directory : Uuid{}, joins)) return silent;
  return Loses(request, image, witnesses);
}

}  // namespace kronika::broker
