// See peer_hello.h.
#include "raft/peer_hello.h"

#include <algorithm>
#include <cstring>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/utf8.h"
#include "proto/raft.pb.h"
#include "raft/life_bytes.h"

namespace kronika::raft {
namespace {

constexpr std::uint32_t kProtocol = 2;
constexpr std::size_t kRefusalBytesMax = 4096;

// A refusal is shown in /readyz and in the last words of a broker that it ends.
std::string ShownRefusal(std::string_view refusal) {
  std::string out = ToUtf8(refusal.substr(0, kRefusalBytesMax));
  std::ranges::replace_if(out, [](unsigned char c) { return c < ' ' || c == 0x7F; }, '?');
  return out;
}

// Of a hello without its checksum.
std::uint32_t ChecksumOf(const wire::Hello& hello) {
  return crc32c::Value(AsBytes(hello.SerializeAsString()));
}

}  // namespace

std::string EncodeHello(const PeerHello& self, Lane lane, const std::string& refusal) {
  wire::Hello hello;
  hello.set_protocol(kProtocol);
  hello.set_cluster_id(self.cluster_id);
  hello.set_broker(self.broker.value);
  hello.set_uuid(self.uuid.bytes.data(), self.uuid.bytes.size());
  hello.set_format_nonce(self.format_nonce);
  hello.set_boot_epoch(self.boot_epoch);
  hello.set_process_nonce(self.process_nonce);
  hello.set_lane(static_cast<std::uint32_t>(lane));
  hello.set_refusal(refusal);
  hello.set_lives(EncodeLives(self.lives));
  hello.set_metadata_end(self.metadata_end);
  hello.set_recoveries(self.generation.value - 1);
  hello.set_registered(self.registered);
  hello.set_checksum(ChecksumOf(hello));
  return hello.SerializeAsString();
}

Result<DecodedHello> DecodeHello(const Slice& bytes) {
  wire::Hello hello;
  if (!hello.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return Fail(ErrorCode::kCorruption, "the first message is not a hello");
  }
  if (hello.protocol() != kProtocol) {
    return Fail(ErrorCode::kUnsupported, "the peer speaks version " +
                                             std::to_string(hello.protocol()) + ", this broker " +
                                             std::to_string(kProtocol));
  }
  const std::uint32_t checksum = hello.checksum();
  hello.clear_checksum();
  if (checksum != ChecksumOf(hello))
    return Fail(ErrorCode::kCorruption, "a hello does not match its checksum");
  if (hello.uuid().size() != 16 || hello.lane() >= kLanes)
    return Fail(ErrorCode::kCorruption, "a malformed hello");
  DecodedHello out;
  out.peer = {.cluster_id = hello.cluster_id(),
              .broker = BrokerId{hello.broker()},
              .uuid = {},
              .format_nonce = hello.format_nonce(),
              .boot_epoch = hello.boot_epoch(),
              .process_nonce = hello.process_nonce()};
  std::memcpy(out.peer.uuid.bytes.data(), hello.uuid().data(), 16);
  auto lives = DecodeLives(hello.lives());
  if (!lives) return std::unexpected(lives.error());
  out.peer.lives = std::move(*lives);
  out.peer.metadata_end = hello.metadata_end();
  out.peer.generation = {hello.recoveries() + 1};
  out.peer.registered = hello.registered();
  out.lane = static_cast<Lane>(hello.lane());
  out.refusal = ShownRefusal(hello.refusal());
  return out;
}

}  // namespace kronika::raft
