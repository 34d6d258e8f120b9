// The dialogs that add and remove an ACL or a member of a user group.
import { useState } from "preact/hooks";
import { askToChange } from "./api.js";
import { Change, Input, Select, Warning } from "./change.jsx";

const COMMON = ["DESCRIBE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS", "ALL"];
const OPERATIONS = {
  TOPIC: ["READ", "WRITE", "CREATE", "DELETE", "ALTER", ...COMMON],
  GROUP: ["READ", "DELETE", ...COMMON],
  CLUSTER: [...COMMON, "CREATE", "ALTER", "CLUSTER_ACTION", "IDEMPOTENT_WRITE"],
  TRANSACTIONAL_ID: ["WRITE", "DESCRIBE", "ALL"],
};
const CLUSTER = { name: "kafka-cluster", pattern: "LITERAL" };

export function AddAcl() {
  const [type, setType] = useState("TOPIC");
  return (
    <Change
      title="Add an ACL"
      action="Add"
      send={(fields) => askToChange("add-acl", {}, Object.entries({ ...CLUSTER, ...fields }))}
      done={() => ({ text: "The ACL was added." })}
    >
      <Input label="Principal" name="principal" placeholder="User:alice" pattern="(User|Group):.+" title="User:NAME or Group:NAME" required />
      <Select label="Resource" name="type" of={Object.keys(OPERATIONS)} onChange={(event) => setType(event.target.value)} />
      {type !== "CLUSTER" && (
        <>
          <Input label="Name, or * for all" name="name" required />
          <Select label="Pattern" name="pattern" of={["LITERAL", "PREFIXED"]} />
        </>
      )}
      <Select key={type} label="Operation" name="operation" of={OPERATIONS[type]} />
      <Select label="Permission" name="permission" of={["ALLOW", "DENY"]} />
      <Input label="IP address or range, or * for all" name="host" defaultValue="*" required />
    </Change>
  );
}

export const RemoveAcl = ({ acl }) => (
  <Change
    title="Remove an ACL"
    action="Remove"
    destroys
    send={() => askToChange("remove-acl", {}, Object.entries(acl))}
    done={() => ({ text: "The ACL was removed." })}
  >
    <Warning>
      {acl.permission} {acl.operation} on {acl.type} {acl.name} ({acl.pattern}) for {acl.principal} from {acl.host} is
      removed at once, also for connected clients.
    </Warning>
  </Change>
);

const membership = (member) => Object.entries({ type: "USER_GROUP", ...member });

export const AddMember = () => (
  <Change
    title="Add a member to a user group"
    action="Add"
    send={(fields) => askToChange("add-acl", {}, membership(fields))}
    done={() => ({ text: "The member was added." })}
  >
    <Input label="Group" name="name" placeholder="payments" required />
    <Input label="Member" name="principal" placeholder="User:alice" pattern="User:.+" title="User:NAME" required />
  </Change>
);

export const RemoveMember = ({ member }) => (
  <Change
    title="Remove a member"
    action="Remove"
    destroys
    send={() => askToChange("remove-acl", {}, membership(member))}
    done={() => ({ text: "The member was removed." })}
  >
    <Warning>
      The ACLs of Group:{member.name}, including its DENY ACLs, stop applying to {member.principal} at once.
    </Warning>
  </Change>
);
