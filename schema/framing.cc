// The schema prefix of keys and values; see framing.h.
#include "schema/framing.h"

#include <fmt/format.h>

#include <charconv>
#include <cstring>

#include "base/bytes.h"

namespace kronika::schema {
namespace {

constexpr std::byte kIdMagic{0};
constexpr std::byte kGuidMagic{1};

constexpr bool HyphenPrecedes(std::size_t byte) {
  return byte == 4 || byte == 6 || byte == 8 || byte == 10;
}

// Removes the prefix from `bytes`. `what` names them in an error.
Result<SchemaId> TakePrefix(Bytes& bytes, std::string_view what) {
  if (bytes.empty()) return Fail(ErrorCode::kInvalidArgument, fmt::format("{} is empty", what));
  const std::byte magic = bytes[0];
  if (magic != kIdMagic && magic != kGuidMagic) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("{} does not begin with a schema id: unknown magic byte 0x{:02x}", what,
                            std::to_integer<int>(magic)));
  }
  const std::size_t size = 1 + (magic == kIdMagic ? sizeof(std::int32_t) : sizeof(Guid));
  if (bytes.size() < size) {
    return Fail(ErrorCode::kInvalidArgument, fmt::format("{} ends inside its schema id", what));
  }
  const std::byte* const id = bytes.data() + 1;
  bytes = bytes.subspan(size);
  if (magic == kIdMagic) return SchemaId(LoadBe<std::int32_t>(id));
  Guid guid;
  std::memcpy(guid.data(), id, guid.size());
  return SchemaId(guid);
}

}  // namespace

std::string FormatGuid(const Guid& guid) {
  std::string text;
  for (std::size_t i = 0; i < guid.size(); ++i) {
    text += fmt::format("{}{:02x}", HyphenPrecedes(i) ? "-" : "", guid[i]);
  }
  return text;
}

std::optional<Guid> ParseGuid(std::string_view text) {
  if (text.size() != 36) return std::nullopt;
  Guid guid;
  const char* at = text.data();
  for (std::size_t i = 0; i < guid.size(); ++i, at += 2) {
    if (HyphenPrecedes(i) && *at++ != '-') return std::nullopt;
    if (std::from_chars(at, at + 2, guid[i], 16).ptr != at + 2) return std::nullopt;
  }
  return guid;
}

std::string Describe(const SchemaId& id) {
  if (const Guid* guid = std::get_if<Guid>(&id)) return "GUID " + FormatGuid(*guid);
  return fmt::format("id {}", std::get<std::int32_t>(id));
}

Bytes Framed::Payload(std::string& scratch) const {
  if (header_rest.empty()) return body;
  scratch.assign(AsText(header_rest)).append(AsText(body));
  return AsBytes(scratch);
}

Result<Framed> Unframe(Bytes data, std::optional<Bytes> header) {
  KRONIKA_ASSIGN(const SchemaId id, header ? TakePrefix(*header, "the schema id header")
                                           : TakePrefix(data, "the data"));
  return Framed{.id = id, .header_rest = header.value_or(Bytes()), .body = data};
}

std::string Frame(const SchemaId& id, std::string_view payload) {
  std::string out;
  if (const Guid* guid = std::get_if<Guid>(&id)) {
    out += static_cast<char>(kGuidMagic);
    out.append(guid->begin(), guid->end());
  } else {
    std::array<std::byte, 1 + sizeof(std::int32_t)> prefix{kIdMagic};
    StoreBe(prefix.data() + 1, std::get<std::int32_t>(id));
    out = AsText(prefix);
  }
  return out.append(payload);
}

}  // namespace kronika::schema
