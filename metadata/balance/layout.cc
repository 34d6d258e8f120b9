// See layout.h.
#include "metadata/balance/layout.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "metadata/configs/live_configs.h"
#include "metadata/controller/moves.h"
#include "metadata/controller/placement.h"

namespace kronika::metadata {
namespace {

// The steps between them keep one goal from undoing another.
std::int64_t FullestPercent(std::int64_t relieved_above, MoveReason reason) {
  if (reason == MoveReason::kRepair) return (relieved_above + 100) / 2;
  if (reason < MoveReason::kDisk) return relieved_above;
  return relieved_above - (reason == MoveReason::kDisk ? 5 : 10);
}

// A disk inside its reserve refuses copies until it has really dropped something.
DiskUse WithoutUploaded(const DiskUse& disk) {
  const std::uint64_t uploaded =
      disk.usable_bytes == 0 ? 0 : std::min(disk.uploaded_bytes, disk.used_bytes);
  return {disk.total_bytes, disk.used_bytes - uploaded, disk.usable_bytes + uploaded};
}

OperatorMoves FindOperatorMoves(const BalanceFacts& facts) {
  OperatorMoves out;
  facts.image->topics.ForEach([&](const Uuid&, const TopicPtr& topic) {
    if (topic->hidden) return;
    for (const PartitionPtr& partition : topic->partitions) {
      if (!partition->pinned) continue;
      const GroupMembers& members = partition->members;
      if (members.metadata_index != partition->created_at.value)
        out.last_index = std::max(out.last_index, members.metadata_index);
      if (members.wish && members.wish->reason == MoveReason::kOperator &&
          !facts.failing.contains(partition->group))
        out.under_way = true;
    }
  });
  return out;
}

}  // namespace

Layout::Layout(const BalanceFacts& facts, BalancePlan& plan) : facts_(facts), plan_(plan) {
  plan.operator_moves = FindOperatorMoves(facts);
  AddNodes();
  items_.reserve(facts.image->groups.size());  // the topics point into it
  facts.image->topics.ForEach([this](const Uuid&, const TopicPtr& topic) {
    if (topic->hidden) return;
    topics_.push_back({.topic = topic.get()});
    for (const PartitionPtr& partition : topic->partitions) AddItem(*partition);
    topics_.back().items = std::span(items_).last(topic->partitions.size());
  });
}

void Layout::AddNodes() {
  const Image& image = *facts_.image;
  std::vector<std::string_view> racks;
  image.brokers.ForEach([&](BrokerId id, const Broker& broker) {
    if (broker.state == BrokerState::kGone) return;
    const bool live = facts_.disks.contains(id) && !facts_.away_ms.contains(id);
    Node& node = nodes_[id] = {.id = id, .number = racks.size(), .live = live};
    racks.push_back(broker.rack);
    node.unfit = facts_.unfit.contains(id);
    if (live) node.disk = WithoutUploaded(facts_.disks.at(id));
    node.cordoned = IsCordoned(image, id);
    if (node.cordoned) {
      Obstacle(
          fmt::format("broker {0} is cordoned, and gets no new replicas; `kronika config set "
                      "--broker {0} --reset {1}` uncordons it",
                      id.value, kCordonConfig));
    }
    if (!live || !broker.registered || broker.state != BrokerState::kServing) return;
    serving_.push_back(&node);
    if (!node.cordoned) targets_.push_back(&node);
  });
  for (auto& [id, node] : nodes_) {
    for (const auto rack : racks)
      node.rack_overlaps.push_back(RackOverlap(racks[node.number], rack));
  }
}

void Layout::SpareEmptiedBrokers() {
  std::erase_if(targets_, [this](const Node* node) {
    const auto is_there = [&](raft::ReplicaId replica) { return replica.broker == node->id; };
    const auto has_learner = [&](const Item& item) {
      return std::ranges::any_of(item.partition->members.learners, is_there);
    };
    if (facts_.returned.contains(node->id)) return false;
    if (node->counts.replicas > 0 || std::ranges::any_of(items_, has_learner)) return false;
    const std::string why = fmt::format(
        "broker {} stays empty, because pinned partitions were moved off it; unpin them with "
        "`kronika cluster balance --release`",
        node->id.value);
    for (const Item& item : items_) {
      if (item.partition->pinned && std::ranges::any_of(item.partition->members.founding, is_there))
        Obstacle(why, &item);
    }
    return plan_.obstacles.contains(why);
  });
}

bool Layout::GivesWay() const {
  return plan_.operator_moves.under_way || plan_.operator_moves.last_index > facts_.settled_index;
}

Layout::Places Layout::NodesOf(const std::vector<raft::ReplicaId>& replicas) {
  Places out;
  out.reserve(replicas.size());
  for (const raft::ReplicaId& replica : replicas) out.push_back(&nodes_.at(replica.broker));
  return out;
}

void Layout::AddItem(const Partition& partition) {
  const GroupMembers& members = partition.members;
  const auto bytes = facts_.bytes.find(partition.group);
  Item& item = items_.emplace_back(Item{.partition = &partition,
                                        .topic = topics_.size() - 1,
                                        .places = NodesOf(members.voters),
                                        .led = bytes != facts_.bytes.end()});
  if (item.led) item.bytes = bytes->second;
  item.movable = item.led && !partition.pinned && !members.wish &&
                 std::ranges::all_of(item.places, &Node::live);
  if (partition.pinned) plan_.pinned.push_back(partition.group);
  Count(item, 1);
  const auto failing = facts_.failing.find(partition.group);
  const bool is_repair = members.wish && members.wish->reason == MoveReason::kRepair;
  if (is_repair && failing != facts_.failing.end()) {
    Warn(ObstacleKind::kBlockedRepair,
         "a lost replica is not replaced yet: " + failing->second + "; run `kronika cluster check`",
         item);
  } else if (const std::string why = WhySetAside(partition.group); !why.empty()) {
    item.movable = false;
    const bool failed =
        facts_.failing.contains(partition.group) || facts_.set_aside.contains(partition.group);
    failed ? Warn(ObstacleKind::kMoveSetAside, why, item) : Obstacle(why, &item);
  }
  if (members.wish) AddMoveUnderWay(item, *members.wish);
}

std::string Layout::WhySetAside(GroupId group) const {
  if (facts_.differing.contains(group))
    return "a partition is not reassigned because its replicas differ; run `kronika cluster check`";
  for (const auto* failed : {&facts_.failing, &facts_.set_aside}) {
    if (const auto why = failed->find(group); why != failed->end())
      return "a reassignment is postponed: " + why->second + "; run `kronika cluster check`";
  }
  if (facts_.damaged.contains(group))
    return "a partition is not reassigned because a replica is corrupt; run `kronika cluster "
           "check`";
  return "";
}

// Whether the move is in an operator's way, and the partition can stay where it is.
bool Layout::IsUnwanted(const Item& item, const MembershipWish& wish) const {
  if (facts_.image->balance_mode == BalanceMode::kOff) return false;
  if (!std::ranges::all_of(item.places,
                           [&](Node* node) { return std::ranges::contains(serving_, node); }))
    return false;
  if (wish.reason >= MoveReason::kReplicas && GivesWay()) return true;
  return std::ranges::any_of(PlacesOf(item.partition->members).adding,
                             [&](BrokerId id) { return nodes_.at(id).cordoned; });
}

void Layout::AddMoveUnderWay(Item& item, const MembershipWish& wish) {
  const GroupId group = item.partition->group;
  const GroupMembers& members = item.partition->members;
  const bool stuck = facts_.failing.contains(group) || facts_.differing.contains(group);
  const bool copies = std::ranges::any_of(wish.voters, [&](raft::ReplicaId voter) {
    return !std::ranges::contains(BrokersOf(members.voters), voter.broker);
  });
  if (copies && wish.reason > MoveReason::kRepair && item.led && !item.partition->pinned &&
      (stuck || IsUnwanted(item, wish))) {
    const auto confirmed = BrokersOf(members.voters), wished = BrokersOf(wish.voters);
    plan_.under_way.push_back(
        {.group = group, .reason = wish.reason, .from = confirmed, .to = wished, .stuck = true});
    plan_.moves.push_back(
        {.group = group, .reason = wish.reason, .from = wished, .to = confirmed, .cancels = true});
    return;
  }
  PlannedMove move = Shift(item, NodesOf(wish.voters), wish.reason);
  move.stuck = facts_.failing.contains(group);
  for (const raft::ReplicaId voter : wish.voters) {
    const bool renewed = std::ranges::contains(move.from, voter.broker) &&
                         !std::ranges::contains(members.voters, voter);
    if (!renewed) continue;
    nodes_.at(voter.broker).incoming_bytes += item.bytes;
    move.bytes += item.bytes;
  }
  plan_.under_way.push_back(std::move(move));
}

void Layout::Count(const Item& item, std::int64_t sign) {
  for (Node* node : item.places) {
    for (Counts* counts : {&node->counts, &topics_[item.topic].counts[node->id]}) {
      counts->replicas += sign;
      if (node == item.places.front()) counts->leaders += sign;
    }
    node->bytes = sign > 0 ? node->bytes + item.bytes : node->bytes - item.bytes;
  }
}

Layout::Counts Layout::CountsOf(std::size_t topic, const Node& node) const {
  const auto found = topics_[topic].counts.find(node.id);
  return found == topics_[topic].counts.end() ? Counts{} : found->second;
}

// After a planned move the broker may have removed what it has today.
bool Layout::Stores(const Node& node, const Item& item) {
  const GroupMembers& members = item.partition->members;
  const auto is_there = [&](raft::ReplicaId replica) { return replica.broker == node.id; };
  return !item.planned && (std::ranges::any_of(members.voters, is_there) ||
                           std::ranges::any_of(members.learners, is_there));
}

std::int64_t Layout::Overlap(const Places& places, const Node* except, const Node& node) {
  std::int64_t out = 0;
  for (const Node* other : places) out += other == except ? 0 : node.rack_overlaps[other->number];
  return out;
}

bool Layout::HasRoom(const Node& node, const Item& item, MoveReason reason) const {
  if (node.unfit && reason > MoveReason::kFactor) return false;
  const std::uint64_t added = node.incoming_bytes + (Stores(node, item) ? 0 : item.bytes);
  const auto percent =
      static_cast<std::uint64_t>(FullestPercent(facts_.settings.balance_disk_percent, reason));
  return added < node.disk.usable_bytes &&
         node.disk.used_bytes + added <= node.disk.total_bytes / 100 * percent;
}

bool Layout::MayTake(const Item& item, const Node& from, const Node& to, MoveReason reason) const {
  const bool keeps_racks = Overlap(item.places, &from, to) <= Overlap(item.places, &from, from);
  return keeps_racks && std::ranges::count(item.places, &to) == 0 && HasRoom(to, item, reason);
}

PlannedMove Layout::Shift(Item& item, Places to, MoveReason reason) {
  PlannedMove move{.group = item.partition->group, .reason = reason, .from = {}, .to = {}};
  for (Node* node : item.places) {
    move.from.push_back(node->id);
    if (!std::ranges::contains(to, node)) node->outgoing_bytes += item.bytes;
  }
  for (Node* node : to) {
    move.to.push_back(node->id);
    if (std::ranges::contains(item.places, node) || Stores(*node, item)) continue;
    node->incoming_bytes += item.bytes;
    move.bytes += item.bytes;
  }
  Count(item, -1);
  item.places = std::move(to);
  Count(item, 1);
  return move;
}

PlannedMove& Layout::Move(Item& item, Places to, MoveReason reason) {
  plan_.moves.push_back(Shift(item, std::move(to), reason));
  item.planned = true;
  return plan_.moves.back();
}

PlannedMove& Layout::MoveReplica(Item& item, Node& from, Node& to, MoveReason reason) {
  Places places = item.places;
  std::ranges::replace(places, &from, &to);
  return Move(item, std::move(places), reason);
}

void Layout::Obstacle(const std::string& why, const Item* item) {
  std::vector<GroupId>& groups = plan_.obstacles[why];
  if (item) groups.push_back(item->partition->group);
}

void Layout::Warn(ObstacleKind kind, const std::string& why, const Item& item) {
  Obstacle(why, &item);
  plan_.warnings[why] = kind;
}

}  // namespace kronika::metadata
