// See problem_summary.h.
#include "cmd/kronika/cluster/problem_summary.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <tuple>

#include "base/plural.h"
#include "cmd/cli/terminal/printable.h"

namespace kronika::cmd {
namespace {

constexpr std::size_t kGroupsShownMax = 10;
constexpr std::size_t kTopicsShownMax = 3;

// Whether a group cannot be written, and its size.
using Severity = std::pair<bool, std::size_t>;

class ProblemGroup {
 public:
  void Add(const health::PartitionProblem& problem) {
    ++partitions_;
    cause_ = problem.cause;
    topics_[problem.topic].push_back(problem.partition);
    offline_.insert(problem.offline.begin(), problem.offline.end());
    behind_.insert(problem.behind.begin(), problem.behind.end());
    short_of_disk_.insert(problem.short_of_disk.begin(), problem.short_of_disk.end());
  }

  std::size_t partitions() const { return partitions_; }
  Severity severity() const { return {!cause_.empty(), partitions_}; }
  std::string ToText() const {
    return fmt::format("{}: {}\n  {}\n", Plural(partitions_, "partition"), DescribeProblem(),
                       Printable(DescribeTopics()));
  }

 private:
  std::string DescribeProblem() const {
    std::vector<std::string> parts;
    if (!cause_.empty()) parts.push_back(cause_);
    for (const auto& [fault, brokers] : {std::pair{"offline", &offline_},
                                         {"not in sync", &behind_},
                                         {"short of disk", &short_of_disk_}}) {
      if (brokers->empty()) continue;
      parts.push_back(fmt::format("{} on broker{} {}", fault, brokers->size() > 1 ? "s" : "",
                                  fmt::join(*brokers, ",")));
    }
    return fmt::format("{}", fmt::join(parts, "; "));
  }

  std::string DescribeTopics() const {
    std::vector<std::pair<std::ptrdiff_t, std::string>> largest_first;
    for (const auto& [topic, partitions] : topics_)
      largest_first.emplace_back(-std::ssize(partitions), topic);
    std::ranges::sort(largest_first);
    largest_first.resize(std::min(largest_first.size(), kTopicsShownMax));
    std::vector<std::string> parts;
    for (const auto& [rank, topic] : largest_first) {
      const auto& partitions = topics_.at(topic);
      parts.push_back(partitions.size() == 1 ? fmt::format("{}-{}", topic, partitions.front())
                                             : fmt::format("{} of {}", partitions.size(), topic));
    }
    if (topics_.size() > parts.size())
      parts.push_back("and some of " + Plural(topics_.size() - parts.size(), "more topic"));
    return fmt::format("{}", fmt::join(parts, ", "));
  }

  std::size_t partitions_ = 0;
  std::string cause_;
  std::map<std::string, std::vector<std::int32_t>> topics_;
  std::set<std::int32_t> offline_;
  std::set<std::int32_t> behind_;
  std::set<std::int32_t> short_of_disk_;
};

}  // namespace

std::string SummarizeProblems(const std::vector<health::PartitionProblem>& problems) {
  std::map<std::tuple<std::string, bool, bool, bool>, ProblemGroup> by_kind;
  for (const health::PartitionProblem& each : problems) {
    by_kind[{each.cause, each.offline.empty(), each.behind.empty(), each.short_of_disk.empty()}]
        .Add(each);
  }
  std::multimap<Severity, const ProblemGroup*, std::greater<>> groups;
  for (const auto& [kind, group] : by_kind) groups.emplace(group.severity(), &group);
  while (groups.size() > kGroupsShownMax) groups.erase(std::prev(groups.end()));
  std::string out;
  std::size_t left_out = problems.size();
  for (const auto& [severity, group] : groups) {
    out += group->ToText();
    left_out -= group->partitions();
  }
  if (left_out > 0) out += "and " + Plural(left_out, "partition") + " with other problems\n";
  return out;
}

}  // namespace kronika::cmd
