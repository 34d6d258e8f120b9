// See link_hello.h. The bytes are in docs/internals/formats.md.
#include "raft/peers/link_hello.h"

#include <utility>

#include "base/bytes.h"

namespace kronika::raft {
namespace {

constexpr std::string_view kLinkMagic = "Link1\n";

}  // namespace

std::string LinkHello::Encode() const {
  LeWriter out;
  out.Int(dialler.value).Int(dialler_process).Int(acceptor_process);
  return std::string(kLinkMagic) + out.Int(link).Int(std::to_underlying(lane)).Take();
}

std::optional<LinkHello> LinkHello::Decode(std::string_view bytes) {
  if (bytes.size() != kBytes || !bytes.starts_with(kLinkMagic)) return std::nullopt;
  LeReader in(AsBytes(bytes.substr(kLinkMagic.size())));
  LinkHello out;
  out.dialler = {in.Int<std::int32_t>()};
  out.dialler_process = in.Int<std::uint64_t>();
  out.acceptor_process = in.Int<std::uint64_t>();
  out.link = in.Int<LinkId>();
  const auto lane = in.Int<std::uint8_t>();
  if (out.link == kMainLink || lane >= kLanes) return std::nullopt;
  out.lane = static_cast<Lane>(lane);
  return out;
}

}  // namespace kronika::raft
