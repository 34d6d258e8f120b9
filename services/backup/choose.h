// What a user chooses of stored contents, and under which names. Pure but for its warnings.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "services/backup/formats/contents.h"
#include "services/backup/formats/watcher.h"

namespace kronika::backup {

struct RestoreChoices {
  std::map<std::string, std::string> topics = {};  // stored name → new name; none: all
  ConfigMap configs = {};                          // for each topic, over its own
  std::optional<std::int16_t> replication_factor = std::nullopt;
  bool groups = true;
  bool access = true;  // users, ACLs and the rights mode
  bool dry_run = false;
  bool accepts_loss = false;  // also one that the command did not request
  // The contents have no users, so the cluster may well refuse their rights mode as a lock-out.
  // That is a warning then, if the operator accepts it.
  bool users_come_later = false;
  bool accepts_unenforced_acls = true;  // by having put the cluster into the mode "report"
};

// The contents with the chosen topics alone, under their new names.
Result<Contents> Choose(Contents all, const RestoreChoices& choices, Watcher& watcher);

}  // namespace kronika::backup
