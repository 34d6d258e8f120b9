// One record in a dialog, and the bytes of keys, values and headers (cmd/services/console/excerpt.h).
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { ask } from "./api.js";
import { count, hexDump, indented, size, spaced, time } from "./format.js";
import { Answer, Badge, Button, Table } from "./parts.jsx";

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

function Block({ title, bytes }) {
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
      </div>
      <pre tabIndex={0}>{bytes?.hex ? hexDump(bytes.hex) : (indent && json) || <Bytes of={bytes} />}</pre>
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
        <span class="quiet">{time(timestamp)} UTC</span>
        <Button onClick={() => dialog.current.close()}>Close</Button>
      </div>
      <Answer of={answer}>
        {({ key, value, headers, header_count }) => (
          <>
            <Block title="Key" bytes={key} />
            <Block title="Value" bytes={value} />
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
