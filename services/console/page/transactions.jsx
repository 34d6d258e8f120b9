// The view of open transactions.
import { duration, someOf } from "./format.js";
import { Badge, List } from "./parts.jsx";

const COLUMNS = [
  ["Transactional id", (row) => row.id, "name"],
  ["State", (row) => <Badge>{row.state}</Badge>],
  ["Open for", (row) => duration(row.open_ms), "number"],
  ["Timeout", (row) => duration(row.timeout_ms), "number"],
  ["Producer id", (row) => row.producer, "number"],
  ["Partitions", (row) => someOf(row.partitions, row.partition_count), "name"],
];

export const Transactions = ({ filter, page }) => (
  <List
    view="transactions"
    params={{ filter, page }}
    by="id"
    label="Transactions"
    columns={COLUMNS}
    empty="No open transaction was found."
  />
);
