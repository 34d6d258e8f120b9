#include "broker/coordinator/group/state/assignor.h"

#include <algorithm>
#include <numeric>
#include <tuple>
#include <utility>

namespace kronika::broker {
namespace {

using Members = std::vector<std::size_t>;  // indexes into the input's members

Members InInputOrder(const AssignorInput& input) {
  Members out(input.members.size());
  std::iota(out.begin(), out.end(), 0);
  return out;
}

// Static members come first, by instance id, and then the others, by member id.
Members InOrderOfIds(const AssignorInput& input) {
  Members out = InInputOrder(input);
  std::ranges::sort(out, {}, [&](std::size_t index) {
    const AssignorMember& member = input.members[index];
    const std::string_view name = member.instance ? *member.instance : member.id;
    return std::tuple(!member.instance, name, index);
  });
  return out;
}

std::map<Uuid, Members> SubscribersByTopic(const AssignorInput& input, const Members& order) {
  std::map<Uuid, Members> out;
  for (const std::size_t member : order) {
    for (const Uuid& topic : input.members[member].topics) {
      if (input.partition_counts.contains(topic)) out[topic].push_back(member);
    }
  }
  return out;
}

// The number comes first, so that a sorted list alternates between topics. A member that gives away
// the end of its list then gives a part of each topic.
using NumberAndTopic = std::pair<std::int32_t, Uuid>;

// The partitions of all topics that have the same subscribers. Any of these members can take any of
// them. A seat is a member's index in `members`.
struct Pool {
  Members members;
  std::vector<std::vector<NumberAndTopic>> held;  // by seat
  std::vector<NumberAndTopic> free;
};

// Members keep what they had. Free partitions go to the members with the fewest. Then partitions
// move from the fullest to the emptiest member of a pool, until no such move helps.
class UniformAssignor {
 public:
  explicit UniformAssignor(const AssignorInput& input)
      : input_(input), loads_(input.members.size()) {}

  std::vector<Assignment> Run() {
    MakePools();
    for (Pool& pool : pools_) HandOutFree(pool);
    // Each move lowers the sum of the squared loads, so this ends.
    for (bool moved = true; moved;) {
      moved = false;
      for (Pool& pool : pools_) moved = Level(pool) || moved;
    }
    std::vector<Assignment> out(input_.members.size());
    for (const Pool& pool : pools_) {
      for (std::size_t seat = 0; seat < pool.members.size(); ++seat) {
        for (const auto& [number, topic] : pool.held[seat])
          out[pool.members[seat]][topic].insert(number);
      }
    }
    return out;
  }

 private:
  using Ranking = std::set<std::pair<std::size_t, std::size_t>>;  // load and seat

  // Pools with few members come first: their partitions have the least choice.
  void MakePools() {
    std::map<std::pair<std::size_t, Members>, std::vector<Uuid>> alike;
    for (const auto& [topic, members] : SubscribersByTopic(input_, InInputOrder(input_)))
      alike[{members.size(), members}].push_back(topic);
    for (const auto& [subscribers, topics] : alike) {
      Pool& pool = pools_.emplace_back();
      pool.members = subscribers.second;
      pool.held.resize(pool.members.size());
      for (const Uuid& topic : topics) AddTopic(pool, topic);
      for (auto& held : pool.held) std::ranges::sort(held);
    }
  }

  void AddTopic(Pool& pool, const Uuid& topic) {
    const std::int32_t count = input_.partition_counts.at(topic);
    std::vector<bool> kept(static_cast<std::size_t>(count));
    for (std::size_t seat = 0; seat < pool.members.size(); ++seat) {
      const Assignment& previous = input_.members[pool.members[seat]].previous;
      const auto found = previous.find(topic);
      if (found == previous.end()) continue;
      for (const std::int32_t number : found->second) {
        if (number < 0 || number >= count || kept[static_cast<std::size_t>(number)]) continue;
        kept[static_cast<std::size_t>(number)] = true;
        pool.held[seat].emplace_back(number, topic);
        ++loads_[pool.members[seat]];
      }
    }
    for (std::int32_t number = 0; number < count; ++number) {
      if (!kept[static_cast<std::size_t>(number)]) pool.free.emplace_back(number, topic);
    }
  }

  Ranking Rank(const Pool& pool) const {
    Ranking out;
    for (std::size_t seat = 0; seat < pool.members.size(); ++seat)
      out.emplace(loads_[pool.members[seat]], seat);
    return out;
  }

  void GiveToEmptiest(Pool& pool, Ranking& ranking, const NumberAndTopic& partition) {
    const std::size_t seat = ranking.begin()->second;
    ranking.erase(ranking.begin());
    pool.held[seat].push_back(partition);
    ranking.emplace(++loads_[pool.members[seat]], seat);
  }

  void HandOutFree(Pool& pool) {
    Ranking ranking = Rank(pool);
    for (const auto& partition : pool.free) GiveToEmptiest(pool, ranking, partition);
  }

  // Returns whether a partition moved.
  bool Level(Pool& pool) {
    bool moved = false;
    Ranking ranking = Rank(pool);
    while (ranking.rbegin()->first >= ranking.begin()->first + 2) {
      const std::size_t fullest = ranking.rbegin()->second;
      ranking.erase(std::prev(ranking.end()));
      if (pool.held[fullest].empty()) continue;  // its load comes from other pools
      GiveToEmptiest(pool, ranking, pool.held[fullest].back());
      pool.held[fullest].pop_back();
      ranking.emplace(--loads_[pool.members[fullest]], fullest);
      moved = true;
    }
    return moved;
  }

  const AssignorInput& input_;
  std::vector<std::size_t> loads_;  // partitions of each member, over all pools
  std::vector<Pool> pools_;
};

// A member to which the uniform assignor gave nothing. All its partitions went to members that have
// no other, so they are fewer than the members.
struct SpareMember {
  std::size_t index = 0;
  std::vector<NumberAndTopic> possible = {};
  std::vector<NumberAndTopic> previous = {};  // of those
};

// Those that have nothing to lose come first.
std::vector<SpareMember> SpareMembers(const AssignorInput& input,
                                      const std::vector<Assignment>& assigned) {
  std::vector<SpareMember> out;
  for (std::size_t index = 0; index < assigned.size(); ++index) {
    if (!assigned[index].empty()) continue;
    const AssignorMember& member = input.members[index];
    SpareMember spare{index};
    for (const Uuid& topic : member.topics) {
      const auto count = input.partition_counts.find(topic);
      if (count == input.partition_counts.end()) continue;
      const auto had = member.previous.find(topic);
      for (std::int32_t number = 0; number < count->second; ++number) {
        spare.possible.emplace_back(number, topic);
        if (had != member.previous.end() && had->second.contains(number))
          spare.previous.emplace_back(number, topic);
      }
    }
    if (!spare.possible.empty()) out.push_back(std::move(spare));
  }
  std::ranges::sort(out, {}, [](const SpareMember& spare) {
    return std::pair(!spare.previous.empty(), spare.index);
  });
  return out;
}

// A member that was spread over the partitions of others has no claim to any of them.
AssignorInput WithoutSpreadTargets(AssignorInput input) {
  std::map<NumberAndTopic, std::size_t> readers;
  for (const AssignorMember& member : input.members) {
    for (const auto& [topic, numbers] : member.previous) {
      for (const std::int32_t number : numbers) ++readers[{number, topic}];
    }
  }
  for (AssignorMember& member : input.members) {
    std::size_t shared = 0;
    for (const auto& [topic, numbers] : member.previous) {
      for (const std::int32_t number : numbers) shared += readers[{number, topic}] > 1 ? 1U : 0U;
    }
    if (shared > 1) member.previous.clear();
  }
  return input;
}

// Gives every partition at most one more member, and returns those that got one.
std::set<NumberAndTopic> SeatOneRound(const std::vector<SpareMember>& spares,
                                      std::vector<Assignment>& assigned) {
  std::set<NumberAndTopic> joined;
  for (const auto choices : {&SpareMember::previous, &SpareMember::possible}) {
    for (const SpareMember& spare : spares) {
      Assignment& own = assigned[spare.index];
      for (const auto& partition : spare.*choices) {
        if (!own.empty()) break;
        if (joined.insert(partition).second) own[partition.second].insert(partition.first);
      }
    }
  }
  return joined;
}

// Takes the partitions that have the fewest spread members so far, which `counts` has.
Assignment SpreadOver(std::vector<NumberAndTopic> partitions,
                      std::map<NumberAndTopic, std::size_t>& counts) {
  // This bounds the group's records. Partitions then differ by at most an eighth of a member.
  constexpr std::size_t kSpreadMax = 8;
  std::ranges::sort(partitions, {}, [&](const NumberAndTopic& partition) {
    return std::pair(counts[partition], partition);
  });
  partitions.resize(std::min(partitions.size(), kSpreadMax));
  Assignment out;
  for (const NumberAndTopic& partition : partitions) {
    ++counts[partition];
    out[partition.second].insert(partition.first);
  }
  return out;
}

}  // namespace

std::vector<Assignment> AssignShared(const AssignorInput& input) {
  const AssignorInput claims = WithoutSpreadTargets(input);
  std::vector<Assignment> out = AssignUniform(claims);
  std::map<NumberAndTopic, std::size_t> spread_counts;
  for (auto spares = SpareMembers(claims, out); !spares.empty();) {
    const std::set<NumberAndTopic> joined = SeatOneRound(spares, out);
    const auto is_left_out = [&](const NumberAndTopic& it) { return !joined.contains(it); };
    for (const SpareMember& spare : spares) {
      if (std::ranges::any_of(spare.possible, is_left_out))
        out[spare.index] = SpreadOver(spare.possible, spread_counts);
    }
    std::erase_if(spares, [&](const SpareMember& spare) { return !out[spare.index].empty(); });
  }
  return out;
}

std::vector<Assignment> AssignUniform(const AssignorInput& input) {
  return UniformAssignor(input).Run();
}

std::vector<Assignment> AssignRange(const AssignorInput& input) {
  std::vector<Assignment> out(input.members.size());
  for (const auto& [topic, members] : SubscribersByTopic(input, InOrderOfIds(input))) {
    const auto count = static_cast<std::size_t>(input.partition_counts.at(topic));
    std::int32_t next = 0;
    for (std::size_t seat = 0; seat < members.size(); ++seat) {
      const std::size_t share = count / members.size() + (seat < count % members.size() ? 1 : 0);
      for (std::size_t i = 0; i < share; ++i) out[members[seat]][topic].insert(next++);
    }
  }
  return out;
}

}  // namespace kronika::broker
