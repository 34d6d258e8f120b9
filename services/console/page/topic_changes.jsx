// The dialogs that create, alter, empty, delete and undelete a topic.
import { useState } from "preact/hooks";
import { link } from "./address.js";
import { askToChange, useView } from "./api.js";
import { Change, Confirm, Input, Warning, WholeNumber } from "./change.jsx";
import { canRemoveRecords, expandUnits } from "./entries.js";
import { inUnits, plural, toTheSecond, zone } from "./format.js";

// Of a view's answer: the id of its topic, if that is there and the console may change it.
export const idToChange = ({ data, error }) => !error && !data?.internal && data?.id;

// Of lines NAME=VALUE.
const pairsOf = (text) =>
  text
    .split("\n")
    .filter((line) => line.trim())
    .map((line) => line.match(/^([^=]*)(?:=(.*))?/s).slice(1));

export const CreateTopic = () => (
  <Change
    title="Create a topic"
    action="Create"
    send={({ configs, ...fields }) =>
      askToChange(
        "create-topic",
        fields,
        pairsOf(configs).map(([name, value = ""]) => [name.trim(), expandUnits(name.trim(), value.trim())]),
      )
    }
    done={(_, { topic }) => ({ text: `${topic} was created.`, next: link("partitions", { topic }) })}
  >
    <Input label="Name" name="topic" required />
    <WholeNumber label="Partitions" name="partitions" placeholder="the cluster's default" />
    <WholeNumber label="Replicas" name="replicas" placeholder="the cluster's default" />
    <Input label="Configs, one per line" name="configs" as="textarea" placeholder="cleanup.policy=compact" />
  </Change>
);

export function EditConfig({ topic, id, config: { name, value, inherited, documentation, source } }) {
  const [typed, setTyped] = useState(value);
  const [reset, setReset] = useState(false);
  const next = reset ? inherited : expandUnits(name, typed);
  const destroys = canRemoveRecords(name, value, next);
  const shown = (text) => inUnits(name, text) ?? (text || "empty");
  return (
    <Change
      title={`${name} of ${topic}`}
      action="Save"
      destroys={destroys}
      send={({ confirm = topic }) => askToChange("alter-topic", { topic, id, confirm }, [[name, reset ? null : next]])}
      done={() => ({ text: reset ? `${name} was reset to its default.` : `${name} is now ${typed}.` })}
    >
      <p class="quiet">{documentation}</p>
      <Input
        label="Value"
        name="value"
        value={reset ? (inherited ?? "") : typed}
        disabled={reset}
        onFocus={(event) => event.target.select()}
        onInput={(event) => setTyped(event.target.value)}
      />
      <p class="quiet">
        From {shown(value)} to {shown(next)}
      </p>
      {source === "DYNAMIC_TOPIC_CONFIG" && (
        <label>
          <input type="checkbox" checked={reset} onChange={() => setReset(!reset)} />
          Return to the default: {shown(inherited)}
        </label>
      )}
      {destroys && <Confirm name={topic}>Records that the new value does not keep are deleted permanently.</Confirm>}
    </Change>
  );
}

export const AddPartitions = ({ topic, id }) => (
  <Change
    title={`Add partitions to ${topic}`}
    action="Add"
    send={(fields) => askToChange("add-partitions", { topic, id, confirm: topic, ...fields })}
    done={(_, { partitions }) => ({ text: `${topic} has ${plural(partitions, "partition")}.` })}
  >
    <WholeNumber label="Partitions afterwards" name="partitions" required />
    <Warning>Partitions cannot be removed again, and keys will go to other partitions than before.</Warning>
  </Change>
);

export const EmptyTopic = ({ topic, id }) => (
  <Change
    title={`Empty ${topic}`}
    action="Delete records"
    destroys
    send={(fields) => askToChange("empty-topic", { topic, id, ...fields })}
    done={() => ({ text: `${topic} was emptied.` })}
  >
    <Confirm name={topic}>All records are deleted permanently. The topic and its configs remain.</Confirm>
  </Change>
);

export function DeleteTopic({ topic, id }) {
  const [permanent, setPermanent] = useState(false);
  const whyFinal = useView("deleted", { topic, filter: topic }).data?.why_final;
  return (
    <Change
      title={`Delete ${topic}`}
      action="Delete"
      destroys
      send={(fields) => askToChange("delete-topic", { topic, id, ...fields })}
      done={({ until_ms }) =>
        until_ms
          ? {
              text: `${topic} was deleted. It can be restored until ${toTheSecond(until_ms)} ${zone}.`,
              next: link("deleted"),
            }
          : { text: `${topic} was deleted permanently.`, next: link("topics") }
      }
    >
      <Confirm name={topic}>
        Clients lose the topic and its records at once.{" "}
        {whyFinal || permanent
          ? `It cannot be restored${whyFinal ? `, because ${whyFinal}` : ""}.`
          : "It can be restored within delete.topic.grace.ms, unless a full disk or a blocked transaction needs it to go."}
      </Confirm>
      <label>
        <input type="checkbox" name="permanent" onChange={(event) => setPermanent(event.target.checked)} />
        Delete permanently
      </label>
    </Change>
  );
}

export const UndeleteTopic = ({ name, id }) => (
  <Change
    title={`Undelete ${name}`}
    action="Bring back"
    send={(fields) => askToChange("undelete-topic", { id, ...fields })}
    done={(_, { topic }) => ({ text: `${topic} was restored.`, next: link("partitions", { topic }) })}
  >
    <Input label="Under the name" name="topic" defaultValue={name} required />
  </Change>
);
