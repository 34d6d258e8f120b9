// One record in a dialog, and the bytes of keys, values and headers (cmd/services/console/excerpt.h).
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { ask } from "./api.js";
import { Input } from "./change.jsx";
import { DECODERS, decode } from "./decode.js";
import { count, hexDump, indented, size, spaced, time, zone } from "./format.js";
import { Answer, Badge, Button, Notices, Table } from "./parts.jsx";
import { RecordActions } from "./record_actions.jsx";

export function Bytes({ of: bytes }) {
  if (!bytes?.size) return <i class="quiet">{bytes ? "empty" : "null"}</i>;
  const cut = bytes.shown < bytes.size ? "…" : "";
  return bytes.hex ? (
    <>
      <Badge>hex</Badge> {spaced(bytes.hex) + cut}
    </>
  ) : (
    bytes.text + cut
  );
}

// How each topic's keys and values were last decoded, until the page is reloaded.
const decodings = new Map();

function Block({ topic, title, bytes }) {
  const [{ format = "", schema = "" }, setDecoding] = useState(decodings.get(title + topic) ?? {});
  function choose({ target: { name, value } }) {
    const chosen = { format, schema, [name]: value };
    decodings.set(title + topic, chosen);
    setDecoding(chosen);
  }
  const decoded = decode(format, bytes, schema);
  const [indent, setIndent] = useState(true);
  const json = bytes?.text && indented(bytes.text);
  return (
    <section aria-label={title}>
      <div class="bar">
        <h3>
          {title} <span class="quiet">{bytes && size(bytes.size)}</span>
        </h3>
        {json && (
          <label>
            <input type="checkbox" checked={indent} onChange={() => setIndent(!indent)} />
            Indent JSON
          </label>
        )}
        <select aria-label={`${title} format`} name="format" value={format} onChange={choose}>
          <option value="">Text or hex</option>
          {Object.keys(DECODERS).map((name) => (
            <option value={name}>{name}</option>
          ))}
        </select>
      </div>
      {format.startsWith("Avro") && <Input label="Schema" as="textarea" name="schema" value={schema} onInput={choose} />}
      <Notices error={decoded.error} />
      <pre tabIndex={0}>
        {decoded.text ?? (bytes?.hex ? hexDump(bytes.hex) : (indent && json) || <Bytes of={bytes} />)}
      </pre>
      {bytes && bytes.shown < bytes.size && (
        <p class="quiet">
          The first {size(bytes.shown)} are shown. <code>kronika topic consume</code> prints all of it.
        </p>
      )}
    </section>
  );
}

const HEADER_COLUMNS = [
  ["Name", (header) => <Bytes of={header.key} />, "code name"],
  ["Value", (header) => <Bytes of={header.value} />, "code name"],
];

export function RecordDialog({ topic, record: { partition, offset, timestamp }, onClose }) {
  const dialog = useRef();
  const [answer, setAnswer] = useState({});
  useLayoutEffect(() => {
    dialog.current.showModal();
    ask("record", { topic, partition, at: offset }).then(setAnswer);
  }, []);
  return (
    <dialog ref={dialog} onClose={onClose} aria-labelledby="record-title">
      <div class="bar">
        <h2 id="record-title">
          Partition {partition}, offset {offset}
        </h2>
        <span class="quiet">{time(timestamp)} {zone}</span>
        <Button onClick={() => dialog.current.close()}>Close</Button>
      </div>
      <Answer of={answer}>
        {({ key, value, headers, header_count }) => (
          <>
            <RecordActions topic={topic} record={answer.data} />
            <Block topic={topic} title="Key" bytes={key} />
            <Block topic={topic} title="Value" bytes={value} />
            <h3>
              Headers {headers.length < header_count && `(the first ${headers.length} of ${count(header_count)})`}
            </h3>
            <Table label="Headers" columns={HEADER_COLUMNS} rows={headers} empty="The record has no headers." />
          </>
        )}
      </Answer>
    </dialog>
  );
}
