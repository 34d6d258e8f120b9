// One record in a dialog, and the bytes of keys, values and headers (services/console/excerpt.h).
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { ask } from "./api.js";
import { Input } from "./change.jsx";
import { DECODERS, TOO_LARGE, bytesOf, decode, hexOf } from "./decode.js";
import { TYPE_TITLES, count, hexDump, indented, size, spaced, time, zone } from "./format.js";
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

// In a list: JSON if a schema gave it, or else the bytes.
export function Content({ of: bytes }) {
  const { type, json, cut } = bytes?.schema ?? {};
  if (!json) return <Bytes of={bytes} />;
  return (
    <>
      <Badge>{TYPE_TITLES[type]}</Badge> {json + (cut ? "…" : "")}
    </>
  );
}

// The formats that take a pasted schema, and what the broker calls them.
const AVRO_FORMATS = { Avro: "plain", "Avro with schema id": "framed" };
const TYPING_MS = 250;

// Gives { text } or { error }, as decode() does.
function usePastedAvro(format, bytes, schema) {
  const [decoded, setDecoded] = useState({});
  useEffect(() => {
    if (!bytes || !AVRO_FORMATS[format]) return setDecoded({});
    if (bytes.shown < bytes.size) return setDecoded(TOO_LARGE);
    let current = true;
    const timer = setTimeout(async () => {
      const request = { type: AVRO_FORMATS[format], key: hexOf(bytesOf(bytes)), text: schema.trim() };
      const { data, error } = await ask("decode-avro", request);
      if (!current) return;
      if (error) return setDecoded({ error: `Cannot decode as ${format}: ${error}` });
      const json = data.json ? (indented(data.json) ?? data.json) : "Paste the schema that the record was written with.";
      setDecoded({ text: (data.id ? `Schema ${data.id}\n` : "") + json });
    }, TYPING_MS);
    return () => {
      current = false;
      clearTimeout(timer);
    };
  }, [format, bytes, schema]);
  return decoded;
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
  const pasted = usePastedAvro(format, bytes, schema);
  const decoded = AVRO_FORMATS[format] ? pasted : decode(format, bytes);
  const [indent, setIndent] = useState(true);
  const named = format === "" ? bytes?.schema : null;
  const text = named?.json ?? bytes?.text;
  const json = text && indented(text);
  const plain = named?.json ?? (bytes?.hex ? hexDump(bytes.hex) : <Bytes of={bytes} />);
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
          <option value="">{bytes?.schema?.json ? "By its schema" : "Text or hex"}</option>
          {(bytes?.schema?.json || format === "bytes") && <option value="bytes">Text or hex</option>}
          {Object.keys({ ...DECODERS, ...AVRO_FORMATS }).map((name) => (
            <option value={name}>{name}</option>
          ))}
        </select>
      </div>
      {format.startsWith("Avro") && <Input label="Schema" as="textarea" name="schema" value={schema} onInput={choose} />}
      <Notices error={decoded.error} />
      {named && (
        <p class="quiet">
          {named.json ? `${TYPE_TITLES[named.type]} schema, ${named.id}` : `Not decoded: ${named.problem}`}
        </p>
      )}
      <pre tabIndex={0}>{decoded.text ?? ((indent && json) || plain)}</pre>
      {(named?.json ? named.cut : bytes && bytes.shown < bytes.size) && (
        <p class="quiet">
          {named?.json ? "Only the beginning is" : `The first ${size(bytes.shown)} are`} shown.{" "}
          <code>kronika topic consume</code> prints all of it.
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
