// See peer_name.h.
#include "raft/peers/peer_name.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace kronika::raft {
namespace {

constexpr std::string_view kPrefix = "urn:kronika:";

}  // namespace

std::string PeerUri(std::string_view cluster, BrokerId broker) {
  return fmt::format("{}{}:broker:{}", kPrefix, cluster, broker.value);
}

Result<BrokerId> BrokerNamedBy(const Certificate& certificate, std::string_view cluster) {
  const auto ours = [](const std::string& uri) { return uri.starts_with(kPrefix); };
  const auto wrong = [&](std::string_view what) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("the certificate {:?} names {}; a peer certificate of this cluster "
                            "must have exactly one URI of the form {}{}:broker:ID",
                            certificate.subject, what, kPrefix, cluster));
  };
  const auto count = std::ranges::count_if(certificate.uris, ours);
  if (count != 1) return wrong(count == 0 ? "no broker" : "several brokers");
  const std::string& uri = *std::ranges::find_if(certificate.uris, ours);
  BrokerId broker = kNoBroker;
  std::from_chars(uri.data() + uri.rfind(':') + 1, uri.data() + uri.size(), broker.value);
  if (broker.value < 0 || uri != PeerUri(cluster, broker)) return wrong(fmt::format("{:?}", uri));
  return broker;
}

}  // namespace kronika::raft
