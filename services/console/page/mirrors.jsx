// The view of mirror links and their partitions.
import { useView } from "./api.js";
import { UNKNOWN, count, duration, size } from "./format.js";
import { Answer, Badge, Notices, Search, Table, TopicLink } from "./parts.jsx";

const span = (milliseconds) => (milliseconds == null ? UNKNOWN : duration(milliseconds));

const LAG_COLUMNS = [
  ["Lag in records", (row) => count(row.lag_records), "number"],
  ["Lag in time", (row) => span(row.lag_ms), "number"],
];

const LINK_COLUMNS = [
  ["Link", (row) => row.name, "name"],
  ["State", (row) => <Badge kind={row.state === "paused" ? "warn" : ""}>{row.state}</Badge>],
  ["Source", (row) => row.source.join(", ")],
  ["Topics", (row) => count(row.topics), "number"],
  ...LAG_COLUMNS,
  ["Copy rate", (row) => `${size(row.bytes_per_second)}/s`, "number"],
  ["Time left", (row) => span(row.time_left_ms), "number"],
  ["Age of offsets", (row) => span(row.offsets_age_ms), "number"],
];

const PARTITION_COLUMNS = [
  ["Topic", TopicLink, "name"],
  ["Partition", (row) => row.partition, "number"],
  ["Link", (row) => row.link],
  ["State", (row) => <Badge kind={row.problems.length > 0 ? "bad" : "good"}>{row.state.replace("_", " ")}</Badge>],
  ["Copied up to", (row) => count(row.copied_end), "number"],
  ...LAG_COLUMNS,
  ["Problems", (row) => row.problems.join("; ") || UNKNOWN],
];

const textsOf = (links, kind) => links.flatMap((each) => each[kind].map((text) => `${each.name}: ${text}`));

export const Mirrors = ({ filter, page }) => (
  <Answer of={useView("mirrors", { filter, page })}>
    {({ links, partitions, paging }) => (
      <>
        <Notices error={textsOf(links, "problems").join("\n")} notes={textsOf(links, "notes")} />
        <h2>Links</h2>
        <Table
          label="Links"
          columns={LINK_COLUMNS}
          rows={links}
          empty="There are no mirror links. Create one with kronika mirror create."
        />
        {links.length > 0 && (
          <>
            <h2>Partitions</h2>
            <div class="bar">
              <Search label="Filter by topic or link" value={filter} />
            </div>
            <Table
              label="Mirrored partitions"
              columns={PARTITION_COLUMNS}
              rows={partitions}
              keyOf={(row) => `${row.topic} ${row.partition}`}
              paging={paging}
              empty="No mirrored topic matches."
            />
          </>
        )}
      </>
    )}
  </Answer>
);
