// What the node file and the data directories say to a Broker. Main thread, before it starts.
#pragma once

#include <cstddef>
#include <cstdint>

#include "broker/node/broker.h"
#include "cmd/daemon/data_directory.h"
#include "config/options.h"

namespace kronika::cmd {

broker::BrokerConfig BrokerConfigOf(const config::Options& options, const DataDirectory& directory,
                                    const HostPort& peer_address, std::uint64_t process_nonce,
                                    std::size_t segment_descriptors);
// `may_choose`: the directory is new, so without the key `shards` it gets what suits this host.
broker::ShardCount ChooseShardCount(const config::Options& options, bool may_choose, Log& log);
metadata::LoginMethods LoginMethodsOf(const config::Options& options);

}  // namespace kronika::cmd
