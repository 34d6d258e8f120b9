// The routes that check replicas; see handlers.h.
#include <fmt/format.h>

#include <utility>

#include "broker/handlers/handlers.h"
#include "broker/recovery/survivor.h"
#include "broker/scrub/scrub_service.h"

namespace kronika::broker {
namespace {

api::BrokerCheck CheckOf(BrokerId broker, const Result<CheckReport>& report) {
  if (!report) return {.broker = broker, .unreached = report.error().text};
  api::BrokerCheck out{.broker = broker,
                       .done = report->done,
                       .replicas_done = report->replicas_done,
                       .replicas = report->replicas,
                       .bytes_read = report->bytes_read,
                       .findings_left_out = report->findings_left_out};
  for (const Finding& each : report->findings) {
    out.findings.push_back({std::string(Name(each.kind)), each.topic, each.partition, each.offset,
                            each.peer, each.text});
  }
  return out;
}

void AskAllBrokers(ScrubService& scrub, const CheckQuestion& question,
                   std::function<void(api::ReplicaCheck)> respond) {
  scrub.AskAllBrokers(question, [id = question.id, respond = std::move(respond)](
                                    const ScrubService::Reports& reports) {
    api::ReplicaCheck out{.id = std::to_string(id)};
    for (const auto& [broker, report] : reports) out.brokers.push_back(CheckOf(broker, report));
    respond(std::move(out));
  });
}

void BeginCheck(Handlers& handlers, const admin::ExchangeOf<admin::route::kBeginCheck>& call) {
  Broker& broker = handlers.broker();
  ScrubService& scrub = *broker.scrub();
  const auto& [topic, rate] = call.request;
  if (broker.survivor().held()) {
    return call.Refuse({409,
                        "this broker is quarantined: run the check against another broker, and "
                        "name this one with --held"});
  }
  if (rate != 0 && rate < kScrubRateMin)
    return call.Refuse(
        {400, fmt::format("rate: must be at least {} bytes per second", kScrubRateMin)});
  if (!topic.empty() && !broker.Image()->FindTopic(topic))
    return call.Refuse({410, "there is no such topic"});
  AskAllBrokers(
      scrub, {.id = scrub.NextCheckId(), .begins = true, .topic = topic, .bytes_per_second = rate},
      call.respond);
}

void GetCheck(Handlers& handlers, const admin::ExchangeOf<admin::route::kCheck>& call) {
  AskAllBrokers(*handlers.broker().scrub(), {.id = call.request.id}, call.respond);
}

// A held broker answers for itself; any other for the cluster, from the partition's leader.
void GetDigest(Handlers& handlers, const admin::ExchangeOf<admin::route::kDigest>& call) {
  Broker& broker = handlers.broker();
  ScrubService& scrub = *broker.scrub();
  const auto question = DecodePayload<DigestQuestion>(AsBytes(call.request.bytes));
  if (!question) return call.Refuse({400, question.error().text});
  const auto [topic, number] = question->partition;
  const metadata::TopicPtr known = broker.Image()->FindStoredTopic(topic);
  if (!known || std::cmp_greater_equal(number, known->partitions.size()) || number < 0)
    return call.Refuse({410, "there is no such partition"});
  const BrokerId at = broker.survivor().held() ? broker.config().self.broker
                                               : broker.leadership().Find(topic, number).leader;
  if (at == kNoBroker) return call.Refuse({503, "the partition has no leader"});
  scrub.AskForDigest(at, *question, handlers.watch(), [call](const Result<DigestAnswer>& answer) {
    if (!answer) return call.Refuse({503, answer.error().Describe()});
    call.respond(api::Document::Of(EncodePayload(*answer)));
  });
}

}  // namespace

void ServeChecks(Handlers& handlers) {
  handlers.Serve(admin::route::kBeginCheck, Handlers::Requires::kRunning, &BeginCheck);
  handlers.Serve(admin::route::kCheck, Handlers::Requires::kRunning, &GetCheck);
  handlers.Serve(admin::route::kDigest, Handlers::Requires::kRunning, &GetDigest);
}

}  // namespace kronika::broker
