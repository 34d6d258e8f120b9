// The views of the schema registry, and the dialog that checks and registers a schema (services/console/views/schemas_view.cc).
import { useRef, useState } from "preact/hooks";
import { link } from "./address.js";
import { ask, askToChange, useView } from "./api.js";
import { Change, Input, Opener, Select } from "./change.jsx";
import { UNKNOWN, folded, plural } from "./format.js";
import { Answer, Button, Choice, Facts, List, Notices, Table } from "./parts.jsx";
import { DeleteSubject, SetCompatibility } from "./subject_changes.jsx";

const TYPES = ["AVRO", "PROTOBUF", "JSON"];

function requestOf({ references, ...fields }) {
  const lines = references.split("\n").filter((line) => line.trim());
  return [fields, lines.map((line) => line.trim().match(/^(.*?)(?:=(.*))?$/s).slice(1))];
}

function Verdict({ data, error }) {
  if (data?.compatible) return <p class="notice good">The schema is compatible.</p>;
  return <Notices error={data ? ["The schema is not compatible.", ...data.messages].join("\n") : error} />;
}

function RegisterSchema({ subject, type = TYPES[0], text, references = [] }) {
  const bar = useRef();
  const edits = useRef(0);
  const [verdict, setVerdict] = useState({});
  const [chosen, choose] = useState(type);
  async function check() {
    const form = bar.current.closest("form");
    if (!form.reportValidity()) return;
    const checked = edits.current;
    const answer = await ask("check-schema", ...requestOf(Object.fromEntries(new FormData(form))));
    if (checked === edits.current) setVerdict(answer);
  }
  function onInput({ target }) {
    edits.current++;
    if (target.name === "type") choose(target.value);
    setVerdict({});
  }
  return (
    <Change
      title="Check or register a schema"
      action="Register"
      changes="registry"
      send={(fields) => askToChange("register-schema", ...requestOf(fields))}
      done={({ id }, fields) => ({ text: `The schema has the id ${id}.`, next: link("schema", { subject: fields.subject }) })}
      onInput={onInput}
    >
      <Input label="Subject" name="subject" defaultValue={subject} placeholder="orders-value" required />
      <Select label="Type" name="type" of={TYPES} value={chosen} />
      <Input label="Schema" as="textarea" name="text" rows={14} defaultValue={text} required />
      <Input
        label="References, one a line"
        as="textarea"
        name="references"
        rows={2}
        placeholder="NAME=SUBJECT:VERSION"
        defaultValue={references.map((each) => `${each.name}=${each.subject}:${each.version}`).join("\n")}
      />
      <div class="bar" ref={bar}>
        <Button onClick={check}>Check compatibility</Button>
      </div>
      <div role="status" aria-label="Compatibility">
        <Verdict {...verdict} />
      </div>
    </Change>
  );
}

const SubjectLink = ({ subject, version }) => <a href={link("schema", { subject, version })}>{subject}</a>;

const SUBJECT_COLUMNS = [
  ["Subject", (row) => <SubjectLink subject={row.subject} />, "name"],
  ["Type", (row) => row.type ?? UNKNOWN],
  ["Latest version", (row) => row.version ?? UNKNOWN, "number"],
  ["Id", (row) => row.id ?? UNKNOWN, "number"],
];

export const Subjects = ({ filter, page }) => (
  <List
    view="subjects"
    params={{ filter, page }}
    by="subject"
    label="Subjects"
    columns={SUBJECT_COLUMNS}
    keyOf={(row) => row.subject}
    empty="No subject was found."
  >
    <Opener dialog={<RegisterSchema />}>Register schema</Opener>
    <Opener dialog={<SetCompatibility />}>Set global compatibility</Opener>
  </List>
);

const REFERENCE_COLUMNS = [
  ["Reference", (row) => row.name, "code name"],
  ["Subject", (row) => <SubjectLink {...row} />, "name"],
  ["Version", (row) => row.version, "number"],
];

function Line({ text, added }) {
  if (added === undefined) return `  ${text}\n`;
  return added ? <ins class="good">{`+ ${text}\n`}</ins> : <del class="bad">{`- ${text}\n`}</del>;
}

function Fold({ lines }) {
  const [open, setOpen] = useState(false);
  if (open) return lines.map((line) => <Line {...line} />);
  return (
    <button type="button" class="fold quiet" onClick={() => setOpen(true)}>
      Show {plural(lines.length, "unchanged line")}
    </button>
  );
}

function Differences({ lines }) {
  const [added, removed] = [true, false].map((kind) => lines.filter((line) => line.added === kind).length);
  return (
    <>
      <p class="quiet">{added + removed > 0 ? `${plural(added, "line")} added, ${removed} removed.` : "No line differs."}</p>
      <pre class="schema" tabIndex={0}>
        {folded(lines).map((part) => (Array.isArray(part) ? <Fold lines={part} /> : <Line {...part} />))}
      </pre>
    </>
  );
}

const titlesOf = (versions, words) => Object.fromEntries(versions.map((each) => [each, `${words} ${each}`]));

export const Schema = ({ subject, version, base }) => (
  <Answer of={useView("schema", { subject, version, base })}>
    {(data) => (
      <>
        <div class="bar">
          <Choice name="version" label="Version" value={version} titles={{ ...titlesOf(data.versions, "Version"), "": "Latest" }} />
          <Choice
            name="base"
            label="Comparison"
            value={base}
            titles={{ ...titlesOf(data.versions, "Changes from version"), "": "No comparison" }}
          />
          <Opener dialog={<RegisterSchema subject={subject} {...data} />}>New version</Opener>
          <Opener dialog={<SetCompatibility subject={subject} level={data.compatibility} />}>Set compatibility</Opener>
          <Opener dialog={<DeleteSubject subject={subject} versions={data.versions} />}>Delete subject</Opener>
        </div>
        <Facts
          facts={[
            ["Version", data.version],
            ["Id", data.id],
            ["Type", data.type],
            ["Compatibility", data.compatibility ?? UNKNOWN],
          ]}
        />
        <section aria-label="Schema">
          {data.lines ? (
            <Differences key={`${base} ${data.version}`} lines={data.lines} />
          ) : (
            <pre class="schema" tabIndex={0}>
              {data.text}
            </pre>
          )}
        </section>
        {data.references.length > 0 && <Table label="References" columns={REFERENCE_COLUMNS} rows={data.references} />}
      </>
    )}
  </Answer>
);
