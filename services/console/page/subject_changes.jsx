// The dialogs that delete a subject and set a compatibility level (services/console/changes/subject_changes.cc).
import { link } from "./address.js";
import { ask, askToChange } from "./api.js";
import { Confirm, Input, PreviewedChange, Warning } from "./change.jsx";

const LEVELS = {
  BACKWARD: "Consumers with a new schema must be able to read data of the latest version.",
  BACKWARD_TRANSITIVE: "Consumers with a new schema must be able to read data of all versions.",
  FORWARD: "Consumers with the latest version must be able to read data of a new schema.",
  FORWARD_TRANSITIVE: "Consumers with any version must be able to read data of a new schema.",
  FULL: "A new schema and the latest version must be able to read each other's data.",
  FULL_TRANSITIVE: "A new schema and all versions must be able to read each other's data.",
  NONE: "New schemas are not checked, so they can break consumers.",
};

// The answer of a preview, with the form that it was made for.
async function previewOf(route, form) {
  const { data, error } = await ask(route, form);
  return { data: data && { ...data, form }, error };
}

function Deletion({ subject, versions, form: { permanent } }) {
  const which = `${versions.includes(",") ? "Versions" : "Version"} ${versions}`;
  return (
    <Confirm name={subject}>
      {permanent
        ? `${which} will be permanently deleted. Records that use such a schema can no longer be decoded, unless another subject has it.`
        : `${which} will be soft-deleted. Existing records can still be decoded, but producers no longer find the schema under this subject.`}
    </Confirm>
  );
}

export function DeleteSubject({ subject, versions }) {
  async function send({ form, versions: text }, { confirm }) {
    const answer = await askToChange("delete-subject", { ...form, text, confirm });
    return { ...answer, outdated: answer.error && confirm === subject };
  }
  const done = (_, { form: { version, permanent } }) => ({
    text: `${version ? `Version ${version} of ` : ""}${subject} was ${permanent ? "permanently deleted" : "soft-deleted"}.`,
    next: version && versions.length > 1 ? link("schema", { subject }) : link("schemas"),
  });
  return (
    <PreviewedChange
      title={`Delete ${subject}`}
      changes="registry"
      preview={(fields) => previewOf("preview-subject-deletion", { subject, ...fields })}
      show={(data) => <Deletion subject={subject} {...data} />}
      action="Delete"
      destroys
      send={send}
      done={done}
    >
      <Input label="Versions" name="version" as="select">
        <option value="">All</option>
        {versions.map((version) => (
          <option value={version}>Only version {version}</option>
        ))}
      </Input>
      <label>
        <input type="checkbox" name="permanent" />
        Permanently: also remove the schemas and their ids
      </label>
    </PreviewedChange>
  );
}

// Without a subject, it sets the global level.
export function SetCompatibility({ subject, level }) {
  const named = (setting) => setting.level + (subject && !setting.own ? " (inherited)" : "");
  return (
    <PreviewedChange
      title={subject ? `Compatibility of ${subject}` : "Global compatibility"}
      changes="registry"
      preview={(fields) => previewOf("preview-compatibility", { subject, ...fields })}
      show={({ before, after }) => (
        <Warning>
          {before ? `From ${named(before)} to` : "To"} {named(after)}. {LEVELS[after.level]}
          {subject ? "" : " This applies to all subjects without a level of their own."} Existing versions are not
          checked again.
        </Warning>
      )}
      action="Save"
      send={({ form }) => askToChange("set-compatibility", form)}
      done={(_, { after }) => ({ text: `The compatibility is now ${named(after)}.` })}
    >
      <Input label="Level" name="text" as="select">
        {Object.keys(LEVELS).map((each) => (
          <option defaultSelected={each === level}>{each}</option>
        ))}
        {subject && <option value="">Inherit the global level</option>}
      </Input>
    </PreviewedChange>
  );
}
