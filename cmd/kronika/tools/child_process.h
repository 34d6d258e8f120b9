// ChildProcess: this program once more, with other arguments and its output in a file.
//
// Main thread. Invariants:
// 1. A child outlives neither its object nor this process, however that ends (PR_SET_PDEATHSIG).
// 2. A child has no terminal: Ctrl-C and a hangup reach the parent alone.
#pragma once

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace kronika::cmd {

class ChildProcess {
 public:
  // `log` is written anew. kIo.
  static Result<std::unique_ptr<ChildProcess>> Start(std::vector<std::string> words,
                                                     const std::string& log);
  ~ChildProcess();
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  pid_t id() const { return id_; }
  // Does not wait.
  bool Running();
  bool EndedWith(int exit_code) const;
  // Waits for its end. True: exit code 0.
  bool Wait();
  // SIGTERM, also to one that is paused.
  void AskToStop();
  // Of one that has ended: "ended with exit code 1: WHY; its log is FILE".
  std::string DescribeEnd() const;

 private:
  ChildProcess(pid_t id, std::string log) : id_(id), log_(std::move(log)) {}
  void Collect(int options);

  pid_t id_;
  std::string log_;
  std::optional<int> status_;  // as waitpid() gave it
};

}  // namespace kronika::cmd
