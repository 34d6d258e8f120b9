#include "broker/controller/addition_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/planted.h"
#include "metadata/identity/additions.h"
#include "metadata/image/directory_claim.h"

namespace kronika::broker {
namespace {

using metadata::AddCommand;

// What asks to join as a broker that the cluster does not have.
struct Newcomer {
  BrokerId broker;
  Uuid directory;
  auto operator<=>(const Newcomer&) const = default;
};

std::set<Newcomer> AllNewcomers(const metadata::Image& image,
                                const std::vector<Witness>& witnesses) {
  std::set<Newcomer> out;
  for (const auto& witness : witnesses) {
    if (!witness.testimony) continue;
    for (const auto& join : witness.testimony->joins) {
      if (!image.FindBroker(join.broker)) out.insert({join.broker, join.directory});
    }
  }
  return out;
}

std::string CommandFor(const Newcomer& newcomer) {
  return fmt::format("`kronika broker add {} --uuid {} --admin HOST:PORT`", newcomer.broker.value,
                     newcomer.directory.ToString());
}

// The operator named a directory, which may start later.
std::optional<Objection> ToDirectory(const AdditionRequest& request,
                                     const std::set<Newcomer>& newcomers) {
  const Newcomer wanted{request.broker, request.directory};
  if (newcomers.contains(wanted)) return std::nullopt;
  const auto same_directory = std::ranges::find(newcomers, wanted.directory, &Newcomer::directory);
  if (same_directory != newcomers.end()) {
    return Objection{fmt::format("data directory {} is requesting to join as broker {}, not {}: {}",
                                 wanted.directory.ToString(), same_directory->broker.value,
                                 wanted.broker.value, CommandFor(*same_directory))};
  }
  const auto same_id = std::ranges::find(newcomers, wanted.broker, &Newcomer::broker);
  if (same_id == newcomers.end()) return std::nullopt;
  return Objection{
      fmt::format("data directory {} is not requesting to join as broker {}, but {} is: {}",
                  wanted.directory.ToString(), wanted.broker.value, same_id->directory.ToString(),
                  CommandFor(*same_id)),
      true};
}

// The broker is of the cluster already, and some other directory comes with its id.
std::optional<Objection> AsksAsAnother(AdditionRequest& request, const metadata::Broker& known,
                                       const metadata::Image& image,
                                       const std::vector<Witness>& witnesses) {
  if (request.directory.IsZero()) request.directory = known.directory;
  for (const auto& witness : witnesses) {
    if (!witness.testimony) continue;
    for (const auto& join : witness.testimony->joins) {
      if (join.broker != known.id || join.directory == known.directory) continue;
      return Objection{
          fmt::format(
              "data directory {} is requesting to join as broker {}, but {}; in that case use `{}`",
              join.directory.ToString(), known.id.value,
              metadata::CheckNewId(image, known.id).error().text,
              metadata::ReplaceWith(known.id, join.directory)),
          true};
    }
  }
  return std::nullopt;
}

// The directory is the new one of a broker that lost its disk: once it is another broker's, it
// could not take that one's place any more.
std::optional<Objection> AsksToReplace(const AdditionRequest& request, const metadata::Image& image,
                                       const std::vector<Witness>& witnesses) {
  for (const auto& witness : witnesses) {
    if (!witness.testimony) continue;
    for (const auto& join : witness.testimony->joins) {
      if (join.directory != request.directory || !image.FindBroker(join.broker)) continue;
      return Objection{fmt::format(
          "data directory {} is requesting to join as broker {}, not {}: {}",
          join.directory.ToString(), join.broker.value, request.broker.value, WayIn(join, image))};
    }
  }
  return std::nullopt;
}

std::optional<Objection> NobodyAsks(BrokerId broker, const std::set<Newcomer>& newcomers) {
  if (!newcomers.empty()) {
    return Objection{
        fmt::format(
            "there is no request to join as broker {}, but there is one from broker {}: `{}`",
            broker.value, newcomers.begin()->broker.value, AddCommand(newcomers.begin()->broker)),
        true};
  }
  return Objection{fmt::format("there is no request to join as broker {}: on the new broker's "
                               "machine run `{}`, start it, and repeat this command while it runs",
                               broker.value, metadata::FormatToAdd(broker)),
                   true};
}

}  // namespace

std::optional<Objection> ObjectionTo(AdditionRequest& request, const metadata::Image& image,
                                     const std::vector<Witness>& witnesses) {
  if (const auto* known = image.FindBroker(request.broker))
    return AsksAsAnother(request, *known, image, witnesses);
  const auto newcomers = AllNewcomers(image, witnesses);
  if (!request.directory.IsZero()) {
    if (auto replaces = AsksToReplace(request, image, witnesses)) return replaces;
    return ToDirectory(request, newcomers);
  }
  std::vector<Newcomer> asking;
  std::ranges::copy_if(newcomers, std::back_inserter(asking),
                       [&](const Newcomer& newcomer) { return newcomer.broker == request.broker; });
  if (asking.empty()) return NobodyAsks(request.broker, newcomers);
  if (asking.size() > 1 && !KRONIKA_PLANTED("any-of-two-let-in")) {
    return Objection{fmt::format("two data directories are requesting to join as broker {}, {} and "
                                 "{}: stop the wrong one, or specify the right one: {}",
                                 request.broker.value, asking[0].directory.ToString(),
                                 asking[1].directory.ToString(), CommandFor(asking[0])),
                     true};
  }
  request.directory = asking.front().directory;
  return std::nullopt;
}

}  // namespace kronika::broker
