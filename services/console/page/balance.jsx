// The view of the balancer's plan: what `kronika cluster balance` shows.
import { useView } from "./api.js";
import { UNKNOWN, count, duration, plural, size } from "./format.js";
import { Answer, Badge, Facts, Notices, Table, TopicLink } from "./parts.jsx";

function DiskUsed({ disk_percent }) {
  if (disk_percent == null) return UNKNOWN;
  return (
    <>
      <meter aria-label="Disk used" value={disk_percent / 100} low="0.8" high="0.95" optimum="0" />
      {disk_percent} %
    </>
  );
}

const LOAD_COLUMNS = [
  ["Broker", (row) => `Broker ${row.broker}`, "short"],
  ["Replicas", (row) => count(row.replicas), "number"],
  ["Learners", (row) => count(row.learners), "number"],
  ["Preferred leaders", (row) => count(row.preferred_leaders), "number"],
  ["Size", (row) => size(row.bytes), "number"],
  ["Disk used", DiskUsed, "short"],
];

const MOVE_COLUMNS = [
  ["Topic", TopicLink, "name"],
  ["Partition", (row) => row.partition, "number"],
  ["From", (row) => row.from.join(", "), "short"],
  ["To", (row) => row.to.join(", "), "short"],
  ["To copy", (row) => size(row.bytes), "number"],
  ["Reason", (row) => row.reason],
  ["State", (row) => <Badge kind={row.state === "moving" ? "good" : ""}>{row.state}</Badge>],
];

const planFacts = (plan) => [
  ["Mode", plan.mode],
  ["Moving", count(plan.moving)],
  ["Planned", count(plan.planned)],
  ["Bytes left", size(plan.bytes_left)],
  ["Time left", plan.seconds_left == null ? UNKNOWN : duration(plan.seconds_left * 1000)],
  ["Pinned partitions", count(plan.pinned)],
];

const hindrances = ({ waits, obstacles }) => [
  ...(waits ? [`Waiting: ${waits}`] : []),
  ...obstacles.map((text) => `Obstacle: ${text}`),
];

const Pinned = ({ topic }) => (
  <p class="quiet">
    The first pinned partition is in the topic <TopicLink topic={topic} />. To let the balancer move it, run{" "}
    <code>kronika cluster balance --release {topic}</code>.
  </p>
);

function Unlisted({ moving, planned, paging }) {
  const more = moving + planned - paging.total;
  if (more <= 0) return null;
  return (
    <p class="quiet">
      Only the first reassignments in each state are listed. The plan has {plural(more, "more reassignment")}.
    </p>
  );
}

export const Balance = ({ page }) => (
  <Answer of={useView("balance", { page })}>
    {(plan) => (
      <>
        <Notices notes={hindrances(plan)} />
        <Facts facts={planFacts(plan)} />
        {plan.pinned_topic && <Pinned topic={plan.pinned_topic} />}
        <h2>Broker load</h2>
        <Table label="Broker load" columns={LOAD_COLUMNS} rows={plan.brokers} empty="No broker is known yet." />
        <h2>Partition reassignments</h2>
        <Unlisted {...plan} />
        <Table
          label="Plan"
          columns={MOVE_COLUMNS}
          rows={plan.moves}
          paging={plan.paging}
          empty="No reassignment is in progress or planned."
        />
      </>
    )}
  </Answer>
);
