// libbacktrace walks the stack and reads the program's line tables. Abseil names the functions,
// because its demangler needs no heap.
#include "base/runtime/crash_trace.h"

#include <absl/debugging/symbolize.h>
#include <backtrace.h>
#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <cstring>
#include <string_view>
#include <tuple>

#include "base/text/parse_number.h"

namespace kronika {
namespace {

constexpr unsigned kTraceSecondsMax = 10;
constexpr int kTraceFramesMax = 64;

// Signal handlers belong to the process, and so does their state.
struct CrashState {
  backtrace_state* unwinder = nullptr;
  std::array<char, 128> build{};
  std::atomic<int> signal = 0;  // of the first thread that crashed
  std::array<char, 256 << 10> stack{};
};
CrashState crash;  // NOLINT(cppcoreguidelines-avoid-non-const-global-variables)

template <class... Values>
void PrintTraceLine(fmt::format_string<Values...> format, Values&&... values) {
  std::array<char, 512> line{};
  char* end =
      fmt::format_to_n(line.data(), line.size() - 1, format, std::forward<Values>(values)...).out;
  *end++ = '\n';
  std::ignore = ::write(STDERR_FILENO, line.data(), end - line.data());
}

// A frame without debug information is printed without a line.
void IgnoreTraceError(void* /*data*/, const char* /*message*/, int /*number*/) {}

// Called for the innermost inlined function of a frame first.
int PrintSourceLine(void* /*data*/, std::uintptr_t /*address*/, const char* file, int line,
                    const char* /*function*/) {
  if (file != nullptr) PrintTraceLine("      at {}:{}", file, line);
  return 0;
}

int PrintFrame(void* frames_printed, std::uintptr_t address) {
  if (address == UINTPTR_MAX) return 1;  // the caller of a thread's first function
  int& number = *static_cast<int*>(frames_printed);
  std::array<char, 400> name{};
  // NOLINTNEXTLINE(performance-no-int-to-ptr)
  const auto* pointer = reinterpret_cast<const void*>(address);
  const bool named = absl::Symbolize(pointer, name.data(), name.size());
  PrintTraceLine("  #{} {} {}", number, pointer, named ? name.data() : "?");
  backtrace_pcinfo(crash.unwinder, address, PrintSourceLine, IgnoreTraceError, nullptr);
  return ++number < kTraceFramesMax ? 0 : 1;
}

// Calls `visit` with each number that names an entry of a folder in /proc. Unlike opendir(), it
// needs no heap.
void ForEachProcEntry(const char* folder, void (*visit)(int)) {
  const int descriptor = ::open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  alignas(dirent64) std::array<char, 4096> entries{};
  for (ssize_t size = 0; (size = ::getdents64(descriptor, entries.data(), entries.size())) > 0;) {
    for (const char* next = entries.data(); next < entries.data() + size;) {
      const auto* entry = reinterpret_cast<const dirent64*>(next);
      if (const auto number = ParseWhole<int>(entry->d_name)) visit(*number);
      next += entry->d_reclen;
    }
  }
  ::close(descriptor);
}

// A trace takes a second. Meanwhile no thread may act on state that could be corrupt, and peers
// should see the connections close, so that they elect new leaders.
void FreezeProcess() {
  ForEachProcEntry("/proc/self/task", [](int thread) {
    if (thread != ::gettid()) ::tgkill(::getpid(), thread, SIGABRT);  // it waits in OnCrash()
  });
  ForEachProcEntry("/proc/self/fd", [](int descriptor) {
    struct stat file{};
    if (descriptor > STDERR_FILENO && ::fstat(descriptor, &file) == 0 && S_ISSOCK(file.st_mode))
      ::close(descriptor);
  });
}

// The signal is blocked in a handler, so it strikes on return: the core shows the original stack.
void RaiseAgain() {
  std::ignore = std::signal(crash.signal, SIG_DFL);
  std::ignore = std::raise(crash.signal);
}

void OnTraceTimeout(int /*signal*/) {
  RaiseAgain();
  sigset_t none;
  sigemptyset(&none);
  pthread_sigmask(SIG_SETMASK, &none, nullptr);
  ::_exit(128 + crash.signal);  // The first process of a container ignores its own signals.
}

void OnCrash(int signal) {
  if (int none = 0; !crash.signal.compare_exchange_strong(none, signal)) {
    for (;;) ::pause();
  }
  FreezeProcess();
  std::ignore = std::signal(SIGALRM, OnTraceTimeout);
  ::alarm(kTraceSecondsMax);
  PrintTraceLine("{}: fatal signal SIG{}; please report this stack trace:", crash.build.data(),
                 ::sigabbrev_np(signal));
  int frames_printed = 0;
  backtrace_simple(crash.unwinder, /*skip=*/1, PrintFrame, IgnoreTraceError, &frames_printed);
  RaiseAgain();
}

}  // namespace

void InstallCrashTrace(const char* build) {
  if (KRONIKA_SANITIZED) return;
  // This reads nothing yet.
  crash.unwinder = backtrace_create_state(nullptr, /*threaded=*/0, IgnoreTraceError, nullptr);
  if (crash.unwinder == nullptr) return;
  std::string_view(build).copy(crash.build.data(), crash.build.size() - 1);
  const stack_t stack{.ss_sp = crash.stack.data(), .ss_flags = 0, .ss_size = crash.stack.size()};
  ::sigaltstack(&stack, nullptr);
  struct sigaction action{};
  action.sa_handler = OnCrash;
  action.sa_flags = SA_ONSTACK;
  sigfillset(&action.sa_mask);
  sigdelset(&action.sa_mask, SIGALRM);
  for (const int signal : kCrashSignals) ::sigaction(signal, &action, nullptr);
}

}  // namespace kronika
