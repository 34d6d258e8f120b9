// The text of a Raft script: the words of a command, and what the command prints.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "raft/core/types.h"

namespace kronika::raft {

// The command's name and its arguments. There are at least eight; missing ones are empty.
using Words = std::vector<std::string>;

inline int Count(const std::string& word, int otherwise) {
  return word.empty() ? otherwise : std::stoi(word);
}

// "2#3"; "2" is the first incarnation.
inline ReplicaId ParseId(const std::string& name) {
  const auto hash = name.find('#');
  const std::uint64_t incarnation =
      hash == std::string::npos ? 1 : std::stoull(name.substr(hash + 1));
  return {BrokerId{std::stoi(name)}, Incarnation{incarnation}};
}

class Transcript {
 public:
  void Say(const std::string& line) { text_ += line + "\n"; }
  std::string Take() { return std::exchange(text_, {}); }

 private:
  std::string text_;
};

}  // namespace kronika::raft
