// The views of users, of their groups and of ACLs.
import { AddAcl, AddMember, RemoveAcl, RemoveMember } from "./acl_changes.jsx";
import { link } from "./address.js";
import { Opener } from "./change.jsx";
import { count } from "./format.js";
import { Badge, List } from "./parts.jsx";

const credential = ({ mechanism, iterations }) => `${mechanism} (${count(iterations)} iterations)`;

const USER_COLUMNS = [
  ["User", ({ name }) => <a href={link("acls", { filter: `User:${name}` })}>{name}</a>, "name"],
  ["Passwords", (user) => user.credentials.map(credential).join(", ")],
];

export const Users = ({ filter, page }) => (
  <List
    view="users"
    params={{ filter, page }}
    by="name"
    label="Users"
    columns={USER_COLUMNS}
    empty="No user with a password was found."
  />
);

const MEMBER_COLUMNS = [
  ["Group", ({ name }) => <a href={link("acls", { filter: `Group:${name}` })}>{name}</a>, "name"],
  ["Member", (member) => member.principal, "name"],
  ["Change", (member) => <Opener dialog={<RemoveMember member={member} />}>Remove</Opener>, "number action"],
];

export const UserGroups = ({ filter, page }) => (
  <List
    view="user-groups"
    rows="members"
    params={{ filter, page }}
    by="group or member"
    label="Members of user groups"
    columns={MEMBER_COLUMNS}
    empty="No member was found."
    remark={() => "ACLs for Group:NAME apply to these members, and to clients whose OAuth token names the group."}
    keyOf={JSON.stringify}
  >
    <Opener dialog={<AddMember />}>Add member</Opener>
  </List>
);

const ACL_COLUMNS = [
  ["Principal", (acl) => acl.principal, "name"],
  ["Permission", ({ permission }) => <Badge kind={permission === "ALLOW" ? "good" : "bad"}>{permission}</Badge>],
  ["Operation", (acl) => acl.operation],
  ["Resource", (acl) => acl.type],
  ["Name", (acl) => acl.name, "code name"],
  ["Pattern", (acl) => acl.pattern],
  ["Host", (acl) => acl.host, "code short"],
  ["Change", (acl) => <Opener dialog={<RemoveAcl acl={acl} />}>Remove</Opener>, "number action"],
];

const MODES = {
  off: "Authorization is off: ACLs have no effect and cannot be changed. To prepare them, run `kronika rights report`.",
  report: "Authorization is in report mode: requests that the ACLs would deny are logged and allowed.",
  enforce: "Authorization is enforced. Super users need no ACL.",
};

export const Acls = ({ filter, page }) => (
  <List
    view="acls"
    params={{ filter, page }}
    by="principal or name"
    label="ACLs"
    columns={ACL_COLUMNS}
    empty="No ACL was found."
    remark={(data) => MODES[data.mode]}
    keyOf={JSON.stringify}
  >
    <Opener dialog={<AddAcl />}>Add ACL</Opener>
  </List>
);
