// StalledOffsetsWatch frees librdkafka producers that hang in send_offsets_to_transaction().
//
// After librdkafka has returned to its bootstrap address, as in a cut-over, it waits for the group
// coordinator that it knew before, and ignores its timeout. Any connection that closes ends that
// wait. So if the first AddOffsetsToTxn of a connection is not followed by EndTxn soon, the broker
// closes that connection. A producer that was only slow reconnects once, and is then left alone.
//
// The broker's loop.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string_view>

#include "base/scope.h"
#include "broker/net/request_sink.h"

namespace kronika::broker {

// By what a client says of itself in ApiVersions.
bool UsesLibrdkafka(std::string_view software_name, std::string_view software_version);

class StalledOffsetsWatch {
 public:
  static constexpr Duration kPatience = std::chrono::seconds(2);
  static constexpr std::size_t kProducersMax = 10'000;  // beyond it, all are forgotten

  explicit StalledOffsetsWatch(Loop& loop) : scope_(loop) {}

  // For a request of librdkafka. Returns the completion to use for the request.
  net::Completion OnAddOffsets(const net::Peer& peer, std::int16_t version, const Slice& body,
                               net::Completion done);
  void OnEndTransaction(std::uint64_t connection);
  void OnClosed(std::uint64_t connection) { connections_.erase(connection); }

 private:
  struct Watched {
    bool is_trusted = false;
    std::uint64_t requests = 0;
  };

  Scope scope_;
  std::map<std::uint64_t, Watched> connections_;  // those that have added offsets
  std::set<std::int64_t> disconnected_;           // producer ids
};

}  // namespace kronika::broker
