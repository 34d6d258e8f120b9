// Three brokers' group managers on a simulated network, with one group on all of them.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "raft/fake/fake_log_store.h"
#include "raft/fake/fake_transport.h"
#include "raft/group_manager.h"

namespace kronika::raft {

using std::chrono::milliseconds;
using std::chrono::seconds;

inline constexpr GroupId kGroup{7};

class CountingSink final : public InstallSink {
 public:
  explicit CountingSink(int& chunks) : chunks_(chunks) {}
  void Write(InstallSource::Chunk, Done<void>) override { ++chunks_; }
  void Finish(Done<std::string>) override {}

 private:
  int& chunks_;
};

class KeepingMachine final : public StateMachine {
 public:
  KeepingMachine(std::vector<std::string>& applied, int& chunks)
      : applied_(applied), chunks_(chunks) {}
  void Checkpoint(CheckpointPoint, Done<KvBatch>) override {}
  void Apply(const Entry& entry) override {
    applied_.emplace_back(entry.type == EntryType::kNoOp ? "" : entry.payload.text());
  }
  void OnStatus(const NodeStatus&) override {}
  void OnAdvance(const NodeStatus&) override {}
  void OpenInstallSource(LogStart, Done<std::unique_ptr<InstallSource>>) override {}
  std::unique_ptr<InstallSink> OpenInstallSink(LogStart) override {
    return std::make_unique<CountingSink>(chunks_);
  }
  void AdoptInstall(LogStart, std::string, Done<void>) override {}

 private:
  std::vector<std::string>& applied_;
  int& chunks_;
};

class Errors final : public Log {
 public:
  bool Enabled(LogLevel level) const override { return level == LogLevel::kError; }
  void Write(LogLevel, std::string text) override { lines.push_back(std::move(text)); }
  std::vector<std::string> lines;
};

struct Broker {
  Broker(SimScheduler& scheduler, SimNetwork& network, Rng& rng, BrokerId self,
         const ManagerOptions& options = {})
      : loop(scheduler),
        store(loop, disk),
        transport(network.Attach(self, loop, 1)),
        manager({loop, *transport, store, rng, errors}, self, options) {}
  Group& group() { return *manager.Find(kGroup); }
  bool leads() { return group().status().role == Role::kLeader; }

  SimLoop loop;
  Errors errors;
  std::vector<std::string> applied;
  int chunks = 0;  // of installs that were taken
  FakeLogDisk disk;
  FakeLogStore store;
  std::unique_ptr<Transport> transport;
  GroupManager manager;
};

class ManagerTest : public testing::Test {
 protected:
  void SetUp() override {
    for (std::int32_t id = 1; id <= 3; ++id) {
      auto& broker = brokers_.emplace_back(
          std::make_unique<Broker>(scheduler_, network_, rng_, BrokerId{id}, options_));
      for (std::int32_t peer = 1; peer <= 3; ++peer) broker->manager.AddPeer(BrokerId{peer});
      broker->manager.Start([](const Error& error) { ADD_FAILURE() << error.Describe(); });
      Found(kGroup, *broker, BrokerId{id});
    }
  }
  static void Found(GroupId group, Broker& broker, BrokerId self, BrokerId learner = kNoBroker) {
    Membership members;
    for (const BrokerId id : {BrokerId{1}, BrokerId{2}, BrokerId{3}})
      (id == learner ? members.learners : members.voters).push_back({id, {}});
    GroupSpec spec{.id = group,
                   .self = {self, {}},
                   .created = Created{.self = {self, {}}, .membership = members}};
    spec.recovered.start.membership = members;
    broker.manager.AddGroup(std::move(spec),
                            std::make_unique<KeepingMachine>(broker.applied, broker.chunks));
  }
  void FoundEverywhere(GroupId group) {
    for (std::int32_t id = 1; id <= 3; ++id) Found(group, *brokers_[id - 1], BrokerId{id});
  }
  void TearDown() override {
    for (auto& broker : brokers_) broker->loop.Kill();
  }

  // Broker 1 dies and comes back, without its group.
  Broker& StartFirstAgain(bool held = false) {
    brokers_[0]->loop.Kill();
    brokers_[0].reset();
    brokers_[0] = std::make_unique<Broker>(scheduler_, network_, rng_, BrokerId{1});
    if (held) brokers_[0]->manager.holds().HoldAll();
    for (std::int32_t peer = 1; peer <= 3; ++peer) brokers_[0]->manager.AddPeer(BrokerId{peer});
    brokers_[0]->manager.Start([](const Error& error) { ADD_FAILURE() << error.Describe(); });
    return *brokers_[0];
  }
  Broker* Leader() {
    for (auto& broker : brokers_) {
      if (broker->leads() && broker->group().status().serving) return broker.get();
    }
    return nullptr;
  }
  bool RunUntil(const std::function<bool()>& condition, Duration limit) {
    return scheduler_.RunUntilTrue(condition, limit);
  }

  ManagerOptions options_;
  SeededRng rng_{3};
  SimScheduler scheduler_{rng_};
  SimNetwork network_{scheduler_, rng_};
  std::vector<std::unique_ptr<Broker>> brokers_;
};

}  // namespace kronika::raft
