// Routes: which right each path of the admin port needs, and which answer it gets. Knows no HTTP
// library.
//
// Called on the broker's loop.
//   GET /livez         200 while the loop turns
//   GET /readyz        200 when clients are served, else 503 with the reason
//   GET /readyz/replicas   200 once it was ready and its replicas have caught up, until it stops
//   GET /v1/status     JSON (status.h), all or a part (status_query.h)
//   GET /metrics       Prometheus text (metrics.h)
//   GET /metrics/clients   the same for the metrics that clients pushed
//   GET /v1/founding   the founding text of the cluster as it is now
// For `kronika broker`:
//   GET  /v1/brokers               one line a broker, by id, with a word for each, "-" for none:
//                                  id, address, state, alive (yes, no), votes (yes, no), replicas,
//                                  leads, directory; the rack is the rest of the line
//   GET  /v1/brokers/N/state       what is left to do, one word and its value a line: state, leads,
//                                  replicas, bytes, stuck, alone; then the reasons of what is stuck
//   GET  /v1/brokers/N/can-stop    200, or 409 and what would halt
//   POST /v1/brokers/N/add[?uuid=U]   the directory that asks to join as broker N is let in, or U;
//                                  "added U" or "known U"
//   POST /v1/brokers/N/replace?uuid=U[&accept_loss=P]   broker N lost its disk and is now directory
//                                  U; P partitions may end with the old one
//   POST /v1/brokers/N/drain[?accept_offline=P]   P partitions may be offline meanwhile
//   POST /v1/brokers/N/undrain
//   POST /v1/brokers/N/decommission
// For `kronika cluster check`; docs/operate/check.md has their answers:
//   POST /v1/check?rate=N    begins a check on all brokers; the body names a topic, or is empty
//   GET  /v1/check/ID        how far it is, and its findings
//   POST /v1/check/digest    one digest; the bytes are those of scrub/messages.h
// For `kronika cluster balance`; docs/operate/balance.md has their answers:
//   GET  /v1/balance                          the plan
//   POST /v1/balance/mode/M
//   POST /v1/balance/release[?partition=N]    the body names the topic
// For `kronika storage`; docs/operate/bucket-owner.md has their answers:
//   GET  /v1/storage          what each broker may do to the bucket
//   GET  /v1/storage/losses   the records that a claim would hide from a restore
//   POST /v1/storage/claim[/own][?without-marks]
// For `kronika mirror`; the bodies are binary, and cmd/services/mirror answers all but the first:
//   POST /v1/mirror/change    the body is a batch of the records of metadata/image/mirror.h
//   GET  /v1/mirror/status[?link=NAME]
//   POST /v1/mirror/promote
//   POST /v1/mirror/inspect/STEP
// For `kronika cluster recover`, in this order. All are POST: a survey holds users' verifiers.
//   /v1/recovery/survey     what the broker holds (broker/recovery/survey.h)
//   /v1/recovery/hold/G     it takes part in nothing until generation G begins
//   /v1/recovery/plan/P     the body is the part of that generation's first image from byte P on
//   /v1/recovery/begin      it goes on with that image
// can-stop, GET /v1/balance and GET /v1/storage take ?format=json.
// The console, at / and /console/, is answered by cmd/services/console.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "broker/model/addition_request.h"
#include "broker/model/broker_entry.h"
#include "broker/model/metrics.h"
#include "broker/model/replacement_request.h"
#include "broker/model/state_request.h"
#include "broker/model/status.h"
#include "broker/model/status_query.h"
#include "metadata/acl/caller.h"

namespace kronika::broker::admin {

struct Readiness {
  bool ready = false;
  std::string reason = {};  // why not; if it is: what people should know all the same
};

struct HttpHeader {
  std::string_view name;
  std::string_view value;
};

struct HttpAnswer;
using Tell = std::function<void(HttpAnswer)>;

struct HttpAnswer {
  int status = 200;
  std::string_view content_type = "text/plain; charset=utf-8";
  std::string body = {};
  // Set: the answer is not known yet; called once with whom to tell.
  std::function<void(Tell)> later = {};
  std::vector<HttpHeader> headers = {};  // of texts that last as long as the program
};

// Any thread.
HttpAnswer StatusAnswer(const BrokerStatus& status, const StatusQuery& query);
HttpAnswer MetricsAnswer(MetricsText metrics);

// kJson: the query has format=json. Errors are text either way.
enum class BodyFormat : std::uint8_t { kText, kJson };

// One step of `kronika cluster recover`.
struct RecoveryRequest {
  enum class Step : std::uint8_t { kSurvey, kHold, kPlan, kBegin };
  Step step = Step::kSurvey;
  Generation generation{0};    // of kHold
  std::uint64_t position = 0;  // of kPlan: where `bytes` belong
  std::string_view bytes = {};
};

// One step of `kronika cluster check`.
struct CheckRequest {
  enum class Step : std::uint8_t { kBegin, kReport, kDigest };
  Step step = Step::kBegin;
  std::uint64_t number = 0;    // of kBegin: bytes a second; of kReport: the check's id
  std::string_view body = {};  // of kBegin: a topic, or nothing; of kDigest: the question
};

// One step of `kronika cluster balance`.
struct BalanceRequest {
  enum class Step : std::uint8_t { kDescribe, kSetMode, kRelease };
  Step step = Step::kDescribe;
  std::string name = {};        // of the mode, or of the topic
  std::int32_t partition = -1;  // of kRelease; -1: all
};

// One step of `kronika storage`.
struct StorageRequest {
  enum class Step : std::uint8_t { kStatus, kPreviewClaim, kClaim, kClaimOwn };
  Step step = Step::kStatus;
  bool without_marks = false;
};

// What the broker tells; read at each request.
class Source {
 public:
  virtual ~Source() = default;
  virtual Readiness Ready() const = 0;
  virtual Readiness CaughtUp() const = 0;
  virtual HttpAnswer CanStop(BrokerId, BodyFormat, const metadata::Caller&) const = 0;
  // StatusAnswer() and MetricsAnswer(), now or later.
  virtual HttpAnswer Describe(const StatusQuery& query) const = 0;
  virtual HttpAnswer Metrics() const = 0;
  virtual HttpAnswer ClientMetrics() const = 0;
  virtual HttpAnswer FoundingText() const = 0;
  // Now or later; not at all if the broker stops meanwhile. The error is for people.
  virtual void Brokers(Callback<std::vector<BrokerEntry>> done) const = 0;
  virtual HttpAnswer AddBroker(const AdditionRequest&, const metadata::Caller&) const = 0;
  // None: there is no such broker, or this one is starting.
  virtual std::optional<StateSummary> StateOf(BrokerId) const = 0;
  virtual HttpAnswer ChangeState(const StateRequest&, const metadata::Caller&) const = 0;
  // The operator's word, passed on to the controller.
  virtual HttpAnswer ReplaceBroker(const ReplacementRequest&, const metadata::Caller&) const = 0;
  virtual HttpAnswer Check(const CheckRequest&) const = 0;
  virtual HttpAnswer Balance(const BalanceRequest&, const metadata::Caller&) const = 0;
  virtual HttpAnswer Storage(const StorageRequest&, const metadata::Caller&) const = 0;
  virtual HttpAnswer ChangeMirrors(std::string_view records, const metadata::Caller&) const = 0;
  virtual HttpAnswer Recover(const RecoveryRequest&, const metadata::Caller&) const = 0;
};

struct Login;  // guard.h

// What it points to lasts until the answer is known, as long as somebody holds the Tell.
struct HttpRequest {
  std::string_view method;
  std::string_view target;  // path and query
  bool from_this_machine = false;
  std::vector<HttpHeader> headers = {};
  std::string_view body = {};
  std::string_view address = {};  // the client's, numeric and without the port
  bool encrypted = false;
  std::string_view certificate_subject = {};      // of the client's verified certificate
  std::shared_ptr<const Login>* login = nullptr;  // the connection's place for the guard
  // Set by the guard.
  metadata::Caller caller = {};
  bool authorized = false;  // a login as a super user, or with a right that is enforced

  std::string_view path() const { return target.substr(0, target.find('?')); }
  // The value of the first header with this name, in whatever case it was written.
  std::optional<std::string_view> Header(std::string_view name) const;
};

using Handler = std::function<HttpAnswer(const HttpRequest&)>;

bool SameButForCase(std::string_view one, std::string_view other);

// kDescribe and kAlter are a login with that right on the cluster. kRecover is kAlter, but on the
// broker's own machine by the users and rights that it knows, however old: nobody can confirm them.
enum class Need { kNothing, kLogin, kDescribe, kAlter, kRecover };

struct Route {
  using Function = HttpAnswer (*)(const HttpRequest&, const Source&);
  // No aggregate, so that a row without its need does not compile.
  constexpr Route(std::string_view method_in, std::string_view path_in, Need need_in,
                  Function answer_in)
      : method(method_in), path(path_in), need(need_in), answer(answer_in) {}

  std::string_view method;
  std::string_view path;  // one "*" stands for any text
  Need need;
  Function answer;  // null: a service responds (cmd/services/host)
};

std::span<const Route> Routes();
// Null: there is none.
const Route* RouteOf(const HttpRequest& request);
// A path without a route needs a login.
Need NeedOf(const HttpRequest& request);
// For a request that the guard has admitted.
HttpAnswer Answer(const HttpRequest& request, const Source& source, const Handler& services = {});

}  // namespace kronika::broker::admin
