// See peer_hello.h.
#include "raft/wire/peer_hello.h"

#include <algorithm>
#include <cstring>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/text/utf8.h"
#include "proto/raft.pb.h"
#include "raft/wire/founding_nonce.h"
#include "raft/wire/life_bytes.h"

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

std::string BytesOf(const Uuid& uuid) {
  return {reinterpret_cast<const char*>(uuid.bytes.data()), uuid.bytes.size()};
}

// All zero if `bytes` are none.
Uuid UuidOf(const std::string& bytes) {
  Uuid out;
  if (bytes.size() == out.bytes.size()) std::memcpy(out.bytes.data(), bytes.data(), bytes.size());
  return out;
}

void PutRefusal(const Refusal& refusal, wire::Hello& hello) {
  hello.set_refusal(refusal.error.text);
  hello.set_refusal_code(std::to_underlying(refusal.code));
  if (refusal.code != RefusalCode::kRecovered) return;
  hello.set_refusal_generation(refusal.generation.value);
  hello.set_refusal_directory(BytesOf(refusal.directory));
}

Refusal GetRefusal(const wire::Hello& hello) {
  const bool known = hello.refusal_code() >= std::to_underlying(RefusalCode::kOther) &&
                     hello.refusal_code() <= std::to_underlying(RefusalCode::kOtherRecovery);
  Refusal out({ErrorCode::kFenced, ShownRefusal(hello.refusal())},
              known ? static_cast<RefusalCode>(hello.refusal_code()) : RefusalCode::kOther);
  out.generation = {hello.refusal_generation()};
  out.directory = UuidOf(hello.refusal_directory());
  return out;
}

}  // namespace

bool OfSameCluster(const PeerHello& one, const PeerHello& other) {
  return one.cluster_id == other.cluster_id && !OfDifferentFoundings(one.uuid, other.uuid);
}

std::size_t FurtherLinksBetween(const PeerHello& one, const PeerHello& other) {
  return std::max(one.shards, other.shards);
}

std::string EncodeHello(const PeerHello& self, Lane lane, const std::optional<Refusal>& refusal) {
  wire::Hello hello;
  hello.set_protocol(kProtocol);
  hello.set_cluster_id(self.cluster_id);
  hello.set_broker(self.broker.value);
  hello.set_uuid(BytesOf(self.uuid));
  hello.set_format_nonce(self.format_nonce);
  hello.set_boot_epoch(self.boot_epoch);
  hello.set_process_nonce(self.process_nonce);
  hello.set_lane(static_cast<std::uint32_t>(lane));
  if (refusal) PutRefusal(*refusal, hello);
  hello.set_lives(EncodeLives(self.lives));
  hello.set_metadata_end(self.metadata_end);
  hello.set_recoveries(self.generation.value - 1);
  hello.set_registered(self.registered);
  for (const AdmittedDirectory& each : self.admitted) {
    wire::Admitted* admitted = hello.add_admitted();
    admitted->set_broker(each.broker.value);
    admitted->set_uuid(BytesOf(each.directory));
    admitted->set_lives(EncodeLives(each.lives));
  }
  hello.set_held(self.held);
  hello.set_held_as_copy(self.held_as_copy);
  hello.set_bootstrap(self.bootstrap);
  hello.set_loops(static_cast<std::uint32_t>(self.shards + 1));
  if (self.metadata_version) hello.set_metadata_version(*self.metadata_version);
  hello.set_checksum(ChecksumOf(hello));
  return hello.SerializeAsString();
}

Result<DecodedHello> DecodeHello(const Slice& bytes) {
  wire::Hello hello;
  if (!hello.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return Fail(ErrorCode::kCorruption, "the first message is not an inter-broker handshake");
  }
  if (hello.protocol() != kProtocol) {
    return Fail(ErrorCode::kUnsupported,
                "the peer uses inter-broker protocol version " + std::to_string(hello.protocol()) +
                    ", but this broker uses version " + std::to_string(kProtocol));
  }
  const std::uint32_t checksum = hello.checksum();
  hello.clear_checksum();
  if (checksum != ChecksumOf(hello))
    return Fail(ErrorCode::kCorruption, "the inter-broker handshake does not match its checksum");
  if (hello.uuid().size() != 16 || hello.lane() >= kLanes ||
      (hello.loops() > 0 && !IsShardCount(hello.loops() - 1)))
    return Fail(ErrorCode::kCorruption, "the inter-broker handshake is malformed");
  DecodedHello out;
  out.peer = {.cluster_id = hello.cluster_id(),
              .broker = BrokerId{hello.broker()},
              .uuid = UuidOf(hello.uuid()),
              .format_nonce = hello.format_nonce(),
              .boot_epoch = hello.boot_epoch(),
              .process_nonce = hello.process_nonce()};
  auto lives = DecodeLives(hello.lives());
  if (!lives) return std::unexpected(lives.error());
  out.peer.lives = std::move(*lives);
  out.peer.metadata_end = hello.metadata_end();
  out.peer.generation = {hello.recoveries() + 1};
  out.peer.registered = hello.registered();
  out.lane = static_cast<Lane>(hello.lane());
  for (const wire::Admitted& each : hello.admitted()) {
    lives = DecodeLives(each.lives());
    if (!lives) return std::unexpected(lives.error());
    out.peer.admitted.push_back({BrokerId{each.broker()}, UuidOf(each.uuid()), std::move(*lives)});
  }
  out.peer.held = hello.held();
  out.peer.held_as_copy = hello.held_as_copy();
  out.peer.bootstrap = hello.bootstrap();
  if (hello.loops() > 0) out.peer.shards = hello.loops() - 1;
  if (hello.has_metadata_version()) out.peer.metadata_version = hello.metadata_version();
  out.is_older = hello.loops() == 0 && hello.bootstrap().empty();
  if (!hello.refusal().empty()) out.refusal = GetRefusal(hello);
  return out;
}

}  // namespace kronika::raft
