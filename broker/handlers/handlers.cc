// See handlers.h.
#include "broker/handlers/handlers.h"

#include <utility>

namespace kronika::broker {

Handlers::Handlers(Parts parts) : parts_(std::move(parts)), router_(parts_.broker.loop()) {
  for (const auto serve : {ServeBalance, ServeBrokers, ServeChecks, ServeMetrics, ServeMirrors,
                           ServeProbes, ServeRecovery, ServeStatus, ServeStorage})
    serve(*this);
}

void Handlers::Stop() {
  router_.Stop();
  lifetime_.End();
  catch_up_.reset();
}

std::optional<admin::HttpError> Handlers::RefusalUnless(Requires state) const {
  const bool running = broker().started() && !stopping_;
  if (state == Requires::kStarted && !broker().started())
    return admin::HttpError{503, "this broker is still starting; retry shortly"};
  if (state == Requires::kRunning && !running)
    return admin::HttpError{503, "this broker is starting or stopping; retry later"};
  if (state == Requires::kMember && (!running || broker().decommissioned()))
    return admin::HttpError{503, "this broker is starting, stopping or decommissioned"};
  return std::nullopt;
}

admin::HttpError RefusalOf(const Error& error) {
  if (error.code == ErrorCode::kDenied) return {403, error.text};
  const bool refused = error.code == ErrorCode::kNotFound ||
                       error.code == ErrorCode::kInvalidArgument ||
                       error.code == ErrorCode::kUnsupported;
  return {refused ? 409 : 503, error.text};
}

}  // namespace kronika::broker
