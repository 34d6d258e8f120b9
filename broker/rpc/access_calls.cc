// The payloads that name callers, users and ACLs; see calls.h.
#include <utility>

#include "base/bytes.h"
#include "broker/rpc/calls.h"
#include "broker/rpc/payload_parts.h"
#include "metadata/store/codec.h"

namespace kronika::broker {
namespace {

// A change travels as the record that it would become, or as a filter.
constexpr std::uint8_t kRecord = 0;
constexpr std::uint8_t kFilter = 1;

void Put(LeWriter& out, const metadata::Record& record) {
  out.Int(kRecord).Blob(metadata::EncodeRecords({record}));
}

void Put(LeWriter& out, const metadata::AclFilter& filter) {
  out.Int(kFilter);
  out.Int(std::to_underlying(filter.type)).Int(std::to_underlying(filter.pattern));
  out.Int(std::to_underlying(filter.operation)).Int(std::to_underlying(filter.permission));
  for (const auto* text : {&filter.name, &filter.principal, &filter.host})
    out.Int(static_cast<std::uint8_t>(text->has_value())).Blob(text->value_or(""));
}

metadata::AclFilter GetFilter(LeReader& in) {
  metadata::AclFilter filter{.type = metadata::ResourceType{in.Int<std::int8_t>()},
                             .pattern = metadata::PatternType{in.Int<std::int8_t>()},
                             .operation = metadata::Operation{in.Int<std::int8_t>()},
                             .permission = metadata::Permission{in.Int<std::int8_t>()}};
  for (auto* text : {&filter.name, &filter.principal, &filter.host}) {
    const bool given = in.Int<std::uint8_t>() != 0;
    const Bytes bytes = in.Blob();
    if (given) *text = AsText(bytes);
  }
  return filter;
}

std::optional<metadata::AccessChange> GetChange(LeReader& in) {
  const auto form = in.Int<std::uint8_t>();
  if (form == kFilter) return GetFilter(in);
  const auto records = metadata::DecodeRecords(in.Blob());
  if (form != kRecord || !records || records->size() != 1) return std::nullopt;
  const metadata::Record* record = &records->front();
  if (const auto* change = std::get_if<metadata::AclAdded>(record)) return *change;
  if (const auto* change = std::get_if<metadata::VerifierSet>(record)) return *change;
  if (const auto* change = std::get_if<metadata::VerifierRemoved>(record)) return *change;
  return std::nullopt;
}

}  // namespace

std::string EncodeForCaller(const ForCaller& call) {
  LeWriter out;
  out.Blob(call.caller.principal).Blob(call.caller.address);
  out.Int(static_cast<std::uint8_t>(call.caller.super_user));
  return out.Int(std::to_underlying(call.kind)).Blob(call.payload.text()).Take();
}

Result<ForCaller> DecodeForCaller(Bytes bytes) {
  LeReader in(bytes);
  ForCaller out;
  out.caller.principal = AsText(in.Blob());
  out.caller.address = AsText(in.Blob());
  out.caller.super_user = in.Int<std::uint8_t>() == 1;
  out.kind = CallKind{in.Int<std::uint32_t>()};
  out.payload = Slice::CopyOf(AsText(in.Blob()));
  if (!in.ok() || in.left() != 0) return payload_parts::Malformed("its caller");
  return out;
}

std::string EncodeAccessChanges(const std::vector<metadata::AccessChange>& changes) {
  LeWriter out;
  out.Int(static_cast<std::uint32_t>(changes.size()));
  for (const auto& change : changes) std::visit([&](const auto& one) { Put(out, one); }, change);
  return out.Take();
}

Result<std::vector<metadata::AccessChange>> DecodeAccessChanges(Bytes bytes) {
  LeReader in(bytes);
  std::vector<metadata::AccessChange> out;
  for (auto left = in.Int<std::uint32_t>(); left > 0 && in.ok(); --left) {
    auto change = GetChange(in);
    if (!change) return payload_parts::Malformed("a change of users or ACLs");
    out.push_back(std::move(*change));
  }
  if (!in.ok() || in.left() != 0) return payload_parts::Malformed("changes of users or ACLs");
  return out;
}

std::string EncodeAccessResults(const std::vector<metadata::AccessResult>& results) {
  Refusals refusals;
  for (const auto& result : results) refusals.push_back(result.refusal);
  LeWriter out;
  out.Blob(EncodeRefusals(refusals));
  for (const auto& result : results) {
    out.Int(static_cast<std::uint32_t>(result.removed.size()));
    for (const auto& acl : result.removed) out.Blob(metadata::EncodeAcl(acl));
  }
  return out.Take();
}

Result<std::vector<metadata::AccessResult>> DecodeAccessResults(Bytes bytes) {
  LeReader in(bytes);
  auto refusals = DecodeRefusals(in.Blob());
  if (!refusals) return std::unexpected(refusals.error());
  std::vector<metadata::AccessResult> out;
  for (auto& refusal : *refusals) {
    out.push_back({.refusal = std::move(refusal)});
    for (auto left = in.Int<std::uint32_t>(); left > 0 && in.ok(); --left) {
      auto acl = metadata::DecodeAcl(in.Blob());
      if (!acl) return std::unexpected(acl.error());
      out.back().removed.push_back(std::move(*acl));
    }
  }
  if (!in.ok() || in.left() != 0)
    return payload_parts::Malformed("results of changes of users or ACLs");
  return out;
}

}  // namespace kronika::broker
