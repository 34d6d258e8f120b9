// See network_loops.h.
#include "broker/kafka/network/network_loops.h"

#include <fmt/format.h>

#include <utility>

#include "base/check.h"
#include "broker/kafka/request/shard/shard_services.h"

namespace kronika::broker {

void NetworkLoops::Add(Loop& loop, const Mailbox::Delay& delay,
                       const std::vector<ShardAddress>& shards) {
  const std::size_t position = members_.size();
  Member& member = members_.emplace_back(std::make_unique<NetworkLoop>(loop, view_, shards.size()),
                                         Mailbox::Connect(environment_.loop, loop, delay));
  for (const ShardAddress& shard : shards) {
    const auto& [own_end, shard_end] =
        member.to_shards.emplace_back(Mailbox::Connect(loop, shard.loop, delay));
    member.shards.emplace_back(*own_end,
                               [services = shard.services, position, asker = shard_end.get(),
                                lists = &member.loop->wait_lists()]() -> ShardServices& {
                                 return services().ForNetworkLoop(position, *asker, *lists);
                               });
  }
}

void NetworkLoops::Serve(const RecordServices& services) {
  if (members_.empty()) return;
  for (const Member& member : members_) member.loop->Serve(services, member.shards);
  is_serving_ = true;
  PublishImage();
  Exchange();
}

void NetworkLoops::Abandon() {
  const auto close = [](const Mailbox::Ends& ends) {
    ends.first->Close();
    ends.second->Close();
  };
  for (const Member& member : members_) {
    close(member.to_main);
    for (const Mailbox::Ends& ends : member.to_shards) close(ends);
    member.loop->wait_lists().EndAll();
  }
}

Remote<NetworkLoop> NetworkLoops::RemoteOf(std::size_t position) const {
  return RemoteTo(*members_[position].to_main.first, *members_[position].loop);
}

// The message is for the fetches that wait: it is ahead of the records that could wake them.
void NetworkLoops::PublishImage() {
  if (!is_serving_) return;
  const metadata::ImagePtr image = environment_.image();
  if (published_.lock() == image) return;
  published_ = image;
  view_.SetImage(image);
  for (std::size_t i = 0; i < members_.size(); ++i) {
    if (members_[i].silence.is_silent()) continue;
    RemoteOf(i).Send([](NetworkLoop& there) { there.view().Refresh(); });
    members_[i].to_main.first->FlushNow();
  }
}

void NetworkLoops::SetShardSilent(ShardId shard, const std::optional<Error>& why) {
  for (const Member& member : members_) {
    member.to_main.first->Send(
        [end = member.to_shards[shard].first, why] { why ? end->Suspend(*why) : end->Resume(); });
  }
}

void NetworkLoops::Exchange() {
  environment_.running.RunAfterPeriod(kExchangePeriod, [this] { Exchange(); });
  const std::set<BrokerId> live = environment_.live();
  for (std::size_t i = 0; i < members_.size(); ++i) {
    Member& member = members_[i];
    member.silence.OnPeriod();
    if (member.to_main.first->suspended()) continue;
    auto answer = CallAcross(*member.to_main.second, [this, i] { OnHeard(i); });
    RemoteOf(i).Send([live = live, answer](NetworkLoop& there) mutable {
      there.OnMainLoopHeard(std::move(live));
      answer();
    });
    if (!member.silence.is_silent()) continue;
    const std::string why = fmt::format("network thread {} is stalled", i + 1);
    environment_.log.Warn("{}; its clients get no responses until they reconnect", why);
    member.to_main.first->Suspend({ErrorCode::kUnavailable, why});
  }
}

void NetworkLoops::OnHeard(std::size_t position) {
  Member& member = members_[position];
  member.silence.OnHeard();
  if (!member.to_main.first->suspended()) return;
  environment_.log.Info("network thread {} runs again", position + 1);
  member.to_main.first->Resume();
}

std::optional<std::size_t> NetworkLoops::Choose(std::uint64_t connection) const {
  const auto runs = [this](std::size_t position) {
    return !members_[position].silence.is_silent();
  };
  if (const auto known = positions_.find(connection); known != positions_.end())
    return runs(known->second) ? std::optional(known->second) : std::nullopt;
  std::optional<std::size_t> best;
  for (std::size_t i = 0; i < members_.size(); ++i) {
    if (runs(i) && (!best || members_[i].connections < members_[*best].connections)) best = i;
  }
  return best;
}

std::size_t NetworkLoops::Admit(std::uint64_t connection, Login login, ClientIdentity client) {
  const std::optional<std::size_t> position = Choose(connection);
  KRONIKA_CHECK(position.has_value());
  if (positions_.try_emplace(connection, *position).second) ++members_[*position].connections;
  RemoteOf(*position).Send([connection, login = std::move(login),
                            client = std::move(client)](NetworkLoop& there) mutable {
    there.Admit(connection, std::move(login), std::move(client));
  });
  return *position;
}

void NetworkLoops::Hurry(std::uint64_t connection) {
  if (const auto known = positions_.find(connection); known != positions_.end())
    RemoteOf(known->second).Send([connection](NetworkLoop& there) { there.Hurry(connection); });
}

// The loop may have closed it first, and have got another Login for it since.
void NetworkLoops::OnClosed(std::uint64_t connection) {
  const auto known = positions_.extract(connection);
  if (!known) return;
  --members_[known.mapped()].connections;
  RemoteOf(known.mapped()).Send([connection](NetworkLoop& there) {
    there.OnClosed({.id = connection});
  });
}

}  // namespace kronika::broker
