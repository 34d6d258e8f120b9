// The view of connected clients.
import { count, rounded, size, UNKNOWN } from "./format.js";
import { Choice, List } from "./parts.jsx";

const perSecond = (bytes) => `${size(Math.round(bytes))}/s`;

const COLUMNS = [
  ["User", (row) => row.user, "name"],
  ["Client id", (row) => row.client_id || UNKNOWN, "name"],
  ["Library", (row) => (row.library ? `${row.library} ${row.version}` : UNKNOWN), "name"],
  ["Address", (row) => row.address],
  ["Connections", (row) => count(row.connections), "number"],
  ["Requests/s", (row) => rounded(row.request_rate), "number"],
  ["In", (row) => perSecond(row.bytes_in_rate), "number"],
  ["Out", (row) => perSecond(row.bytes_out_rate), "number"],
  ["Errors", (row) => count(row.errors), "number"],
  ["Last error", (row) => row.last_error, "name"],
];

const ORDERS = {
  "": "By user",
  requests: "Most requests first",
  "bytes-in": "Most bytes in first",
  "bytes-out": "Most bytes out first",
  errors: "Most errors first",
  connections: "Most connections first",
};

export const Clients = ({ filter, sort, page }) => (
  <List
    view="clients"
    params={{ filter, sort, page }}
    by="user, client id, library or address"
    label="Clients"
    columns={COLUMNS}
    empty="No connected client was found."
  >
    <Choice name="sort" label="Order" value={sort} titles={ORDERS} />
  </List>
);
