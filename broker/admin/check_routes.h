// The routes of `kronika cluster check`; docs/check.md has their answers. On the broker's loop.
//
//   POST /v1/check?rate=N    begins a check on all brokers; the body names a topic, or is empty
//   GET  /v1/check/ID        how far it is, and its findings
//   POST /v1/check/digest    one digest; the bytes are those of scrub/messages.h
#pragma once

#include "broker/admin/routes.h"

namespace kronika::broker::admin {

HttpAnswer AnswerBeginCheck(const HttpRequest& request, const Source& source);
HttpAnswer AnswerCheckReport(const HttpRequest& request, const Source& source);
HttpAnswer AnswerDigest(const HttpRequest& request, const Source& source);

}  // namespace kronika::broker::admin
