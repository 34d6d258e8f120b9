// TlsReloader: keeps a TlsContext in step with its files while the broker runs.
//
// Called on the loop; the files are read and checked in the background. Invariants:
// 1. Certificate, key and authority are replaced together or not at all. A bad set leaves the old
//    one in use, is logged once, and shows in stats() until the files are good again.
// 2. Changed files are judged only when two readings agree: a copy under way is no bad set.
// 3. Open connections keep the context that they began with.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/crypto/tls_context.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/rarely.h"
#include "base/scope.h"

namespace kronika {

struct TlsReloaderOptions {
  std::string name;  // "client" or "peer": in log lines, and the metrics' label
  TlsFiles files;
  // What else a set must fulfil; called by any thread.
  std::function<Status(const TlsContext&)> check = {};
  // Called on the loop when a new set is in use.
  std::function<void()> replaced = {};
  Duration interval = std::chrono::seconds(1);
};

struct TlsReloaderStats {
  std::uint64_t reloads = 0;
  std::string refusal = {};  // why the files are not in use; empty: they are
};

class TlsReloader {
 public:
  // Blocks while it reads the first set. `loop` and `log` outlive the reloader. kInvalidArgument.
  static Result<std::unique_ptr<TlsReloader>> Open(Loop& loop, Log& log,
                                                   TlsReloaderOptions options);
  TlsReloader(const TlsReloader&) = delete;
  TlsReloader& operator=(const TlsReloader&) = delete;

  // Never null.
  const std::shared_ptr<const TlsContext>& current() const { return current_; }
  const std::string& name() const { return options_.name; }
  const TlsReloaderStats& stats() const { return stats_; }

 private:
  struct Reading;

  TlsReloader(Loop& loop, Log& log, TlsReloaderOptions options);
  void ReadAfter(Duration delay);
  void OnRead();
  void Use(std::shared_ptr<const TlsContext> context);
  void WarnOfExpiry();

  Loop& loop_;
  Log& log_;
  const TlsReloaderOptions options_;
  const std::shared_ptr<Reading> reading_;
  std::shared_ptr<const TlsContext> current_;
  TlsReloaderStats stats_;
  Rarely expiry_told_{std::chrono::hours(24)};
  Scope scope_{loop_};
};

}  // namespace kronika
