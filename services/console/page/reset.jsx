// The dialog that resets a group's offsets: first a preview, then exactly its offsets (services/console/changes/offset_changes.cc).
import { useState } from "preact/hooks";
import { ask, askToChange } from "./api.js";
import { Input, PreviewedChange, Warning, WholeNumber } from "./change.jsx";
import { UNKNOWN, count, plural } from "./format.js";
import { Table } from "./parts.jsx";

const ROWS_MAX = 500;
const TARGETS = { oldest: "the oldest record", newest: "the end", time: "a time", offset: "an offset" };

const columnsOf = (share) => [
  ["Topic", (row) => row.topic, "name"],
  ["Partition", (row) => row.partition, "number"],
  [share ? "Start offset" : "Committed", (row) => row.from ?? UNKNOWN, "number"],
  ["New", (row) => row.to, "number"],
];

function Preview({ offsets, share }) {
  const shifts = offsets.map(({ from, to }) => BigInt(to) - BigInt(from ?? to));
  const sum = (sign) => shifts.reduce((all, each) => (each * sign > 0 ? all + each * sign : all), 0n);
  return (
    <>
      <Table label="Preview" columns={columnsOf(share)} rows={offsets.slice(0, ROWS_MAX)} />
      <Warning>
        The group will skip {plural(sum(1n), "record")} and read {count(sum(-1n))} again.
        {share && " Records already processed after a new start offset are also redelivered."}
        {offsets.some((row) => row.from == null) &&
          ` Partitions without a ${share ? "start" : "committed"} offset are not counted.`}
        {offsets.length > ROWS_MAX && ` The first ${ROWS_MAX} of ${count(offsets.length)} partitions are shown.`}
      </Warning>
    </>
  );
}

const pairsOf = (offsets) =>
  [...Map.groupBy(offsets, (row) => row.topic)].map(([topic, rows]) => [
    topic,
    `${rows[0].id}:` + rows.map((row) => `${row.partition}.${row.to}`).join("_"),
  ]);

export function ResetOffsets({ group, share }) {
  const [from, setFrom] = useState("oldest");
  return (
    <PreviewedChange
      title={`Reset the offsets of ${group}`}
      preview={({ at, ...fields }) =>
        ask("preview-reset", { group, ...fields, at: from === "time" ? Math.max(0, Date.parse(`${at}Z`)) : at })
      }
      show={({ offsets }) => <Preview offsets={offsets} share={share} />}
      action="Reset"
      destroys
      send={({ offsets }) => askToChange("reset-offsets", { group, confirm: group }, pairsOf(offsets))}
      done={({ changed }, { offsets }) => ({
        text: `Offsets were reset in ${count(changed)} of ${plural(offsets.length, "partition")}.`,
      })}
    >
      <Input label="Topic" name="topic" placeholder={`all with ${share ? "start" : "committed"} offsets`} />
      <WholeNumber label="Partition" name="partition" placeholder="all" />
      <Input label="To" name="from" as="select" onChange={(event) => setFrom(event.target.value)}>
        {Object.entries(TARGETS).map(([value, title]) => (
          <option value={value}>{title}</option>
        ))}
      </Input>
      {from === "time" && <Input label="Time (UTC)" name="at" type="datetime-local" step={1} required />}
      {from === "offset" && <WholeNumber label="Offset" name="at" required />}
    </PreviewedChange>
  );
}
