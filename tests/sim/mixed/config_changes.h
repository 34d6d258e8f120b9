// ConfigChanges: an operator who switches the audited topics and the audited group between configs
// that keep records and configs that end them, whatever else happens.
//
// One thread. Each subject has one request under way at most.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "tests/sim/mixed/audited_load.h"

namespace kronika::sim {

class ConfigChanges {
 public:
  enum class Mode : std::uint8_t { kUnchanged, kRandom, kKeeping, kEnding };

  ConfigChanges(AuditedLoad& load, bool has_queue);

  void Start();
  Mode mode() const { return mode_; }
  void set_mode(Mode mode) { mode_ = mode; }

 private:
  struct Subject {
    ConfigOwner owner;
    const char* name;
    std::vector<ConfigTexts> keeping;
    std::vector<ConfigTexts> ending;
    bool keeps = true;
  };

  void Step(Subject& subject);

  AuditedLoad& load_;
  std::deque<Subject> subjects_;
  Mode mode_ = Mode::kUnchanged;
};

}  // namespace kronika::sim
