// See api.h.
#include "services/console/api.h"

#include "services/console/changes.h"

namespace kronika::web {
namespace {

using broker::admin::HttpAnswer;

constexpr client::Milliseconds kViewCallMax{3000};
// A change waits for a majority, and a new topic for its leaders.
constexpr client::Milliseconds kChangeCallMax{8000};
constexpr int kUnavailable = 503;

constexpr Route kRoutes[] = {
    {"cluster", &ShowCluster},
    {"configs", &ShowConfigs},
    {"traffic", &ShowTraffic},
    {"moves", &ShowMoves},
    {"balance", &ShowBalance},
    {"mirrors", &ShowMirrors},
    {"topics", &ShowTopics},
    {"deleted", &ShowDeletedTopics},
    {"partitions", &ShowPartitions},
    {"records", &ShowRecords},
    {"record", &ShowRecord},
    {"download", &DownloadRecords},
    {"groups", &ShowGroups},
    {"group", &ShowGroup},
    {"members", &ShowMembers},
    {"lag", &ShowLag},
    {"transactions", &ShowTransactions},
    {"users", &ShowUsers},
    {"acls", &ShowAcls},
    {"user-groups", &ShowUserGroups},
    {"quotas", &ShowQuotas},
    {"clients", &ShowClients},
    {"subjects", &ShowSubjects},
    {"schema", &ShowSchema},
    {"topic-schemas", &ShowTopicSchemas},
    {"check-schema", &CheckSchema},
    {"decode-avro", &DecodeAvro},
    {"visitor", &ShowVisitor},
    {"create-topic", &CreateTopic, Route::Kind::kChange},
    {"alter-topic", &AlterTopic, Route::Kind::kChange},
    {"add-partitions", &AddPartitions, Route::Kind::kChange},
    {"delete-topic", &DeleteTopic, Route::Kind::kChange},
    {"undelete-topic", &UndeleteTopic, Route::Kind::kChange},
    {"set-policy", &SetTopicPolicy, Route::Kind::kChange},
    {"write-record", &WriteRecord, Route::Kind::kChange},
    {"preview-reset", &PreviewReset, Route::Kind::kPreview},
    {"reset-offsets", &ResetOffsets, Route::Kind::kChange},
    {"resend-record", &ResendRecord, Route::Kind::kChange},
    {"empty-topic", &EmptyTopic, Route::Kind::kChange},
    {"delete-group", &DeleteGroup, Route::Kind::kChange},
    {"add-acl", &AddAcl, Route::Kind::kChange},
    {"remove-acl", &RemoveAcl, Route::Kind::kChange},
    {"set-quota", &SetQuota, Route::Kind::kChange},
    {"register-schema", &RegisterSchema, Route::Kind::kChange, Route::Target::kRegistry},
    {"preview-subject-deletion", &PreviewSubjectDeletion, Route::Kind::kPreview,
     Route::Target::kRegistry},
    {"delete-subject", &DeleteSubject, Route::Kind::kChange, Route::Target::kRegistry},
    {"preview-compatibility", &PreviewCompatibility, Route::Kind::kPreview,
     Route::Target::kRegistry},
    {"set-compatibility", &SetCompatibility, Route::Kind::kChange, Route::Target::kRegistry},
    {"preview-replay", &PreviewReplay, Route::Kind::kPreview},
    {"replay", &ReplayDeadLetters, Route::Kind::kChange},
};

int StatusOf(const Error& error) {
  if (error.code == ErrorCode::kInvalidArgument) return 400;
  if (error.code == ErrorCode::kDenied) return 403;
  if (error.code == ErrorCode::kAlreadyExists) return 409;
  return error.code == ErrorCode::kNotFound ? 404 : kUnavailable;
}

JobResult Failure(const Error& error, bool changes) {
  const int status = StatusOf(error);
  if (!changes || status != kUnavailable) return {.answer = Refusal(status, Sentence(error))};
  return {.answer = Refusal(
              status, Sentence(error) +
                          "\nThe change may still have been applied. Check before you retry."),
          .outcome = "unknown"};
}

}  // namespace

const Route* FindRoute(std::string_view name) {
  const auto* found = std::ranges::find(kRoutes, name, &Route::name);
  return found == std::end(kRoutes) ? nullptr : found;
}

JobResult RunJob(const Job& job) {
  if (client::Now() >= job.deadline) return {.answer = TooBusy()};
  auto form = ParseForm(job.form);
  if (!form) return Failure(form.error(), false);
  const Question question{.form = std::move(*form), .local = job.local, .admin = job.admin};
  const bool changes = job.route->kind == Route::Kind::kChange;
  Inquiry inquiry(job.brokers, job.deadline, job.visitor,
                  job.route->kind == Route::Kind::kView ? kViewCallMax : kChangeCallMax);
  Json json;
  JobResult out;
  if (const Status ran = job.route->view(question, inquiry, json); ran) {
    json.Set("notes", inquiry.notes());
    out = {.answer = Guarded({.content_type = "application/json", .body = json.Take()}),
           .outcome = changes ? "done" : ""};
  } else {
    out = Failure(ran.error(), changes);
  }
  out.topic = question.form.topic;
  out.group = question.form.group;
  out.subject = question.form.subject;
  return out;
}

HttpAnswer Guarded(HttpAnswer answer) {
  answer.headers = {{"Content-Security-Policy",
                     "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
                     "connect-src 'self'; base-uri 'none'; form-action 'none'; "
                     "frame-ancestors 'none'; require-trusted-types-for 'script'"},
                    {"X-Content-Type-Options", "nosniff"},
                    {"Cross-Origin-Resource-Policy", "same-origin"},
                    {"Referrer-Policy", "no-referrer"}};
  return answer;
}

HttpAnswer Refusal(int status, std::string_view why) {
  return Guarded({.status = status, .body = ToUtf8(why) + "\n"});
}

HttpAnswer TooBusy() {
  return Refusal(kUnavailable, "The console has too many requests. Try again in a moment.");
}

}  // namespace kronika::web
