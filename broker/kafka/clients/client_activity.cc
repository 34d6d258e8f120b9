// See client_activity.h.
#include "broker/kafka/clients/client_activity.h"

#include <algorithm>

namespace kronika::broker {

ClientActivity::ClientActivity(const net::Peer& peer, std::string_view principal, Instant now)
    : identity_{.principal = std::string(principal.substr(0, kNameBytesMax)),
                .host = peer.host,
                .address = peer.address,
                .listener = peer.listener},
      first_request_(now),
      last_request_(now),
      older_{now},
      newer_{now} {}

// All requests since the newer reading came within one window of it.
ClientActivity::Reading ClientActivity::BaseAt(Instant now) const {
  if (now - newer_.at < kWindow) return older_;
  if (now - newer_.at < 2 * kWindow) return newer_;
  return {now + -kWindow, totals_};
}

void ClientActivity::CountRequest(std::string_view client_id, std::size_t bytes, Instant now) {
  if (now - newer_.at >= kWindow) {
    older_ = BaseAt(now);
    newer_ = {now, totals_};
  }
  client_id = client_id.substr(0, kNameBytesMax);
  if (identity_.client_id != client_id) identity_.client_id = client_id;
  last_request_ = now;
  ++totals_.requests;
  totals_.bytes_in += static_cast<std::int64_t>(bytes);
}

void ClientActivity::CountResponse(const Slices& bytes) {
  for (const Slice& part : bytes) totals_.bytes_out += static_cast<std::int64_t>(part.size());
}

void ClientActivity::CountError(kafka::ApiKey api, kafka::KafkaError code) {
  ++totals_.errors;
  last_error_ = {api, code};
}

ClientActivity::Counts<double> ClientActivity::RatesAt(Instant now) const {
  const Reading base = BaseAt(now);
  const double seconds = std::max(std::chrono::duration<double>(now - base.at).count(), 1.0);
  const auto rate = [&](std::int64_t Counts<std::int64_t>::* count) {
    return static_cast<double>(totals_.*count - base.totals.*count) / seconds;
  };
  using Totals = Counts<std::int64_t>;
  return {.requests = rate(&Totals::requests),
          .errors = rate(&Totals::errors),
          .bytes_in = rate(&Totals::bytes_in),
          .bytes_out = rate(&Totals::bytes_out)};
}

}  // namespace kronika::broker
