// See text_diff.h. Source: Myers, "An O(ND) Difference Algorithm and Its Variations", section 3.
// Not dtl: Debian 12's release of it compiles with neither GCC 16 nor clang 22.
#include "schema/text_diff.h"

#include <algorithm>
#include <optional>
#include <span>

#include "base/text/split.h"
#include "schema/json_writer.h"

namespace kronika::schema {
namespace {

using Lines = std::span<const std::string_view>;
using Change = DiffLine::Change;

class LineMatcher {
 public:
  LineMatcher(Lines before, Lines after) : before_(before), after_(after) {}

  std::optional<std::vector<DiffLine>> Run() {
    constexpr int kChangesMax = 2000;
    for (int changes = 0; changes <= kChangesMax; ++changes) {
      reach_.emplace_back();
      for (int added = 0; added <= changes; ++added) {
        int x = Start(changes, added), y = x + 2 * added - changes;
        while (x < std::ssize(before_) && y < std::ssize(after_) && before_[x] == after_[y]) {
          ++x;
          ++y;
        }
        reach_.back().push_back(x);
        if (x == std::ssize(before_) && y == std::ssize(after_)) return TraceBack(changes, added);
      }
    }
    return std::nullopt;
  }

 private:
  bool EndsWithAddition(int changes, int added) const {
    if (added == 0 || added == changes) return added > 0;
    return reach_[changes - 1][added - 1] > reach_[changes - 1][added];
  }

  // How many lines of `before_` are behind the last change.
  int Start(int changes, int added) const {
    if (changes == 0) return 0;
    return EndsWithAddition(changes, added) ? reach_[changes - 1][added - 1]
                                            : reach_[changes - 1][added] + 1;
  }

  std::vector<DiffLine> TraceBack(int changes, int added) const {
    std::vector<DiffLine> lines;
    for (; changes >= 0; --changes) {
      const int start = Start(changes, added);
      for (int x = reach_[changes][added]; x > start; --x)
        lines.push_back({Change::kNone, before_[x - 1]});
      if (EndsWithAddition(changes, added)) {
        lines.push_back({Change::kAdded, after_[start + 2 * added - changes - 1]});
        --added;
      } else if (changes > 0) {
        lines.push_back({Change::kRemoved, before_[start - 1]});
      }
    }
    std::ranges::reverse(lines);
    return lines;
  }

  const Lines before_;
  const Lines after_;
  // [changes][additions among them]: the most lines of `before_` that such an edit can cover.
  std::vector<std::vector<int>> reach_;
};

constexpr std::size_t kIndentationBytesMax = 4 * kSchemaBytesMax;

std::size_t IndentationBytes(const Json& json, std::size_t depth) {
  std::size_t bytes = 2 * depth;
  for (const Json& item : json.items()) bytes += IndentationBytes(item, depth + 1);
  for (const JsonMember& member : json.members())
    bytes += IndentationBytes(member.value, depth + 1);
  return bytes;
}

}  // namespace

std::string DisplayText(Format format, std::string_view text) {
  if (format == Format::kProtobuf) return std::string(text);
  const auto json = ParseJson(text);
  return json && IndentationBytes(*json, 0) <= kIndentationBytesMax ? IndentedJson(*json)
                                                                    : std::string(text);
}

std::vector<DiffLine> DiffLines(TextVersions texts) {
  const auto all_before = SplitAt(texts.before, '\n'), all_after = SplitAt(texts.after, '\n');
  Lines before(all_before), after(all_after);
  std::vector<DiffLine> lines;
  const auto append = [&](Change change, Lines part) {
    for (const std::string_view line : part) lines.push_back({change, line});
  };
  const auto start = std::ranges::mismatch(before, after).in1 - before.begin();
  append(Change::kNone, before.first(start));
  before = before.subspan(start);
  after = after.subspan(start);
  const auto end =
      std::mismatch(before.rbegin(), before.rend(), after.rbegin(), after.rend()).first -
      before.rbegin();
  const Lines removed = before.first(before.size() - end), added = after.first(after.size() - end);
  if (const auto middle = LineMatcher(removed, added).Run()) {
    lines.insert(lines.end(), middle->begin(), middle->end());
  } else {
    append(Change::kRemoved, removed);
    append(Change::kAdded, added);
  }
  append(Change::kNone, before.last(end));
  return lines;
}

}  // namespace kronika::schema
