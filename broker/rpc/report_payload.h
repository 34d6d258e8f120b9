// Lets a report of the admin API (api/members.h) travel between brokers, in the layout of
// payload_fields.h. Each struct is a blob of its members in their order, so a reader skips those
// that a later release has appended, and leaves those empty that an earlier one does not send.
//
// Pure; any thread.
#pragma once

#include "broker/api/members.h"
#include "broker/rpc/payload_fields.h"

namespace kronika::broker {

inline constexpr std::string_view kMalformedReport = "a broker sent a malformed report";

template <api::Report T>
void Fields(PayloadWriter& out, const T& report) {
  PayloadWriter members;
  auto write = [&](std::string_view, const auto& value, std::string_view) { members(value); };
  T::Members(write, report);
  out(members.Take());
}

template <api::Report T>
void Fields(PayloadReader& in, T& report) {
  PayloadReader members(in.Blob());
  auto read = [&](std::string_view, auto& value, std::string_view) {
    if (members.HasMore()) members(value);
  };
  T::Members(read, report);
  in.Require(members.ok() && !members.error, kMalformedReport);
}

}  // namespace kronika::broker
