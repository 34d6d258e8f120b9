// Copying a record to the clipboard, and producing it again.
import { useEffect, useState } from "preact/hooks";
import { askToChange } from "./api.js";
import { Change, Confirm, Input, Opener, Warning } from "./change.jsx";
import { Button } from "./parts.jsx";
import { base64, isComplete, toJson } from "./record_text.js";
import { findSchemas, PLAIN, Placement, seemsEncoded, showWritten } from "./write_record.jsx";

const TYPING_PAUSE_MS = 300;

function ResendRecord({ topic, record: { partition, offset, key, value, headers } }) {
  const [target, setTarget] = useState(topic);
  const [found, setFound] = useState({});
  // The broker refuses a copy that does not match the target's subjects, whether or not this has answered.
  useEffect(() => {
    const timer = setTimeout(async () => setFound({ target, ...(await findSchemas(target)) }), TYPING_PAUSE_MS);
    return () => clearTimeout(timer);
  }, [target]);
  const schemas = found.target === target ? found : {};
  const isChecked = (key && schemas.key) || (value && schemas.value && !schemas.value.doubt);
  const doubt = value && !seemsEncoded({ value }) && schemas.value?.doubt;
  const pairs = () => [
    ["", base64(key)],
    ["", base64(value)],
    ...headers.map((header) => [base64(header.key), base64(header.value)]),
  ];
  function send({ unchecked, ...fields }) {
    const choices = unchecked ? { key_schema: PLAIN, value_schema: PLAIN } : {};
    return askToChange("resend-record", { partition, ...fields, ...choices }, pairs());
  }
  return (
    <Change
      title={`Resend offset ${offset} of partition ${partition}`}
      action="Write"
      destroys={!value}
      send={send}
      done={(written, fields) => showWritten(fields.topic, written)}
    >
      <Input label="To topic" name="topic" value={target} onInput={(event) => setTarget(event.target.value)} required />
      {target !== topic && <Placement />}
      <p class="quiet">The copy has the same key, value and headers, and the current time.</p>
      {doubt && <Warning>The value has no schema id, although the topic may have a schema. {doubt}</Warning>}
      {isChecked && (
        <label>
          <input type="checkbox" name="unchecked" />
          Write it even if it does not match the topic's schema; consumers that use the schema will then fail
        </label>
      )}
      {!value && <Confirm name={target}>In a compacted topic this tombstone removes the key's earlier records.</Confirm>}
    </Change>
  );
}

export function RecordActions({ topic, record }) {
  const [status, setStatus] = useState("");
  if (!isComplete(record)) return <p class="quiet">To copy or resend a record this large, use the command line.</p>;
  async function copy(text) {
    try {
      await navigator.clipboard.writeText(text);
      setStatus("Copied.");
    } catch {
      setStatus("The browser refused access to the clipboard, which requires HTTPS or localhost.");
    }
  }
  return (
    <div class="bar">
      {record.value?.text && <Button onClick={() => copy(record.value.text)}>Copy value</Button>}
      <Button onClick={() => copy(toJson(record))}>Copy as JSON</Button>
      <Opener dialog={<ResendRecord topic={topic} record={record} />}>Resend</Opener>
      <span role="status">{status}</span>
    </div>
  );
}
