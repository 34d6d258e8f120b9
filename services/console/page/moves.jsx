// The view of partitions that move and of brokers that catch up.
import { useView } from "./api.js";
import { UNKNOWN, count, duration, size } from "./format.js";
import { Answer, Table, TopicLink } from "./parts.jsx";

const brokers = (ids) => ids.join(", ") || UNKNOWN;

const Copied = ({ copied, bytes }) => (
  <>
    <meter aria-label="Copied" value={copied / bytes || 0} />
    {size(copied)} <span class="quiet">of {size(bytes)}</span>
  </>
);

const MOVE_COLUMNS = [
  ["Topic", TopicLink, "name"],
  ["Partition", (row) => row.partition, "number"],
  ["Replicas", (row) => brokers(row.replicas), "short"],
  ["Adding", (row) => brokers(row.adding), "short"],
  ["Removing", (row) => brokers(row.removing), "short"],
  ["Copied", Copied, "short"],
];

const CATCH_UP_COLUMNS = [
  ["Broker", (row) => `Broker ${row.broker}`],
  ["Partitions", (row) => count(row.partitions), "number"],
  ["Bytes left", (row) => size(row.bytes_left), "number"],
  ["Time left", (row) => (row.seconds_left ? duration(row.seconds_left * 1000) : UNKNOWN), "number"],
];

export const Moves = ({ page }) => (
  <Answer of={useView("moves", { page })}>
    {(data) => (
      <>
        <h2>Brokers catching up</h2>
        <Table
          label="Catching up"
          columns={CATCH_UP_COLUMNS}
          rows={data.catching_up}
          empty="No broker is catching up."
        />
        <h2>Partition reassignments</h2>
        <p class="quiet">A snapshot is counted here once it is complete. Until then its progress is shown above.</p>
        <Table
          label="Moves"
          columns={MOVE_COLUMNS}
          rows={data.moves}
          paging={data.paging}
          empty="No partition is moving."
        />
      </>
    )}
  </Answer>
);
