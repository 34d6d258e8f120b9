// See scrub_service.h.
#include "broker/scrub/scrub_service.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "broker/rpc/peer_calls.h"
#include "broker/scrub/shard/scrub_parts.h"

namespace kronika::broker {
namespace {

Result<CheckReport> MergeCheckReports(std::vector<Result<CheckReport>> of_shards) {
  CheckReport out{.done = true};
  for (Result<CheckReport>& each : of_shards) {
    if (!each) return std::move(each);
    out.done = out.done && each->done;
    out.replicas += each->replicas;
    out.replicas_done += each->replicas_done;
    out.bytes_read += each->bytes_read;
    out.findings_left_out += each->findings_left_out;
    for (Finding& finding : each->findings) out.Add(std::move(finding));
  }
  return out;
}

}  // namespace

template <class Call, class Handler>
void ScrubService::Serve(Handler handler) {
  Call::Serve(environment_.calls, [owner = scope_.watch(), handler](
                                      BrokerId from, const typename Call::Request& request,
                                      Callback<typename Call::Response> answer) {
    if (owner.ended()) return answer(Fail(ErrorCode::kUnavailable, "the broker is stopping"));
    handler(from, request, std::move(answer));
  });
}

ScrubService::ScrubService(Environment environment)
    : environment_(std::move(environment)),
      progress_({environment_.running, environment_.kv, environment_.log, environment_.shards.map(),
                 [this] { return !scope_.ended() && !environment_.held(); }}) {
  Serve<rpc::Check>([this](BrokerId, const CheckQuestion& question, Callback<CheckReport> done) {
    AskShards(question, std::move(done));
  });
  ServeReplicaCalls();
}

void ScrubService::ServeReplicaCalls() {
  const Sharded<ScrubParts>& shards = environment_.shards;
  Serve<rpc::Digest>([this, &shards](BrokerId from, const DigestQuestion& question, auto done) {
    if (environment_.disk_hangs())
      return done(Fail(ErrorCode::kUnavailable, "the broker's disk hangs"));
    auto work = [from, question](ScrubParts& parts, Callback<DigestAnswer> answer) {
      parts.digests.Answer({from, question}, std::move(answer));
    };
    shards.Of(question.partition).Ask<DigestAnswer>(work, std::move(done));
  });
  Serve<rpc::DigestState>([&shards](BrokerId, const StateDigestRequest& request, auto done) {
    auto work = [request](ScrubParts& parts, Callback<StateDigest> answer) {
      parts.digests.AnswerState(request, std::move(answer));
    };
    shards.Of(request.group).Ask<StateDigest>(work, std::move(done));
  });
  Serve<rpc::FetchRange>([&shards](BrokerId, const RangeQuestion& question, auto done) {
    auto work = [question](ScrubParts& parts, Callback<RangeAnswer> answer) {
      parts.repairs.ReadForPeer(question, std::move(answer));
    };
    shards.Of(question.partition).Ask<RangeAnswer>(work, std::move(done));
  });
  Serve<rpc::ConfirmVoter>([&shards](BrokerId, GroupId group, auto done) {
    auto work = [group](ScrubParts& parts, Callback<Nothing> answer) {
      answer(parts.repairs.fence_check().ConfirmVoter(group));
    };
    shards.Of(group).Ask<Nothing>(work, std::move(done));
  });
}

std::uint64_t ScrubService::NextCheckId() {
  last_check_id_ = std::max(last_check_id_ + 1, static_cast<std::uint64_t>(scope_.WallNowMs()));
  return last_check_id_ << 20 | (static_cast<std::uint64_t>(environment_.self.value) & 0xfffff);
}

void ScrubService::AskAllBrokers(const CheckQuestion& question,
                                 std::move_only_function<void(Reports)> done) {
  struct Round {
    Reports reports;
    std::size_t awaited = 1;
    std::move_only_function<void(Reports)> done;
    void Take(BrokerId broker, Result<CheckReport> report) {
      reports.emplace(broker, std::move(report));
      if (--awaited == 0) done(std::move(reports));
    }
  };
  const auto round = std::make_shared<Round>();
  round->done = std::move(done);
  const metadata::ImagePtr image = environment_.image();
  for (const BrokerId broker : image->ExpectedBrokers()) {
    if (broker == environment_.self ||
        image->FindBroker(broker)->state == metadata::BrokerState::kGone)
      continue;
    ++round->awaited;
    rpc::Check::Send(environment_.calls, broker, question, Checks::kReportPatience,
                     std::bind_front(&Round::Take, round, broker));
  }
  AskShards(question, std::bind_front(&Round::Take, round, environment_.self));
}

void ScrubService::AskShards(const CheckQuestion& question, Callback<CheckReport> done) {
  if (scope_.ended()) return done(Fail(ErrorCode::kUnavailable, "the broker is stopping"));
  if (environment_.disk_hangs())
    return done(
        Fail(ErrorCode::kUnavailable, "the broker's disk hangs; see `kronika cluster health`"));
  environment_.shards.AskAll<CheckReport>(
      [question](ScrubParts& parts, Callback<CheckReport> answer) {
        answer(parts.checks.Answer(question));
      },
      [done = std::move(done)](std::vector<Result<CheckReport>> reports) mutable {
        done(MergeCheckReports(std::move(reports)));
      });
}

void ScrubService::AskForDigest(BrokerId at, const DigestQuestion& question,
                                const Lifetime::Watch& owner, Callback<DigestAnswer> done) {
  if (scope_.ended()) return done(Fail(ErrorCode::kUnavailable, "the broker is stopping"));
  // Any thread may read a watch. The shard only uses it to stop asking.
  auto work = [at, question, owner](ScrubParts& parts, Callback<DigestAnswer> answer) {
    parts.digests.Ask(at, question, owner, std::move(answer));
  };
  environment_.shards.Of(question.partition)
      .Ask<DigestAnswer>(work, [owner, done = std::move(done)](auto answer) mutable {
        if (!owner.ended()) done(std::move(answer));
      });
}

}  // namespace kronika::broker
