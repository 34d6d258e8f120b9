// See watch.h.
#include "cmd/cli/watch.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>

namespace kronika::cmd {
namespace {

constexpr client::Milliseconds kWatchEvery{1'000};

}  // namespace

int OnceOrWatch(const Arguments& arguments, Format format, const std::function<int()>& show) {
  if (!arguments.Has(kWatchOption.name)) return show();
  const bool clears = ForPeople(format) && isatty(STDOUT_FILENO) == 1;
  // The screen is cleared with the round's first line. An error printed before would go with it.
  if (clears) std::setvbuf(stderr, nullptr, _IOFBF, BUFSIZ);
  for (;; client::Pause(kWatchEvery)) {
    if (clears) std::fputs("\033[H\033[2J", stdout);
    const int code = show();
    if (ForPeople(format)) PrintLine("");
    std::fflush(stdout);
    std::fflush(stderr);
    if (code == kExitUsage) return code;
    if (std::ferror(stdout) != 0) return kExitOk;
  }
}

int WatchCluster(const Arguments& arguments, ClusterCommand show) {
  auto setup = ReadClientSetup(arguments);
  if (!setup) return UsageError(setup.error());
  return OnceOrWatch(arguments, setup->format, [&] {
    client::Cluster cluster(setup->options);
    const int code = show(arguments, cluster, setup->format);
    auto& known = setup->options.brokers;
    for (const auto& [id, broker] : cluster.brokers()) {
      if (std::ranges::count(known, broker.address) == 0) known.push_back(broker.address);
    }
    return code;
  });
}

}  // namespace kronika::cmd
