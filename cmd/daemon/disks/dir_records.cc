// See dir_records.h.
#include "cmd/daemon/disks/dir_records.h"

#include <fmt/format.h>

#include <sstream>

#include "base/buffer.h"
#include "base/crc32c.h"

namespace kronika::cmd {

DirStamp DirStamp::Prepared(const metadata::Identity& identity) {
  return {.directory = identity.directory.ToString(),
          .format_nonce = identity.format_nonce,
          .broker = static_cast<std::uint32_t>(identity.broker.value)};
}

DirStamp DirStamp::Of(const metadata::Identity& identity, broker::DataDirId number) {
  DirStamp out = Prepared(identity);
  out.number = number;
  out.boot_epoch = identity.boot_epoch;
  out.process_nonce = identity.lives.empty() ? 0 : identity.lives.back().process_nonce;
  return out;
}

std::string DirStamp::Encode() const {
  const std::string body =
      fmt::format("kronika-data-dir-1 {} {:016x} {:08x} {:08x} {:016x} {:016x}", directory,
                  format_nonce, broker, number, boot_epoch, process_nonce);
  return fmt::format("{} {:08x}\n", body, crc32c::Value(AsBytes(body)));
}

std::optional<DirStamp> DirStamp::Decode(std::string_view text) {
  std::istringstream words{std::string(text)};
  std::string heading;
  DirStamp out;
  words >> heading >> out.directory >> std::hex >> out.format_nonce >> out.broker >> out.number >>
      out.boot_epoch >> out.process_nonce;
  if (text != out.Encode()) return std::nullopt;
  return out;
}

std::string DirRegister::Encode() const {
  std::string body = "kronika-data-dirs-1\n";
  for (const auto& [number, entry] : dirs)
    body += fmt::format("dir {} {} {}\n", number, entry.boot_epoch, entry.path);
  for (const std::string& path : skipped) body += fmt::format("skip {}\n", path);
  return fmt::format("{}crc {:08x}\n", body, crc32c::Value(AsBytes(body)));
}

std::optional<DirRegister> DirRegister::Decode(std::string_view text) {
  std::istringstream lines{std::string(text)};
  DirRegister out;
  std::string heading;
  std::getline(lines, heading);
  for (std::string kind, rest; lines >> kind;) {
    broker::DataDirId number = 0;
    std::uint64_t boot_epoch = 0;
    if (kind == "dir") lines >> number >> boot_epoch;
    std::getline(lines >> std::ws, rest);
    if (kind == "dir" && number > 0) out.dirs[number] = {rest, boot_epoch};
    if (kind == "skip") out.skipped.insert(rest);
  }
  if (text != out.Encode()) return std::nullopt;
  return out;
}

}  // namespace kronika::cmd
