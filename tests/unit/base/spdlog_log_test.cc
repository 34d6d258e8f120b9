// The real log: levels, both formats, and what happens when its queue is full.
#include "base/runtime/spdlog_log.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <thread>
#include <vector>

#include "tests/unit/base/files_world.h"

namespace kronika {
namespace {

std::vector<std::string> Lines(const std::string& path) {
  std::ifstream file(path);
  std::vector<std::string> out;
  for (std::string line; std::getline(file, line);) out.push_back(line);
  return out;
}

TEST(SpdlogLog, WritesLinesOfItsLevelAndAbove) {
  TemporaryFolder folder;
  const std::string path = folder.path() + "/log";
  {
    auto log = SpdlogLog::Make({.path = path});
    ASSERT_TRUE(log);
    (*log)->Debug("not {}", "seen");
    (*log)->Info("group {} leads in term {}", 7, 3);
    (*log)->SetLevel(LogLevel::kDebug);
    (*log)->Debug("two\nlines are one");
    (*log)->SetLevel(LogLevel::kOff);
    (*log)->Error("not seen");
  }
  const auto lines = Lines(path);
  ASSERT_EQ(lines.size(), 2U);
  EXPECT_TRUE(lines[0].ends_with("Z info group 7 leads in term 3")) << lines[0];
  EXPECT_EQ(lines[0].find('T'), 10U);
  EXPECT_TRUE(lines[1].ends_with("Z debug two\\nlines are one")) << lines[1];
}

TEST(SpdlogLog, AFlushWaitsForEveryLineSoFar) {
  TemporaryFolder folder;
  const std::string path = folder.path() + "/log";
  auto log = SpdlogLog::Make({.path = path});
  ASSERT_TRUE(log);
  for (int i = 0; i < 1000; ++i) (*log)->Info("line {}", i);
  (*log)->Flush();
  EXPECT_EQ(Lines(path).size(), 1000U);
}

TEST(SpdlogLog, JsonLinesAreEscaped) {
  TemporaryFolder folder;
  const std::string path = folder.path() + "/log";
  {
    (*SpdlogLog::Make({.path = path, .format = LogFormat::kJson}))->Warn("a \"b\"\\\x01{}", "%v");
  }
  const auto lines = Lines(path);
  ASSERT_EQ(lines.size(), 1U);
  EXPECT_TRUE(lines[0].starts_with("{\"ts\":\"2")) << lines[0];
  EXPECT_TRUE(lines[0].ends_with(R"(Z","level":"warn","msg":"a \"b\"\\\u0001%v"})")) << lines[0];
}

std::string Logged(const std::string& text, LogFormat format) {
  TemporaryFolder folder;
  const std::string path = folder.path() + "/log";
  SpdlogLog::Make({.path = path, .format = format}).value()->Write(LogLevel::kInfo, text);
  const auto lines = Lines(path);
  EXPECT_EQ(lines.size(), 1U);
  return lines.at(0).substr(lines.at(0).find("info"));
}

TEST(SpdlogLog, AnyBytesBecomeOneLineOfText) {
  const std::string text =
      "K\xf6ln Köln \r\x1b[2J\x7f\xc2\x9b\xe2\x80\xa8\xe2\x80\xae\xe2\x80\xac 😀\xf0\x9f";
  EXPECT_EQ(Logged(text, LogFormat::kText),
            R"(info K\xf6ln Köln \u000d\u001b[2J\u007f\u009b\u2028\u202e\u202c 😀\xf0\x9f)");
  EXPECT_EQ(Logged("K\xf6ln\xc2\x85", LogFormat::kJson), R"(info","msg":"K\\xf6ln\u0085"})");
}

TEST(SpdlogLog, ALongLineLosesItsMiddle) {
  const std::string line = Logged("what " + std::string(1 << 20, 'x') + " why", LogFormat::kText);
  EXPECT_LT(line.size(), 17'000U);
  EXPECT_TRUE(line.starts_with("info what x") && line.ends_with("x why"));
  EXPECT_TRUE(line.contains("[1032201 bytes omitted]"));
}

// Catches a queue without a bound, and a count that is not told.
TEST(SpdlogLog, AFullQueueDropsAndCounts) {
  TemporaryFolder folder;
  const std::string path = folder.path() + "/log";
  constexpr int kThreads = 4;
  constexpr int kEach = 3000;
  std::uint64_t dropped = 0;
  {
    auto log = SpdlogLog::Make({.path = path, .queue_lines_max = 1});
    std::vector<std::thread> threads;
    for (int t = 0; t < kThreads; ++t) {
      threads.emplace_back([&] {
        for (int i = 0; i < kEach; ++i) (*log)->Info("line");
      });
    }
    for (auto& thread : threads) thread.join();
    dropped = (*log)->dropped();
  }
  std::uint64_t written = 0;
  std::uint64_t told = 0;
  for (const auto& line : Lines(path)) {
    if (line.ends_with("info line")) ++written;
    if (line.contains("warn the log queue was full; log lines dropped: "))
      told += std::stoull(line.substr(line.rfind(' ')));
  }
  EXPECT_EQ(written + dropped, static_cast<std::uint64_t>(kThreads * kEach));
  EXPECT_GT(dropped, 0U);
  EXPECT_LE(told, dropped);
  EXPECT_GT(told, 0U);
}

TEST(SpdlogLog, AFileThatCannotBeOpenedIsAnError) {
  auto log = SpdlogLog::Make({.path = "/proc/none/log"});
  ASSERT_FALSE(log);
  EXPECT_EQ(log.error().code, ErrorCode::kIo);
}

// What logrotate does: rename, then ask for a new file.
TEST(SpdlogLog, AFileThatWasPutAsideIsMadeAgain) {
  TemporaryFolder folder;
  const std::string path = folder.path() + "/log";
  auto log = SpdlogLog::Make({.path = path, .format = LogFormat::kJson});
  ASSERT_TRUE(log);
  (*log)->Info("first");
  (*log)->Flush();
  std::filesystem::rename(path, path + ".1");
  (*log)->Info("second");
  (*log)->Reopen();
  (*log)->Info("third");
  (*log)->Flush();
  const auto old = Lines(path + ".1"), fresh = Lines(path);
  ASSERT_EQ(old.size(), 2U);
  EXPECT_NE(old[1].find("second"), std::string::npos);
  ASSERT_EQ(fresh.size(), 2U) << "that it was opened, and the third line";
  EXPECT_TRUE(fresh[1].ends_with(R"("msg":"third"})")) << fresh[1];
}

TEST(SpdlogLog, AFileThatCannotBeOpenedAgainIsKept) {
  TemporaryFolder folder;
  const std::string path = folder.path() + "/log";
  auto log = SpdlogLog::Make({.path = path});
  ASSERT_TRUE(log);
  std::filesystem::rename(path, path + ".1");
  std::filesystem::create_directory(path);  // in the way
  (*log)->Reopen();
  (*log)->Info("after");
  (*log)->Flush();
  const auto lines = Lines(path + ".1");
  ASSERT_EQ(lines.size(), 2U);
  EXPECT_NE(lines[0].find("cannot reopen"), std::string::npos) << lines[0];
  EXPECT_TRUE(lines[1].ends_with("after"));
}

}  // namespace
}  // namespace kronika
