#include "metadata/identity/founding_advice.h"

#include <fmt/format.h>

#include <algorithm>

namespace kronika::metadata {
namespace {

std::vector<FoundingVoter> AllOf(const FoundingText& text) {
  std::vector<FoundingVoter> out = text.voters;
  out.insert(out.end(), text.others.begin(), text.others.end());
  return out;
}

std::string OtherMachines(const FoundingText& text) {
  const auto brokers = AllOf(text);
  const bool mixed = std::ranges::any_of(
      brokers, [](const FoundingVoter& broker) { return !broker.peer.loopback(); });
  for (const auto& broker : brokers) {
    if (!mixed || !broker.peer.loopback()) continue;
    return fmt::format(
        "brokers on other machines cannot reach broker {} at {}: use its host name or network "
        "address instead",
        broker.broker.value, broker.peer.Describe());
  }
  return {};
}

}  // namespace

std::string AdviceOnTwo() {
  return "with two brokers, losing one disk loses the quorum: writes stop until you run `kronika "
         "cluster recover`, which may lose records. Three brokers tolerate the loss of one";
}

std::string AdviceOnOne() {
  return "with one broker, every record is on a single disk and is lost if that disk fails. Three "
         "brokers tolerate the loss of one";
}

std::vector<std::string> AdviceOn(const FoundingText& text) {
  std::vector<std::string> out;
  const std::size_t voters = text.voters.size();
  if (voters == 2) {
    out.push_back(AdviceOnTwo());
  } else if (voters % 2 == 0) {
    out.push_back(
        fmt::format("a metadata quorum of {} brokers tolerates the loss of {}, the same as one of "
                    "{}: an odd number of brokers is recommended",
                    voters, voters / 2 - 1, voters - 1));
  }
  for (const auto& other : text.others) {
    out.push_back(
        fmt::format("broker {} is not among the first {}, so it replicates the metadata without "
                    "voting in its quorum; it hosts partitions like any other broker",
                    other.broker.value, kMetadataVotersMax));
  }
  if (auto unreachable = OtherMachines(text); !unreachable.empty())
    out.push_back(std::move(unreachable));
  return out;
}

Status CheckReachable(const FoundingText& text, const PeerAddresses& node, bool moves) {
  const auto brokers = AllOf(text);
  const auto self = std::ranges::find(brokers, node.broker, &FoundingVoter::broker);
  if (self == brokers.end()) return {};  // told by whoever needs its line
  const auto id = node.broker.value;
  if (node.listens.loopback() && !self->peer.loopback()) {
    return Fail(
        ErrorCode::kInvalidArgument,
        fmt::format("other brokers connect to broker {} at {}, but it listens on {}, which only "
                    "this machine can reach: set 'peer_listener: {}' and either 'peer_tls: "
                    "require' or 'allow_insecure: true'",
                    id, self->peer.Describe(), node.listens.Describe(), self->peer.Describe()),
        "node configuration file");
  }
  if (moves || node.advertised.port == self->peer.port) return {};
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("other brokers connect to broker {} at {}, but its configured address is "
                          "{}: change peer_listener or its own entry in cluster_peers, or "
                          "bootstrap the cluster with the right address",
                          id, self->peer.Describe(), node.advertised.Describe()),
              "node configuration file");
}

Result<FoundingText> FoundingTextOf(const Image& image) {
  FoundingText out{.cluster = image.cluster, .voters = {}, .others = {}};
  out.access.rights = image.rights;
  const auto& voters = image.metadata_group.voters;
  image.brokers.ForEach([&](BrokerId id, const Broker& broker) {
    if (broker.state == BrokerState::kGone || broker.peer.host.empty())
      return out.used.push_back(id);
    const bool votes = std::ranges::find(voters, id, &raft::ReplicaId::broker) != voters.end();
    (votes ? out.voters : out.others)
        .push_back({.broker = id, .peer = broker.peer, .directory = broker.directory});
  });
  if (image.cluster.IsZero() || out.voters.empty())
    return Fail(
        ErrorCode::kUnavailable,
        "this broker has not received the cluster metadata yet; retry, or use another broker");
  return out;
}

}  // namespace kronika::metadata
