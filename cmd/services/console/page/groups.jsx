// The views of all consumer and share groups, and of one group's lag and members.
import { link } from "./address.js";
import { useView } from "./api.js";
import { Opener } from "./change.jsx";
import { LagCharts } from "./charts.jsx";
import { UNKNOWN, count, duration, someOf } from "./format.js";
import { Answer, Badge, Check, Facts, List, Table, TopicLink } from "./parts.jsx";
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

export const Groups = ({ topic, filter, page }) => (
  <List
    view="groups"
    params={{ topic, filter, page }}
    by="id"
    label="Groups"
    columns={GROUP_COLUMNS}
    keyOf={(row) => row.group}
    empty="No consumer group was found."
  />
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
          {data.type !== "share" && <LagCharts group={group} />}
          <div class="bar">
            <Check name="problems" value={problems}>
              Only with lag
            </Check>
            <Opener dialog={<ResetOffsets group={group} share={data.type === "share"} />}>Reset offsets</Opener>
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

export function Members({ group, page }) {
  return (
    <Answer of={useView("members", { group, page })}>
      {(data) => (
        <Table
          label="Members"
          columns={data.members[0]?.target ? [...MEMBER_COLUMNS, ...TARGET_COLUMNS] : MEMBER_COLUMNS}
          rows={data.members}
          paging={data.paging}
          empty="The group has no members."
        />
      )}
    </Answer>
  );
}
