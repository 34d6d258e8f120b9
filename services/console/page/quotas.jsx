// The view of client quotas, and the dialogs that change them. To the broker, an empty name means the default.
import { askToChange } from "./api.js";
import { Change, Input, Opener, Select } from "./change.jsx";
import { expandUnits } from "./entries.js";
import { size } from "./format.js";
import { List } from "./parts.jsx";

const DEFAULT = "<default>";
const QUOTAS = [
  "producer_byte_rate",
  "consumer_byte_rate",
  "request_percentage",
  "controller_mutation_rate",
  "connection_creation_rate",
];

const setQuota = (names, quota, limit) =>
  askToChange("set-quota", {}, [...names, ["quota", quota], ["value", limit ? expandUnits(quota, limit) : null]]);

function addQuota({ quota, limit, ...fields }) {
  const names = Object.entries(fields).map(([type, name]) => [type, name === DEFAULT ? "" : name || null]);
  return setQuota(names, quota, limit);
}

const AddQuota = () => (
  <Change title="Set a quota" action="Save" send={addQuota} done={() => ({ text: "The quota was set." })}>
    <p class="quiet">Enter a user, a client id, both, or an IP address. {DEFAULT} covers those without their own quota.</p>
    <Input label="User" name="user" />
    <Input label="Client id" name="client-id" />
    <Input label="IP address" name="ip" />
    <Select label="Quota" name="quota" of={QUOTAS} />
    <Input label="Limit per broker" name="limit" placeholder="10MB" required />
  </Change>
);

const EditQuota = ({ entity, names, quota, value }) => (
  <Change
    title={`${quota} of ${entity}`}
    action="Save"
    send={({ limit }) => setQuota(Object.entries(names), quota, limit)}
    done={(_, { limit }) => ({ text: limit ? "The quota was set." : "The quota was removed." })}
  >
    <Input
      label="Limit per broker; leave empty to remove the quota"
      name="limit"
      defaultValue={value}
      onFocus={(event) => event.target.select()}
    />
  </Change>
);

const QUOTA_COLUMNS = [
  ["Entity", (row) => row.entity, "code name"],
  ["Quota", (row) => row.quota, "code short"],
  ["Limit per broker", ({ quota, value }) => (quota.includes("byte") ? `${size(value)}/s` : value), "number"],
  [
    "Change",
    (row) => (
      <Opener dialog={<EditQuota {...row} />} label={`Edit ${row.quota} of ${row.entity}`}>
        Edit
      </Opener>
    ),
    "number action",
  ],
];

export const Quotas = ({ filter, page }) => (
  <List
    view="quotas"
    params={{ filter, page }}
    by="entity"
    label="Quotas"
    columns={QUOTA_COLUMNS}
    keyOf={(row) => row.entity + row.quota}
    empty="No quota was found."
  >
    <Opener dialog={<AddQuota />}>Set quota</Opener>
  </List>
);
