#include "cmd/kronika/man_pages.h"

#include <fmt/format.h>

#include <cctype>
#include <cstdio>
#include <fstream>
#include <map>
#include <vector>

#include "cmd/cli/build_info.h"

namespace kronika::cmd {
namespace {

std::string EscapeRoff(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '.' && (out.empty() || out.back() == '\n')) out += "\\&";
    if (c == '\\') {
      out += "\\e";
    } else if (c == '-') {
      out += "\\-";
    } else if (c == '\'') {
      out += "\\(aq";
    } else if (c == '`') {
      out += "\\(ga";
    } else {
      out += c;
    }
  }
  return out;
}

std::string ManHeader(std::string name, std::string_view summary) {
  const std::string line = fmt::format("{} \\- {}", name, EscapeRoff(summary));
  for (char& c : name) c = static_cast<char>(std::toupper(c));
  return fmt::format(".TH {} 1 {} \"Kronika {}\" \"Kronika Manual\"\n.nh\n.ad l\n.SH NAME\n{}\n",
                     name, ThisBuild().time.substr(0, std::size("YYYY-MM-DD") - 1),
                     ThisBuild().version, line);
}

std::string ManUsage(const Option& option) {
  const std::string name = EscapeRoff(option.name);
  if (!option.name.starts_with('-'))
    return fmt::format("\\fI{}\\fR{}", name, option.repeated ? "..." : "");
  if (option.value.empty()) return fmt::format("\\fB{}\\fR", name);
  return fmt::format("\\fB{}\\fR \\fI{}\\fR", name, EscapeRoff(option.value));
}

std::string ManSynopsis(const Command& command) {
  std::string out = fmt::format("\\fBkronika {}{}{}\\fR", EscapeRoff(command.noun),
                                command.verb.empty() ? "" : " ", EscapeRoff(command.verb));
  bool has_more = false;
  for (const Option& option : command.options) {
    if (option.required) {
      out += " " + ManUsage(option);
    } else if (!option.name.starts_with('-')) {
      out += " [" + ManUsage(option) + "]";
    } else {
      has_more = true;
    }
  }
  return out + (has_more ? " [\\fIOPTIONS\\fR]\n" : "\n");
}

std::string ManDescription(const Command& command) {
  std::string out = EscapeRoff(command.help) + "\n";
  for (const Option& option : command.options) {
    out += ".TP\n";
    if (!option.short_name.empty()) out += "\\fB" + EscapeRoff(option.short_name) + "\\fR, ";
    out += ManUsage(option) + "\n" + EscapeRoff(option.help);
    if (!option.default_value.empty())
      out += " (default: " + EscapeRoff(option.default_value) + ")";
    out += "\n";
  }
  return out;
}

std::string ManPageOfNoun(std::string_view summary, const std::vector<const Command*>& commands) {
  std::string out = ManHeader(fmt::format("kronika-{}", commands.front()->noun), summary);
  out += ".SH SYNOPSIS\n";
  for (const Command* command : commands) out += ManSynopsis(*command) + ".br\n";
  out.resize(out.rfind(".br\n"));
  out += ".SH DESCRIPTION\n";
  for (const Command* command : commands) {
    if (!command->verb.empty())
      out += fmt::format(".SS kronika {} {}\n", command->noun, EscapeRoff(command->verb));
    out += ManDescription(*command);
  }
  return out + ".SH SEE ALSO\n.BR kronika (1)\n";
}

// By name, without the section.
std::map<std::string, std::string> ManPages(const CommandList& commands) {
  std::map<std::string_view, std::vector<const Command*>> by_noun;
  for (const Command& command : commands) by_noun[command.noun].push_back(&command);
  std::map<std::string, std::string> pages;
  std::string& index = pages["kronika"];
  index = ManHeader("kronika", "a Kafka-compatible replicated log broker") +
          ".SH SYNOPSIS\n\\fBkronika\\fR \\fICOMMAND\\fR [\\fIARGUMENTS\\fR]\n.SH COMMANDS\n";
  for (const auto& [noun, verbs] : by_noun) {
    const Command& first = *verbs.front();
    const std::string summary = first.verb.empty() ? std::string(first.help) : HelpOfNoun(noun);
    const std::string name = fmt::format("kronika-{}", noun);
    index += fmt::format(".TP\n.BR {} (1)\n{}\n", EscapeRoff(name), EscapeRoff(summary));
    pages[name] = ManPageOfNoun(summary, verbs);
  }
  index +=
      ".SH SEE ALSO\nThe manual is installed in \\fIshare/doc/kronika\\fR, usually below /usr.\n";
  return pages;
}

}  // namespace

int WriteManPages(const CommandList& commands, const std::string& directory) {
  for (const auto& [name, text] : ManPages(commands)) {
    const std::string path = fmt::format("{}/{}.1", directory, name);
    if (!(std::ofstream(path) << text << std::flush)) {
      std::fprintf(stderr, "kronika: could not write %s\n", path.c_str());
      return kExitError;
    }
  }
  return kExitOk;
}

}  // namespace kronika::cmd
