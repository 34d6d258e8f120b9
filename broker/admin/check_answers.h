// What the admin port answers to the routes /v1/check of routes.h. On the broker's loop.
#pragma once

#include <memory>

#include "base/lifetime.h"
#include "broker/admin/routes.h"
#include "broker/model/leadership_view.h"

namespace kronika::broker {

struct ScrubParts;

// `parts` and `leadership` are there for as long as `owner` is.
admin::HttpAnswer AnswerCheck(const admin::CheckRequest& request, ScrubParts& parts,
                              const LeadershipView& leadership, Lifetime::Watch owner);

}  // namespace kronika::broker
