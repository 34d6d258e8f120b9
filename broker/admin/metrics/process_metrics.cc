#include "broker/admin/metrics/process_metrics.h"

#include <dirent.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>
#include <optional>

namespace kronika::broker {
namespace {

double CpuSeconds(const rusage& usage) {
  return static_cast<double>(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
         static_cast<double>(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
}

std::optional<std::int64_t> OpenDescriptors() {
  constexpr const char* kFolder = "/proc/self/fd";
  // Linux 6.2 and later give the number as the folder's size, which spares a walk.
  struct stat status = {};
  if (::stat(kFolder, &status) == 0 && status.st_size > 0) return status.st_size;
  DIR* folder = ::opendir(kFolder);
  if (folder == nullptr) return std::nullopt;
  std::int64_t entries = 0;
  while (::readdir(folder) != nullptr) ++entries;
  ::closedir(folder);
  return entries - 3;  // ".", ".." and the folder's own descriptor
}

}  // namespace

void CollectProcess(admin::MetricsText& out, std::int64_t started_ms) {
  out.Gauge("process_start_time_seconds", static_cast<double>(started_ms) / 1000,
            "Start time of the broker, in seconds since the Unix epoch.");
  rusage usage = {};
  if (::getrusage(RUSAGE_THREAD, &usage) == 0)
    out.Counter("kronika_worker_cpu_seconds_total", CpuSeconds(usage),
                "CPU time of the event loop thread, which handles requests and replication.");
  if (::getrusage(RUSAGE_SELF, &usage) == 0)
    out.Counter("process_cpu_seconds_total", CpuSeconds(usage),
                "CPU time of all threads, user and system.");
  double virtual_pages = 0, resident_pages = 0;
  if (std::ifstream statm("/proc/self/statm"); statm >> virtual_pages >> resident_pages) {
    const auto page_bytes = static_cast<double>(::sysconf(_SC_PAGESIZE));
    out.Gauge("process_resident_memory_bytes", resident_pages * page_bytes, "Resident memory.");
    out.Gauge("process_virtual_memory_bytes", virtual_pages * page_bytes, "Virtual memory.");
  }
  if (const auto open = OpenDescriptors())
    out.Gauge("process_open_fds", *open, "Open files and connections.");
  if (rlimit limit = {}; ::getrlimit(RLIMIT_NOFILE, &limit) == 0)
    out.Gauge("process_max_fds", limit.rlim_cur, "The limit of open files and connections.");
}

void CollectTurns(admin::MetricsText& out, const TurnMeter& turns) {
  using Seconds = std::chrono::duration<double>;
  out.Gauge("kronika_worker_turn_max_seconds", Seconds(turns.longest().elapsed).count(),
            "Duration of the longest event loop task in the last one to two minutes.");
  out.Gauge("kronika_worker_turn_cpu_max_seconds", Seconds(turns.longest().cpu).count(),
            "Highest CPU time of one event loop task in the last one to two minutes.");
  out.Counter("kronika_worker_long_turns_total", turns.long_turns(),
              "Event loop tasks that took more than 250 ms.");
}

}  // namespace kronika::broker
