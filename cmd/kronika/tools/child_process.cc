// See child_process.h.
#include "cmd/kronika/tools/child_process.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <sys/auxv.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <climits>
#include <cstring>
#include <fstream>

#include "cmd/cli/small_files.h"

namespace kronika::cmd {
namespace {

constexpr int kExitNotStarted = 127;  // as in shells

// Between fork and exec only system calls are safe. A broker loses nothing by SIGKILL, which also
// ends one that is paused or hangs.
[[noreturn]] void BecomeChild(pid_t parent, int output, char* const* words) {
  if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent) _exit(kExitNotStarted);
  setsid();
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  dup2(output, STDOUT_FILENO);
  dup2(output, STDERR_FILENO);
  execv(words[0], words);
  _exit(kExitNotStarted);
}

std::string OwnFile() {
  char path[PATH_MAX] = {};
  if (readlink("/proc/self/exe", path, sizeof path - 1) > 0) return path;
  return reinterpret_cast<const char*>(getauxval(AT_EXECFN));  // a chroot may have no /proc
}

// The program's own sentence about its end, which log lines may follow; else its last line.
std::string LastWords(const std::string& log) {
  constexpr std::string_view kOwn = "kronika: ";
  std::ifstream file(log);
  std::string own, last;
  for (std::string line; std::getline(file, line); last = line) {
    if (line.starts_with(kOwn)) own = line.substr(kOwn.size());
  }
  return own.empty() ? last : own;
}

}  // namespace

Result<std::unique_ptr<ChildProcess>> ChildProcess::Start(std::vector<std::string> words,
                                                          const std::string& log) {
  words.insert(words.begin(), OwnFile());
  std::vector<char*> pointers;
  for (auto& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  const int output = open(log.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0644);
  if (output < 0) return FileFailure(log);
  signal(SIGCHLD, SIG_DFL);  // if it came ignored, waitpid() would tell of no child
  const pid_t parent = getpid();
  const pid_t id = fork();
  if (id == 0) BecomeChild(parent, output, pointers.data());
  close(output);
  if (id < 0) return FileFailure("a new process");
  return std::unique_ptr<ChildProcess>(new ChildProcess(id, log));
}

ChildProcess::~ChildProcess() {
  if (Running()) kill(id_, SIGKILL);
  Wait();
}

void ChildProcess::Collect(int options) {
  int status = 0;
  if (!status_ && waitpid(id_, &status, options) == id_) status_ = status;
}

bool ChildProcess::Running() {
  Collect(WNOHANG);
  return !status_;
}

bool ChildProcess::EndedWith(int exit_code) const {
  return status_ && WIFEXITED(*status_) && WEXITSTATUS(*status_) == exit_code;
}

bool ChildProcess::Wait() {
  Collect(0);
  return EndedWith(0);
}

void ChildProcess::AskToStop() {
  if (!Running()) return;
  kill(id_, SIGTERM);
  kill(id_, SIGCONT);
}

std::string ChildProcess::DescribeEnd() const {
  const int status = status_.value_or(0);
  std::string how = "was stopped";
  if (WIFSIGNALED(status)) {
    how = fmt::format("was terminated by signal {} ({})", WTERMSIG(status),
                      strsignal(WTERMSIG(status)));
  } else if (status != 0) {
    how = fmt::format("exited with code {}: {}", WEXITSTATUS(status), LastWords(log_));
  }
  return how + "; its log is " + log_;
}

}  // namespace kronika::cmd
