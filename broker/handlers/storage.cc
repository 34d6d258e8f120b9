// The routes about the ownership of the bucket; see handlers.h.
#include <fmt/format.h>

#include <utility>

#include "broker/bucket/bucket_parts.h"
#include "broker/handlers/handlers.h"
#include "broker/rpc/operations.h"
#include "proto/controller.pb.h"

namespace kronika::broker {
namespace {

void GetStorage(Handlers& handlers, const admin::ExchangeOf<admin::route::kStorage>& call) {
  handlers.broker().bucket_parts().reports.Collect(
      [call](StorageReports::Collected all) { call.respond(std::move(all.report)); });
}

// Runs `then()` unless a claim through this broker would go to the wrong place.
void IfClaimable(Broker& broker, const auto& call, auto then) {
  broker.bucket_parts().reports.Collect([call, then](const StorageReports::Collected& all) {
    all.obstacle.empty() ? then() : call.Refuse({409, all.obstacle});
  });
}

void GetClaimLosses(Handlers& handlers, const admin::ExchangeOf<admin::route::kClaimLosses>& call) {
  IfClaimable(handlers.broker(), call, [&broker = handlers.broker(), call] {
    broker.bucket_parts().claim->Preview([call](Result<api::ClaimLosses> losses) {
      losses ? call.respond(std::move(*losses)) : call.Refuse({503, losses.error().Describe()});
    });
  });
}

// Runs `then()` unless the claim would hide records whose loss the caller has not accepted.
void IfLossesAreAccepted(Broker& broker, const admin::ExchangeOf<admin::route::kClaim>& call,
                         auto then) {
  if (call.request.accept_loss) return then();
  broker.bucket_parts().claim->Preview([call, then](const Result<api::ClaimLosses>& preview) {
    constexpr std::string_view kAdvice = api::ClaimRequest::kLossAdvice;
    if (!preview) {
      return call.Refuse(
          {503, fmt::format(
                    "the records that the claim would hide cannot be counted: {}; try again, or {}",
                    preview.error().Describe(), kAdvice)});
    }
    if (preview->losses.empty()) return then();
    call.Refuse({409, fmt::format("the claim would hide records from a restore; restore those that "
                                  "/v1/storage/losses lists, and {}",
                                  kAdvice)});
  });
}

template <bool kOwnOnly>
void ClaimStorage(Handlers& handlers, const admin::ExchangeOf<admin::route::kClaim>& call) {
  auto commit = [&handlers, caller = call.caller](const metadata::BucketClaimed& claim,
                                                  Done<void> done) {
    wire::ClaimBucket request;
    request.set_records(metadata::EncodeRecords({claim}));
    handlers.broker().admin().Call<op::ClaimBucket>(
        caller, request, handlers.Deadline(),
        [done = std::move(done)](const Result<Nothing>& committed) mutable {
          done(committed ? Status() : std::unexpected(committed.error()));
        });
  };
  IfClaimable(handlers.broker(), call, [&broker = handlers.broker(), call, commit] {
    IfLossesAreAccepted(broker, call, [&broker, call, commit] {
      broker.bucket_parts().claim->Run(
          {.own_only = kOwnOnly, .without_marks = call.request.without_marks}, commit,
          RespondToChange(call));
    });
  });
}

}  // namespace

void ServeStorage(Handlers& handlers) {
  handlers.Serve(admin::route::kStorage, Handlers::Requires::kMember, &GetStorage);
  handlers.Serve(admin::route::kClaimLosses, Handlers::Requires::kMember, &GetClaimLosses);
  handlers.Serve(admin::route::kClaim, Handlers::Requires::kMember, &ClaimStorage<false>);
  handlers.Serve(admin::route::kClaimOwn, Handlers::Requires::kMember, &ClaimStorage<true>);
}

}  // namespace kronika::broker
