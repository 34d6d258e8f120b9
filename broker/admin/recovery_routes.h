// Routes of the admin port that `kronika cluster recover` asks on each survivor, in this order.
// Knows no HTTP library.
//
// Called on the broker's loop. All are POST: a survey holds users' verifiers.
//   /v1/recovery/survey     what the broker holds (broker/recovery/survey.h)
//   /v1/recovery/hold/G     it takes part in nothing until generation G begins
//   /v1/recovery/plan/P     the body is the part of that generation's first image from byte P on
//   /v1/recovery/begin      it goes on with that image
#pragma once

#include "broker/admin/routes.h"

namespace kronika::broker::admin {

HttpAnswer AnswerSurvey(const HttpRequest& request, const Source& source);
HttpAnswer AnswerHold(const HttpRequest& request, const Source& source);
HttpAnswer AnswerPlan(const HttpRequest& request, const Source& source);
HttpAnswer AnswerBegin(const HttpRequest& request, const Source& source);

}  // namespace kronika::broker::admin
