// See stored_survey.h.
#include "services/backup/bucket/stored_survey.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/crc32c.h"
#include "services/backup/formats/manifest.h"
#include "wal/compression.h"

namespace kronika::backup {
namespace {

constexpr std::string_view kSurveyMagic = "kronika-survey";
constexpr int kSurveyFormat = 1;

Result<std::string> Unpack(Bytes object) {
  const auto source = wal::MakeDecompressor(wal::Codec::kZstd, object, kManifestBytesMax);
  std::string out;
  for (std::vector<std::byte> piece(64 << 10);;) {
    const auto size = source->Read(piece);
    if (!size) return Fail(ErrorCode::kCorruption, size.error().text);
    if (*size == 0) return out;
    out += AsText(Bytes(piece).first(*size));
  }
}

void TakeSurveyLine(Words& words, StoredSurvey& out) {
  const std::string_view kind = words.Word();
  if (kind == "user") {
    out.users.insert(TakeText(words));
  } else if (kind == "stale-groups") {
    out.has_stale_groups = true;
  } else if (kind == "topic") {
    SurveyedTopic& topic = out.topics[std::string(words.Word())];
    topic.id = Uuid::Parse(words.Word()).value_or(Uuid{});
    topic.uploads = words.Number<int>() == 1;
    while (!words.at_end()) topic.stale.insert(words.Number<std::int32_t>());
    if (topic.id.IsZero()) words.Refuse();
  } else {
    words.Refuse();
  }
}

}  // namespace

const StoredTopic* StoredSurvey::Find(const std::string& name, const Uuid& id) const {
  const auto found = topics.find(name);
  if (found == topics.end() || found->second.id != id) return nullptr;
  return &*std::ranges::lower_bound(contents.topics, name, {}, &StoredTopic::name);
}

std::string SurveyText(const StoredSurvey& survey) {
  std::string body = survey.has_stale_groups ? "stale-groups\n" : "";
  for (const std::string& user : survey.users) body += "user " + Escaped(user) + "\n";
  for (const auto& [name, topic] : survey.topics) {
    body += fmt::format("topic {} {} {:d}", name, topic.id.ToString(), topic.uploads);
    for (const std::int32_t partition : topic.stale) body += fmt::format(" {}", partition);
    body += '\n';
  }
  body += '\n' + EncodeManifest(survey.contents);
  return fmt::format("{} {} {:08x}\n{}", kSurveyMagic, kSurveyFormat, crc32c::Value(AsBytes(body)),
                     body);
}

std::string EncodeSurvey(const StoredSurvey& survey) {
  return wal::Compress(wal::Codec::kZstd, AsBytes(SurveyText(survey)));
}

Result<StoredSurvey> DecodeSurvey(Bytes object) {
  KRONIKA_ASSIGN(const auto text, Unpack(object));
  Words lines(text, '\n');
  Words first(lines.Word());
  if (first.Word() != kSurveyMagic)
    return Fail(ErrorCode::kCorruption, "the object is not a metadata backup");
  const int format = first.Number<int>();
  if (first.Number<std::uint32_t>(16) != crc32c::Value(AsBytes(lines.left())) || !first.ok())
    return Fail(ErrorCode::kCorruption, "its checksum does not match");
  if (format != kSurveyFormat) {
    return Fail(ErrorCode::kUnsupported,
                fmt::format("the metadata backup has format {}, but this release reads {}: use a "
                            "newer release of Kronika",
                            format, kSurveyFormat));
  }
  StoredSurvey out;
  for (std::string_view line = lines.Word(); !line.empty(); line = lines.Word()) {
    Words words(line);
    TakeSurveyLine(words, out);
    if (!words.ok() || !words.at_end())
      return Fail(ErrorCode::kCorruption, "the metadata backup contains an invalid line");
  }
  KRONIKA_ASSIGN(out.contents, DecodeManifest(lines.left(), ""));
  const auto same = [](const auto& each, const auto& topic) { return each.first == topic.name; };
  if (!std::ranges::equal(out.topics, out.contents.topics, same))
    return Fail(ErrorCode::kCorruption, "the metadata backup's two topic lists differ");
  return out;
}

}  // namespace kronika::backup
