// GET /v1/status and the OpenAPI document; see handlers.h.
#include <utility>

#include "broker/admin/openapi.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/state_report.h"
#include "broker/handlers/status_lists.h"

namespace kronika::broker {
namespace {

void AddShardMetrics(api::BrokerStatus& out, const ShardMetrics& shards) {
  const wal::JournalStatus& journal = shards.journal;
  out.journal = {.io = std::move(out.journal.io),
                 .commits = journal.commits,
                 .bytes_written = journal.bytes_written,
                 .files = journal.files,
                 .files_free = journal.files_free,
                 .files_recycled = journal.files_recycled,
                 .bytes_unreleased = journal.bytes_unreleased};
  out.checkpoints = {.completed = shards.checkpoints.completed,
                     .given_up = shards.checkpoints.given_up};
  for (const raft::CatchUp& each : shards.catch_ups) {
    out.catching_up.push_back(
        {each.broker, each.partitions, each.bytes_left, each.bytes_per_second, each.seconds_left});
  }
  for (const auto& peer : shards.peers) {
    out.peers.push_back({.id = peer.id,
                         .connected = peer.connected,
                         .last_beat_ms = peer.last_beat_ms,
                         .frames_in = peer.counters.frames_in,
                         .frames_out = peer.counters.frames_out,
                         .undecodable = peer.counters.undecodable,
                         .damaged = peer.counters.damaged,
                         .misdirected = peer.counters.misdirected,
                         .not_yet = peer.counters.not_yet,
                         .address = peer.reach.address,
                         .problem = peer.reach.problem});
  }
}

void RespondWithLists(Handlers& handlers, const admin::ExchangeOf<admin::route::kStatus>& call,
                      api::BrokerStatus status) {
  Broker& broker = handlers.broker();
  const WalkOwner owner = handlers.OwnerOfWalk("/v1/status");
  const auto set_aside =
      status.query.Wants("set_aside") ? SetAside(*broker.Image()) : std::vector<BrokerId>();
  auto respond = [call](Result<api::BrokerStatus> whole) {
    whole ? call.respond(*std::move(whole)) : call.Refuse({503, whole.error().text});
  };
  FindStates(owner, broker, set_aside,
             [owner, &broker, respond,
              status = std::move(status)](std::vector<api::StateSummary> states) mutable {
               status.set_aside = std::move(states);
               AddStatusLists(owner, broker, std::move(status), respond);
             });
}

void GetStatus(Handlers& handlers, const admin::ExchangeOf<admin::route::kStatus>& call) {
  api::BrokerStatus status = OverviewOf(handlers);
  status.query = call.request;
  if (!handlers.broker().started()) return call.respond(std::move(status));
  handlers.ReadShards(
      [&handlers, call, status = std::move(status)](const ShardMetrics& shards) mutable {
        AddShardMetrics(status, shards);
        RespondWithLists(handlers, call, std::move(status));
      });
}

void GetOpenApi(Handlers& handlers, const admin::ExchangeOf<admin::route::kOpenApi>& call) {
  call.respond(api::Document::Of(admin::OpenApiDocument(handlers.parts().version)));
}

}  // namespace

api::BrokerStatus OverviewOf(const Handlers& handlers) {
  Broker& broker = handlers.broker();
  const BrokerId self = broker.config().self.broker;
  api::BrokerStatus out{.broker = {.id = self,
                                   .version = std::string(handlers.parts().version),
                                   .state = "starting"}};
  if (handlers.stopping()) out.broker.state = "stopping";
  if (!broker.started()) return out;
  if (!handlers.stopping())
    out.broker.state = broker.decommissioned() ? "decommissioned" : "running";
  const auto image = broker.Image();
  out.broker.directory = broker.config().self.directory;
  out.broker.cluster = image->cluster;
  out.generation = image->generation;
  out.metadata_version = image->format_version;
  for (const BrokerId id : image->RegisteredBrokers()) {
    if (id == self || broker.leadership().IsLive(id)) out.brokers.push_back(id);
  }
  out.controller = broker.ControllerId();
  out.journal.io = handlers.parts().journal_io;
  return out;
}

void ServeStatus(Handlers& handlers) {
  handlers.Serve(admin::route::kStatus, Handlers::Requires::kNothing, &GetStatus);
  handlers.Serve(admin::route::kOpenApi, Handlers::Requires::kNothing, &GetOpenApi);
}

}  // namespace kronika::broker
