// See install_progress.h.
#include "wal/log/snapshot/install_progress.h"

#include <utility>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "wal/log/segment/names.h"
#include "wal/log/segment/small_file.h"

namespace kronika::wal {
namespace {

constexpr std::uint32_t kProgressMagic = 0x3153504B;  // "KPS1"

}  // namespace

std::string EncodeProgress(const InstallProgress& progress) {
  LeWriter body;
  body.Int<std::uint8_t>(progress.continues ? 1 : 0).Blob(progress.origin);
  body.Blob(EncodeManifest(progress.manifest));
  LeWriter out;
  out.Int(kProgressMagic).Int(crc32c::Value(AsBytes(body.out()))).Raw(AsBytes(body.out()));
  return out.Take();
}

Result<InstallProgress> DecodeProgress(Bytes bytes) {
  LeReader in(bytes);
  const auto magic = in.Int<std::uint32_t>();
  const auto crc = in.Int<std::uint32_t>();
  if (!in.ok() || magic != kProgressMagic || crc32c::Value(bytes.subspan(8)) != crc)
    return Fail(ErrorCode::kCorruption, "the progress file of a snapshot transfer is corrupt");
  const bool continues = in.Int<std::uint8_t>() != 0;
  const std::string_view origin = AsText(in.Blob());
  KRONIKA_ASSIGN(auto manifest, DecodeManifest(in.Blob()));
  return InstallProgress{continues, std::string(origin), std::move(manifest)};
}

void WriteProgress(Files& files, const InstallProgress& progress, Done<void> done) {
  ReplaceSmallFile(files, {progress.manifest.directory, kProgressName},
                   Slice::CopyOf(EncodeProgress(progress)), std::move(done));
}

void ReadProgress(Files& files, const std::string& folder, Done<InstallProgress> done) {
  ReadSmallFile(files, {folder, kProgressName},
                [done = std::move(done)](Result<Slice> read) mutable {
                  if (!read) return done(std::unexpected(std::move(read).error()));
                  done(DecodeProgress(read->bytes()));
                });
}

}  // namespace kronika::wal
