// See completion.h.
#include "cmd/kronika/completion.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <set>
#include <span>

#include "base/text/split.h"
#include "cmd/cli/profiles.h"

namespace kronika::cmd {
namespace {

// Bash cuts COMP_WORDS at ':' and '=', so the line is split anew.
constexpr std::string_view kBash = R"script(# Completion of kronika for bash.
_kronika() {
  local line=${COMP_LINE:0:COMP_POINT} words word _
  read -a words <<<"$line"
  [[ $line != *[^\\][[:space:]] ]] || words+=("")
  COMPREPLY=()
  while IFS=$'\t' read -r word _; do
    if [[ $word == :files ]]; then compopt -o default; else COMPREPLY+=("${word#*=}"); fi
  done < <("${1/#\~/$HOME}" __complete "${words[@]:1}" 2>/dev/null)
}
complete -F _kronika kronika
)script";

constexpr std::string_view kZsh = R"script(#compdef kronika
_kronika() {
  local -a found
  found=(${(f)"$(${~words[1]} __complete "${(@Q)words[2,CURRENT]}" 2>/dev/null)"})
  if [[ $found[1] == :files ]]; then
    compset -P '--*='
    _files
  else
    found=(${${found%$'\t'}/$'\t'/:})
    _describe kronika found
  fi
}
if [[ $funcstack[1] == _kronika ]]; then _kronika "$@"; else compdef _kronika kronika; fi
)script";

constexpr std::string_view kFish = R"script(# Completion of kronika for fish.
function __kronika_complete
    set -l words (commandline -opc)
    set -l typed (commandline -ct)
    set -l program (string replace -r '^~' $HOME -- $words[1])
    $program __complete $words[2..] "$typed" 2>/dev/null
end
complete -c kronika -f -a '(__kronika_complete | string match -v :files)'
complete -c kronika -F -n 'contains -- :files (__kronika_complete)'
)script";

constexpr std::string_view kPathNames[] = {"FILE", "DIR", "FOLDER", "PATH", "HISTORY"};

// Prints the candidates that begin as the typed word does, each once.
class Offers {
 public:
  explicit Offers(std::string_view typed) : typed_(typed) {}
  std::string_view typed() const { return typed_; }

  void Add(std::string_view word, std::string_view help = {}) {
    if (word.starts_with(typed_) && made_.emplace(word).second)
      std::puts(fmt::format("{}\t{}", word, help).c_str());
  }

  // `prefix`: "--format=", where option and value are one word.
  void AddValues(const Option& option, const std::string& prefix = {}) {
    const std::string_view value = option.value.empty() ? option.name : option.value;
    if (std::ranges::count(kPathNames, value) > 0) {
      std::puts(":files");
    } else if (value == kProfileOption.value) {
      for (const auto& name : ProfileNames()) Add(prefix + name);
    } else if (value.contains('|')) {
      for (const auto choice : SplitAt(value, '|')) Add(prefix + std::string(choice));
    }
  }

 private:
  std::string_view typed_;
  std::set<std::string> made_;
};

const Option* OptionWithValue(const Command& command, std::string_view word) {
  if (!word.starts_with('-')) return nullptr;
  for (const auto& option : command.options) {
    if (!option.value.empty() && (option.name == word || option.short_name == word)) return &option;
  }
  return nullptr;
}

// `given`: the whole words behind the command's name.
void OfferArguments(const Command& command, std::span<const std::string_view> given,
                    Offers& offers) {
  const Option* open = nullptr;  // its value comes next
  std::size_t positionals = 0;
  for (const auto word : given) {
    if (open == nullptr && !word.starts_with('-')) ++positionals;
    open = open == nullptr ? OptionWithValue(command, word) : nullptr;
  }
  if (open != nullptr) return offers.AddValues(*open);
  const std::string_view typed = offers.typed();
  const std::string name(typed.substr(0, typed.find('=')));
  if (const Option* joined = OptionWithValue(command, name); joined != nullptr && name != typed)
    return offers.AddValues(*joined, name + "=");
  for (const auto& option : command.options) {
    if (typed.starts_with('-') || option.name.starts_with('-')) continue;
    if (positionals == 0 || option.repeated) return offers.AddValues(option);
    --positionals;
  }
  for (const auto& option : command.options) {
    if (option.name.starts_with('-')) offers.Add(option.name, option.help);
  }
  offers.Add("--help", "Show help for the command");
}

int PrintScript(const Arguments& arguments) {
  const std::string& wanted = arguments.Text("SHELL");
  for (const auto& [shell, script] : {std::pair{"bash", kBash}, {"zsh", kZsh}, {"fish", kFish}}) {
    if (wanted != shell) continue;
    std::fwrite(script.data(), 1, script.size(), stdout);
    return kExitOk;
  }
  std::fprintf(stderr, "kronika: unsupported shell '%s'; expected bash, zsh or fish\n",
               wanted.c_str());
  return kExitUsage;
}

}  // namespace

int PrintCompletions(const CommandList& commands, std::vector<std::string_view> words) {
  Offers offers(words.back());
  words.pop_back();
  for (const auto& command : commands) {
    const bool alone = command.verb.empty();
    if (words.empty()) {
      offers.Add(command.noun, alone ? std::string(command.help) : HelpOfNoun(command.noun));
    } else if (words[0] != command.noun) {
      continue;
    } else if (!alone && words.size() == 1) {
      offers.Add(command.verb, command.help);
    } else if (alone || words[1] == command.verb) {
      OfferArguments(command, std::span(words).subspan(alone ? 1 : 2), offers);
    }
  }
  return kExitOk;
}

CommandList CompletionCommands() {
  return {{.noun = "completion",
           .help = "Print a shell completion script",
           .options = {{.name = "SHELL",
                        .value = "bash|zsh|fish",
                        .help = "bash, zsh or fish",
                        .required = true}},
           .run = &PrintScript}};
}

}  // namespace kronika::cmd
