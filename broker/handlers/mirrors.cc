// The routes that report and change mirror links; see handlers.h.
#include "broker/mirror/mirrors.h"

#include <memory>
#include <utility>

#include "broker/handlers/handlers.h"
#include "broker/mirror/changes.h"
#include "broker/mirror/report_summary.h"
#include "metadata/store/codec.h"

namespace kronika::broker {
namespace {

void GatherMirrors(Broker& broker, const auto& call, auto then) {
  if (broker.mirrors() == nullptr) return call.Refuse({503, "the broker is starting"});
  broker.mirrors()->Gather(call.request.link, [call, then](Result<MirrorReport> report) {
    if (report) return then(std::move(*report));
    call.Refuse({report.error().code == ErrorCode::kNotFound ? 404 : 503, report.error().text});
  });
}

void GetMirrorReport(Handlers& handlers,
                     const admin::ExchangeOf<admin::route::kMirrorReport>& call) {
  GatherMirrors(handlers.broker(), call, call.respond);
}

// The summary visits every partition, so that of a large report is made in the background.
void GetMirrors(Handlers& handlers, const admin::ExchangeOf<admin::route::kMirrors>& call) {
  GatherMirrors(
      handlers.broker(), call, [&loop = handlers.broker().loop(), call](MirrorReport all) {
        if (CountPartitions(all) <= admin::Router::kItemsOnLoopMax)
          return call.respond(SummaryOf(all));
        const auto summary = std::make_shared<api::Mirrors>();
        loop.Background([summary, report = std::move(all)] { *summary = SummaryOf(report); },
                        [summary, call] { call.respond(std::move(*summary)); });
      });
}

void ChangeLinks(Handlers& handlers, const admin::ExchangeOf<admin::route::kChangeMirrors>& call) {
  const auto records = metadata::DecodeRecords(AsBytes(call.request.bytes));
  if (!records || records->empty())
    return call.Refuse({400, "invalid request: use `kronika mirror` of this release"});
  ChangeMirrors(handlers.broker().admin(), call.caller, *records, handlers.Deadline(),
                [call](const Status& changed) {
                  if (changed) return call.respond(api::Document::Of(""));
                  admin::HttpError refusal = RefusalOf(changed.error());
                  if (changed.error().code == ErrorCode::kNotFound) refusal.status = 404;
                  if (changed.error().code == ErrorCode::kAlreadyExists) refusal.status = 409;
                  call.Refuse(std::move(refusal));
                });
}

}  // namespace

void ServeMirrors(Handlers& handlers) {
  handlers.Serve(admin::route::kMirrors, Handlers::Requires::kNothing, &GetMirrors);
  handlers.Serve(admin::route::kMirrorReport, Handlers::Requires::kNothing, &GetMirrorReport);
  handlers.Serve(admin::route::kChangeMirrors, Handlers::Requires::kMember, &ChangeLinks);
}

}  // namespace kronika::broker
