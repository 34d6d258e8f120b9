// The first byte of a piece's header in the stream of an install. Private to wal/log.
#pragma once

namespace kronika::wal {

inline constexpr char kManifestPart = 'p';   // more of it follows
inline constexpr char kManifestPiece = 'm';  // the last of it, or all
inline constexpr char kPlanPiece = 'b';   // u8 InstallFrom, i64 offset; only in answer to an offer
inline constexpr char kChunkPiece = 'c';  // u32 CRC of the payload, which is whole batches
inline constexpr char kSkipPiece = 's';   // i64 offset up to which nothing is left

}  // namespace kronika::wal
