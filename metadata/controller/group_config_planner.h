// GroupConfigPlanner: the part of one AlterConfigs decision that is about groups.
//
// Pure; any thread.
#pragma once

#include "metadata/controller/alter_configs.h"

namespace kronika::metadata {

class GroupConfigPlanner {
 public:
  static constexpr std::size_t kGroupsMax = 100'000;  // that have configs
  static constexpr std::size_t kIdBytesMax = 1024;

  explicit GroupConfigPlanner(const ControllerView& view) : view_(view) {}

  // Adds all records of the request, or refuses it. A group is planned once.
  std::optional<Refusal> Plan(const AlterRequest& request, Records& records);

 private:
  std::optional<Refusal> CheckSubject(const std::string& group) const;
  std::optional<Refusal> CheckTimes(const ConfigValues& wanted) const;

  const ControllerView& view_;
  std::size_t groups_added_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace kronika::metadata
