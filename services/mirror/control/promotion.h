// Promotion: ends mirrors without losing a record.
//
//   follow topics ─▶ ends ─▶ quiet time ─▶ ends ─▶ wait for the copy ─▶ read ids and offsets
//     ─▶ ends ─▶ write offsets and ids ─▶ move log starts ─▶ ends ─▶ MirrorEnded
//
// All readings of the source's ends must agree. Only the last step decides: after a crash or a
// refusal before it, the topics are still mirrors. A dry run makes the same comparisons
// (comparison.h), and writes nothing. A partial promotion also checks the source's open
// transactions at its beginning and before its last step (open_transactions.h).
#pragma once

#include "broker/mirror/promotion.h"
#include "services/mirror/control/rounds.h"

namespace kronika::mirror::control {

// An error means that the outcome is unknown, or that another broker has become the controller.
// The request may be repeated.
Result<broker::PromotionResponse> Promote(Session& session, Rounds& rounds,
                                          const metadata::Caller& caller,
                                          const broker::PromotionRequest& request,
                                          client::Moment deadline);

}  // namespace kronika::mirror::control
