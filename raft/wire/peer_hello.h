// PeerHello: what a broker says of itself when a stream opens, and its bytes: the first message
// each way.
//
// Pure; any thread. Source: safety rule D-8. A new field gets a number above all others: the
// checksum is over the message as an older broker serializes it, with what it does not know last.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "base/ids.h"
#include "base/result.h"
#include "raft/wire/life.h"
#include "raft/wire/refusal.h"
#include "raft/wire/transport.h"

namespace kronika::raft {

// Another broker's, with its lives up to the one that is registered.
struct AdmittedDirectory {
  BrokerId broker = kNoBroker;
  Uuid directory;
  Lives lives;
  bool operator==(const AdmittedDirectory&) const = default;
};

struct PeerHello {
  std::string cluster_id;
  BrokerId broker = kNoBroker;
  Uuid uuid;
  std::uint64_t format_nonce = 0;
  std::uint64_t boot_epoch = 0;
  std::uint64_t process_nonce = 0;
  Lives lives{};                   // of its directory
  std::uint64_t metadata_end = 0;  // the last index of its metadata log; 0: not let in yet
  Generation generation{1};        // of that log (safety rule B14)
  bool registered = false;         // that log names this life
  std::vector<AdmittedDirectory> admitted{};  // safety rule A18
  bool held = false;          // it has another history than the cluster, and takes no stream
  bool held_as_copy = false;  // by `kronika cluster hold`
  // The record of a broker that is not formatted yet. It is answered, but gets no stream.
  std::string bootstrap{};
  std::size_t shards = 0;  // beside the main one
  // Of its image. None: release 0.5.0, which does not migrate a cluster by itself.
  std::optional<std::uint32_t> metadata_version = std::nullopt;
};

// By cluster id and founding nonce.
bool OfSameCluster(const PeerHello& one, const PeerHello& other);

// How many links the two have beside the main one.
std::size_t FurtherLinksBetween(const PeerHello& one, const PeerHello& other);

// What shows that a peer runs a release from which no rolling upgrade is possible.
enum class OlderSign : std::uint8_t {
  kHello,  // its hello, which is of this cluster
  kHttp2,  // its address answers with HTTP/2: a release that had only gRPC, or else a proxy
};

// What a transport asks of its broker whenever a stream opens, on the loop: what this life says of
// itself, and whether a peer is who it claims to be.
struct Greeting {
  std::function<PeerHello()> hello;
  std::function<HelloVerdict(const PeerHello& peer)> check;
  // A broker of the same cluster did not take this one's hello; at every attempt. May be null.
  std::function<void(BrokerId by, const Refusal& why)> refused = nullptr;
  // If set, no stream comes up. Each peer is asked for its hello again and again, one question at a
  // time, so that its answers arrive here in order.
  std::function<void(const PeerHello& answer)> polled = nullptr;
  // At every attempt, so about once a second while that peer runs. It gets no stream, and the three
  // functions above never see it. May be null.
  std::function<void(BrokerId peer, OlderSign sign)> older = nullptr;
};

struct DecodedHello {
  PeerHello peer;
  Lane lane = Lane::kLiveness;
  std::optional<Refusal> refusal;
  bool is_older = false;  // see OlderSign
};

// `refusal`: why the stream is being closed; none in a greeting.
std::string EncodeHello(const PeerHello& self, Lane lane,
                        const std::optional<Refusal>& refusal = std::nullopt);
// kCorruption; kUnsupported: another version of the protocol.
Result<DecodedHello> DecodeHello(const Slice& bytes);

}  // namespace kronika::raft
