// Layout: where the replicas will be when the moves under way and those planned so far are done.
// The goals (goals.h) read it and plan through it.
//
// Pure; any thread. Hidden topics are left out: they end soon.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "metadata/balance/plan.h"

namespace kronika::metadata {

class Layout {
 public:
  struct Counts {
    std::int64_t replicas = 0;
    std::int64_t leaders = 0;  // preferred ones
  };
  struct Node {
    BrokerId id;
    std::size_t number = 0;
    bool live = false;
    bool unfit = false;
    bool cordoned = false;
    DiskUse disk = {};  // as it would be without the uploaded bytes
    Counts counts = {};
    std::uint64_t bytes = 0;  // of its replicas
    std::uint64_t incoming_bytes = 0;
    std::uint64_t outgoing_bytes = 0;
    std::vector<std::int64_t> rack_overlaps = {};  // by the other broker's number
  };
  using Places = std::vector<Node*>;
  struct Item {
    const Partition* partition = nullptr;
    std::size_t topic = 0;  // in topics()
    Places places = {};
    std::uint64_t bytes = 0;
    bool led = false;
    bool movable = false;  // by any goal: led, sound, not pinned, not moving, and on live brokers
    bool planned = false;
  };
  struct TopicItems {
    const Topic* topic = nullptr;
    std::span<Item> items = {};
    std::map<BrokerId, Counts> counts = {};
  };

  // Notes in `plan` what is under way and pinned. Both outlive it.
  Layout(const BalanceFacts& facts, BalancePlan& plan);
  Layout(const Layout&) = delete;
  Layout& operator=(const Layout&) = delete;

  const BalanceFacts& facts() const { return facts_; }
  std::span<Item> items() { return items_; }
  const std::vector<TopicItems>& topics() const { return topics_; }
  // The brokers that are live and serving, and those of them that may get replicas.
  const Places& serving() const { return serving_; }
  const Places& targets() const { return targets_; }
  // Removes the targets that hold nothing although a pinned partition was created there.
  void SpareEmptiedBrokers();
  // Whether an operator is moving partitions, or did so lately.
  bool GivesWay() const;

  bool HasMoves() const { return !plan_.moves.empty() || !plan_.under_way.empty(); }
  Counts CountsOf(std::size_t topic, const Node& node) const;
  // Whether the broker has the partition's records already, as a voter or a learner.
  static bool Stores(const Node& node, const Item& item);
  // How much `node` shares racks with `places`, in which `except` does not count.
  static std::int64_t Overlap(const Places& places, const Node* except, const Node& node);
  // The more urgent the reason, the fuller a disk may get. An unfit broker has room only for
  // missing replicas.
  bool HasRoom(const Node& node, const Item& item, MoveReason reason) const;
  // Whether `to` has no replica of the partition, has room, and spreads it no worse than `from`.
  bool MayTake(const Item& item, const Node& from, const Node& to, MoveReason reason) const;

  // Both add a move to the plan; the reference is good until the next one.
  PlannedMove& Move(Item& item, Places to, MoveReason reason);
  PlannedMove& MoveReplica(Item& item, Node& from, Node& to, MoveReason reason);
  // `item` is null where no partition is to blame.
  void Obstacle(const std::string& why, const Item* item = nullptr);
  // An obstacle that health shows, too.
  void Warn(ObstacleKind kind, const std::string& why, const Item& item);

 private:
  void AddNodes();
  void AddItem(const Partition& partition);
  void AddMoveUnderWay(Item& item, const MembershipWish& wish);
  bool IsUnwanted(const Item& item, const MembershipWish& wish) const;
  // Empty: nothing is known against moving the partition.
  std::string WhySetAside(GroupId group) const;
  Places NodesOf(const std::vector<raft::ReplicaId>& replicas);
  void Count(const Item& item, std::int64_t sign);
  PlannedMove Shift(Item& item, Places to, MoveReason reason);

  const BalanceFacts& facts_;
  BalancePlan& plan_;
  std::map<BrokerId, Node> nodes_;
  Places serving_;
  Places targets_;
  std::vector<Item> items_;
  std::vector<TopicItems> topics_;
};

}  // namespace kronika::metadata
