// What a GroupManager and its parts are given: options, seams, the owner's hooks, and the groups.
// Everything here is used on the manager's loop, which is its shard's.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/log.h"
#include "raft/groups_by_id.h"
#include "raft/wire/life.h"
#include "raft/wire/transport.h"

namespace kronika::raft {

struct ManagerOptions {
  Options raft;
  Duration tick = std::chrono::milliseconds(50);
  // A write of the log store that is unfinished for longer hangs (SAFETY B5).
  Duration write_patience = std::chrono::seconds(2);
  // Of the directory, beyond which leaders here propose nothing; one entry is always taken.
  std::size_t uncommitted_bytes_max = 128 << 20;
  // More groups that are awake share the ticks in shifts (quiescence.h).
  std::size_t ticked_groups_max = 4096;
  // More groups that are dirty wait for the next turn, in order.
  std::size_t processed_groups_max = 1024;
  // Whose groups these are, and how many shards the broker has beside the main one (wire/links.h).
  std::size_t shard = 0;
  std::size_t shards = 0;

  // A replica that was caught up within so many ticks is level with its leader: one second (SAFETY
  // A13).
  int LevelTicks() const { return static_cast<int>(std::chrono::seconds(1) / tick); }
};

struct ManagerEnvironment {
  Loop& loop;
  Transport& transport;
  LogStore& store;
  Rng& rng;
  Log& log;
};

// What the manager reports to the broker, and asks of it. Each may be empty.
struct ManagerHooks {
  std::function<void(GroupId)> group_added;
  // The log store failed for good; set by GroupManager::Start().
  std::function<void(const Error&)> store_failed;
  // A group is awake again after GroupManager::is_at_rest().
  std::function<void()> rest_ended;
  // A leader is of another history than its replica here. The owner freezes the groups.
  std::function<void(const Divergence&)> diverged;
  // The peer's liveness stream has closed.
  std::function<void(BrokerId)> peer_lost;
  // The peer reports a change of its free disk space, or a newer durable end of its journal.
  std::function<void(BrokerId, DiskRoom)> peer_disk;
  std::function<void(BrokerId, std::size_t shard, const Life&)> peer_durable;
  // A broker was added to the peers, or removed.
  std::function<void(BrokerId, bool is_peer)> peers_changed;
  // How far the journal here is durable, which is reported to all peers.
  std::function<Life()> journal;
  // The largest entry that a peer's journal takes; none: it is not known.
  std::function<std::optional<std::size_t>(BrokerId)> peer_entry_bytes_max;
  // Whether this broker's metadata, as far as it is applied, places that replica here, and nothing
  // explains that it is not. Without this hook no message counts as misdirected.
  std::function<bool(GroupId, Incarnation)> placed_here;
  // The group's topic and partition, for log lines.
  std::function<std::string(GroupId)> display_name;

  std::string NameOf(GroupId group) const {
    return display_name ? display_name(group) : "Raft group " + std::to_string(group.value);
  }
};

// How the parts have the manager process a group, or send the open frames, before the turn ends.
class TurnScheduler {
 public:
  virtual ~TurnScheduler() = default;
  virtual void MarkDirty(Group& group) = 0;
  virtual void ScheduleTurnEnd() = 0;
};

}  // namespace kronika::raft
