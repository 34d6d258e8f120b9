// The views of all topics, of the deleted ones, and of one topic's partitions.
import { link } from "./address.js";
import { useView } from "./api.js";
import { Opener } from "./change.jsx";
import { UNKNOWN, count, plural, size, toTheSecond, zone } from "./format.js";
import { Answer, Badge, Check, Choice, List, Problem, Table, TopicLink } from "./parts.jsx";
import { AddPartitions, CreateTopic, DeleteTopic, EmptyTopic, UndeleteTopic, idToChange } from "./topic_changes.jsx";

function TopicHealth({ problems, unwritable }) {
  if (unwritable > 0) return <Problem problem={`${plural(unwritable, "partition")} cannot be written`} />;
  return <Problem writable problem={problems > 0 && `${plural(problems, "partition")} with problems`} />;
}

const sizes = (row) => size(row.bytes) + ("remote_bytes" in row ? `, ${size(row.remote_bytes)} in the bucket` : "");

const TOPIC_COLUMNS = [
  [
    "Topic",
    (topic) => (
      <>
        <TopicLink topic={topic.name} /> {topic.internal && <Badge>internal</Badge>}
      </>
    ),
    "name",
  ],
  ["Partitions", (topic) => count(topic.partitions), "number"],
  ["Replicas", (topic) => count(topic.replicas), "number"],
  [
    "Records",
    (topic) => (topic.records > 0 && topic.policy?.includes("compact") ? "≤ " : "") + count(topic.records),
    "number",
  ],
  ["Size", sizes, "number"],
  ["Policy", (topic) => topic.policy ?? UNKNOWN],
  ["Health", TopicHealth],
];

const ORDERS = { "": "By name", partitions: "Most partitions", records: "Most records", size: "Largest on disk" };

export function Topics({ filter, problems, sort, page }) {
  const empty =
    filter || problems ? (
      "No topic matches."
    ) : (
      <>
        There are no topics yet. <code>kronika topic create NAME</code> creates one.
      </>
    );
  return (
    <List
      view="topics"
      params={{ filter, problems, sort, page }}
      by="name"
      label="Topics"
      columns={TOPIC_COLUMNS}
      keyOf={(topic) => topic.name}
      empty={empty}
    >
      <Choice name="sort" label="Order" value={sort} titles={ORDERS} />
      <Check name="problems" value={problems}>
        Only with problems
      </Check>
      <Opener dialog={<CreateTopic />}>Create topic</Opener>
    </List>
  );
}

const deletedColumns = () => [
  ["Topic", (topic) => topic.name, "name"],
  ["Partitions", (topic) => count(topic.partitions), "number"],
  [`Deleted (${zone})`, (topic) => toTheSecond(topic.from_ms), "short"],
  [`Kept until (${zone})`, (topic) => toTheSecond(topic.until_ms), "short"],
  [
    "Change",
    (topic) => (
      <Opener dialog={<UndeleteTopic {...topic} />} label={`Undelete ${topic.name}`}>
        Undelete
      </Opener>
    ),
    "number action",
  ],
];

export const DeletedTopics = ({ filter, page }) => (
  <List
    view="deleted"
    params={{ filter, page }}
    by="name"
    rows="topics"
    label="Deleted topics"
    columns={deletedColumns()}
    keyOf={(topic) => topic.id}
    empty="No deleted topic was found."
  />
);

export function Partitions({ topic, problems, page }) {
  const answer = useView("partitions", { topic, problems, page });
  const id = idToChange(answer);
  const columns = [
    ["Partition", ({ partition }) => <a href={link("records", { topic, partition })}>{partition}</a>],
    ["Leader", (row) => (row.leader < 0 ? "none" : row.leader)],
    ["Replicas", (row) => row.replicas.join(", "), "short"],
    ["In sync", (row) => row.in_sync.join(", ") || UNKNOWN, "short"],
    ["Start offset", (row) => row.start ?? UNKNOWN, "number"],
    ["End offset", (row) => row.end ?? UNKNOWN, "number"],
    ["Size", sizes, "number"],
    ["Health", Problem],
  ];
  return (
    <>
      <div class="bar">
        <Check name="problems" value={problems}>
          Only with problems
        </Check>
        {id && (
          <>
            <Opener dialog={<AddPartitions topic={topic} id={id} />}>Add partitions</Opener>
            <Opener dialog={<EmptyTopic topic={topic} id={id} />}>Empty topic</Opener>
            <Opener dialog={<DeleteTopic topic={topic} id={id} />}>Delete topic</Opener>
          </>
        )}
      </div>
      <Answer of={answer}>
        {(data) => (
          <Table
            label="Partitions"
            columns={columns}
            rows={data.partitions}
            paging={data.paging}
            empty="No partition has a problem."
          />
        )}
      </Answer>
    </>
  );
}
