// The routes below /console/api/, and how one request for them is run.
//
// FindRoute() and the answers are pure. RunJob() blocks, on a thread of the console.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/admin/http_message.h"
#include "services/console/views.h"

namespace kronika::web {

struct Route {
  // A preview changes nothing, but is only for those who may make the change.
  enum class Kind : std::uint8_t { kView, kPreview, kChange };
  std::string_view name;
  View view;
  Kind kind = Kind::kView;
  enum class Target : bool { kCluster, kRegistry };
  Target target = Target::kCluster;  // of the change
};
// Null: there is none.
const Route* FindRoute(std::string_view name);

// One request, with all that its thread needs.
struct Job {
  static constexpr client::Milliseconds kTimeMax{10'000};

  const Route* route;
  std::string form;
  LocalFacts local;
  std::vector<HostPort> brokers;
  Visitor visitor;
  AdminCalls admin;
  client::Moment deadline;
};

struct JobResult {
  broker::admin::HttpAnswer answer;
  // For the audit log: "done" or "unknown"; empty: nothing was changed.
  std::string_view outcome = {};
  std::string topic = {};
  std::string group = {};
  std::string subject = {};
};
JobResult RunJob(const Job& job);

// With its headers a browser asks nobody but this broker, and never turns a string into markup.
broker::admin::HttpAnswer Guarded(broker::admin::HttpAnswer answer);
broker::admin::HttpAnswer Refusal(int status, std::string_view why);
broker::admin::HttpAnswer TooBusy();

}  // namespace kronika::web
