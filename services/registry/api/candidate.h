// Candidate: the schema in a request's body, parsed and with what it inherits from its subject.
//
// Pure; the thread of its call.
#pragma once

#include <string>
#include <vector>

#include "services/registry/api/call.h"

namespace kronika::registry {

// A metadata property that repeats the version's number, so that one text can be several versions.
inline constexpr std::string_view kVersionProperty = "confluent:version";
bool IsNumbered(const Content& content);

class Candidate {
 public:
  // Only the checks that old schemas pass, so that those are found again. `call` outlives it.
  static ApiResult<Candidate> Read(Call& call);

  // As it was sent, but with all references resolved to numbers.
  const Content& given() const { return given_; }
  // With the canonical text, and the metadata and rules of the subject and its latest version.
  const Content& completed() const { return completed_; }
  const Json& config() const { return config_; }

  // The newest of those `versions` that are most like this schema; null if none reaches `least`.
  ApiResult<const Version*> FindAmong(const std::vector<const Version*>& versions,
                                      schema::Likeness least = schema::Likeness::kEquivalent) const;
  // The checks that apply only to new schemas.
  ApiStatus CheckAsNew() const;
  // Why the subject's level does not let it follow `versions`, newest first; empty if it does.
  ApiResult<std::vector<std::string>> Incompatibilities(std::vector<const Version*> versions) const;

 private:
  Candidate(Call& call, Content given);

  schema::Normalization normalization() const;
  ApiStatus ResolveReferences();
  void Complete(const Version* latest);
  bool HasSameReferences(const Content& stored) const;
  bool HasSameAnnotations(const Version& version) const;
  ApiResult<const Version*> FindBest(const std::vector<const Version*>& versions,
                                     schema::Likeness least) const;
  ApiResult<std::vector<std::string>> CompareWith(const Version& version,
                                                  std::string_view level) const;
  ApiStatus CheckTime() const;

  Call* call_;
  Json config_;
  bool normalize_;
  Content given_;
  Content completed_;
  SchemaPtr parsed_;
};

}  // namespace kronika::registry
