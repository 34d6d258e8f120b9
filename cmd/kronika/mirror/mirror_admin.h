// MirrorAdmin: the mirror routes of one cluster's admin port. Main thread; blocks.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/mirror/promotion.h"
#include "broker/mirror/report.h"
#include "broker/rpc/payload_fields.h"
#include "client/net/clock.h"
#include "cmd/kronika/cluster/broker_target.h"
#include "metadata/image/records.h"
#include "services/mirror/inspect_messages.h"

namespace kronika::cmd::mirrors {

class MirrorAdmin {
 public:
  static constexpr client::Milliseconds kDefaultWait{30'000};
  static constexpr client::Milliseconds kResponseTime{600'000};

  // `wait`: for how long a request that gets status 503 is repeated.
  explicit MirrorAdmin(AdminAccess access, client::Milliseconds wait = kDefaultWait)
      : access_(std::move(access)), wait_(wait) {}

  client::Milliseconds wait() const { return wait_; }

  // Only the named link, or no link if it does not exist. An empty name stands for all.
  Result<broker::MirrorReport> Report(const std::string& name) const;
  // kNotFound.
  Result<broker::MirrorLinkReport> Link(const std::string& name) const;
  // Polls until `reached`, the deadline or a malformed response, and returns the last result.
  Result<broker::MirrorLinkReport> Await(
      const std::string& name, client::Moment deadline,
      const std::function<bool(const broker::MirrorLinkReport&)>& reached) const;
  Status Change(const metadata::Records& records) const;
  // As Report(), once this broker has had time to catch up with the controller. Needs ALTER.
  Result<broker::MirrorReport> CurrentReport(const std::string& name) const;
  // Adds a refusal if the broker's release would not keep to the link's scope.
  Result<mirror::inspect::CheckResponse> Check(mirror::inspect::CheckRequest request) const;
  Result<broker::PromotionResponse> Promote(const broker::PromotionRequest& request) const;

  template <class Request>
  Result<typename Request::Response> Inspect(const Request& request) const {
    const std::string step(Request::kPath.substr(Request::kPath.rfind('/') + 1));
    return Decode<typename Request::Response>(
        SendInspection({step, broker::WritePayload(request)}));
  }

 private:
  template <class Response>
  static Result<Response> Decode(const Result<api::Document>& response) {
    if (!response) return std::unexpected(response.error());
    return broker::ReadPayload<Response>(
        AsBytes(response->render()),
        "malformed response; use `kronika mirror` of the broker's release");
  }
  Result<api::Document> SendInspection(const api::InspectionRequest& request) const;
  template <class Request, class Response>
  Result<Response> Send(const broker::admin::Route<Request, Response>& route,
                        const Request& request, client::Milliseconds patience) const;

  AdminAccess access_;
  client::Milliseconds wait_;
};

Error NoSuchLink(const std::string& name);

}  // namespace kronika::cmd::mirrors
