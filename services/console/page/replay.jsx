// The dialog that replays a share group's dead letters: first a preview, then the letters that it covered
// (services/console/changes/replay_changes.cc).
import { useState } from "preact/hooks";
import { ask, askToChange } from "./api.js";
import { Input, PreviewedChange, Warning, useIsOpen } from "./change.jsx";
import { count, plural } from "./format.js";
import { Table } from "./parts.jsx";

const ROWS_MAX = 500;
const COLUMNS = [
  ["Topic", (row) => row.topic, "name"],
  ["Partition", (row) => row.partition, "number"],
  ["Offsets", (row) => (row.first === row.last ? row.first : `${row.first}-${row.last}`), "number"],
  ["Records", (row) => count(row.records), "number"],
  ["Missing", (row) => count(row.missing), "number"],
];

const sum = (rows, name) => rows.reduce((all, row) => all + Number(row[name]), 0);

// Each request has its own counts; this gives one row for each partition.
const merged = (sources) =>
  [...Map.groupBy(sources, (row) => `${row.topic}:${row.partition}`).values()].map((rows) => ({
    ...rows[0],
    first: String(rows.map((row) => BigInt(row.first)).reduce((a, b) => (a < b ? a : b))),
    last: String(rows.map((row) => BigInt(row.last)).reduce((a, b) => (a > b ? a : b))),
    records: sum(rows, "records"),
    missing: sum(rows, "missing"),
  }));

function remarks({ sources, skipped }) {
  const missing = sum(sources, "missing");
  return [
    missing > 0 &&
      `${plural(missing, "record")} cannot be replayed: the dead letter has no copy, and the record was deleted.`,
    skipped.length > 0 &&
      `Dead letters of ${skipped.join(", ")} are skipped, because the group does not read there. Enter the topic to replay them.`,
  ].filter(Boolean);
}

function Preview({ plan }) {
  const { topic, sources, resumed } = plan;
  const records = sum(sources, "records");
  const warnings = [
    records > 0 &&
      `${plural(records, "record")} will be produced again. All other groups and consumers of the topic receive them too.`,
    ...remarks(plan),
    sources.length > ROWS_MAX && `The first ${ROWS_MAX} of ${count(sources.length)} partitions are shown.`,
  ].filter(Boolean);
  return (
    <>
      {resumed && <p class="quiet">This leaves out what earlier replays have taken.</p>}
      <Table
        label="Preview"
        columns={COLUMNS}
        rows={sources.slice(0, ROWS_MAX)}
        empty={`No new record of ${topic} is a matching dead letter.`}
      />
      {warnings.length > 0 && <Warning>{warnings.join("\n\n")}</Warning>}
    </>
  );
}

export function Replay({ group }) {
  const isOpen = useIsOpen();
  const [progress, setProgress] = useState("");
  // `request(before)` asks for the next part; `before` has the sums so far. Gives them, with an `error` if it stopped.
  async function inParts(request) {
    let all = null;
    do {
      const { data, error } = await request(all);
      all = data
        ? {
            ...data,
            ...all,
            error: data.error,
            rest: data.rest,
            resumed: all?.resumed || data.resumed,
            sources: merged([...(all?.sources ?? []), ...data.sources]),
            skipped: [...new Set([...(all?.skipped ?? []), ...data.skipped])],
          }
        : { sources: [], ...all, error };
      setProgress(`${plural(sum(all.sources, "records"), "record")} so far; ${count(data?.unread)} left to read.`);
    } while (all.rest && !all.error && isOpen.current);
    setProgress("");
    return all;
  }
  async function preview(choice) {
    const pairs = Object.entries(choice).flatMap(([name, text]) =>
      (text.match(/\S+/g) ?? []).map((word) => [name, word]),
    );
    const plan = await inParts((before) =>
      ask("preview-replay", { group, topic: before?.topic, id: before?.id, ranges: before?.rest }, pairs),
    );
    return plan.error ? { error: plan.error } : { data: { ...plan, pairs } };
  }
  async function send({ topic, id, ranges, pairs }) {
    const form = { group, confirm: group, topic, id };
    const continuing = pairs.filter(([name]) => name !== "again");
    const all = await inParts((before) =>
      askToChange("replay", { ...form, ranges: before?.rest ?? ranges }, before ? continuing : pairs),
    );
    if (!all.error && !all.rest) return { data: { ...all, notes: remarks(all) } };
    const stopped = `The replay stopped after ${plural(sum(all.sources, "records"), "record")}.`;
    const next = "Another replay with the same selection continues it, unless you choose to start over.";
    return { error: [all.error?.trim(), `${stopped} ${next}`].filter(Boolean).join("\n"), outdated: true };
  }
  return (
    <PreviewedChange
      title={`Replay the dead letters of ${group}`}
      preview={preview}
      show={(plan) => <Preview plan={plan} />}
      action="Replay"
      send={send}
      done={({ sources }) => ({ text: `Replayed ${plural(sum(sources, "records"), "record")}.` })}
    >
      <div class="pair">
        <Input label="Topics" name="topic" placeholder="all, or such as jobs:0,1" />
        <Input label="Original offsets" name="offset" placeholder="all, or such as 10-19" />
        <Input label="Dead since (UTC)" name="since" type="datetime-local" step={1} />
        <Input label="Until (UTC)" name="until" type="datetime-local" step={1} />
      </div>
      <label>
        <input type="checkbox" name="again" />
        Start over: also replay what was replayed before
      </label>
      <label>
        <input type="checkbox" name="accept-loss" />
        Accept loss: also replay into a topic that is compacted, or was restored or mirrored since
      </label>
      <p class="quiet" role="status">
        {progress}
      </p>
    </PreviewedChange>
  );
}
