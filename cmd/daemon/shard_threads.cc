// See shard_threads.h.
#include "cmd/daemon/shard_threads.h"

#include <algorithm>
#include <ctime>
#include <string>
#include <utility>

#include "base/locked.h"
#include "base/runtime/loop_thread.h"

namespace kronika::cmd {
namespace {

using broker::admin::MetricFamily;
using broker::admin::MetricType;

constexpr Duration kShardStopPatience = std::chrono::seconds(2);
constexpr Duration kLoopSamplePeriod = std::chrono::seconds(1);

struct LoopSample {
  double cpu_seconds = 0;
  double longest_turn_seconds = 0;
  double long_turns = 0;
};

constexpr std::pair<MetricFamily, double LoopSample::*> kLoopMetrics[] = {
    {{"kronika_shard_cpu_seconds_total", MetricType::kCounter, "CPU time of a shard's event loop."},
     &LoopSample::cpu_seconds},
    {{"kronika_shard_turn_max_seconds", MetricType::kGauge,
      "Duration of the longest task on a shard's event loop in the last one to two minutes."},
     &LoopSample::longest_turn_seconds},
    {{"kronika_shard_long_turns_total", MetricType::kCounter,
      "Tasks on a shard's event loop that took more than 250 ms."},
     &LoopSample::long_turns}};

constexpr MetricFamily kNetworkCpu{"kronika_network_thread_cpu_seconds_total", MetricType::kCounter,
                                   "CPU time of a network thread."};

// On that loop, so a scrape never waits for it.
void KeepSampling(AsioLoop& loop, Locked<LoopSample>& sample) {
  using Seconds = std::chrono::duration<double>;
  timespec cpu = {};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &cpu);
  sample.With([&](LoopSample& out) {
    out = {Seconds(std::chrono::seconds(cpu.tv_sec) + Duration(cpu.tv_nsec)).count(),
           Seconds(loop.turns().longest().elapsed).count(),
           static_cast<double>(loop.turns().long_turns())};
  });
  loop.RunAfterPeriod(kLoopSamplePeriod, [&loop, &sample] { KeepSampling(loop, sample); });
}

std::unique_ptr<Workers> ShareWith(Loop& loop, const ThreadWorkers* workers) {
  return workers != nullptr ? std::make_unique<ThreadWorkers>(loop, *workers) : nullptr;
}

}  // namespace

struct ShardThreads::OfShard {
  OfShard(std::size_t number, const AsioLoop& main_loop, std::uint64_t seed)
      : thread("shard-" + std::to_string(number), {.clock_of = &main_loop}),
        network("network-" + std::to_string(number),
                {.background_threads = 0, .clock_of = &main_loop}),
        rng(seed) {}

  Locked<LoopSample> sample;
  Locked<LoopSample> network_sample;
  LoopThread thread;
  LoopThread network;
  SeededRng rng;
  LoopFiles files;
  std::unique_ptr<Workers> checkers;
  std::unique_ptr<Workers> validators;
  std::unique_ptr<ObjectStore> objects;
};

ShardThreads::ShardThreads(Environment environment) : environment_(std::move(environment)) {}

ShardThreads::~ShardThreads() {
  for (const auto& shard : shards_) {
    shard->network.Stop();
    shard->thread.Stop();
  }
}

Result<broker::ShardSeams> ShardThreads::Add(raft::PeerTransport& transport) {
  if (environment_.options.peer_transport != config::PeerTransport::kSockets) {
    return Fail(ErrorCode::kInvalidArgument,
                "this data directory has shards, which need 'peer_transport: sockets'; start it "
                "once with that and 'shards: 0' before you change the transport");
  }
  OfShard& shard = *shards_.emplace_back(std::make_unique<OfShard>(
      shards_.size() + 1, environment_.main_loop, environment_.rng.Next()));
  AsioLoop& loop = shard.thread.loop();
  AsioLoop& network = shard.network.loop();
  loop.turns().LogTo(environment_.log);
  network.turns().LogTo(environment_.log);
  KRONIKA_ASSIGN(shard.files,
                 environment_.directory.OpenFor(loop, environment_.options, environment_.log));
  shard.checkers = ShareWith(loop, environment_.checkers);
  shard.validators = ShareWith(loop, environment_.validators);
  shard.objects = environment_.connect_to_bucket(loop);
  const broker::ShardSeams seams{.loop = loop,
                                 .journal_files = *shard.files.journal.files,
                                 .segment_files = *shard.files.segments.front(),
                                 .transport = transport.AddShard(loop),
                                 .rng = shard.rng,
                                 .checkers = shard.checkers.get(),
                                 .objects = shard.objects.get(),
                                 .validators = shard.validators.get(),
                                 .network_loop = &network,
                                 .further_segment_files = shard.files.FurtherSegments()};
  loop.Post([&loop, &shard] { KeepSampling(loop, shard.sample); });
  network.Post([&network, &shard] { KeepSampling(network, shard.network_sample); });
  shard.thread.Start();
  shard.network.Start();
  return seams;
}

AsioLoop& ShardThreads::network_loop(std::size_t position) const {
  return shards_.at(position)->network.loop();
}

bool ShardThreads::TryStop() {
  return std::ranges::all_of(shards_, [](const auto& shard) {
    return shard->network.TryStop(kShardStopPatience) && shard->thread.TryStop(kShardStopPatience);
  });
}

void ShardThreads::Collect(broker::admin::MetricsText& out) const {
  out.Gauge("kronika_shards", shards_.size(), "Shards beside the main event loop.");
  for (const auto& [family, member] : kLoopMetrics) {
    out.Family(family);
    for (std::size_t i = 0; i < shards_.size(); ++i)
      out.Sample({{"shard", std::to_string(i + 1)}}, shards_[i]->sample.With(std::mem_fn(member)));
  }
  out.Family(kNetworkCpu);
  for (std::size_t i = 0; i < shards_.size(); ++i) {
    out.Sample({{"thread", std::to_string(i + 1)}},
               shards_[i]->network_sample.With(std::mem_fn(&LoopSample::cpu_seconds)));
  }
}

}  // namespace kronika::cmd
