// Reading the broker's parts; see broker_source.h.
#include "broker/node/broker_source.h"

#include <utility>

#include "broker/admin/state_report.h"
#include "broker/node/status_lists.h"
#include "metadata/identity/founding_advice.h"

namespace kronika::broker {
namespace {

admin::JournalSummary Summarize(const wal::JournalStatus& journal, const std::string& io) {
  return {.io = io,
          .commits = journal.commits,
          .bytes_written = journal.bytes_written,
          .files = journal.files,
          .files_free = journal.files_free,
          .files_recycled = journal.files_recycled,
          .bytes_unreleased = journal.bytes_unreleased};
}

}  // namespace

admin::Readiness BrokerSource::Ready() const {
  if (stopping_) return {.ready = false, .reason = "stopping"};
  if (!running()) return {.ready = false, .reason = "recovering from disk"};
  if (std::string reason = broker_->NotReadyReason(); !reason.empty())
    return {.ready = false, .reason = std::move(reason)};
  if (server_ == nullptr || !server_->serving())
    return {.ready = false, .reason = "the listeners are not open yet"};
  if (std::string reason = broker_->AwaitedLeader(); !reason.empty())
    return {.ready = false, .reason = std::move(reason)};
  return {.ready = true, .reason = broker_->UnreachedPeers()};
}

admin::BrokerStatus BrokerSource::Overview() const {
  admin::BrokerStatus out{.broker = {.id = id_, .version = version_, .state = "starting"}};
  if (stopping_) out.broker.state = "stopping";
  if (!running()) return out;
  if (!stopping_) out.broker.state = broker_->decommissioned() ? "decommissioned" : "running";
  const auto image = broker_->Image();
  out.broker.directory = broker_->config().self.directory;
  out.broker.cluster = image->cluster;
  out.generation = image->generation;
  out.metadata_version = image->format_version;
  for (const BrokerId id : image->RegisteredBrokers()) {
    if (id == id_ || broker_->leadership().IsLive(id)) out.brokers.push_back(id);
  }
  out.controller = broker_->ControllerId();
  out.journal = Summarize(broker_->journal().status(), journal_io_);
  const auto& checkpoints = broker_->checkpointer().counters();
  out.checkpoints = {.completed = checkpoints.completed, .given_up = checkpoints.given_up};
  out.catching_up = broker_->groups().CatchUps();
  for (const auto& peer : broker_->groups().Peers()) {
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
  return out;
}

admin::HttpAnswer BrokerSource::Describe(const admin::StatusQuery& query) const {
  admin::BrokerStatus status = Overview();
  if (!running()) return admin::StatusAnswer(status, query);
  if (query.Wants("set_aside")) status.set_aside = States(SetAside(*broker_->Image()));
  return admin::AnswerInSteps(broker_->loop(), answering_.watch(), "/v1/status",
                              std::make_shared<StatusLists>(*broker_, query, std::move(status)));
}

admin::HttpAnswer BrokerSource::FoundingText() const {
  if (!running()) return {.status = 503, .body = "not while starting\n"};
  const auto text = metadata::FoundingTextOf(*broker_->Image());
  if (!text) return {.status = 503, .body = text.error().text + "\n"};
  return {.body = metadata::PrintFoundingText(*text)};
}

}  // namespace kronika::broker
