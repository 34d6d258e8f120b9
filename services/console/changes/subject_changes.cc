// The deletion of a subject and the change of a compatibility level; see changes.h.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/split.h"
#include "client/registry/registry_changes.h"
#include "services/console/changes.h"

namespace kronika::web {
namespace {

Result<client::RegistryClient> RegistryToChange(Inquiry& inquiry) {
  return inquiry.visitor().schemas.Connect(SchemaAccess::Purpose::kChange, inquiry.CallDeadline());
}

client::Deletion DeletionOf(const Form& form) {
  return form.permanent ? client::Deletion::kPermanent : client::Deletion::kSoft;
}

std::optional<std::int32_t> VersionToDelete(const Form& form) {
  if (!form.version) return std::nullopt;
  return static_cast<std::int32_t>(*form.version);
}

Result<std::string> ListVersionsToDelete(const Form& form, const client::RegistryClient& registry) {
  if (form.subject.empty()) return Fail(ErrorCode::kInvalidArgument, "a subject is needed");
  KRONIKA_ASSIGN(
      const auto versions,
      client::VersionsToDelete(registry, form.subject, VersionToDelete(form), DeletionOf(form)));
  return fmt::format("{}", fmt::join(versions, ", "));
}

Result<client::SettingChange> LevelChangeOf(const Form& form) {
  if (form.text.empty() && !form.subject.empty())
    return client::SettingChange{.subject = form.subject, .reset = true};
  if (std::ranges::count(SplitAt(client::kCompatibilityLevels, '|'), form.text) > 0)
    return client::SettingChange{.subject = form.subject, .value = form.text};
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("the level must be one of {}", client::kCompatibilityLevels));
}

void AddLevel(std::string_view name, const client::EffectiveSetting& level, Json& out) {
  out.Object(name, [&] {
    out.Set("level", level.value);
    out.Set("own", level.is_of_subject);
  });
}

}  // namespace

Status PreviewSubjectDeletion(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_ASSIGN(const auto registry, RegistryToChange(inquiry));
  KRONIKA_ASSIGN(const auto versions, ListVersionsToDelete(question.form, registry));
  out.Set("versions", versions);
  return {};
}

Status DeleteSubject(const Question& question, Inquiry& inquiry, Json&) {
  const Form& form = question.form;
  KRONIKA_TRY(RequireConfirmed(form, form.subject));
  KRONIKA_ASSIGN(const auto registry, RegistryToChange(inquiry));
  KRONIKA_ASSIGN(const auto versions, ListVersionsToDelete(form, registry));
  if (versions != form.text)
    return Fail(ErrorCode::kInvalidArgument,
                "the subject's versions have changed since the preview; preview them again");
  return client::DeleteVersions(registry, form.subject, VersionToDelete(form), DeletionOf(form));
}

Status PreviewCompatibility(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_ASSIGN(auto change, LevelChangeOf(question.form));
  KRONIKA_ASSIGN(const auto registry, RegistryToChange(inquiry));
  change.dry_run = true;
  KRONIKA_ASSIGN(const auto after, client::ChangeSetting(registry, change));
  AddLevel("after", after, out);
  // The visitor may lack the right to see the global level.
  if (const auto before = client::ChangeSetting(registry, {.subject = change.subject}))
    AddLevel("before", *before, out);
  return {};
}

Status SetCompatibility(const Question& question, Inquiry& inquiry, Json&) {
  KRONIKA_ASSIGN(auto change, LevelChangeOf(question.form));
  KRONIKA_ASSIGN(const auto registry, RegistryToChange(inquiry));
  // A reset also reads the inherited level. If that is denied, it must fail before it changes.
  change.dry_run = true;
  KRONIKA_TRY(client::ChangeSetting(registry, change));
  change.dry_run = false;
  KRONIKA_TRY(client::ChangeSetting(registry, change));
  return {};
}

}  // namespace kronika::web
