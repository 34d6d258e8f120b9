// The views of all consumer and share groups, and of one group's lag and members.
import { useEffect, useState } from "preact/hooks";
import { link } from "./address.js";
import { ask, askToChange, useView } from "./api.js";
import { Change, Confirm, Opener } from "./change.jsx";
import { LagCharts } from "./charts.jsx";
import { UNKNOWN, count, duration, someOf } from "./format.js";
import { Answer, Badge, Check, Choice, Facts, List, Table, TopicLink } from "./parts.jsx";
import { Replay } from "./replay.jsx";
import { ResetOffsets } from "./reset.jsx";

const STATE_KINDS = { Stable: "good", Empty: "" };

const lag = (group) => (group.lag && group.lag_is_partial ? "≥ " : "") + count(group.lag);

const GROUP_COLUMNS = [
  ["Group", ({ group }) => <a href={link("group", { group })}>{group || <i>empty id</i>}</a>, "name"],
  ["Type", (group) => group.type ?? UNKNOWN, "short"],
  ["State", ({ state = "unknown" }) => <Badge kind={STATE_KINDS[state] ?? "warn"}>{state}</Badge>],
  ["Members", (group) => count(group.member_count), "number"],
  ["Partitions", (group) => count(group.partition_count), "number"],
  ["Lag", lag, "number"],
];

export const Groups = ({ topic, filter, sort, page }) => (
  <List
    view="groups"
    params={{ topic, filter, sort, page }}
    by="id"
    label="Groups"
    columns={GROUP_COLUMNS}
    keyOf={(row) => row.group}
    empty="No consumer group was found."
  >
    <Choice name="sort" label="Order" value={sort} titles={{ "": "By id", lag: "Most lag" }} />
  </List>
);

// Leads to the records that the group reads next.
function Committed({ topic, partition, committed }) {
  return committed ? (
    <a href={link("records", { topic, partition, from: "offset", at: committed })}>{committed}</a>
  ) : (
    UNKNOWN
  );
}

const LAG_COLUMNS = [
  ["Topic", TopicLink, "name"],
  ["Partition", (row) => row.partition, "number"],
  ["Committed offset", Committed, "number"],
  ["End offset", (row) => row.end ?? UNKNOWN, "number"],
  ["Lag", (row) => count(row.lag), "number"],
  ["Member", (row) => row.member ?? UNKNOWN, "code name"],
];

// A share group's lag counts its unfinished records, which begin at the start offset.
const SHARE_COLUMNS = [
  ["Topic", TopicLink, "name"],
  ["Partition", (row) => row.partition, "number"],
  ["Start offset", Committed, "number"],
  ["End offset", (row) => row.end ?? UNKNOWN, "number"],
  ["Lag", (row) => count(row.lag), "number"],
  ["Available", (row) => count(row.available), "number"],
  ["Locked", (row) => count(row.locked), "number"],
  ["Delayed", (row) => count(row.delayed), "number"],
  ["Dead letter pending", (row) => count(row.dead_letters_pending), "number"],
  ["Oldest", (row) => (row.oldest_age_ms == null ? UNKNOWN : duration(Number(row.oldest_age_ms))), "number"],
  ["Members", (row) => count(row.member_count), "number"],
];

const DeleteGroup = ({ group }) => (
  <Change
    title={`Delete ${group}`}
    action="Delete"
    destroys
    send={(fields) => askToChange("delete-group", { group, ...fields })}
    done={() => ({ text: `${group} was deleted.`, next: link("groups") })}
  >
    <Confirm name={group}>The group's offsets are deleted permanently. Its members must stop first.</Confirm>
  </Change>
);

// Asks once, so that a visitor who may not read the configs is not denied at each refresh.
function DeadLetters({ group }) {
  const [configs, setConfigs] = useState();
  useEffect(() => void ask("configs", { group }).then(({ data }) => setConfigs(data?.configs)), []);
  if (!configs) return null;
  const topic = configs.find(({ name }) => name === "errors.deadletterqueue.topic.name")?.value;
  if (!topic) return <p class="quiet">The group has no dead-letter topic.</p>;
  return (
    <div class="bar">
      <a href={link("records", { topic, filter: group })}>Dead letters in {topic}</a>
      <Opener dialog={<Replay group={group} />}>Replay dead letters</Opener>
    </div>
  );
}

export function Group({ group, problems, page }) {
  return (
    <Answer of={useView("group", { group, problems, page })}>
      {(data) => (
        <>
          <Facts
            facts={[
              ["Lag", lag(data)],
              ["State", data.state],
              ["Members", count(data.member_count)],
              ["Type", data.epoch == null ? data.type : `${data.type}, epoch ${data.epoch}`],
              ["Assignor", data.protocol || UNKNOWN],
              ["Coordinator", `Broker ${data.coordinator}`],
            ]}
          />
          {data.type === "share" ? <DeadLetters group={group} /> : <LagCharts group={group} />}
          <div class="bar">
            <Check name="problems" value={problems}>
              Only with lag
            </Check>
            <Opener dialog={<ResetOffsets group={group} share={data.type === "share"} />}>Reset offsets</Opener>
            <Opener dialog={<DeleteGroup group={group} />}>Delete group</Opener>
          </div>
          <Table
            label="Lag"
            columns={data.type === "share" ? SHARE_COLUMNS : LAG_COLUMNS}
            rows={data.partitions}
            paging={data.paging}
            empty="No partition was found."
          />
        </>
      )}
    </Answer>
  );
}

const MEMBER_COLUMNS = [
  ["Member", (row) => row.member, "code name"],
  ["Instance", (row) => row.instance ?? UNKNOWN, "name"],
  ["Client", (row) => row.client, "name"],
  ["Host", (row) => row.host, "code short"],
  ["Partitions", (row) => someOf(row.assigned, row.partition_count), "name"],
];

// In a group of the type "consumer" each member moves towards its target by itself.
const TARGET_COLUMNS = [
  ["Target", (row) => someOf(row.target, row.target_count), "name"],
  ["Epoch", (row) => row.epoch, "number"],
  ["Type", (row) => (row.classic ? "classic" : "consumer"), "short"],
];

// The partitions of a streams group's member are the inputs of its active tasks.
const TASK_COLUMNS = [
  ["Active tasks", (row) => count(row.active_tasks), "number"],
  ["Standby tasks", (row) => count(row.standby_tasks), "number"],
  ["Query endpoint", (row) => row.endpoint || UNKNOWN, "code short"],
  ["Epoch", (row) => row.epoch, "number"],
];

function memberColumns(first) {
  if (first?.active_tasks != null) return [...MEMBER_COLUMNS, ...TASK_COLUMNS];
  return first?.target ? [...MEMBER_COLUMNS, ...TARGET_COLUMNS] : MEMBER_COLUMNS;
}

export function Members({ group, page }) {
  return (
    <Answer of={useView("members", { group, page })}>
      {(data) => (
        <Table
          label="Members"
          columns={memberColumns(data.members[0])}
          rows={data.members}
          paging={data.paging}
          empty="The group has no members."
        />
      )}
    </Answer>
  );
}
