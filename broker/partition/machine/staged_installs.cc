// See staged_installs.h.
#include "broker/partition/machine/staged_installs.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "broker/model/store_keys.h"

namespace kronika::broker {
namespace {

constexpr std::uint32_t kStagedMagic = 0x3149504B;  // "KPI1"

std::unexpected<Error> Corrupt(std::string text) {
  return Fail(ErrorCode::kCorruption, std::move(text), "install");
}

}  // namespace

std::string EncodeStagedInstall(const StagedInstall& staged) {
  LeWriter out;
  out.Int(kStagedMagic).Int(staged.bytes).Int(staged.crc);
  return out.Take();
}

Result<StagedInstall> DecodeStagedInstall(Index index, Bytes record) {
  LeReader in(record);
  const auto magic = in.Int<std::uint32_t>();
  StagedInstall out{.index = index};
  out.bytes = in.Int<std::uint32_t>();
  out.crc = in.Int<std::uint32_t>();
  if (!in.ok() || in.left() != 0 || magic != kStagedMagic)
    return Corrupt("a snapshot record in the journal is malformed");
  return out;
}

std::string StagedKey(GroupId group, const StagedInstall& staged) {
  return fmt::format("{}{:08x}/{:016x}-{:08x}-{:08x}", kStagedPrefix, group.value,
                     staged.index.value, staged.bytes, staged.crc);
}

void StagedInstalls::Stage(Index index, const wal::Manifest& manifest, Done<std::string> done) {
  std::string text = wal::EncodeManifest(manifest);
  const StagedInstall staged{index, static_cast<std::uint32_t>(text.size()),
                             crc32c::Value(AsBytes(text))};
  KvBatch batch;
  batch.Put(StagedKey(group_, staged), std::move(text));
  in_store_.insert(staged);
  auto written = [self = shared_from_this(), staged, manifest,
                  done = std::move(done)](Status status) mutable {
    if (!status) return done(std::unexpected(std::move(status).error()));
    self->last_ = staged;
    self->last_manifest_ = std::make_unique<wal::Manifest>(std::move(manifest));
    done(EncodeStagedInstall(staged));
  };
  kv_.Apply(std::move(batch), Durability::kSynced, std::move(written));
}

Result<wal::Manifest> StagedInstalls::Take(Index index, Bytes record) {
  KRONIKA_ASSIGN(auto staged, DecodeStagedInstall(index, record));
  in_store_.insert(staged);  // of an earlier life, perhaps
  if (last_ == staged && last_manifest_) {
    last_.reset();
    return std::move(*std::exchange(last_manifest_, nullptr));
  }
  KRONIKA_ASSIGN(auto text, kv_.Get(StagedKey(group_, staged)));
  if (!text)
    return Corrupt(
        "the snapshot manifest that the journal refers to is missing from the local store");
  const Bytes bytes = AsBytes(*text);
  if (bytes.size() != staged.bytes || crc32c::Value(bytes) != staged.crc)
    return Corrupt("the stored snapshot manifest does not match its checksum in the journal");
  return wal::DecodeManifest(bytes);
}

void StagedInstalls::ForgetTo(Index applied, KvBatch& batch) {
  std::erase_if(in_store_, [&](const StagedInstall& staged) {
    if (staged.index > applied) return false;
    batch.Delete(StagedKey(group_, staged));
    return true;
  });
}

std::set<std::string> StagedInstalls::keys() const {
  std::set<std::string> out;
  for (const auto& staged : in_store_) out.insert(StagedKey(group_, staged));
  return out;
}

Status ForgetUnnamed(Kv& kv, const std::set<std::string>& keys,
                     const std::function<bool(GroupId)>& keeps) {
  KRONIKA_ASSIGN(auto staged, kv.Scan(kStagedPrefix));
  KvBatch batch;
  for (const auto& [key, value] : staged) {
    GroupId group;
    std::from_chars(key.data() + kStagedPrefix.size(), key.data() + key.size(), group.value, 16);
    if (!keys.contains(key) && !keeps(group)) batch.Delete(key);
  }
  if (!batch.empty()) kv.Apply(std::move(batch), Durability::kBuffered, [](Status) {});
  return {};
}

}  // namespace kronika::broker
