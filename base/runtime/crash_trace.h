// Prints a stack trace with files and lines to the standard error when the process crashes, so that
// a bug report needs no core dump.
//
// 1. The process still ends by the same signal, with its core dump if those are enabled.
// 2. The handler does not use the heap, and gives up after ten seconds.
// 3. It first halts the other threads and closes all sockets.
// 4. A stack overflow is traced only on the thread that installed the handler.
#pragma once

#include <array>
#include <csignal>

namespace kronika {

// No thread may block these: the kernel would end the process without calling the handler.
inline constexpr std::array kCrashSignals = {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT};

// Call it once, before other threads start. `build` names the program in the trace, and is copied.
// It does nothing under a sanitizer, which prints its own reports.
void InstallCrashTrace(const char* build);

}  // namespace kronika
