// The view of a topic's records: page by page, or as a live tail (services/console/views/records_view.cc).
import { useEffect, useRef, useState } from "preact/hooks";
import { change, formOf } from "./address.js";
import { ask, poll } from "./api.js";
import { Opener } from "./change.jsx";
import { decode } from "./decode.js";
import { Download } from "./download.jsx";
import { UNKNOWN, plural, size, time, zone } from "./format.js";
import { Badge, Button, Check, Choice, Field, Notices, Search, Table } from "./parts.jsx";
import { Content, RecordDialog } from "./record.jsx";
import { WriteRecord } from "./write_record.jsx";

const ROWS_MAX = 500;
const TAIL_MS = 1000;
const NOTES_MAX = 5;
const FIELDS_MAX = 100;
const COLUMNS_MAX = 12;
const SIGNS = { "=": "is", "!=": "is not", "~": "contains" };
const STARTS = { newest: "Newest first", oldest: "Oldest first", offset: "From an offset", time: "From a time (UTC)" };
const KEY_FORMATS = { "": "Keys as text", Integer: "Keys as integers", Float: "Keys as floats" };

const namesIn = (text = "") =>
  text
    .split(",")
    .map((name) => name.trim())
    .filter(Boolean);

const keyOf = (record) => `${record.partition}:${record.offset}:${record.timestamp}`;

const union = (first = [], second, max) => [...new Set([...first, ...second])].slice(0, max);

// What the answers so far say about fields.
const fieldsOf = (old, data) => ({
  fields: union(old.fields, data.fields, FIELDS_MAX),
  comparisons: data.comparisons.map((each, index) => ({ ...each, seen: each.seen || old.comparisons?.[index].seen })),
});

const withPage = (old, data) => ({
  ...data,
  ...fieldsOf(old, data),
  notes: union(data.notes, old.notes ?? [], NOTES_MAX),
  records: [...old.records, ...data.records].slice(-ROWS_MAX),
  tail: old.tail ?? data.tail,
  skipped: old.skipped,
});

function withTail(old, data) {
  const records = [...data.records, ...old.records];
  return {
    ...old,
    ...fieldsOf(old, data),
    error: null,
    // A note about the records stays as long as they do.
    notes: union(data.notes, old.notes?.filter((note) => note.startsWith("Some records")) ?? [], NOTES_MAX),
    records: records.slice(0, ROWS_MAX),
    // Once rows have dropped off the end, the next page would not join the last row.
    rest: records.length > ROWS_MAX ? "" : old.rest,
    tail: data.tail,
    skipped: old.skipped + BigInt(data.unread),
  };
}

function useRecords(query, live) {
  const [list, setList] = useState({ records: [], skipped: 0n });
  const [loading, setLoading] = useState(true);
  const latest = useRef();
  latest.current = list;
  const take = (merge, { data, error }) => setList((old) => (data ? merge(old, data) : { ...old, error }));
  async function more() {
    setLoading(true);
    take(withPage, await ask("records", { ...query, ranges: list.rest }));
    setLoading(false);
  }
  useEffect(() => void more(), []);
  useEffect(() => {
    if (!live || loading) return;
    const request = () => ask("records", { ...query, from: "tail", ranges: latest.current.tail });
    return poll(request, (answer) => take(withTail, answer), TAIL_MS);
  }, [live, loading]);
  return { ...list, loading, more };
}

// Quotes show that the operand is compared as text.
function inWords({ field, sign, operand, is_text }) {
  return `${field} ${SIGNS[sign] ?? sign} ${is_text ? `“${operand}”` : operand}`;
}

function summary({ records, skipped, stopped_early, rest, unread, comparisons = [] }) {
  const sentences = [`${plural(records.length, "record")} shown.`];
  if (comparisons.length > 0) sentences.push(`Filter: ${comparisons.map(inWords).join(" and ")}.`);
  for (const { field, sign, operand, seen } of comparisons) {
    if (!seen && (records.length === 0 || sign === "!=" || operand === "null"))
      sentences.push(`No record that was read has the field ${field}.`);
  }
  if (skipped > 0) sentences.push(`The tail skipped ${plural(skipped, "record")} to keep up.`);
  if (stopped_early && rest) sentences.push(`The search paused with up to ${plural(unread, "record")} unread.`);
  return sentences.join(" ");
}

// `fields` are those that the listed records have; any other name can be typed.
function ColumnChoice({ chosen, fields = [] }) {
  const choose = (names) => change({ columns: names.join(",") });
  function add(event) {
    event.preventDefault();
    choose(union(chosen, namesIn(event.target.elements.field.value), COLUMNS_MAX));
  }
  // Choosing from the browser's list is not typing, and needs no Enter.
  function onInput({ target, inputType }) {
    if ((inputType ?? "insertReplacementText") === "insertReplacementText") target.form.requestSubmit();
  }
  return (
    <form class="columns" aria-label="Columns" onSubmit={add} autocomplete="off">
      {chosen.map((name) => (
        <button
          type="button"
          aria-label={`Remove the column ${name}`}
          onClick={() => choose(chosen.filter((each) => each !== name))}
        >
          {name} ×
        </button>
      ))}
      {chosen.length < COLUMNS_MAX && (
        <input
          name="field"
          list="fields"
          aria-label="Add a field as a column"
          placeholder="Add a field as a column"
          onInput={onInput}
        />
      )}
      <datalist id="fields">
        {fields
          .filter((name) => !chosen.includes(name))
          .map((name) => (
            <option value={name} />
          ))}
      </datalist>
    </form>
  );
}

function RecordList({ query, live }) {
  const [opened, open] = useState(null);
  const list = useRecords(query, live && !opened);
  const columns = [
    [`Time (${zone})`, (record) => time(record.timestamp), "quiet short"],
    ["Partition", (record) => record.partition, "number"],
    ["Offset", (record) => record.offset, "number"],
    ["Key", (record) => decode(query.keys, record.key).text ?? <Content of={record.key} />, "code key"],
    ...(list.columns ?? []).map((name, index) => [
      name,
      (record) => record.cells[index] ?? <span class="quiet">{UNKNOWN}</span>,
      "code key",
    ]),
    [
      "Value",
      (record) => (
        <button aria-haspopup="dialog" onClick={() => open(record)}>
          <Content of={record.value} />
        </button>
      ),
      "code value",
    ],
    ["Size", (record) => size(record.value?.size), "quiet number"],
  ];
  const empty = list.loading ? "Loading…" : live ? "Waiting for records…" : "No record was found.";
  const failedAtOnce = list.error && list.tail == null;
  return (
    <>
      <Notices error={list.error} notes={list.notes} />
      {!failedAtOnce && (
        <>
          <div class="bar">
            <p class="quiet">
              {live && !list.error && <Badge kind="good">live</Badge>} {summary(list)}
            </p>
            <ColumnChoice chosen={namesIn(query.columns)} fields={list.fields} />
            <Opener dialog={<Download query={query} />}>Download</Opener>
          </div>
          <Table label="Records" columns={columns} rows={list.records} keyOf={keyOf} empty={empty} />
        </>
      )}
      {!live && (list.rest || failedAtOnce) && (
        <div class="bar">
          <Button disabled={list.loading} onClick={list.more}>
            {list.error ? "Try again" : "Read more"}
          </Button>
        </div>
      )}
      {opened && <RecordDialog key={keyOf(opened)} topic={query.topic} record={opened} onClose={() => open(null)} />}
    </>
  );
}

export function Records({ topic, partition, filter, from = "newest", at, live, committed, keys, columns }) {
  const start = from === "time" && at ? Math.max(0, Date.parse(`${at}Z`)) : at;
  const query = { topic, partition, filter, from, at: start, committed, keys, columns };
  return (
    <>
      <div class="bar">
        <Search label="Filter by text, or by field: status = NEW" value={filter} />
        <label>
          Partition
          <Field name="partition" value={partition} placeholder="all" inputMode="numeric" size={5} />
        </label>
        <select aria-label="Start" value={from} onChange={(event) => change({ from: event.target.value, at: "" })}>
          {Object.entries(STARTS).map(([value, title]) => (
            <option value={value}>{title}</option>
          ))}
        </select>
        {from === "offset" && <Field name="at" value={at} aria-label="Offset" placeholder="0" inputMode="numeric" />}
        {from === "time" && <Field name="at" value={at} aria-label="Time (UTC)" type="datetime-local" step={1} />}
        {from === "newest" && (
          <Check name="live" value={live}>
            Live tail
          </Check>
        )}
        <Choice name="keys" label="Key format" value={keys} titles={KEY_FORMATS} />
        <Check name="committed" value={committed}>
          Only committed
        </Check>
        <Opener dialog={<WriteRecord topic={topic} />}>Write record</Opener>
      </div>
      <RecordList key={String(formOf(query))} query={query} live={from === "newest" && Boolean(live)} />
    </>
  );
}
