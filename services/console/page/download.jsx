// The dialog that saves the records of a list as a file. It reads them in parts (services/console/views/records_view.cc).
import { useRef, useState } from "preact/hooks";
import { ask } from "./api.js";
import { Change, Input, WholeNumber, useIsOpen } from "./change.jsx";
import { count, plural, size } from "./format.js";
import { Button } from "./parts.jsx";
import { csvHeading, csvRecord, decodedJson, isComplete, jsonLine } from "./record_text.js";

// The file is kept in the browser's memory.
const RECORDS_MAX = 100_000;
const BYTES_MAX = 100 * 2 ** 20;
const NOTES_MAX = 5;
const BYTE_ORDER_MARK = "\ufeff"; // without it, Excel does not read UTF-8

const FORMATS = {
  decoded: { title: "JSON lines, decoded by schemas", suffix: "jsonl", line: (record) => jsonLine(record, true) },
  raw: { title: "JSON lines, with the original bytes", suffix: "jsonl", line: (record) => jsonLine(record, false) },
  csv: { title: "CSV, with the columns of the list", suffix: "csv", line: csvRecord },
};

function save(name, parts) {
  const href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

class RecordFile {
  parts = [];
  records = 0;
  bytes = 0;
  tooLarge = 0;
  undecoded = 0;
  hasMore = false;

  constructor(format, recordsMax, keyFormat) {
    Object.assign(this, { format, recordsMax, keyFormat });
  }
  get isFull() {
    return this.records >= this.recordsMax || this.bytes >= BYTES_MAX;
  }
  add({ records, columns, rest }) {
    const lines = this.format === "csv" && this.parts.length === 0 ? [BYTE_ORDER_MARK, csvHeading(columns)] : [];
    this.hasMore = Boolean(rest);
    for (const record of records) {
      if (this.isFull) {
        this.hasMore = true;
      } else if (!isComplete(record)) {
        this.tooLarge++;
      } else {
        lines.push(FORMATS[this.format].line(record, this.keyFormat));
        this.records++;
        if (this.format !== "raw" && record.value?.schema && !decodedJson(record.value)) this.undecoded++;
      }
    }
    this.parts.push(new Blob(lines));
    this.bytes += this.parts.at(-1).size;
  }
  notes() {
    return [
      this.hasMore && "The file ends before the list does. `kronika topic consume` can read any number of records.",
      this.tooLarge > 0 && `Left out ${plural(this.tooLarge, "record")} too large for the console.`,
      this.undecoded > 0 && `${plural(this.undecoded, "value")} could not be decoded; the file has the bytes.`,
    ].filter(Boolean);
  }
}

export function Download({ query }) {
  const isOpen = useIsOpen();
  const stopped = useRef();
  const [progress, setProgress] = useState("");
  async function send({ format, limit }) {
    if (limit < 1 || limit > RECORDS_MAX) return { error: `Choose from 1 to ${count(RECORDS_MAX)} records.` };
    const file = new RecordFile(format, Number(limit), query.keys);
    const notes = new Set();
    stopped.current = false;
    for (let ranges, more = true; more && isOpen.current;) {
      const { data, error } = await ask("download", {
        ...query,
        columns: format === "csv" ? query.columns : "",
        ranges,
      });
      if (error && file.parts.length === 0) return { error };
      for (const note of data?.notes ?? [error]) notes.add(note);
      if (error) break;
      file.add(data);
      setProgress(`${plural(file.records, "record")} so far; up to ${count(data.unread)} left to read.`);
      // The rest stays the same if its partitions have no leader.
      more = file.hasMore && data.rest !== ranges && !file.isFull && !stopped.current;
      ranges = data.rest;
    }
    if (!isOpen.current) return {};
    const name = `${query.topic}.${FORMATS[format].suffix}`;
    save(name, file.parts);
    const text = `Saved ${plural(file.records, "record")} as ${name} (${size(file.bytes)}).`;
    return { data: { text, notes: [...file.notes(), ...[...notes].slice(0, NOTES_MAX)] } };
  }
  return (
    <Change
      title={`Download records of ${query.topic}`}
      action="Save"
      changes="nothing"
      send={send}
      done={(data) => data}
    >
      <p class="quiet">Saves the records of this list in full, including those beyond the rows shown.</p>
      <Input label="Format" name="format" as="select">
        {Object.entries(FORMATS).map(([value, { title }]) => (
          <option value={value}>{title}</option>
        ))}
      </Input>
      <WholeNumber label="At most this many records" name="limit" defaultValue="10000" required />
      {progress && (
        <div class="bar">
          <span role="status">{progress}</span>
          <Button onClick={() => (stopped.current = true)}>Stop and save</Button>
        </div>
      )}
    </Change>
  );
}
