#include "tests/chaos/disks/sweep/places.h"

#include <fnmatch.h>

#include <array>
#include <string>

namespace kronika::sweep {
namespace {

struct Rule {
  const char* pattern;  // as in a shell, but * also matches a slash
  std::string_view place;
};

// The first rule that matches decides.
constexpr std::array kRules = std::to_array<Rule>({
    {"", "top.directory"},
    {"journal", "journal.directory"},
    {"journal/*.wal", "journal.file"},
    {"journal/*/*", "journal.other"},
    {"journal/[0-9]*-[0-9]*", "journal.directory"},  // of a shard
    {"journal/*", "journal.other"},
    {"topics", "topics.directory"},
    {"topics/*-future", "topics.future"},  // the folder into which a move copies
    {"topics/*-future/*", "topics.copy"},
    {"topics/*/*.log", "topics.segment"},
    {"topics/*/*.log.*", "topics.segment"},
    {"topics/*/*", "topics.side"},
    {"topics/*", "topics.partition"},
    {"store", "store.directory"},
    {"store/*.log", "store.log"},
    {"store/*.sst", "store.table"},
    {"store/MANIFEST-*", "store.manifest"},
    {"store/CURRENT", "store.current"},
    {"store/[0-9]*.dbtmp", "store.current"},
    {"store/*", "store.other"},
    {"identity*", "top.identity"},
    {"data-dirs*", "top.register"},
    {"../second", "second.directory"},
    {"../second/owner*", "second.stamp"},
    {"../second/topics", "second.topics"},
    {"../second/topics/room.reserved*", "second.reserve"},
    {"../second/topics/disk-probe", "second.probe"},
    {"../second/topics/*-future", "second.future"},
    {"../second/topics/*-future/*", "second.copy"},
    {"../second/topics/*/*.log", "second.segment"},
    {"../second/topics/*/*.log.*", "second.segment"},
    {"../second/topics/*/*", "second.side"},
    {"../second/topics/*", "second.partition"},
    {"../second/*", "second.other"},
});

}  // namespace

std::string_view PlaceOf(std::string_view path) {
  const std::string terminated(path);
  for (const Rule& rule : kRules)
    if (::fnmatch(rule.pattern, terminated.c_str(), 0) == 0) return rule.place;
  return "top.other";
}

}  // namespace kronika::sweep
