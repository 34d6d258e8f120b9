// The comparisons; see directory_claim.h.
#include "metadata/image/directory_claim.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "metadata/image/losses.h"

namespace kronika::metadata {
namespace {

constexpr std::string_view kOneIdTwice = ". Check whether two brokers have the same node_id.";

std::unexpected<Error> RefusedDirectory(BrokerId broker, bool alive, const std::string& finding,
                                        std::string advice) {
  if (alive) {
    advice = fmt::format(
        ". Broker {0} is already running, so it does not need to be replaced: check 'node_id: {0}' "
        "in this broker's configuration file",
        broker.value);
  }
  return Fail(ErrorCode::kFenced, finding + advice, "data directory");
}

bool Differ(std::uint64_t known, std::uint64_t claimed) {
  return known != 0 && claimed != 0 && known != claimed;
}

}  // namespace

DirectoryClaim ClaimOf(const BrokerRegistered& registration) {
  return {.broker = registration.broker,
          .directory = registration.directory,
          .format_nonce = registration.format_nonce,
          .boot_epoch = registration.boot_epoch,
          .process_nonce = registration.process_nonce,
          .lives = registration.lives};
}

std::string ReplaceCommand(BrokerId broker) {
  return fmt::format("kronika format --config FILE --from FOUNDING --replace {}", broker.value);
}

std::string FormatToAdd(BrokerId broker) {
  return fmt::format("kronika format --config FILE --from FOUNDING --add {}", broker.value);
}

std::string AddCommand(BrokerId broker) {
  return fmt::format("kronika broker add {} --admin HOST:PORT", broker.value);
}

std::string ReplaceWith(BrokerId broker, const Uuid& directory) {
  return fmt::format("kronika broker replace {} --uuid {} --admin HOST:PORT", broker.value,
                     directory.ToString());
}

std::string ReplaceAdvice(BrokerId broker) {
  return fmt::format(
      ". If another process runs from a copy of this data directory, stop it; if a newer copy "
      "exists, restore that. Otherwise, if the other brokers are serving, move the directory aside "
      "and replace the broker with `{}`",
      ReplaceCommand(broker));
}

std::string MissingPart(std::string_view what, BrokerId broker) {
  return fmt::format(
      "{}, but broker {} had data there. Check for a disk that is not mounted (see /etc/fstab) or "
      "a deleted directory, mount or restore it, and start again; nothing was created in its "
      "place. If it is permanently lost, empty the whole data directory and replace the broker "
      "with `{}`",
      what, broker.value, ReplaceCommand(broker));
}

std::string DecommissionedText(BrokerId broker) {
  return fmt::format("broker {} was decommissioned: switch it off. Its id is not used again",
                     broker.value);
}

std::string OthersDirectoryText(const Uuid& directory, BrokerId owner, std::string_view format) {
  return fmt::format(
      "directory {} belongs to broker {}, and cannot be used for another broker. Run `{}` on an "
      "empty directory, and specify the new directory's UUID",
      directory.ToString(), owner.value, format);
}

bool IsReplaced(const Broker& known, const DirectoryClaim& claim) {
  return known.directory != claim.directory && claim.metadata_end != Index{};
}

Status CheckClaim(const Broker& known, const DirectoryClaim& claim, bool alive) {
  const auto id = claim.broker.value;
  const auto refused = std::bind_front(&RefusedDirectory, claim.broker, alive);
  if (known.state == BrokerState::kGone) return refused(DecommissionedText(claim.broker), "");
  if (IsReplaced(known, claim)) {
    return refused(
        fmt::format("broker {} now uses data directory {}, and {} is one of its former directories",
                    id, known.directory.ToString(), claim.directory.ToString()),
        fmt::format("{} Start it from the newer one. If that is lost, move this one aside and "
                    "bring the broker back with `{}`",
                    kOneIdTwice, ReplaceCommand(claim.broker)));
  }
  if (known.directory != claim.directory) {
    return refused(
        fmt::format("broker {} is registered with data directory {}, not {}", id,
                    known.directory.ToString(), claim.directory.ToString()),
        fmt::format(
            "{} If its disk is lost, and this directory was formatted with --replace, run: {}",
            kOneIdTwice, ReplaceWith(claim.broker, claim.directory)));
  }
  const std::string advice = ReplaceAdvice(claim.broker);
  if (Differ(known.format_nonce, claim.format_nonce)) {
    return refused(fmt::format("broker {} lost data that it had acknowledged: its directory was "
                               "formatted again under UUID {}",
                               id, claim.directory.ToString()),
                   advice);
  }
  if (claim.boot_epoch < known.boot_epoch) {
    return refused(fmt::format("broker {} reports boot epoch (start count) {}, but had already "
                               "reached {}: its directory was rolled back or copied",
                               id, claim.boot_epoch, known.boot_epoch),
                   advice);
  }
  if (claim.boot_epoch == known.boot_epoch && Differ(known.process_nonce, claim.process_nonce)) {
    return refused(fmt::format("another process already ran as broker {} at boot epoch (start "
                               "count) {}: its directory was rolled back or copied",
                               id, claim.boot_epoch),
                   advice);
  }
  return {};
}

Status CheckLives(const Broker& known, const DirectoryClaim& claim, bool alive) {
  KRONIKA_TRY(CheckClaim(known, claim, alive));
  const auto refused = [&](const std::string& finding) {
    return RefusedDirectory(claim.broker, alive, finding, ReplaceAdvice(claim.broker));
  };
  // A registered broker had a journal, and a journal only grows.
  const bool emptied = std::ranges::any_of(claim.lives, [&](const raft::Life& later) {
    return later.boot_epoch >= known.boot_epoch && later.journal_end == 0;
  });
  if (known.registered && emptied) {
    return refused(
        fmt::format("broker {} started without the journal (write-ahead log) that it had at boot "
                    "epoch {}: it was deleted, or is on a disk that is not mounted",
                    claim.broker.value, known.boot_epoch));
  }
  const auto life = std::ranges::find(claim.lives, known.boot_epoch, &raft::Life::boot_epoch);
  if (life == claim.lives.end() || !Differ(life->process_nonce, known.process_nonce)) return {};
  return refused(
      fmt::format("broker {} reports boot epoch (start count) {}, but another process ran as this "
                  "broker at boot epoch {}: its directory was rolled back or copied",
                  claim.broker.value, claim.boot_epoch, known.boot_epoch));
}

bool IsRegistered(const Image& image, const BrokerRegistered& run) {
  const Broker* known = image.FindBroker(run.broker);
  return known != nullptr && known->registered && known->directory == run.directory &&
         known->boot_epoch == run.boot_epoch;
}

bool PlacedIn(const Image& image, raft::ReplicaId replica, Uuid directory) {
  const Broker* broker = image.FindBroker(replica.broker);
  if (!broker || !replica.valid()) return false;
  return broker->directory == directory && replica.incarnation.value > broker->replaced_at.value;
}

raft::ReplicaId MetadataReplicaFor(const Image& image, BrokerId broker, Uuid directory) {
  const Broker* known = image.FindBroker(broker);
  const raft::ReplicaId replica = image.metadata_group.ReplicaOf(broker);
  if (!known || known->directory != directory || !replica.valid()) return {};
  if (replica.incarnation == Incarnation{}) return {};
  if (IsLost(*known, replica)) return {};
  return replica;
}

}  // namespace kronika::metadata
