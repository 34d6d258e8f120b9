// The views of all topics and of one topic's partitions.
import { link } from "./address.js";
import { useView } from "./api.js";
import { UNKNOWN, count, plural, size } from "./format.js";
import { Answer, Badge, Check, Problem, Search, Table, TopicLink } from "./parts.jsx";

function TopicHealth({ problems, unwritable }) {
  if (unwritable > 0) return <Problem problem={`${plural(unwritable, "partition")} cannot be written`} />;
  return <Problem writable problem={problems > 0 && `${plural(problems, "partition")} with problems`} />;
}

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
  ["Size", (topic) => size(topic.bytes), "number"],
  ["Health", TopicHealth],
];

export function Topics({ filter, problems, page }) {
  const empty =
    filter || problems ? (
      "No topic matches."
    ) : (
      <>
        There are no topics yet. <code>kronika topic create NAME</code> makes one.
      </>
    );
  return (
    <>
      <div class="bar">
        <Search label="Filter by name" value={filter} />
        <Check name="problems" value={problems}>
          Only with problems
        </Check>
      </div>
      <Answer of={useView("topics", { filter, problems, page })}>
        {(data) => (
          <Table
            label="Topics"
            columns={TOPIC_COLUMNS}
            rows={data.topics}
            keyOf={(topic) => topic.name}
            paging={data.paging}
            empty={empty}
          />
        )}
      </Answer>
    </>
  );
}

export function Partitions({ topic, problems, page }) {
  const columns = [
    ["Partition", ({ partition }) => <a href={link("records", { topic, partition })}>{partition}</a>],
    ["Leader", (row) => (row.leader < 0 ? "none" : row.leader)],
    ["Replicas", (row) => row.replicas.join(", "), "short"],
    ["In sync", (row) => row.in_sync.join(", ") || UNKNOWN, "short"],
    ["Start offset", (row) => row.start ?? UNKNOWN, "number"],
    ["End offset", (row) => row.end ?? UNKNOWN, "number"],
    ["Size", (row) => size(row.bytes), "number"],
    ["Health", Problem],
  ];
  return (
    <>
      <div class="bar">
        <Check name="problems" value={problems}>
          Only with problems
        </Check>
      </div>
      <Answer of={useView("partitions", { topic, problems, page })}>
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
