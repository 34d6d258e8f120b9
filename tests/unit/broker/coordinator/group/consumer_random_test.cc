// Clients of both protocols start, stop and crash at random, while answers get lost, proposals are
// refused, jobs are late, the topic grows and the coordinator changes.
// 1. No two clients ever own the same partition.
// 2. A running client of the consumer protocol is never fenced, and may commit what it owns.
// 3. When the faults end, the clients share all partitions evenly and nothing more is written.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>

#include "base/rng.h"
#include "tests/unit/broker/coordinator/group/group_rig.h"

namespace kronika::broker {
namespace {

using enum KafkaError;

struct Client {
  enum class Next : std::uint8_t { kJoin, kSync, kHeartbeat };  // of a classic, cooperative one
  bool running = false;
  bool classic = false;
  bool by_pattern = false;
  MemberRef self{.group = "g", .generation = 0};
  Numbers owned;
  Numbers assigned;  // it takes new partitions at once, and is slow to release
  Ticket open = 0;
  Next next = Next::kJoin;
  std::int32_t partitions_seen = 0;
  std::vector<JoinedMember> followers;
};

class World : public GroupRig {
 public:
  explicit World(std::uint64_t seed)
      : rng_(seed), classic_share_(0.4 * static_cast<double>(seed % 3)) {}

  void Run() {
    Steps(3'000);
    calm_ = true;
    Steps(2'000);
    // A classic group does not rebalance for a static successor, whatever its predecessor left
    // undone.
    if (!stored()) Grow();
    Steps(1'500);
    const std::size_t written = batches;
    Steps(200);
    EXPECT_EQ(batches, written);
    const auto running = std::ranges::count(clients_, true, &Client::running);
    std::ptrdiff_t owned = 0;
    for (const Client& client : clients_) {
      if (!client.running) continue;
      owned += std::ssize(client.owned);
      EXPECT_GE(std::ssize(client.owned), partitions_ / running) << map.Describe();
    }
    EXPECT_EQ(owned, running > 0 ? partitions_ : 0) << map.Describe();
  }

  int changes_of_protocol = 0;

 private:
  bool Fault(double chance) { return !calm_ && rng_.Chance(chance); }
  void Grow() { SetTopic("t", static_cast<std::size_t>(++partitions_)); }
  std::string NewId() { return std::to_string(++last_id_); }

  void Steps(int count) {
    for (int i = 0; i < count && !testing::Test::HasFailure(); ++i) {
      const bool was_classic = stored() == nullptr;
      Pass(15);
      if (!proposals.empty() && rng_.Chance(0.4)) Fault(0.05) ? Refuse() : Apply();
      if (!jobs.empty() && rng_.Chance(0.15)) RunJob();
      if (Fault(0.002)) Grow();
      if (Fault(0.002)) {
        FailOver();
        for (Client& client : clients_)
          answers.try_emplace(client.open, GroupAnswer{client.open, kNotCoordinator});
      }
      Act(rng_.Below(clients_.size()));
      changes_of_protocol += was_classic != (stored() == nullptr);
    }
  }

  void Act(std::size_t number) {
    Client& client = clients_[number];
    if (!client.running) {
      if (!Fault(0.05)) return;
      client = {
          .running = true, .classic = rng_.Chance(classic_share_), .by_pattern = rng_.Chance(0.3)};
      if (!client.classic) client.self.member = NewId();
      if (number < 2) client.self.instance = std::to_string(number);
    } else if (Fault(0.015)) {
      Stop(client);
    } else if (client.open == 0) {
      client.open = client.classic ? SendClassic(client) : SendHeartbeat(client);
    } else if (answers.contains(client.open)) {
      const GroupAnswer answer = answers.at(std::exchange(client.open, 0));
      if (!Fault(0.1)) std::visit([&](const auto& what) { Receive(client, what); }, answer.what);
    }
    if (client.classic || client.owned.empty()) return;
    ASSERT_NE(stored(), nullptr);
    EXPECT_EQ(CheckConsumerCommit(
                  *stored(), Committing(client.self.member, client.self.generation, client.owned)),
              kNone);
  }

  void Stop(Client& client) {
    const Client last = std::exchange(client, {});
    const MemberRef& self = last.self;
    if (Fault(0.1)) return;  // it crashes
    if (!last.classic) {
      Send(ConsumerHeartbeatCall{"g", self.member, self.instance ? kStaticLeaveEpoch : kLeaveEpoch,
                                 self.instance});
    } else if (!self.instance) {
      Send(LeaveCall{"g", {{self.member}}});
    }
  }

  void Take(Client& client, const Numbers& assigned) {
    client.assigned = assigned;
    for (const std::int32_t number : assigned) {
      client.owned.insert(number);
      EXPECT_EQ(std::ranges::count_if(
                    clients_, [&](const Client& any) { return any.owned.contains(number); }),
                1)
          << "partition " << number << " for " << client.self.member << "\n"
          << map.Describe();
    }
  }

  Ticket SendHeartbeat(Client& client) {
    if (rng_.Chance(0.4)) client.owned = client.assigned;
    const MemberRef& self = client.self;
    ConsumerHeartbeatCall call{"g", self.member, self.generation, self.instance};
    if (self.generation == kJoinEpoch) call = Joining(self.member, self.instance);
    if (Fault(0.01)) client.by_pattern = !client.by_pattern;
    call.topics = client.by_pattern ? SubscribedNames{} : SubscribedNames{"t"};
    call.pattern = client.by_pattern ? "t+" : "";
    if (rng_.Chance(0.7)) call.owned = Of(client.owned);
    return Send(call);
  }

  void Receive(Client& client, const ConsumerHeartbeatAnswer& answer) {
    if (answer.error == kUnreleasedInstanceId) return;  // its predecessor has crashed
    ASSERT_EQ(answer.error, kNone) << answer.text << "\n" << map.Describe();
    EXPECT_GE(answer.epoch, client.self.generation);
    client.self.generation = answer.epoch;
    if (answer.assignment)
      Take(client, answer.assignment->empty() ? Numbers{} : answer.assignment->begin()->second);
  }

  Ticket SendClassic(Client& client) {
    if (client.next == Client::Next::kHeartbeat && client.owned == client.assigned &&
        (stored() || client.partitions_seen == partitions_))
      return Send(client.self);
    if (std::exchange(client.next, Client::Next::kJoin) == Client::Next::kSync)
      return Send(Lead(client));
    client.owned = client.assigned;
    client.partitions_seen = partitions_;
    JoinCall call = ClassicJoining(NewId());
    call.member = client.self.member;
    call.instance = client.self.instance;
    call.id_required = true;
    call.protocols.front().metadata = SubscriptionBytes(client.owned, call.new_member);
    return Send(call);
  }

  // Round robin, without the partitions that another member still owns.
  SyncCall Lead(const Client& client) const {
    SyncCall out{.from = client.self};
    Numbers taken;
    for (const auto& follower : client.followers) taken.merge(OwnedIn(follower.metadata));
    for (const auto& follower : client.followers) {
      Numbers share;
      for (std::int32_t number = 0; number < partitions_; ++number) {
        const bool free = !taken.contains(number) || OwnedIn(follower.metadata).contains(number);
        if (free && number % std::ssize(client.followers) == std::ssize(out.assignments))
          share.insert(number);
      }
      out.assignments.emplace_back(follower.id, AssignmentBytes(share));
    }
    return out;
  }

  void Receive(Client& client, const JoinAnswer& answer) {
    if (answer.error == kNone || answer.error == kMemberIdRequired)
      client.self.member = answer.member;
    if (answer.error != kNone) return Receive(client, answer.error);
    client.self.generation = answer.generation;
    client.followers = answer.members;
    client.next = Client::Next::kSync;
  }

  void Receive(Client& client, const SyncAnswer& answer) {
    if (answer.error != kNone) return Receive(client, answer.error);
    Take(client, AssignedIn(answer.assignment));
    client.next = Client::Next::kHeartbeat;
  }

  void Receive(Client& client, KafkaError error) {
    if (error == kNone || error == kNotCoordinator || error == kCoordinatorNotAvailable) return;
    client.next = Client::Next::kJoin;
    if (error == kRebalanceInProgress || error == kMemberIdRequired) return;
    EXPECT_TRUE(client.classic && client.owned.empty())
        << client.self.member << " lost its partitions: " << Name(error) << "\n"
        << map.Describe();
    client.self.member.clear();
  }

  void Receive(Client&, const ManyAnswer&) {}

  SeededRng rng_;
  double classic_share_;
  std::array<Client, 5> clients_;
  std::int32_t partitions_ = 4;
  int last_id_ = 0;
  bool calm_ = false;
};

TEST(RandomGroups, NeverShareAPartitionAndSettle) {
  constexpr std::uint64_t kSeeds = 60;
  int changes_of_protocol = 0;
  for (std::uint64_t seed = 0; seed < kSeeds; ++seed) {
    World world(seed);
    world.Run();
    ASSERT_FALSE(HasFailure()) << "seed " << seed;
    changes_of_protocol += world.changes_of_protocol;
  }
  EXPECT_GT(changes_of_protocol, 100);
}

}  // namespace
}  // namespace kronika::broker
