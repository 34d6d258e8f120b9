// The further data directories of a node file and of Kafka's log.dirs.
#include <gtest/gtest.h>

#include "config/check.h"

namespace kronika::config {
namespace {

CheckReport CheckDataDirsKey(const std::string& value) {
  return CheckSources({.yaml = "node_id: 1\ndata_dir: /d/\njournal_dir: /j\ndata_dirs: " + value});
}

TEST(DataDirs, PathsAreMadeNormal) {
  const CheckReport report = CheckDataDirsKey("[/d2/, /x/../d3]");
  EXPECT_TRUE(report.problems.empty());
  EXPECT_EQ(report.options.data_dirs.paths, (std::vector<std::string>{"/d2", "/d3"}));
  EXPECT_FALSE(report.options.data_dirs.are_from_log_dirs);
}

TEST(DataDirs, OverlapsAreRefused) {
  for (const char* value : {"/d", "/d/x", "/", "/j", "/a,/a/", "/a,/a/b", "/a/b,/a", "~/a"})
    EXPECT_EQ(CheckDataDirsKey(value).problems.size(), 1u) << value;
}

TEST(DataDirs, LogDirsOfAnEarlierReleaseStillLoad) {
  Sources sources{.yaml = "node.id=1\nlog.dir=/x,/y\nlog.dirs=/a, /b,/a,/j\nkronika.journal_dir=/j",
                  .yaml_name = "server.properties"};
  const CheckReport report = CheckSources(sources);
  EXPECT_TRUE(report.problems.empty());
  EXPECT_EQ(report.options.data_dir, "/a");
  EXPECT_EQ(report.options.data_dirs.paths, std::vector<std::string>{"/b"});
  EXPECT_TRUE(report.options.data_dirs.are_from_log_dirs);
  sources.environment["KRONIKA_DATA_DIRS"] = "/c";
  EXPECT_EQ(CheckSources(sources).options.data_dirs.paths, std::vector<std::string>{"/c"});
}

}  // namespace
}  // namespace kronika::config
