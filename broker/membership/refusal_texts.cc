// See refusal_texts.h.
#include "broker/membership/refusal_texts.h"

#include <fmt/format.h>

#include <charconv>

#include "metadata/image/directory_claim.h"

namespace kronika::broker {
namespace {

using raft::Refusal;
using raft::RefusalCode;

constexpr std::string_view kRecoveredAs = "the cluster was recovered as generation ";
constexpr std::string_view kSaysDirectory = ", says directory ";
constexpr std::string_view kFromACopy = "a recovery was made from another data directory: ";

// What cannot be read stays zero, which is no generation and nobody's directory.
void ReadRecovery(std::string_view fields, Refusal& out) {
  const char* end = std::from_chars(fields.begin(), fields.end(), out.generation.value).ptr;
  const std::string_view rest(end, fields.end());
  if (!rest.starts_with(kSaysDirectory)) return;
  const std::size_t letters = Uuid{}.ToString().size();
  out.directory = Uuid::Parse(rest.substr(kSaysDirectory.size(), letters)).value_or(Uuid{});
}

}  // namespace

Refusal RecoveredAs(Generation generation, const Uuid& says, std::string_view rest) {
  Refusal out({ErrorCode::kFenced, fmt::format("{}{}{}{}, {}", kRecoveredAs, generation.value,
                                               kSaysDirectory, says.ToString(), rest)},
              RefusalCode::kRecovered);
  out.generation = generation;
  out.directory = says;
  return out;
}

Refusal RecoveredFromACopy(std::string_view rest) {
  return {{ErrorCode::kFenced, fmt::format("{}{}", kFromACopy, rest)}, RefusalCode::kOtherRecovery};
}

Refusal WithCode(Refusal refusal, BrokerId refused) {
  if (refusal.code != RefusalCode::kUnsaid) return refusal;
  const std::string_view text = refusal.error.text;
  refusal.code = RefusalCode::kOther;
  if (text == metadata::DecommissionedText(refused)) refusal.code = RefusalCode::kDecommissioned;
  if (text.starts_with(kFromACopy)) refusal.code = RefusalCode::kOtherRecovery;
  if (text.starts_with(kRecoveredAs)) {
    refusal.code = RefusalCode::kRecovered;
    ReadRecovery(text.substr(kRecoveredAs.size()), refusal);
  }
  return refusal;
}

}  // namespace kronika::broker
