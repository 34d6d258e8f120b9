// The dialog that writes a record, by the topic's schemas if it has any (services/console/changes/record_changes.cc).
import { useEffect, useState } from "preact/hooks";
import { link } from "./address.js";
import { ask, askToChange } from "./api.js";
import { Change, Confirm, Input, Warning, WholeNumber } from "./change.jsx";
import { parseHeaders } from "./entries.js";
import { TYPE_TITLES } from "./format.js";

export const PLAIN = "text";

export const Placement = () => (
  <>
    <WholeNumber label="Partition" name="partition" placeholder="by the key, or any" />
    <Input label="Hash the key as" name="partitioner" as="select">
      <option value="java">Java's producer does</option>
      <option value="librdkafka">librdkafka does</option>
      <option value="crc32c">kronika topic produce did before 0.6.0</option>
    </Input>
  </>
);

export const showWritten = (topic, { partition, offset }) => ({
  text: `The record has offset ${offset} in partition ${partition}.`,
  next: link("records", { topic, partition, from: "offset", at: offset }),
});

// A zero byte and a schema id of less than 2^24, as Confluent's serializers write them.
export const seemsEncoded = ({ value }) => Boolean(value?.schema?.json) || /^0000(?!0{6}).{8}/.test(value?.hex ?? "");

// Gives the `key` and `value` subjects. Without the latter, the newest records may still show that there is a schema: in a
// registry that the console does not know, or under the name of their record type.
export async function findSchemas(topic) {
  const { data: schemas } = await ask("topic-schemas", { topic });
  if (!schemas || schemas.value) return schemas ?? {};
  const { data } = await ask("records", { topic, from: "newest" });
  if (!data?.records.some(seemsEncoded)) return schemas;
  return { ...schemas, value: { doubt: `Its newest records seem to use one, but the console finds no subject ${topic}-value.` } };
}

// How the key or value is encoded. `schema` is its subject's latest version, or says why there may be one.
function Encoding({ part, schema: { subject, version, type, text, problem, doubt }, plain, onChange }) {
  if (!version) {
    return (
      <Warning>
        The {part} will be written as plain text, although the topic may have a schema.{" "}
        {doubt ?? `${subject} could not be read: ${problem}`}
      </Warning>
    );
  }
  return (
    <>
      <Input
        label={`Encode the ${part} as`}
        name={`${part}_schema`}
        as="select"
        value={plain ? PLAIN : version}
        onInput={onChange}
      >
        <option value={version}>
          {TYPE_TITLES[type]}, from JSON: version {version} of {subject}
        </option>
        <option value={PLAIN}>Plain text</option>
      </Input>
      {plain ? (
        <Warning>
          This topic has a schema for its {part}s. Consumers that use it will fail on a {part} in plain text, and a
          single record cannot be removed again.
        </Warning>
      ) : (
        <>
          {type === "PROTOBUF" && (
            <Input label="Message type" name={`${part}_message`} placeholder="the first in the schema" />
          )}
          <details>
            <summary>Show the schema</summary>
            <pre tabIndex={0}>{text}</pre>
          </details>
        </>
      )}
    </>
  );
}

export function WriteRecord({ topic }) {
  const [tombstone, setTombstone] = useState(false);
  const [hasKey, setHasKey] = useState(false);
  const [schemas, setSchemas] = useState({});
  const [chosen, setChosen] = useState({});
  // Until this has answered, the broker refuses plain text for a topic with a schema.
  useEffect(() => void findSchemas(topic).then(setSchemas), []);
  const parts = [hasKey && "key", !tombstone && "value"].filter((part) => schemas[part]);
  const isPlain = (part) => !schemas[part].version || chosen[part] === PLAIN;
  const encoding = (part) =>
    parts.includes(part) && (
      <Encoding
        part={part}
        schema={schemas[part]}
        plain={isPlain(part)}
        onChange={(event) => setChosen({ ...chosen, [part]: event.target.value })}
      />
    );
  function send({ headers, key_message, value_message, ...fields }) {
    const { pairs, error } = parseHeaders(headers);
    const messages = { key: key_message, value: value_message };
    for (const part of parts) {
      fields[`${part}_schema`] = isPlain(part) ? PLAIN : `${schemas[part].version}:${messages[part]?.trim() ?? ""}`;
    }
    return error ? { error } : askToChange("write-record", { topic, ...fields }, pairs);
  }
  return (
    <Change
      title={`Write a record to ${topic}`}
      action={parts.some(isPlain) ? "Write plain text" : "Write"}
      destroys={tombstone || parts.some(isPlain)}
      send={send}
      done={(written) => showWritten(topic, written)}
    >
      <Input label="Key" name="key" placeholder="null" onInput={(event) => setHasKey(event.target.value !== "")} />
      {encoding("key")}
      <Input label="Value" name="text" as="textarea" rows={4} disabled={tombstone} />
      {encoding("value")}
      <Input label="Headers, one per line" name="headers" as="textarea" placeholder="name=value" />
      <div class="pair">
        <Placement />
      </div>
      <label>
        <input type="checkbox" name="tombstone" checked={tombstone} onChange={() => setTombstone(!tombstone)} />
        Tombstone: the value is null
      </label>
      {tombstone && <Confirm name={topic}>In a compacted topic this removes the key's earlier records.</Confirm>}
    </Change>
  );
}
