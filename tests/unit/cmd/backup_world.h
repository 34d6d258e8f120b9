// What the tests of backups share: a folder, batches, and a watcher that keeps the warnings.
#pragma once

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "services/backup/formats/dense_reader.h"
#include "services/backup/formats/log_writer.h"
#include "wal/marker.h"
#include "wal/record_builder.h"

namespace kronika::backup {

using Batches = std::vector<Batch>;

inline Batch Parsed(Slice bytes) {
  return {*wal::ParseBatchHeader(bytes.bytes()), std::move(bytes)};
}

// A record for each letter of `keys`.
inline Batch Plain(std::int64_t offset, std::string_view keys,
                   wal::RecordBuilder::Options options = {}) {
  options.base_offset = offset;
  wal::RecordBuilder builder(options);
  for (std::size_t at = 0; at < keys.size(); ++at)
    builder.Add(
        {.timestamp = 1000 + offset + std::int64_t(at), .key = keys.substr(at, 1), .value = "v"});
  return Parsed(builder.Build());
}

inline Batch InTransaction(std::int64_t offset, std::string_view keys, std::int64_t producer) {
  return Plain(
      offset, keys,
      {.producer_id = producer, .producer_epoch = 2, .base_sequence = 0, .transactional = true});
}

inline Batch Marker(std::int64_t offset, std::int64_t producer, bool commit) {
  return Parsed(wal::BuildTransactionMarker(
      {.base_offset = offset, .producer_id = producer, .producer_epoch = 2}, 1000, commit, 1));
}

class BackupTest : public testing::Test, public Watcher {
 public:
  void Begin(Stage, std::int64_t) override {}
  Status Passed(std::uint64_t, std::int64_t) override { return {}; }
  void Warn(const std::string& text) override { warnings_ += text + "\n"; }

 protected:
  void SetUp() override { ASSERT_NE(mkdtemp(folder_.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  StoredLog Write(const std::string& name, std::int64_t start, const Batches& batches) {
    std::filesystem::create_directories(folder_ + "/" + name);
    LogWriter writer(folder_ + "/" + name, Readers::kOwner);
    EXPECT_TRUE(writer.Begin(start));
    for (const Batch& batch : batches) EXPECT_TRUE(writer.Append(batch));
    return writer.Finish(batches.empty() ? start : batches.back().header.next_offset()).value();
  }

  void Put(const std::string& name, std::string_view bytes, std::ios::openmode mode = {}) {
    std::ofstream(folder_ + "/" + name, std::ios::binary | mode) << bytes;
  }

  // What a restore would send: "a@5" for a record, "gap:6-9", "commit:7@10"; or the error.
  static std::string Describe(const StoredLog& log) {
    std::vector<std::string> out;
    for (DenseReader reader(log);;) {
      const auto batch = reader.Next();
      if (!batch) return batch.error().text;
      if (!*batch) return fmt::format("{}", fmt::join(out, " "));
      const auto& [header, bytes] = **batch;
      if (header.record_count == 0) {
        out.push_back(fmt::format("gap:{}-{}", header.base_offset, header.last_offset()));
      } else if (header.control()) {
        const bool commit = wal::ParseMarker(bytes.bytes(), header).value().commit;
        out.push_back(fmt::format("{}:{}@{}", commit ? "commit" : "abort", header.producer_id,
                                  header.base_offset));
      } else {
        EXPECT_TRUE(client::ReadRecords(bytes, 0, [&](const auto&, const wal::RecordView& record) {
          out.push_back(fmt::format("{}@{}", AsText(*record.key), record.offset));
          EXPECT_EQ(record.timestamp, 1000 + record.offset);
        }));
      }
    }
  }

  std::string folder_ = testing::TempDir() + "kronika-backup-XXXXXX";
  std::string warnings_;
};

}  // namespace kronika::backup
