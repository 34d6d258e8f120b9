// The switch that mutate.py puts around conditions in its scratch tree. Any thread may call it.
// KRONIKA_MUTANT holds the number of the mutant that is on. If KRONIKA_MUTANT_COVERAGE names a
// file, each test case that passes appends its name, its milliseconds and the mutants it reached.
#pragma once

namespace kronika::mutation {

// Notes that the mutant would change a condition's value now, and returns whether it is on.
bool Reach(int mutant);

constexpr bool Switch(int mutant, bool forced, bool value) {
  if (__builtin_is_constant_evaluated() || value == forced) return value;
  return Reach(mutant) ? forced : value;
}

}  // namespace kronika::mutation
