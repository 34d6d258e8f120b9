// See network_ports.h.
#include "broker/node/network_ports.h"

#include <utility>

#include "base/precise_clock.h"
#include "broker/model/gathering.h"

namespace kronika::broker {
namespace {

constexpr Duration kGatherPeriod = std::chrono::seconds(1);
constexpr Duration kGatherPatience = std::chrono::seconds(1);

struct NetworkReport {
  ClientLoad load;
  // These two since the last report.
  DispatcherCounts counts;
  net::RequestTimes::ByApi times;
};

}  // namespace

void ClientLoad::Add(const ClientLoad& other) {
  moved.streams += other.moved.streams;
  moved.moves += other.moved.moves;
  moved.bytes_in += other.moved.bytes_in;
  moved.bytes_out += other.moved.bytes_out;
  request_memory.charged += other.request_memory.charged;
  request_memory.waiting += other.request_memory.waiting;
  request_memory.waits += other.request_memory.waits;
  request_memory.closed += other.request_memory.closed;
  fetch_memory.bytes += other.fetch_memory.bytes;
  fetch_memory.waiting += other.fetch_memory.waiting;
  fetch_memory.closed += other.fetch_memory.closed;
  deferred += other.deferred;
}

// Made on the main loop; afterwards on its network loop.
struct NetworkPorts::Port {
  Port(const Environment& main, std::size_t position, AsioLoop& loop,
       const net::RequestMemory::Shared& budget, const SharedUsage& usage)
      : sink(main.network.SinkOf(position)),
        excess(std::make_shared<SharedLimit>(loop, usage)),
        memory(std::make_shared<net::RequestMemory>(&loop, &main.log, main.memory_options)),
        scheduler(loop, main.scheduler),
        connections({.sockets = {loop.context(), loop},
                     .main = *main.network.EndsOf(position).second,
                     .sink = sink,
                     .memory = memory,
                     .times = times,
                     .scheduler = scheduler}) {
    memory->Share(budget, excess);
  }

  NetworkReport TakeReport() {
    return {
        {connections.stats(), memory->stats(), sink.dispatcher().fetch_memory(), scheduler.waits()},
        sink.dispatcher().TakeCounts(),
        times.Take()};
  }

  NetworkLoop& sink;
  const std::shared_ptr<SharedLimit> excess;
  const std::shared_ptr<net::RequestMemory> memory;
  net::RequestTimes times{&PreciseNow};
  net::FairScheduler scheduler;
  net::MovedConnections connections;
};

NetworkPorts::NetworkPorts(Environment environment)
    : environment_(std::move(environment)), loads_(environment_.network.size()) {
  const SharedUsage usage = SharedUsage::ForSeveralLoops();
  main_excess_ = std::make_shared<SharedLimit>(environment_.loop, usage);
  const net::RequestMemory::Shared budget{
      SharedBytes(environment_.memory_options.bytes_max, 1 + loads_.size())};
  environment_.memory.Share(budget, main_excess_);
  for (std::size_t i = 0; i < loads_.size(); ++i)
    ports_.push_back(
        std::make_unique<Port>(environment_, i, environment_.loop_at(i), budget, usage));
  GatherRegularly();
}

NetworkPorts::~NetworkPorts() = default;

std::vector<Remote<net::MovedConnections>> NetworkPorts::connections() const {
  std::vector<Remote<net::MovedConnections>> out;
  out.reserve(ports_.size());
  for (std::size_t i = 0; i < ports_.size(); ++i)
    out.push_back(RemoteTo(*environment_.network.EndsOf(i).first, ports_[i]->connections));
  return out;
}

void NetworkPorts::GatherRegularly() {
  scope_.RunAfterPeriod(kGatherPeriod, [this] { GatherRegularly(); });
  Gather([] {});
}

// The report is a message and no answer: counts that have been taken must arrive, however late.
void NetworkPorts::Gather(Thunk done) {
  const auto all = std::make_shared<Gathering<bool>>(
      std::vector<bool>(), ports_.size(),
      [done = std::move(done)](const std::vector<bool>&) mutable { done(); });
  for (std::size_t i = 0; i < ports_.size(); ++i) {
    const auto& [main_end, own_end] = environment_.network.EndsOf(i);
    auto add = scope_.Guard([this, i](const NetworkReport& report) {
      loads_[i] = report.load;
      environment_.dispatcher.AddCounts(report.counts);
      environment_.times.Add(report.times);
    });
    main_end->Ask<void>(
        [port = ports_[i].get(), back = own_end.get(),
         add = std::move(add)](Callback<void> answer) mutable {
          back->Send(
              [add = std::move(add), report = port->TakeReport()]() mutable { add(report); });
          answer({});
        },
        [all](const Status&) { all->CountPart(); });
  }
  all->LimitTo(kGatherPatience, scope_);
}

}  // namespace kronika::broker
