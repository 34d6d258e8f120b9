// The views of brokers and health, and of the configs of a broker or a topic.
import { link } from "./address.js";
import { useView } from "./api.js";
import { Opener } from "./change.jsx";
import { Traffic } from "./charts.jsx";
import { UNKNOWN, count, inUnits, size } from "./format.js";
import { Answer, Badge, Check, Facts, Problem, Search, Table, TopicLink } from "./parts.jsx";
import { SetPolicy, policyIn } from "./policies.jsx";
import { EditConfig, idToChange } from "./topic_changes.jsx";

function Health({ reasons, catchingUp }) {
  const healthy = reasons.length === 0;
  return (
    <section class={`notice ${healthy ? "good" : "bad"}`} role="status" aria-label="Health">
      <strong>{healthy ? "Healthy" : "Unhealthy"}</strong>
      {healthy ? "All brokers are online, and all replicas are in sync." : reasons.join("\n")}
      {catchingUp.map((line) => `\n${line}`)}
    </section>
  );
}

function Warnings({ lines }) {
  if (lines.length === 0) return null;
  return (
    <section class="notice warn" role="status" aria-label="Warnings">
      <strong>{lines.length === 1 ? "1 warning" : `${lines.length} warnings`}</strong>
      {lines.join("\n")}
    </section>
  );
}

function State({ state, alive }) {
  if (state === "gone") return <Badge>gone</Badge>;
  if (!alive) return <Badge kind="bad">{state === "serving" ? "down" : `${state}, down`}</Badge>;
  return <Badge kind={state === "serving" ? "good" : "warn"}>{state}</Badge>;
}

function Disk({ disk_bytes, usable_bytes }) {
  if (!disk_bytes) return UNKNOWN;
  return (
    <>
      <meter aria-label="Disk used" value={1 - usable_bytes / disk_bytes} low="0.8" high="0.95" optimum="0" />
      {size(usable_bytes)} <span class="quiet">free of {size(disk_bytes)}</span>
    </>
  );
}

const hasSeveralDirectories = (broker) => broker.directories?.length > 1;

const DIRECTORY_STATES = { online: "good", low: "warn", offline: "bad" };

function DirectoryState({ state, cordoned }) {
  return (
    <>
      <Badge kind={DIRECTORY_STATES[state]}>{state === "low" ? "low on space" : state}</Badge>{" "}
      {cordoned && <Badge>cordoned</Badge>}
    </>
  );
}

const DIRECTORY_COLUMNS = [
  ["Broker", ({ broker }) => <a href={link("broker", { broker })}>Broker {broker}</a>, "short"],
  ["Directory", (directory) => directory.path, "code name"],
  ["State", DirectoryState, "short"],
  ["Disk", Disk, "short"],
];

function Directories({ brokers }) {
  const rows = brokers.flatMap(({ id, directories = [] }) => directories.map((each) => ({ broker: id, ...each })));
  if (rows.length === 0) return null;
  return (
    <>
      <h2>Data directories</h2>
      <Table label="Data directories" columns={DIRECTORY_COLUMNS} rows={rows} />
    </>
  );
}

function brokerColumns({ self, controller, brokers }) {
  const name = ({ id }) => (
    <>
      <a href={link("broker", { broker: id })}>Broker {id}</a> {id === self && <Badge>this one</Badge>}
    </>
  );
  return [
    ["Broker", name, "short"],
    ["State", State],
    ["Address", (broker) => broker.address || UNKNOWN, "code short"],
    ["Rack", (broker) => broker.rack || UNKNOWN],
    ["Metadata", (broker) => (broker.id === controller ? "controller" : broker.votes ? "voter" : "no vote")],
    ["Leads", (broker) => count(broker.leads), "number"],
    ["Replicas", (broker) => count(broker.replicas), "number"],
    [brokers.some(hasSeveralDirectories) ? "Fullest disk" : "Disk", Disk, "short"],
  ];
}

const PROBLEM_COLUMNS = [
  ["Topic", TopicLink, "name"],
  ["Partition", (row) => row.partition, "number"],
  ["Problem", Problem],
];

function clusterFacts(data) {
  const members = data.brokers.filter((broker) => broker.state !== "gone");
  return [
    [
      "Brokers up",
      members.length > 0 ? `${members.filter((broker) => broker.alive).length} of ${members.length}` : UNKNOWN,
    ],
    ["Topics", count(data.topics)],
    ["Partitions", count(data.partitions)],
    ["With problems", data.cluster ? count(data.paging.total) : UNKNOWN],
  ];
}

export function Cluster({ page }) {
  return (
    <Answer of={useView("cluster", { page })}>
      {(data) => (
        <>
          <Health reasons={data.reasons} catchingUp={data.catching_up} />
          <Warnings lines={data.warnings} />
          <Facts facts={clusterFacts(data)} />
          {data.cluster && <Traffic />}
          <h2>Brokers</h2>
          <Table label="Brokers" columns={brokerColumns(data)} rows={data.brokers} empty="No broker is known yet." />
          <p class="quiet">
            Broker {data.self} runs Kronika {data.version}. {data.cluster && `The cluster's id is ${data.cluster}.`}
          </p>
          {data.problems.length > 0 && (
            <>
              <h2>Partitions with problems</h2>
              <Table label="Problems" columns={PROBLEM_COLUMNS} rows={data.problems} paging={data.paging} />
            </>
          )}
          <Directories brokers={data.brokers} />
        </>
      )}
    </Answer>
  );
}

const SOURCES = {
  DYNAMIC_TOPIC_CONFIG: "this topic",
  DYNAMIC_GROUP_CONFIG: "this group",
  DYNAMIC_BROKER_CONFIG: "this broker",
  DYNAMIC_DEFAULT_BROKER_CONFIG: "all brokers",
  STATIC_BROKER_CONFIG: "node file",
};

const isSet = (config) => config.source !== "DEFAULT_CONFIG";

// The nearer to its owner a value was set, the earlier it comes.
const rank = (config) => [...Object.keys(SOURCES), config.source].indexOf(config.source);

const CONFIG_COLUMNS = [
  ["Name", (config) => config.name, "code short"],
  ["Value", (config) => config.value, "code name"],
  ["In units", (config) => inUnits(config.name, config.value), "short"],
  [
    "Source",
    (config) => (isSet(config) ? <Badge>{SOURCES[config.source] ?? config.source}</Badge> : "default"),
    "quiet short",
  ],
  ["Meaning", (config) => config.documentation, "quiet"],
];

export function Configs({ topic, broker, group, filter = "", set }) {
  const answer = useView("configs", { topic, broker, group });
  const id = idToChange(answer);
  const shown = (config) => config.name.toLowerCase().includes(filter.toLowerCase()) && (!set || isSet(config));
  const ofBroker = broker !== undefined;
  const dialogFor = (config) =>
    ofBroker
      ? policyIn(config) && <SetPolicy name={policyIn(config)} rules={config.value} />
      : !config.read_only && <EditConfig topic={topic} id={id} config={config} />;
  const edit = (config) =>
    dialogFor(config) && (
      <Opener dialog={dialogFor(config)} label={`Edit ${config.name}`}>
        Edit
      </Opener>
    );
  return (
    <>
      <div class="bar">
        <Search label="Filter by name" value={filter} />
        <Check name="set" value={set}>
          Hide defaults
        </Check>
        {ofBroker && <Opener dialog={<SetPolicy />}>Set topic policy</Opener>}
      </div>
      <Answer of={answer}>
        {(data) => (
          <Table
            label="Configs"
            columns={id || ofBroker ? [...CONFIG_COLUMNS, ["Change", edit, "number action"]] : CONFIG_COLUMNS}
            rows={data.configs.filter(shown).sort((one, other) => rank(one) - rank(other))}
            keyOf={(config) => config.name}
            empty="No config matches."
          />
        )}
      </Answer>
    </>
  );
}
