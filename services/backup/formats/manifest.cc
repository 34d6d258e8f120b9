// See manifest.h.
#include "services/backup/formats/manifest.h"

#include <fmt/format.h>

#include <cmath>
#include <cstdio>
#include <utility>

#include "base/crc32c.h"
#include "base/text/base64.h"
#include "base/text/parse_number.h"
#include "services/backup/formats/files.h"
#include "services/backup/formats/words.h"
#include "wal/log/segment/names.h"

namespace kronika::backup {
namespace {

// The earlier formats only lack some kinds of line, so one parser reads them all.
constexpr int kVersion = 4;
constexpr std::string_view kMagic = "kronika-backup";
constexpr int kHex = 16;

std::string TakeBase64(Words& words) {
  auto bytes = FromBase64(words.Word());
  if (!bytes) words.Refuse();
  return std::move(bytes).value_or("");
}

std::string LastLine(std::string_view before) {
  return fmt::format("end {:08x}\n", crc32c::Value(AsBytes(before)));
}

void AddConfigs(std::string& out, std::string_view front, const ConfigMap& configs) {
  for (const auto& [name, value] : configs)
    out += fmt::format("{} {} {}\n", front, Escaped(name), Escaped(value));
}

void AddSettings(std::string& out, const Settings& settings) {
  for (const auto& [broker, configs] : settings.configs)
    AddConfigs(out, fmt::format("broker {}", broker), configs);
  for (const auto& [name, verifier] : settings.users) {
    out +=
        fmt::format("user {} {} {} {} {} {}\n", Escaped(name), Name(verifier.mechanism),
                    verifier.iterations, ToBase64(verifier.salt),
                    ToBase64(verifier.stored_key.Reveal()), ToBase64(verifier.server_key.Reveal()));
  }
  for (const auto& acl : settings.acls) {
    out += fmt::format("acl {} {} {} {} {} {} {}\n", std::to_underlying(acl.type),
                       std::to_underlying(acl.pattern), Escaped(acl.name), Escaped(acl.principal),
                       Escaped(acl.host), std::to_underlying(acl.operation),
                       std::to_underlying(acl.permission));
  }
  for (const auto& [group, configs] : settings.group_configs)
    AddConfigs(out, "group " + Escaped(group), configs);
  for (const auto& [key, value] : settings.quotas) {
    out += fmt::format("quota {} {}", NameOf(key.type), value);
    for (const auto& [type, member] : metadata::kEntityTypes) {
      if (const auto& name = key.entity.*member) out += fmt::format(" {} {}", type, Escaped(*name));
    }
    out += '\n';
  }
}

void AddTopic(std::string& out, const StoredTopic& topic) {
  out += fmt::format("topic {} {}\n", topic.name, topic.replication_factor);
  AddConfigs(out, "config", topic.configs);
  AddConfigs(out, "inherited", topic.inherited);
  for (std::size_t number = 0; const StoredLog& log : topic.partitions) {
    out += fmt::format("partition {} {} {}\n", number++, log.start, log.end);
    for (const auto& [base_offset, bytes, crc] : log.segments)
      out += fmt::format("segment {} {} {:08x}\n", base_offset, bytes, crc.value_or(0));
  }
}

// Takes one line after the other. A line that it does not take leaves its words refused.
class Parser {
 public:
  explicit Parser(const std::string& folder) : folder_(folder) {}

  void Take(Words& words) {
    const std::string_view kind = words.Word();
    if (kind == "cluster") return TakeCluster(words);
    if (kind == "broker") {
      const auto broker = words.Number<std::int32_t>();
      return TakeConfig(words, out_.settings.configs[broker]);
    }
    if (kind == "user") return TakeUser(words);
    if (kind == "acl") return TakeAcl(words);
    if (kind == "group") return TakeConfig(words, out_.settings.group_configs[TakeText(words)]);
    if (kind == "quota") return TakeQuota(words);
    if (kind == "topic") return TakeTopic(words);
    if (kind == "offset") return TakeOffset(words);
    if (kind == "share") return TakeStartOffset(words);
    if (out_.topics.empty()) return words.Refuse();
    StoredTopic& topic = out_.topics.back();
    if (kind == "config") return TakeConfig(words, topic.configs);
    if (kind == "inherited") return TakeConfig(words, topic.inherited);
    if (kind == "partition") return TakePartition(words, topic);
    if (kind != "segment" || topic.partitions.empty()) return words.Refuse();
    topic.partitions.back().segments.push_back({words.Number<std::int64_t>(),
                                                words.Number<std::uint64_t>(),
                                                words.Number<std::uint32_t>(kHex)});
    if (topic.partitions.back().segments.back().base_offset < 0) words.Refuse();
  }

  Contents Finish() { return std::move(out_); }

 private:
  void TakeCluster(Words& words) {
    out_.cluster_id = TakeText(words);
    out_.taken_ms = words.Number<std::int64_t>();
  }

  static void TakeConfig(Words& words, ConfigMap& configs) {
    std::string name = TakeText(words);
    configs[std::move(name)] = TakeText(words);
  }

  void TakeUser(Words& words) {
    client::StoredUser& user = out_.settings.users.emplace_back();
    user.name = TakeText(words);
    const auto mechanism = ParseScramMechanism(words.Word());
    if (!mechanism) return words.Refuse();
    user.verifier.mechanism = *mechanism;
    user.verifier.iterations = words.Number<std::int32_t>();
    user.verifier.salt = TakeBase64(words);
    user.verifier.stored_key = Secret(TakeBase64(words));
    user.verifier.server_key = Secret(TakeBase64(words));
  }

  void TakeAcl(Words& words) {
    metadata::Acl acl;
    acl.type = metadata::ResourceType{words.Number<std::int8_t>()};
    acl.pattern = metadata::PatternType{words.Number<std::int8_t>()};
    acl.name = TakeText(words);
    acl.principal = TakeText(words);
    acl.host = TakeText(words);
    acl.operation = metadata::Operation{words.Number<std::int8_t>()};
    acl.permission = metadata::Permission{words.Number<std::int8_t>()};
    if (!IsWellFormed(acl)) return words.Refuse();
    out_.settings.acls.insert(std::move(acl));
  }

  void TakeQuota(Words& words) {
    const auto type = metadata::ParseQuotaType(words.Word());
    const double value = ParseWhole<double>(words.Word()).value_or(0);
    metadata::QuotaEntity entity;
    do {
      const auto* part = metadata::FindEntityType(words.Word());
      if (part == nullptr) return words.Refuse();
      entity.*part->member = TakeText(words);
    } while (!words.at_end());
    if (!type || std::isnan(value) || value <= 0) return words.Refuse();
    out_.settings.quotas[{std::move(entity), *type}] = value;
  }

  void TakeTopic(Words& words) {
    std::string name(words.Word());
    const bool in_order = out_.topics.empty() || out_.topics.back().name < name;
    if (!in_order || !IsTopicName(name)) return words.Refuse();
    out_.topics.push_back({std::move(name), words.Number<std::int16_t>()});
  }

  void TakePartition(Words& words, StoredTopic& topic) const {
    const auto number = words.Number<std::int32_t>();
    const StoredLog log{folder_ + "/" + wal::PartitionDirectory(topic.name, number),
                        words.Number<std::int64_t>(), words.Number<std::int64_t>()};
    if (number != std::ssize(topic.partitions) || log.start < 0 || log.end < log.start)
      return words.Refuse();
    topic.partitions.push_back(log);
  }

  void TakeOffset(Words& words) {
    const std::string group = TakeText(words);
    const client::TopicPartition where{std::string(words.Word()), words.Number<std::int32_t>()};
    client::CommittedOffset& committed = out_.groups[group][where];
    committed.offset = words.Number<std::int64_t>();
    committed.metadata = TakeText(words);
  }

  void TakeStartOffset(Words& words) {
    const std::string group = TakeText(words);
    const client::TopicPartition where{std::string(words.Word()), words.Number<std::int32_t>()};
    const auto offset = words.Number<std::int64_t>();
    if (offset < 0) return words.Refuse();
    out_.share_groups[group][where].offset = offset;
  }

  const std::string& folder_;
  Contents out_;
};

std::string PathOfManifest(const std::string& folder) {
  return folder + "/manifest";
}

}  // namespace

std::string Escaped(std::string_view text) {
  std::string out;
  for (const char letter : text) {
    const auto byte = static_cast<unsigned char>(letter);
    out += byte <= ' ' || byte >= 0x7f || byte == '%' ? fmt::format("%{:02X}", byte)
                                                      : std::string(1, letter);
  }
  return text.empty() ? "%" : out;
}

std::string TakeText(Words& words) {
  std::string_view word = words.Word();
  std::string out;
  if (word == "%") return out;
  while (!word.empty() && words.ok()) {
    const bool escape = word.front() == '%';
    Words digits(word.substr(1, 2));
    out += escape ? static_cast<char>(digits.Number<unsigned char>(kHex)) : word.front();
    if (!digits.ok() || (escape && word.size() < 3)) {
      words.Refuse();
    } else {
      word.remove_prefix(escape ? 3 : 1);
    }
  }
  return out;
}

std::string EncodeManifest(const Contents& contents) {
  std::string out = fmt::format("{} {}\ncluster {} {}\n", kMagic, kVersion,
                                Escaped(contents.cluster_id), contents.taken_ms);
  AddSettings(out, contents.settings);
  for (const StoredTopic& topic : contents.topics) AddTopic(out, topic);
  for (const auto& [group, offsets] : contents.groups) {
    for (const auto& [where, committed] : offsets) {
      out += fmt::format("offset {} {} {} {} {}\n", Escaped(group), where.topic, where.partition,
                         committed.offset, Escaped(committed.metadata));
    }
  }
  for (const auto& [group, offsets] : contents.share_groups) {
    for (const auto& [where, start] : offsets) {
      out += fmt::format("share {} {} {} {}\n", Escaped(group), where.topic, where.partition,
                         start.offset);
    }
  }
  return out + LastLine(out);
}

Result<Contents> DecodeManifest(std::string_view text, const std::string& folder) {
  const auto damaged = [&](std::string why) {
    return Fail(ErrorCode::kCorruption, std::move(why), PathOfManifest(folder));
  };
  const std::string_view body =
      text.substr(0, text.size() - std::min(text.size(), LastLine("").size()));
  Words lines(body, '\n');
  Words first(lines.Word());
  if (first.Word() != kMagic) return damaged("the file is not a backup manifest");
  if (const int version = first.Number<int>(); version < 1 || version > kVersion) {
    return Fail(ErrorCode::kUnsupported,
                fmt::format("the backup has format {}, but this release reads up to {}: use a "
                            "newer release of Kronika",
                            version, kVersion),
                PathOfManifest(folder));
  }
  if (text.substr(body.size()) != LastLine(body))
    return damaged("the checksum does not match: the manifest is corrupt, truncated or was edited");
  Parser parser(folder);
  for (int number = 2; !lines.left().empty(); ++number) {
    Words words(lines.Word());
    parser.Take(words);
    if (!words.ok() || !words.at_end()) return damaged(fmt::format("line {} is invalid", number));
  }
  return parser.Finish();
}

Status WriteManifest(const std::string& folder, const Contents& contents) {
  const std::string path = PathOfManifest(folder);
  const std::string draft = path + ".tmp";
  Status written = WriteText(draft, EncodeManifest(contents), Readers::kOwner);
  // The names of the logs have to be durable before the one that vouches for them.
  if (written) written = SyncFolder(folder);
  if (written && std::rename(draft.c_str(), path.c_str()) != 0) written = SystemFailure(path);
  if (written) written = SyncFolder(folder);
  if (written) return written;
  std::remove(draft.c_str());
  std::remove(path.c_str());
  return written;
}

Result<Contents> ReadManifest(const std::string& folder) {
  KRONIKA_TRY(ListNames(folder));
  const auto text = ReadText(PathOfManifest(folder), kManifestBytesMax);
  if (text) return DecodeManifest(*text, folder);
  if (text.error().code != ErrorCode::kNotFound) return std::unexpected(text.error());
  return Fail(ErrorCode::kNotFound,
              "no manifest found, so this is not a backup or the backup is unfinished; `kronika "
              "import` reads the log directories of Apache Kafka",
              folder);
}

}  // namespace kronika::backup
