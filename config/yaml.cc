// Reading a node file as people save it; see yaml.h.
#include "config/yaml.h"

#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <new>
#include <optional>
#include <sstream>
#include <utility>
#include <vector>

namespace kronika::config {
namespace {

std::unexpected<Error> Refuse(std::string_view name, const YAML::Mark& mark, std::string why) {
  return Fail(ErrorCode::kInvalidArgument, std::move(why),
              fmt::format("{} line {}", name, mark.line + 1));
}

struct Lookalike {
  std::string_view text;
  std::string_view advice;
};
// Characters that word processors, web pages and chats put in the place of typed ones.
constexpr Lookalike kLookalikes[] = {
    {"\u00a0", "this line contains a no-break space; replace it with an ordinary space"},
    {"\u201c", "\u201c is not a YAML quote; use \" or '"},
    {"\u201d", "\u201d is not a YAML quote; use \" or '"},
    {"\u201e", "\u201e is not a YAML quote; use \" or '"},
    {"\u2018", "\u2018 is not a YAML quote; use \" or '"},
    {"\u2019", "\u2019 is not a YAML quote; use \" or '"},
    {"```", "``` is Markdown, not YAML; remove this line"}};

// Advice on a text that YAML refuses or misreads; empty if no known mistake is in it.
std::string_view AdviceOn(std::string_view text) {
  for (const auto& [lookalike, advice] : kLookalikes) {
    if (text.find(lookalike) != std::string_view::npos) return advice;
  }
  return "";
}

std::string_view AdviceOnLine(std::string_view text, int number) {
  for (; number > 0 && !text.empty(); --number)
    text.remove_prefix(std::min(text.size(), text.find('\n') + 1));
  const std::string_view line = text.substr(0, text.find('\n'));
  const auto indent = line.substr(0, line.find_first_not_of(" \t"));
  if (indent.find('\t') != std::string_view::npos)
    return "this line is indented with a tab; use spaces";
  return AdviceOn(line);
}

// In quotes anything is meant as it stands.
Status CheckPlain(const YAML::Node& node, std::string_view name) {
  const bool plain = node.Tag() == "?";
  const std::string_view advice = plain ? AdviceOn(node.Scalar()) : "";
  if (advice.empty()) return {};
  return Refuse(name, node.Mark(), fmt::format("'{}': {}", node.Scalar(), advice));
}

// Follows the parser without building a tree, and notes what would make the tree grow without end.
class GrowthCheck : public YAML::EventHandler {
 public:
  explicit GrowthCheck(std::string_view name) : name_(name) {}
  const Status& status() const { return status_; }

  // At a stray comma the library makes empty documents for ever, without reading on.
  void OnDocumentStart(const YAML::Mark& mark) override {
    if (std::exchange(document_position_, mark.pos) == mark.pos)
      Note(mark, "unexpected comma or bracket outside of a list");
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& /*mark*/, YAML::anchor_t /*anchor*/) override {}
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    Grow(mark, anchor_bytes_[anchor]);
  }
  void OnScalar(const YAML::Mark& mark, const std::string& /*tag*/, YAML::anchor_t anchor,
                const std::string& value) override {
    anchor_bytes_[anchor] = value.size() + 1;
    Grow(mark, value.size() + 1);
  }
  void OnSequenceStart(const YAML::Mark& /*mark*/, const std::string& /*tag*/,
                       YAML::anchor_t anchor, YAML::EmitterStyle::value /*style*/) override {
    Enter(anchor);
  }
  void OnSequenceEnd() override { Leave(); }
  void OnMapStart(const YAML::Mark& /*mark*/, const std::string& /*tag*/, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value /*style*/) override {
    Enter(anchor);
  }
  void OnMapEnd() override { Leave(); }

 private:
  static constexpr std::size_t kExpandedBytesMax = std::size_t{2} << 20;

  void Note(const YAML::Mark& mark, std::string why) {
    if (status_) status_ = Refuse(name_, mark, std::move(why));
  }
  void Grow(const YAML::Mark& mark, std::size_t bytes) {
    bytes_ += bytes;
    if (bytes_ > kExpandedBytesMax)
      Note(mark, "with its aliases expanded, the file is larger than 2 MiB, which is the limit");
  }
  void Enter(YAML::anchor_t anchor) { open_.emplace_back(anchor, bytes_); }
  void Leave() {
    anchor_bytes_[open_.back().first] = bytes_ - open_.back().second;
    open_.pop_back();
  }

  std::string_view name_;
  Status status_;
  std::optional<int> document_position_;
  std::size_t bytes_ = 0;
  std::map<YAML::anchor_t, std::size_t> anchor_bytes_;
  std::vector<std::pair<YAML::anchor_t, std::size_t>>
      open_;  // lists and maps, and bytes_ at their start
};

// The library keeps hundreds of bytes for each open bracket before it refuses them. Brackets in
// comments and quotes count too: no node file has that many.
Status CheckBrackets(std::string_view text, std::string_view name) {
  constexpr int kDepthMax = 400;
  YAML::Mark mark;
  int depth = 0;
  for (const char letter : text) {
    if (letter == '\n') ++mark.line;
    if (letter == ']' || letter == '}') depth = std::max(0, depth - 1);
    if ((letter == '[' || letter == '{') && ++depth > kDepthMax)
      return Refuse(name, mark,
                    fmt::format("more than {} brackets are open, which is the limit", kDepthMax));
  }
  return {};
}

Status CheckGrowth(const std::string& text, std::string_view name) {
  KRONIKA_TRY(CheckBrackets(text, name));
  std::istringstream in(text);
  YAML::Parser parser(in);
  GrowthCheck check(name);
  while (check.status() && parser.HandleNextDocument(check)) {
  }
  return check.status();
}

// A node file is one document; what stands in a second one would be passed over.
Result<YAML::Node> LoadOne(const std::string& text, std::string_view name) {
  KRONIKA_TRY(CheckGrowth(text, name));
  const std::vector<YAML::Node> documents = YAML::LoadAll(text);
  YAML::Node out;
  for (const auto& document : documents) {
    if (document.IsNull()) continue;
    if (!out.IsNull()) {
      return Refuse(
          name, document.Mark(),
          "a second document begins here, after a line of ---; the file must contain only one");
    }
    out.reset(document);
  }
  return out;
}

Result<std::string> JoinSequence(const YAML::Node& node, std::string_view key,
                                 std::string_view name) {
  std::string out;
  for (const auto& element : node) {
    if (!element.IsScalar())
      return Refuse(
          name, element.Mark(),
          fmt::format("{}: each list item must be a single value, not empty, a list or a map",
                      key));
    KRONIKA_TRY(CheckPlain(element, name));
    if (!out.empty()) out += ',';
    out += element.Scalar();
  }
  return out;
}

Result<metadata::ConfigMap> ReadMap(const YAML::Node& node, std::string_view key,
                                    std::string_view name) {
  metadata::ConfigMap out;
  for (const auto& pair : node) {
    if (!pair.second.IsScalar()) {
      return Refuse(name, pair.second.Mark(),
                    fmt::format("{}.{}: expected a single value, not a list, a map or nothing; "
                                "write a list as a,b and an empty value as ''",
                                key, pair.first.Scalar()));
    }
    KRONIKA_TRY(CheckPlain(pair.first, name));
    KRONIKA_TRY(CheckPlain(pair.second, name));
    if (!out.emplace(pair.first.Scalar(), pair.second.Scalar()).second) {
      return Refuse(name, pair.first.Mark(),
                    fmt::format("{}.{} is specified twice", key, pair.first.Scalar()));
    }
  }
  return out;
}

Status ReadPair(const std::pair<YAML::Node, YAML::Node>& pair, std::string_view name,
                RawOptions& out) {
  const std::string key = pair.first.Scalar();
  KRONIKA_TRY(CheckPlain(pair.first, name));
  if (out.values.contains(key) || out.maps.contains(key)) {
    return Refuse(name, pair.first.Mark(), fmt::format("{} is specified twice", key));
  }
  if (pair.second.IsMap()) {
    KRONIKA_ASSIGN(out.maps[key], ReadMap(pair.second, key, name));
  } else if (pair.second.IsSequence()) {
    KRONIKA_ASSIGN(out.values[key], JoinSequence(pair.second, key, name));
  } else {
    KRONIKA_TRY(CheckPlain(pair.second, name));
    out.values[key] = pair.second.IsNull() ? "" : pair.second.Scalar();
  }
  return {};
}

}  // namespace

Result<RawOptions> ReadYaml(std::string_view text, std::string_view name) {
  const std::string content(text);
  // The library reports by exceptions; they end here.
  try {
    KRONIKA_ASSIGN(const auto loaded, LoadOne(content, name));
    const YAML::Node& root = loaded;
    RawOptions out;
    if (root.IsNull()) return out;
    if (!root.IsMap())
      return Refuse(name, root.Mark(), "the file must be a list of 'key: value' lines");
    for (const auto& pair : root) {
      KRONIKA_TRY(ReadPair({pair.first, pair.second}, name, out));
    }
    return out;
  } catch (const YAML::Exception& error) {
    // YAML may notice a mistake only in the line behind it.
    for (YAML::Mark mark = error.mark; mark.line >= std::max(0, error.mark.line - 1); --mark.line) {
      const std::string_view advice = AdviceOnLine(content, mark.line);
      if (!advice.empty()) return Refuse(name, mark, std::string(advice));
    }
    // These are the library's words for its limit of depth.
    const bool too_deep = error.msg == YAML::ErrorMsg::BAD_FILE;
    return Refuse(name, error.mark, too_deep ? "values are nested too deeply" : error.msg);
  } catch (const std::bad_alloc&) {
    return Fail(ErrorCode::kIo, "the file does not fit into the memory of this process",
                std::string(name));
  }
}

}  // namespace kronika::config
