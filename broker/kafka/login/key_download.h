// Downloads signing keys for RemoteKeys on a dedicated thread, and caches the last good set on
// disk, so that startup never waits for the provider.
//
// Called on the loop.
// 1. Only the configured URL is requested; a redirect is a failure.
// 2. An empty key set is a failure too: a fault of the provider must not end every session.
// 3. The cache is used only with the URL that it came from.
#pragma once

#include "base/log.h"
#include "base/loop.h"
#include "broker/kafka/login/key_source.h"

namespace kronika::broker {

struct KeyDownloadOptions {
  std::string url;       // has passed CheckProviderUrl()
  std::string ca_file;   // empty: the system's CAs
  std::string data_dir;  // locked by this process
  Duration refresh_interval{};
  TokenRules rules;
};

// Blocks to read the cache. `loop` and `log` outlive the result.
std::shared_ptr<KeySource> OpenRemoteKeys(Loop& loop, Log& log, const KeyDownloadOptions& options);

}  // namespace kronika::broker
