// The view of a topic's records: page by page, or as a live tail (cmd/services/console/views/records_view.cc).
import { useEffect, useRef, useState } from "preact/hooks";
import { change, formOf } from "./address.js";
import { ask, poll } from "./api.js";
import { Opener } from "./change.jsx";
import { decode } from "./decode.js";
import { plural, size, time, zone } from "./format.js";
import { Badge, Button, Check, Choice, Field, Notices, Search, Table } from "./parts.jsx";
import { Content, RecordDialog } from "./record.jsx";
import { WriteRecord } from "./topic_changes.jsx";

const ROWS_MAX = 500;
const TAIL_MS = 1000;
const STARTS = { newest: "Newest first", oldest: "Oldest first", offset: "From an offset", time: "From a time (UTC)" };
const KEY_FORMATS = { "": "Keys as text", Integer: "Keys as integers", Float: "Keys as floats" };

const keyOf = (record) => `${record.partition}:${record.offset}:${record.timestamp}`;

const withPage = (old, data) => ({
  ...data,
  records: [...old.records, ...data.records].slice(-ROWS_MAX),
  tail: old.tail ?? data.tail,
  skipped: old.skipped,
});

function withTail(old, data) {
  const records = [...data.records, ...old.records];
  return {
    ...old,
    error: null,
    notes: data.notes,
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

function summary({ records, skipped, stopped_early, rest, unread }) {
  const sentences = [`${plural(records.length, "record")} shown.`];
  if (skipped > 0) sentences.push(`The tail skipped ${plural(skipped, "record")} to keep up.`);
  if (stopped_early && rest) sentences.push(`The search paused with up to ${plural(unread, "record")} unread.`);
  return sentences.join(" ");
}

function RecordList({ query, live, keys }) {
  const [opened, open] = useState(null);
  const list = useRecords(query, live && !opened);
  const columns = [
    [`Time (${zone})`, (record) => time(record.timestamp), "quiet short"],
    ["Partition", (record) => record.partition, "number"],
    ["Offset", (record) => record.offset, "number"],
    ["Key", (record) => decode(keys, record.key).text ?? <Content of={record.key} />, "code key"],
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
          <p class="quiet">
            {live && !list.error && <Badge kind="good">live</Badge>} {summary(list)}
          </p>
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

export function Records({ topic, partition, filter, from = "newest", at, live, committed, keys }) {
  const start = from === "time" && at ? Math.max(0, Date.parse(`${at}Z`)) : at;
  const query = { topic, partition, filter, from, at: start, committed };
  return (
    <>
      <div class="bar">
        <Search label="Filter by key, value or header" value={filter} />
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
      <RecordList key={String(formOf(query))} query={query} keys={keys} live={from === "newest" && Boolean(live)} />
    </>
  );
}
