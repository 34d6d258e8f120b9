// The sockets under the streams between brokers: made here, where a failure has a name. Any thread;
// ConnectTo() blocks.
//
// 1. A connection whose other end acknowledges nothing for kSilenceMax is closed. The kernel asks
//    idle ones, too, so that firewalls go on knowing them.
// 2. A wildcard is of its own family: 0.0.0.0 takes IPv4 alone, [::] takes both.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/descriptor.h"
#include "base/loop.h"
#include "base/result.h"

namespace kronika::raft {

inline constexpr std::chrono::seconds kSilenceMax{6};

// One for each address that HOST of `address` (HOST:PORT) has. kAlreadyExists: the port is in use;
// kInvalidArgument: not an address of this machine.
Result<std::vector<Descriptor>> ListenAt(const std::string& address);
// Whether no other machine reaches any of them.
bool OnlyThisMachine(const std::vector<Descriptor>& listening);

// The error is one clause for people: "connection refused", "no route to it", ...
Result<Descriptor> ConnectTo(const std::string& address, std::chrono::milliseconds patience);

// Connects without blocking the loop: each try has a thread of its own, as asking for a name may
// take as long as it likes, and nobody waits for its end.
class Dialler {
 public:
  explicit Dialler(Loop& loop);
  ~Dialler();
  // `done` runs on the loop, and not after the dialler's end.
  void Connect(std::string address, std::chrono::milliseconds patience,
               std::function<void(Result<Descriptor>)> done);

 private:
  struct Gate;
  const std::shared_ptr<Gate> gate_;
};

inline constexpr const char* kUnknownCaller = "somebody";
// The address of the other end, for people.
std::string CallerOf(const Descriptor& connected);

// Makes a connected socket behave as 1. says, and without delays for small writes.
void Prepare(const Descriptor& connected);

}  // namespace kronika::raft
