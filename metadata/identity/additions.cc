// The comparisons and their words; see additions.h.
#include "metadata/identity/additions.h"

#include <fmt/format.h>

#include <algorithm>

#include "metadata/controller/refuse.h"
#include "metadata/image/directory_claim.h"

namespace kronika::metadata {
namespace {

// `last`: the highest that was ever used.
std::string WithNewId(BrokerId last) {
  return fmt::format("Broker ids cannot be reused; give a new broker an unused id: `{}`",
                     FormatToAdd({last.value + 1}));
}

std::string WithNewId(const Image& image) {
  BrokerId last{0};
  image.brokers.ForEach([&](BrokerId id, const Broker&) { last = std::max(last, id); });
  return WithNewId(last);
}

std::string IsThere(BrokerId broker, const Uuid& directory, const std::string& new_id) {
  return fmt::format(
      "broker {} already exists, with data directory {}. {}. If the existing broker lost its disk, "
      "run `{}`",
      broker.value, directory.ToString(), new_id, ReplaceCommand(broker));
}

}  // namespace

std::string CommandThatLetsIn(const Identity& identity) {
  // The founding text names every broker that can be replaced, and no new one.
  if (std::ranges::find(identity.contacts, identity.broker, &FoundingBroker::broker) ==
      identity.contacts.end())
    return AddCommand(identity.broker);
  return ReplaceWith(identity.broker, identity.directory);
}

Status CheckNewId(const Image& image, BrokerId broker) {
  const Broker* known = image.FindBroker(broker);
  if (!known) return {};
  if (known->state == BrokerState::kGone) {
    return Refused(fmt::format("broker {} was decommissioned. {}", broker.value, WithNewId(image)));
  }
  return Refused(IsThere(broker, known->directory, WithNewId(image)));
}

Status CheckNewcomer(const FoundingText& text, BrokerId broker, const HostPort& told) {
  std::vector<FoundingVoter> others = text.voters;
  others.insert(others.end(), text.others.begin(), text.others.end());
  BrokerId last = text.used.empty() ? BrokerId{0} : std::ranges::max(text.used);
  for (const auto& other : others) last = std::max(last, other.broker);
  const auto taken = std::ranges::find(others, broker, &FoundingVoter::broker);
  if (taken != others.end()) return Refused(IsThere(broker, taken->directory, WithNewId(last)));
  if (std::ranges::find(text.used, broker) != text.used.end()) {
    return Refused(fmt::format("broker {} was already added to this cluster in the past. {}",
                               broker.value, WithNewId(last)));
  }
  const auto there = std::ranges::find(others, told, &FoundingVoter::peer);
  if (there != others.end()) {
    return Refused(
        fmt::format("broker {} already uses the address {}: change peer_listener, or the entry of "
                    "broker {} in cluster_peers",
                    there->broker.value, told.Describe(), broker.value));
  }
  const bool all_here =
      std::ranges::all_of(others, [](const FoundingVoter& other) { return other.peer.loopback(); });
  if (all_here || !told.loopback()) return {};
  return Refused(
      fmt::format("brokers on other machines cannot reach broker {0} at {1}: set 'peer_listener: "
                  "0.0.0.0:{2}' and either 'peer_tls: require' or 'allow_insecure: true', or add "
                  "{0}@HOST:PORT to cluster_peers",
                  broker.value, told.Describe(), told.port));
}

Status CheckAddition(const ControllerView& view, BrokerId broker) {
  const Broker* known = view.image.FindBroker(broker);
  const bool is_there = known && known->state != BrokerState::kGone;
  return is_there ? Status() : CheckNewId(view.image, broker);
}

Result<Records> AddBroker(const ControllerView& view, BrokerId broker, const Uuid& directory) {
  KRONIKA_TRY(CheckAddition(view, broker));
  const Broker* known = view.image.FindBroker(broker);
  if (known && known->directory == directory) return Records{};
  KRONIKA_TRY(CheckNewId(view.image, broker));
  std::optional<BrokerId> owner;
  view.image.brokers.ForEach([&](BrokerId id, const Broker& other) {
    if (other.directory == directory) owner = id;
  });
  if (owner || directory.IsZero()) {
    return Refused(OthersDirectoryText(directory, owner.value_or(kNoBroker), FormatToAdd(broker)));
  }
  return Records{BrokerAdded{.broker = broker, .directory = directory},
                 LearnerPlaced(view.image, broker)};
}

}  // namespace kronika::metadata
