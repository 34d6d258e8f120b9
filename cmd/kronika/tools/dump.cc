// `kronika dump`: prints what lies in a data directory, for people and programs. It only reads, and
// needs no broker.
//
// Main thread. Exit code 1 when something is damaged or could not be read. A file of a running
// broker may end in a batch that is still being written: it is told as an incomplete end, not as
// damage.
#include <fmt/core.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <iostream>
#include <map>
#include <optional>
#include <sstream>

#include "base/disk/read_file.h"
#include "broker/disks/salvage.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/daemon/disks/dir_records.h"
#include "cmd/daemon/journal_directory.h"
#include "cmd/kronika/tools/journal_batches.h"
#include "cmd/kronika/topic/record_printer.h"
#include "wal/journal/journal_files.h"
#include "wal/journal/recovery/describe.h"
#include "wal/log/segment/names.h"
#include "wal/record_reader.h"

namespace kronika::cmd {
namespace {

namespace fs = std::filesystem;

Result<std::string> ReadDumpedFile(const fs::path& path) {
  auto content =
      ReadFileBytes(path, {.bytes_max = std::size_t{4} << 30, .regular_file_only = true});
  if (!content && content.error().code == ErrorCode::kNotFound) {
    content.error().text +=
        "; a partition's newest records are only in the journal (write-ahead log), for five "
        "minutes at most while its broker runs";
  }
  return content;
}

// The files of `folder` by name. kNotFound.
Result<std::vector<fs::path>> FilesOf(const fs::path& folder) {
  std::error_code error;
  std::vector<fs::path> out;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    if (at->is_regular_file(error)) out.push_back(at->path());
  }
  if (error) return Fail(ErrorCode::kNotFound, error.message(), folder.string());
  std::ranges::sort(out);
  return out;
}

struct LogDump {
  Format format = Format::kTable;
  bool records = false;
};

std::vector<std::pair<std::string_view, std::string>> FieldsOf(const wal::BatchHeader& header) {
  return {{"base_offset", std::to_string(header.base_offset)},
          {"last_offset", std::to_string(header.last_offset())},
          {"records", std::to_string(header.record_count)},
          {"bytes", std::to_string(header.total_bytes)},
          {"leader_epoch", std::to_string(header.leader_epoch)},
          {"base_timestamp", std::to_string(header.base_timestamp)},
          {"max_timestamp", std::to_string(header.max_timestamp)},
          {"producer_id", std::to_string(header.producer_id)},
          {"producer_epoch", std::to_string(header.producer_epoch)},
          {"base_sequence", std::to_string(header.base_sequence)}};
}

void PrintBatch(const wal::BatchHeader& header, std::size_t position, Format format) {
  const std::string codec(header.has_known_codec() ? wal::Name(header.codec()) : "unknown");
  if (ForPeople(format)) {
    std::string line = fmt::format("position {}", position);
    for (const auto& [name, value] : FieldsOf(header)) line += fmt::format(" {} {}", name, value);
    line += fmt::format(" codec {} crc {:08x}", codec, header.crc);
    if (header.transactional()) line += " transactional";
    if (header.control()) line += " control";
    return PrintLine(line);
  }
  std::string line = fmt::format("{{\"position\":{}", position);
  for (const auto& [name, value] : FieldsOf(header)) line += fmt::format(",\"{}\":{}", name, value);
  PrintDocument(
      format,
      line + fmt::format(R"(,"codec":"{}","crc":"{:08x}","transactional":{},"control":{}}})", codec,
                         header.crc, header.transactional(), header.control()));
}

void PrintRecord(const wal::RecordView& record, Format format) {
  kafka::JsonText json;
  auto text = [&json, format](const std::string& name, const std::optional<Bytes>& value) {
    if (!ForPeople(format)) return AddRecordBytes(json, name, value);
    json.Key(name);
    if (value) return json.Value(AsText(*value));
    json.Null();
  };
  json.BeginObject();
  AddField(json, "offset", record.offset);
  AddField(json, "timestamp", record.timestamp);
  text("key", record.key);
  text("value", record.value);
  json.Key("headers");
  json.BeginArray();
  for (const auto& header : wal::ParseHeaders(record)) {
    json.BeginObject();
    AddField(json, "key", header.key);
    text("value", header.value);
    json.EndObject();
  }
  json.EndArray();
  json.EndObject();
  if (ForPeople(format)) return PrintLine("  " + json.Take());
  PrintDocument(format, json.Take());
}

// What is wrong with the records of a batch whose header is right.
Status DumpRecords(Bytes batch, const wal::BatchHeader& header, const LogDump& dump) {
  wal::RecordReader reader(batch, header);
  for (;;) {
    KRONIKA_ASSIGN(const auto record, reader.Next());
    if (record == nullptr) return {};
    if (dump.records) PrintRecord(*record, dump.format);
  }
}

void PrintNote(const LogDump& dump, std::string_view name, std::string_view what) {
  if (ForPeople(dump.format)) return PrintLine(fmt::format("{}: {}", name, what));
  kafka::JsonText json;
  json.BeginObject();
  AddField(json, "file", name);
  AddField(json, "note", what);
  json.EndObject();
  PrintDocument(dump.format, json.Take());
}

// Of the last batch that was printed.
struct DumpedEnd {
  std::int64_t offset = -1;
  std::int32_t epoch = -1;
  std::int64_t epoch_from = 0;  // the first offset of that epoch in its file
  bool Covers(const wal::BatchHeader& batch) const {
    if (batch.base_offset >= offset || batch.leader_epoch > epoch) return false;
    return batch.leader_epoch == epoch || batch.base_offset < epoch_from;
  }
};

// Whether every batch is right. After a damaged one nothing tells where the next begins.
bool DumpSegment(const std::string& name, Bytes content, const LogDump& dump, DumpedEnd& end) {
  PrintNote(dump, name, fmt::format("{} bytes", content.size()));
  std::size_t position = 0;
  while (position < content.size()) {
    const Bytes left = content.subspan(position);
    const auto size = wal::ParseBatchHeader(left);
    const bool cut = size ? size->total_bytes > left.size() : left.size() < wal::kBatchHeaderBytes;
    if (cut) {
      PrintNote(dump, name,
                fmt::format("incomplete end of {} bytes at position {}", left.size(), position));
      return true;
    }
    const auto header = wal::ParseCheckedBatch(left);
    Status status;
    if (!header) {
      status = std::unexpected(header.error());
    } else if (header->base_offset < end.offset) {
      status = Fail(ErrorCode::kCorruption, "the batch's offsets go backwards");
    } else {
      PrintBatch(*header, position, dump.format);
      status = DumpRecords(left.first(header->total_bytes), *header, dump);
    }
    if (!status) {
      PrintNote(dump, name,
                fmt::format("DAMAGED at position {}: {}", position, status.error().text));
      return false;
    }
    end = {header->next_offset(), header->leader_epoch,
           header->leader_epoch == end.epoch ? end.epoch_from : header->base_offset};
    position += header->total_bytes;
  }
  return true;
}

// None: `path` is no partition's folder of a Kronika broker, whether it exists or not.
std::optional<fs::path> DataDirectoryOf(const fs::path& path) {
  std::error_code ignored;
  const fs::path data = path.parent_path().parent_path();
  const bool ours =
      path.parent_path().filename() == "topics" &&
      (fs::exists(data / "journal", ignored) || fs::exists(data / "store/CURRENT", ignored));
  return ours ? std::optional(data) : std::nullopt;
}

struct DumpedPartition {
  fs::path path;                 // to read, and to name in messages
  fs::path whole;                // the same, absolute
  std::optional<fs::path> data;  // the broker's first data directory
  bool lacks_data = false;       // it is in a further directory, and `data` is unknown
};

// DATA/topics/NAME stands for that folder in whichever data directory it is.
DumpedPartition FindDumpedPartition(const Arguments& arguments) {
  const fs::path path = arguments.Text("PATH");
  std::error_code ignored;
  const fs::path whole = (fs::absolute(path, ignored) / "").lexically_normal().parent_path();
  const auto data = DataDirectoryOf(whole);
  if (data && !fs::exists(whole, ignored)) {
    const fs::path found = LocatePartitionFolder(*data, whole.filename()).value_or(whole);
    if (found != whole) {
      PrintMessage("note: the partition is in " + found.string());
      return {found, found, data};
    }
  }
  if (data || whole.parent_path().filename() != "topics" ||
      !fs::exists(whole.parent_path().parent_path() / kDirStampFile, ignored))
    return {path, whole, data};
  if (arguments.Has("--data-dir")) return {path, whole, arguments.Text("--data-dir")};
  return {path, whole, std::nullopt, true};
}

Result<JournalBatches> ReadJournalOf(const DumpedPartition& partition) {
  if (broker::IsSalvageFolder(partition.whole.filename().string())) return JournalBatches();
  if (partition.data) return ReadJournalBatches(*partition.data, partition.whole.filename());
  if (!partition.lacks_data) return JournalBatches();
  return Fail(ErrorCode::kInvalidArgument, "specify the broker's data_dir with --data-dir");
}

// Those that no segment had. A later leader may have replaced the segments' last ones.
bool DumpJournalBatches(Slices batches, DumpedEnd end, const LogDump& dump) {
  std::erase_if(batches, [&](const Slice& batch) {
    const auto header = wal::ParseBatchHeader(batch.bytes());
    return header && end.Covers(*header);
  });
  if (batches.empty()) return true;
  PrintNote(dump, "journal", "the last of its batches may not have been committed");
  const auto first = wal::ParseBatchHeader(batches.front().bytes());
  if (first && first->base_offset < end.offset) {
    end.offset = first->base_offset;
    PrintNote(dump, "journal",
              fmt::format("replaces the segment's batches from offset {} on", end.offset));
  }
  return DumpSegment("journal", Flatten(batches).bytes(), dump, end);
}

// Whether its segment is long enough.
bool CheckReference(const fs::path& topics, const wal::PayloadReference& reference,
                    const LogDump& dump) {
  const fs::path segment = topics / reference.path;
  const std::uint64_t end = std::uint64_t{reference.position} + reference.bytes;
  std::error_code gone;
  if (fs::file_size(segment, gone) >= end && !gone) return true;
  PrintNote(
      dump, segment.filename().string(),
      fmt::format("DAMAGED: the file is {}; the journal refers to its batches up to position {}",
                  gone ? "missing" : "cut short", end));
  return false;
}

int RunDumpLog(const Arguments& arguments) {
  auto format = ParseFormat(arguments.Text("--format"));
  if (!format) return UsageError(format.error());
  const LogDump dump{.format = *format, .records = arguments.Has("--records")};
  const DumpedPartition partition = FindDumpedPartition(arguments);
  const fs::path& path = partition.path;
  std::error_code ignored;
  const auto journal = ReadJournalOf(partition);
  // The segments are worth reading all the same.
  if (!journal) {
    PrintMessage(
        "the dump is incomplete without the journal (write-ahead log), which has the newest "
        "records: " +
        Printable(journal.error().Describe()));
  }
  const bool in_journal = journal && !journal->batches.empty();
  std::vector<fs::path> files;
  if (fs::is_directory(path, ignored)) {
    auto found = FilesOf(path);
    if (!found) return OperationError(found.error());
    files = std::move(*found);
    std::erase_if(files, [](const fs::path& each) {
      return each.extension() != ".log" || !wal::ParseSegmentFileName(each.filename().string());
    });
    if (files.empty() && !in_journal) {
      return OperationError(
          {ErrorCode::kNotFound,
           "no segments here; specify a partition's directory, like DATA/topics/TOPIC-0",
           path.string()});
    }
  } else if (!in_journal) {
    files = {path};
  }
  bool right = journal.has_value();
  DumpedEnd end;
  for (const auto& file : files) {
    const auto content = ReadDumpedFile(file);
    if (!content) return OperationError(content.error());
    DumpedEnd of_file;
    right = DumpSegment(file.filename().string(), AsBytes(*content), dump, of_file) && right;
    if (of_file.offset > end.offset) end = of_file;
  }
  if (journal && journal->last_reference)
    right = CheckReference(partition.whole.parent_path(), *journal->last_reference, dump) && right;
  if (in_journal) right = DumpJournalBatches(journal->batches, end, dump) && right;
  return right ? kExitOk : kExitError;
}

// `shown` is the folder's name in errors. Returns the exit code.
int DumpJournal(const fs::path& folder, const std::string& shown, Format format) {
  const auto files = ReadJournalFiles(folder);
  if (!files) return OperationError(files.error());
  const std::vector<wal::NamedJournalFile>& named = *files;
  const bool any = std::ranges::any_of(
      named, [](const auto& each) { return wal::ParseJournalFileName(each.name).has_value(); });
  if (!any) {
    return OperationError({ErrorCode::kNotFound,
                           "no journal files here; specify the directory, like DATA/journal",
                           shown});
  }
  const wal::DumpOptions options{.format = !ForPeople(format) ? wal::DumpFormat::kJson
                                                              : wal::DumpFormat::kText};
  std::stringstream json;
  const auto verdict =
      wal::DescribeJournal(named, options, format == Format::kYaml ? json : std::cout);
  for (std::string line; std::getline(json, line);) PrintDocument(format, line);
  std::cout.flush();
  return verdict.damages.empty() ? kExitOk : kExitError;
}

using SetAndShard = std::pair<std::uint32_t, std::uint32_t>;

// `folder` itself is the journal of set 0 and shard 0. Empty: it has no others, or is unreadable.
std::map<SetAndShard, fs::path> ListShardJournals(const fs::path& folder) {
  std::map<SetAndShard, fs::path> out;
  bool has_own_files = false;
  std::error_code error;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename();
    if (wal::ParseJournalFileName(name)) has_own_files = true;
    if (const auto id = wal::ParseJournalFolderName(name); id && at->is_directory(error))
      out[{id->set, id->shard}] = at->path();
  }
  if (has_own_files && !out.empty()) out[{0, 0}] = folder;
  return out;
}

void PrintJournalHeading(const fs::path& folder, SetAndShard id, Format format) {
  const auto [set, shard] = id;
  if (ForPeople(format))
    return PrintLine(fmt::format("journal of shard {} in set {}: {}", shard, set, folder.string()));
  kafka::JsonText json;
  json.BeginObject();
  AddField(json, "journal", folder.string());
  AddField(json, "set", std::int64_t{set});
  AddField(json, "shard", std::int64_t{shard});
  json.EndObject();
  PrintDocument(format, json.Take());
}

// By the store beside `given`. Without one, only gaps between the shards' numbers show.
std::vector<std::string> MissingJournals(const fs::path& given,
                                         const std::map<SetAndShard, fs::path>& found) {
  std::error_code ignored;
  const fs::path whole = (fs::absolute(given, ignored) / "").lexically_normal().parent_path();
  std::vector<std::string> out;
  if (whole.filename() == "journal") {
    if (const auto used = JournalFoldersInUse(whole.parent_path())) {
      for (const fs::path& folder : *used) {
        const auto files = FilesOf(folder);
        if (!files || files->empty()) out.push_back(folder.string());
      }
      return out;
    }
  }
  for (const auto& [id, path] : found) {
    const auto [set, shard] = id;
    if (shard > 0 && !found.contains({set, shard - 1}))
      out.push_back(fmt::format("shard {} in set {}", shard - 1, set));
  }
  return out;
}

// It needs no store, so it also prints a set that an interrupted change of `shards` has left.
int RunDumpJournal(const Arguments& arguments) {
  auto format = ParseFormat(arguments.Text("--format"));
  if (!format) return UsageError(format.error());
  const fs::path folder = ResolveJournalFolder(arguments.Text("DIR"));
  const auto journals = ListShardJournals(folder);
  bool right = !journals.empty() || DumpJournal(folder, arguments.Text("DIR"), *format) == kExitOk;
  for (const auto& [id, path] : journals) {
    if (journals.size() > 1) PrintJournalHeading(path, id, *format);
    right = DumpJournal(path, path.string(), *format) == kExitOk && right;
  }
  for (const std::string& missing : MissingJournals(arguments.Text("DIR"), journals)) {
    PrintMessage("the dump is incomplete, because a journal is missing: " + Printable(missing));
    right = false;
  }
  return right ? kExitOk : kExitError;
}

}  // namespace

CommandList DumpCommands() {
  return {{.noun = "dump",
           .verb = "log",
           .help = "Print and check the batches of a segment, or of all in a partition's directory",
           .options = {{.name = "PATH", .help = "A .log file or its directory", .required = true},
                       {.name = "--records", .help = "Also print the records in each batch"},
                       {.name = "--data-dir",
                        .value = "DIR",
                        .help = "The broker's data_dir, if PATH is in a further data directory"},
                       kFormatOption},
           .run = &RunDumpLog},
          {.noun = "dump",
           .verb = "journal",
           .help = "Print and check the group commits of a journal (write-ahead log)",
           .options = {{.name = "DIR", .help = "The journal's directory", .required = true},
                       kFormatOption},
           .run = &RunDumpJournal}};
}

}  // namespace kronika::cmd
