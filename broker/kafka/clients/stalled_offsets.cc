// See stalled_offsets.h.
#include "broker/kafka/clients/stalled_offsets.h"

#include <utility>

#include "proto/kafka/add_offsets_to_txn.h"

namespace kronika::broker {

bool UsesLibrdkafka(std::string_view software_name, std::string_view software_version) {
  return software_name.contains("rdkafka") || software_version.contains("rdkafka") ||
         software_name.starts_with("confluent-kafka");
}

net::Completion StalledOffsetsWatch::OnAddOffsets(const net::Peer& peer, std::int16_t version,
                                                  const Slice& body, net::Completion done) {
  Watched& watched = connections_[peer.id];
  if (watched.is_trusted) return done;
  const auto request = kafka::AddOffsetsToTxnRequest::Decode(body, version);
  if (!request) return done;
  watched.is_trusted = disconnected_.erase(request->producer_id) > 0;
  auto close_if_stalled = [this, id = peer.id, close = peer.close, number = ++watched.requests,
                           producer = request->producer_id] {
    const auto found = connections_.find(id);
    if (found == connections_.end() || found->second.is_trusted || found->second.requests != number)
      return;
    if (disconnected_.size() >= kProducersMax) disconnected_.clear();
    disconnected_.insert(producer);
    close("the producer may be waiting for a group coordinator that is gone");
  };
  auto answered = scope_.Guard([this, close_if_stalled = std::move(close_if_stalled)] {
    scope_.RunAfter(kPatience, close_if_stalled);
  });
  return [answered = std::move(answered), done = std::move(done)](net::Outcome outcome) mutable {
    answered();
    done(std::move(outcome));
  };
}

void StalledOffsetsWatch::OnEndTransaction(std::uint64_t connection) {
  const auto found = connections_.find(connection);
  if (found != connections_.end()) found->second.is_trusted = true;
}

}  // namespace kronika::broker
