// BrokerSource: what the admin port tells of a broker: readiness, status and metrics, read from its
// parts at each request. On the broker's loop.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/lifetime.h"
#include "broker/admin/routes.h"
#include "broker/node/broker.h"
#include "broker/node/catch_up_wait.h"
#include "broker/node/server.h"

namespace kronika::broker {

class BrokerSource final : public admin::Source {
 public:
  // What is known before the broker exists.
  BrokerSource(BrokerId id, std::string version, std::string commit = "unknown")
      : id_(id), version_(std::move(version)), commit_(std::move(commit)) {}

  // Each outlives this object's use, and may be missing.
  void Attach(const Server* server) { server_ = server; }
  void Attach(Broker* broker, std::string journal_io) {
    broker_ = broker;
    journal_io_ = std::move(journal_io);
  }
  void SetStopping() { stopping_ = true; }
  // Before the broker stops: answers that are being gathered read its parts no more.
  void EndAnswers() {
    answering_.End();
    catch_up_.reset();
  }

  admin::Readiness Ready() const override;
  admin::Readiness CaughtUp() const override;
  admin::HttpAnswer CanStop(BrokerId broker, admin::BodyFormat format,
                            const metadata::Caller& caller) const override;
  admin::HttpAnswer Describe(const admin::StatusQuery& query) const override;
  admin::HttpAnswer Metrics() const override;
  admin::HttpAnswer ClientMetrics() const override;
  admin::HttpAnswer FoundingText() const override;
  admin::HttpAnswer ReplaceBroker(const ReplacementRequest& request,
                                  const metadata::Caller& caller) const override;
  void Brokers(Callback<std::vector<admin::BrokerEntry>> done) const override;
  admin::HttpAnswer AddBroker(const AdditionRequest& request,
                              const metadata::Caller& caller) const override;
  std::optional<admin::StateSummary> StateOf(BrokerId broker) const override;
  admin::HttpAnswer ChangeState(const StateRequest& request,
                                const metadata::Caller& caller) const override;
  admin::HttpAnswer Check(const admin::CheckRequest& request) const override;
  admin::HttpAnswer Balance(const admin::BalanceRequest& request,
                            const metadata::Caller& caller) const override;
  admin::HttpAnswer Storage(const admin::StorageRequest& request,
                            const metadata::Caller& caller) const override;
  admin::HttpAnswer ChangeMirrors(std::string_view records,
                                  const metadata::Caller& caller) const override;
  admin::HttpAnswer Recover(const admin::RecoveryRequest& request,
                            const metadata::Caller& caller) const override;

 private:
  // All but the lists that grow with partitions and consumer groups.
  admin::BrokerStatus Overview() const;
  std::vector<admin::StateSummary> States(const std::vector<BrokerId>& brokers) const;
  bool running() const { return broker_ != nullptr && broker_->started(); }

  const BrokerId id_;
  const std::string version_;
  const std::string commit_;
  std::string journal_io_;
  const Server* server_ = nullptr;
  Broker* broker_ = nullptr;
  bool stopping_ = false;
  Lifetime answering_;
  mutable std::optional<CatchUpWait> catch_up_;  // from the first probe that finds it ready
  mutable std::string plan_;                     // of a recovery, as far as it has come
};

}  // namespace kronika::broker
