// AclChoice: the ACLs that the options of `kronika acl` name. Pure; errors are kInvalidArgument.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "cmd/cli/acl_words.h"
#include "cmd/cli/terminal/output.h"
#include "metadata/acl/acl_store.h"

namespace kronika::cmd {

// Kafka's "DESCRIBE_CONFIGS" as the options spell it: "describe-configs".
std::string AclWord(std::string_view name);

// With a column for `result`, unless that is empty.
Table AclTable(const std::set<metadata::Acl>& acls, const std::string& result = {});

class AclChoice {
 public:
  // Keeps a reference to `arguments`.
  static Result<AclChoice> Read(const Arguments& arguments);

  // It says who, on what, and which operations.
  bool complete() const {
    return !principals_.empty() && !resources_.empty() && names_operations();
  }
  // Every combination of its parts.
  std::set<metadata::Acl> Combinations() const;
  // Refuses what would be stored and never do what was meant.
  Status CheckForAdding() const;

  // From now on it also names the groups in which its users are members.
  void AddGroupsOfUsers(const metadata::AclStore& acls);

  // kApplying also takes the wildcards, prefixes and ranges that cover what is named. kNamed takes
  // denials only with --deny, so that taking rights away never grants one.
  enum class Reach { kNamed, kApplying };
  // A part that was left out takes everything.
  bool Takes(const metadata::Acl& acl, Reach reach) const;

 private:
  explicit AclChoice(const Arguments& arguments) : arguments_(arguments) {}
  Status ReadCallers();
  bool names_operations() const;
  Operations OperationsOn(metadata::ResourceType type) const;

  const Arguments& arguments_;
  std::set<std::string> principals_;
  std::set<std::string> hosts_;
  std::vector<metadata::Acl> resources_;  // type, pattern and name
  Operations operations_;
};

}  // namespace kronika::cmd
