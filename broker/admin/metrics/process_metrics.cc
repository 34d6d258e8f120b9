#include "broker/admin/metrics/process_metrics.h"

#include <dirent.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>
#include <optional>

namespace kronika::broker {
namespace {

using admin::MetricFamily;
using admin::MetricType;

constexpr MetricFamily kStart{"process_start_time_seconds", MetricType::kGauge,
                              "When the broker started, since 1970."};
constexpr MetricFamily kCpu{"process_cpu_seconds_total", MetricType::kCounter,
                            "Processor time of all threads, user and system."};
constexpr MetricFamily kWorkerCpu{
    "kronika_worker_cpu_seconds_total", MetricType::kCounter,
    "Processor time of the one thread that handles requests and replication."};
constexpr MetricFamily kTurnMax{
    "kronika_worker_turn_max_seconds", MetricType::kGauge,
    "The longest turn of that thread's loop in the last one to two minutes."};
constexpr MetricFamily kTurnCpuMax{"kronika_worker_turn_cpu_max_seconds", MetricType::kGauge,
                                   "The most processor time that one of those turns took."};
constexpr MetricFamily kLongTurns{"kronika_worker_long_turns_total", MetricType::kCounter,
                                  "Turns that took more than 250 ms."};
constexpr MetricFamily kResident{"process_resident_memory_bytes", MetricType::kGauge,
                                 "Resident memory."};
constexpr MetricFamily kVirtual{"process_virtual_memory_bytes", MetricType::kGauge,
                                "Virtual memory."};
constexpr MetricFamily kOpen{"process_open_fds", MetricType::kGauge, "Open files and connections."};
constexpr MetricFamily kOpenMax{"process_max_fds", MetricType::kGauge,
                                "The limit of open files and connections."};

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
  out.Single(kStart, static_cast<double>(started_ms) / 1000);
  rusage usage = {};
  if (::getrusage(RUSAGE_THREAD, &usage) == 0) out.Single(kWorkerCpu, CpuSeconds(usage));
  if (::getrusage(RUSAGE_SELF, &usage) == 0) out.Single(kCpu, CpuSeconds(usage));
  double virtual_pages = 0, resident_pages = 0;
  if (std::ifstream statm("/proc/self/statm"); statm >> virtual_pages >> resident_pages) {
    const auto page_bytes = static_cast<double>(::sysconf(_SC_PAGESIZE));
    out.Single(kResident, resident_pages * page_bytes);
    out.Single(kVirtual, virtual_pages * page_bytes);
  }
  if (const auto open = OpenDescriptors()) out.Single(kOpen, static_cast<double>(*open));
  if (rlimit limit = {}; ::getrlimit(RLIMIT_NOFILE, &limit) == 0)
    out.Single(kOpenMax, static_cast<double>(limit.rlim_cur));
}

void CollectTurns(admin::MetricsText& out, const TurnMeter& turns) {
  using Seconds = std::chrono::duration<double>;
  out.Single(kTurnMax, Seconds(turns.longest().elapsed).count());
  out.Single(kTurnCpuMax, Seconds(turns.longest().cpu).count());
  out.Single(kLongTurns, static_cast<double>(turns.long_turns()));
}

}  // namespace kronika::broker
