// The comparisons; see directory_claim.h.
#include "metadata/image/directory_claim.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "metadata/image/losses.h"

namespace kronika::metadata {
namespace {

constexpr std::string_view kOneIdTwice = ". Two brokers with one id?";

std::unexpected<Error> RefusedDirectory(BrokerId broker, bool alive, const std::string& finding,
                                        std::string advice) {
  if (alive) {
    advice = fmt::format(
        ". Broker {0} itself is alive, so nothing is to be replaced: is 'node_id: {0}' right in "
        "the node file of this one?",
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
      ". If another process runs from a copy of it, end that; if there is a newer state of it, put "
      "that back. If not, and the other brokers serve, move it aside and bring the broker back "
      "with `{}`",
      ReplaceCommand(broker));
}

std::string MissingPart(std::string_view what, BrokerId broker) {
  return fmt::format(
      "{}, and broker {} had data there: a disk that is not mounted (look at /etc/fstab), or a "
      "folder that was removed? Mount it or put it back, and start again; nothing was made in its "
      "place. If it is gone for good, empty the whole directory and bring the broker back with "
      "`{}`",
      what, broker.value, ReplaceCommand(broker));
}

std::string DecommissionedText(BrokerId broker) {
  return fmt::format("broker {} was decommissioned: switch it off. Its id is not used again",
                     broker.value);
}

std::string OthersDirectoryText(const Uuid& directory, BrokerId owner, std::string_view format) {
  return fmt::format(
      "directory {} is broker {}'s, and is not used for another one. Name the one that `{}` makes "
      "of an empty directory",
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
        fmt::format("broker {} has data directory {} now, and {} is one that it had before", id,
                    known.directory.ToString(), claim.directory.ToString()),
        fmt::format("{} Start it from the newer one. If that is lost, move this one aside and "
                    "bring the broker back with `{}`",
                    kOneIdTwice, ReplaceCommand(claim.broker)));
  }
  if (known.directory != claim.directory) {
    return refused(
        fmt::format("broker {} is known with data directory {}, not {}", id,
                    known.directory.ToString(), claim.directory.ToString()),
        fmt::format("{} If its disk is gone, and this one was formatted with --replace: {}",
                    kOneIdTwice, ReplaceWith(claim.broker, claim.directory)));
  }
  const std::string advice = ReplaceAdvice(claim.broker);
  if (Differ(known.format_nonce, claim.format_nonce)) {
    return refused(
        fmt::format(
            "broker {} lost what it had promised: its directory was formatted again under UUID {}",
            id, claim.directory.ToString()),
        advice);
  }
  if (claim.boot_epoch < known.boot_epoch) {
    return refused(
        fmt::format(
            "broker {} comes with boot epoch {} after {}: its directory was rolled back or copied",
            id, claim.boot_epoch, known.boot_epoch),
        advice);
  }
  if (claim.boot_epoch == known.boot_epoch && Differ(known.process_nonce, claim.process_nonce)) {
    return refused(fmt::format("another process was broker {} at boot epoch {}: its directory was "
                               "rolled back or copied",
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
    return refused(fmt::format(
        "broker {} comes without the journal that it had at boot epoch {}: removed, or on a disk "
        "that is not mounted",
        claim.broker.value, known.boot_epoch));
  }
  const auto life = std::ranges::find(claim.lives, known.boot_epoch, &raft::Life::boot_epoch);
  if (life == claim.lives.end() || !Differ(life->process_nonce, known.process_nonce)) return {};
  return refused(fmt::format(
      "broker {} comes with boot epoch {} and was another process at boot epoch {}: its "
      "directory was rolled back or copied",
      claim.broker.value, claim.boot_epoch, known.boot_epoch));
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
