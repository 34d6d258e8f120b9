// ClientActivity: who uses one connection, and how much; `kronika client list` shows it.
//
// Behind a lock. A request costs a few additions and one comparison of its client id. No timer
// runs: rates are worked out from two earlier readings of the totals when somebody asks.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/buffer.h"
#include "base/loop.h"
#include "broker/net/request_sink.h"
#include "proto/kafka/api_info.h"
#include "proto/kafka/errors.h"

namespace kronika::broker {

class ClientActivity {
 public:
  // Rates cover the last one to three windows, or the connection's life if that is shorter.
  static constexpr Duration kWindow = std::chrono::seconds(10);
  static constexpr std::size_t kNameBytesMax = 255;  // longer names are cut

  struct Identity {
    std::string principal;
    std::string client_id = {};  // of the last request
    std::string host;
    std::string address;  // with the port
    std::string listener;
  };
  template <class Number>
  struct Counts {
    Number requests = 0;
    Number errors = 0;  // responses with at least one error code
    Number bytes_in = 0;
    Number bytes_out = 0;
  };
  struct LastError {
    kafka::ApiKey api{};
    kafka::KafkaError code = kafka::KafkaError::kNone;
  };

  ClientActivity(const net::Peer& peer, std::string_view principal, Instant now);

  void CountRequest(std::string_view client_id, std::size_t bytes, Instant now);
  void CountResponse(const Slices& bytes);
  void CountError(kafka::ApiKey api, kafka::KafkaError code);

  const Identity& identity() const { return identity_; }
  Instant first_request() const { return first_request_; }
  Instant last_request() const { return last_request_; }
  const Counts<std::int64_t>& totals() const { return totals_; }
  const LastError& last_error() const { return last_error_; }
  // Per second.
  Counts<double> RatesAt(Instant now) const;

 private:
  struct Reading {
    Instant at;
    Counts<std::int64_t> totals = {};
  };

  // The reading that rates count from at that time.
  Reading BaseAt(Instant now) const;

  Identity identity_;
  const Instant first_request_;
  Instant last_request_;
  Counts<std::int64_t> totals_;
  Reading older_;
  Reading newer_;
  LastError last_error_;
};

}  // namespace kronika::broker
