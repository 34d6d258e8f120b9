// LinkHello: names one connection of a further link (wire/links.h). Pure.
//
// The dialler sends it twice. It stands before everything else, also before TLS, so that the
// acceptor's main loop can hand the socket to the right shard without reading ahead. Then both ends
// repeat it as the stream's hello, where TLS protects it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "raft/wire/transport.h"

namespace kronika::raft {

struct LinkHello {
  static constexpr char kFirstByte = 'L';
  static constexpr std::size_t kBytes = 28;

  BrokerId dialler = kNoBroker;
  std::uint64_t dialler_process = 0;  // the nonces of the hellos on the main link
  std::uint64_t acceptor_process = 0;
  LinkId link = kMainLink;
  Lane lane = Lane::kLiveness;

  std::string Encode() const;
  static std::optional<LinkHello> Decode(std::string_view bytes);
};

}  // namespace kronika::raft
