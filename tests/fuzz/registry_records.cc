// Fuzz target: the records of _schemas, one a line as "KEY\tVALUE"; without a tab it is a
// tombstone. Whatever they are, the state's indexes agree, its highest id never falls, and what it
// would write is read back the same.
#include "base/check.h"
#include "base/text/split.h"
#include "services/registry/state/state.h"
#include "tests/fuzz/text_target.h"

namespace kronika::fuzz {
namespace {

using namespace registry;

void CheckRoundTrip(std::string_view key, std::optional<std::string_view> value) {
  const Decoded decoded = DecodeRecord(key, value);
  const auto* change = std::get_if<Change>(&decoded);
  if (change == nullptr) return;
  const Record written = EncodeRecord(*change);
  const Decoded again = DecodeRecord(written.key, written.value);
  KRONIKA_CHECK(std::holds_alternative<Change>(again));
  const Record rewritten = EncodeRecord(std::get<Change>(again));
  KRONIKA_CHECK(rewritten.key == written.key && rewritten.value == written.value);
}

void CheckIndexes(const State& state) {
  for (const std::string_view name : state.SubjectNames(schema::kAnyContext, Showing::kAll)) {
    for (const Version* version : state.FindSubject(name)->List(Showing::kAll)) {
      const StoredSchema* stored = state.FindId(version->schema());
      KRONIKA_CHECK(stored != nullptr && stored->UseBy(name) != nullptr);
      KRONIKA_CHECK(stored->content->text == version->content->text);
      KRONIKA_CHECK(version->id <= state.FindContext(ContextOf(name)).highest_id);
      KRONIKA_CHECK(state.FindContext(ContextOf(name)).exists());
      KRONIKA_CHECK(state.FindGuid(stored->content->guid)->Find(version->schema()) != nullptr);
      for (const auto& reference : stored->content->references) {
        const IdSet* referrers = state.FindReferrers(stored->content->Qualified(reference.target));
        KRONIKA_CHECK(referrers->Find(version->schema()) != nullptr);
      }
    }
  }
}

}  // namespace

std::vector<std::string> Seeds() {
  const std::string key = R"({"keytype":"SCHEMA","subject":"a","version":1,"magic":1})";
  const std::string stored = key + "\t" + R"({"id":1,"schema":"\"int\"","deleted":true})" + "\n";
  return {stored + key,
          stored + R"({"keytype":"CLEAR_SUBJECT"})" + "\t{}",
          stored + R"({"keytype":"DELETE_SUBJECT","subject":"a"})" + "\t" + R"({"version":1})",
          stored + R"({"keytype":"SCHEMA","subject":":.:b","version":2})" + "\t" +
              R"({"id":2,"md5":"AAAAAAAAAAAAAAAAAAAAAQ==","schemaType":"JSON","schema":"{}",)"
              R"("references":[{"name":"n","subject":"a","version":1}],"metadata":{"tags":)"
              R"({"p":["t"]},"properties":{"k":"v"},"sensitive":["k"]},"ruleSet":)"
              R"({"domainRules":[{"name":"r","params":{"a":"b"}}]}})",
          std::string(R"({"keytype":"CONFIG","subject":null})") + "\t" + R"({"alias":"a"})",
          stored + R"({"keytype":"SCHEMA","subject":":.c:a","version":1})" + "\t" +
              R"({"id":1,"schema":"x","references":[{"name":"n","subject":"a","version":1}]})",
          std::string(R"({"keytype":"CONTEXT","context":".c"})") + "\t{}",
          std::string(R"({"magic":0,"keytype":"NOOP","context":".c"})") + "\t" +
              R"({"highestId":7,"jumps":1})",
          std::string(R"({"keytype":"MODE","subject":"a"})") + "\t" + R"({"mode":"IMPORT"})",
          std::string(R"({"magic":0,"keytype":"NOOP"})") + "\t" + R"({"highestId":7})"};
}

void Run(std::string_view input) {
  State state;
  for (std::string_view line : SplitAt(input, '\n')) {
    const bool has_value = line.contains('\t');
    const std::string_view key = TakePart(line, '\t');
    const auto value = has_value ? std::optional(line) : std::nullopt;
    const std::int32_t highest = state.FindContext("").highest_id;
    state.Apply(key, value, {});
    KRONIKA_CHECK(state.FindContext("").highest_id >= highest);
    CheckRoundTrip(key, value);
  }
  CheckIndexes(state);
}

}  // namespace kronika::fuzz
