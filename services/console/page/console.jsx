// The frame of the page: sections, tabs, keys and theme around the view that the address names.
import { render } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { link, useAddress } from "./address.js";
import { Balance } from "./balance.jsx";
import { Changes } from "./change.jsx";
import { Traffic } from "./charts.jsx";
import { Clients } from "./clients.jsx";
import { Cluster, Configs } from "./cluster.jsx";
import { setZone } from "./format.js";
import { Group, Groups, Members } from "./groups.jsx";
import { Mirrors } from "./mirrors.jsx";
import { Moves } from "./moves.jsx";
import { Quotas } from "./quotas.jsx";
import { Records } from "./records.jsx";
import { Schema, Subjects } from "./schemas.jsx";
import { DeletedTopics, Partitions, Topics } from "./topics.jsx";
import { Transactions } from "./transactions.jsx";
import { Acls, UserGroups, Users } from "./users.jsx";
import "./console.css";

// A section lists things of one `subject`. A tab is `about` one of them, which the parameter of that name chooses.
// Or it stands `beside` a section's own view, which then has the title `tab`.
const VIEWS = [
  { name: "cluster", title: "Cluster", tab: "Overview", View: Cluster, subject: "broker" },
  { name: "topics", title: "Topics", tab: "Existing", View: Topics, subject: "topic" },
  { name: "groups", title: "Consumer groups", View: Groups, subject: "group" },
  { name: "transactions", title: "Transactions", View: Transactions },
  { name: "users", title: "Access", tab: "Users", View: Users },
  { name: "schemas", title: "Schemas", View: Subjects, subject: "subject" },
  { name: "balance", title: "Balance", View: Balance, beside: "cluster" },
  { name: "moves", title: "Moves", View: Moves, beside: "cluster" },
  { name: "mirrors", title: "Mirrors", View: Mirrors, beside: "cluster" },
  { name: "deleted", title: "Deleted", View: DeletedTopics, beside: "topics" },
  { name: "user-groups", title: "User groups", View: UserGroups, beside: "users" },
  { name: "acls", title: "ACLs", View: Acls, beside: "users" },
  { name: "quotas", title: "Quotas", View: Quotas, beside: "users" },
  { name: "clients", title: "Clients", View: Clients, beside: "users" },
  { name: "broker", title: "Configs", View: Configs, about: "broker" },
  { name: "broker-traffic", title: "Traffic", View: Traffic, about: "broker" },
  { name: "partitions", title: "Partitions", View: Partitions, about: "topic" },
  { name: "records", title: "Records", View: Records, about: "topic" },
  { name: "traffic", title: "Traffic", View: Traffic, about: "topic" },
  { name: "consumers", title: "Consumers", View: Groups, about: "topic" },
  { name: "configs", title: "Configs", View: Configs, about: "topic" },
  { name: "group", title: "Lag", View: Group, about: "group" },
  { name: "members", title: "Members", View: Members, about: "group" },
  { name: "group-configs", title: "Configs", View: Configs, about: "group" },
  { name: "schema", title: "Versions", View: Schema, about: "subject" },
];
const SECTIONS = VIEWS.filter((view) => !view.about && !view.beside);
const NOT_FOUND = { title: "Not found", View: () => <p class="empty">The console has no view at this address.</p> };

function onKey(event) {
  const typing = event.target.closest("input:not([type=checkbox]), select, dialog");
  if (typing || event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.key === "/") {
    event.preventDefault();
    document.querySelector("[type=search]")?.focus();
  } else if (SECTIONS[event.key - 1]) {
    location.assign(link(SECTIONS[event.key - 1].name));
  }
}

// A browser may refuse storage; the choice then lasts until the page is closed.
function storage() {
  try {
    return localStorage ?? {};
  } catch {
    return {};
  }
}

function Theme() {
  const [theme, setTheme] = useState(storage().kronikaTheme ?? "system");
  useLayoutEffect(() => {
    document.documentElement.dataset.theme = storage().kronikaTheme = theme;
  }, [theme]);
  return (
    <select aria-label="Theme" value={theme} onChange={(event) => setTheme(event.target.value)}>
      <option value="system">System theme</option>
      <option value="light">Light</option>
      <option value="dark">Dark</option>
    </select>
  );
}

function Tabs({ label, views, current, params, titleOf = (view) => view.title }) {
  return (
    <nav class="tabs" aria-label={label}>
      {views.map((view) => (
        <a href={link(view.name, params)} aria-current={view === current && "page"}>
          {titleOf(view)}
        </a>
      ))}
    </nav>
  );
}

function Console() {
  const { view: name, params } = useAddress();
  const view = VIEWS.find((each) => each.name === name) ?? NOT_FOUND;
  const { about, View } = view;
  const section = SECTIONS.find((each) => (about ? each.subject === about : each.name === view.beside)) ?? view;
  const tabs = VIEWS.filter((each) =>
    about ? each.about === about : section.tab && (each.beside ?? each.name) === section.name,
  );
  const title = about ? (about === "broker" ? "Broker " : "") + (params[about] ?? "") : section.title;
  const heading = useRef();
  const [zone, chooseZone] = useState(storage().kronikaZone ?? "UTC");
  setZone(zone);
  const onZone = (event) => chooseZone((storage().kronikaZone = event.target.value));
  useLayoutEffect(() => {
    document.title = `${title} · Kronika`;
    heading.current.focus();
    scrollTo(0, 0);
  }, [title, about]);
  return (
    <>
      <header>
        <span class="brand">
          <img src="icon.svg" alt="" width="24" height="24" />
          Kronika
        </span>
        <Tabs label="Sections" views={SECTIONS} current={section} />
        <span>
          <select aria-label="Time zone" value={zone} onChange={onZone}>
            <option value="UTC">UTC</option>
            <option value="local">Local time</option>
          </select>{" "}
          <Theme />
        </span>
      </header>
      <main>
        <h1 ref={heading} tabIndex={-1}>
          {title}
        </h1>
        {tabs.length > 0 && (
          <Tabs
            label="Views"
            views={tabs}
            titleOf={(each) => each.tab ?? each.title}
            current={view}
            params={{ [about]: params[about] }}
          />
        )}
        <Changes>
          <View key={`${name} ${title} ${zone}`} {...params} />
        </Changes>
      </main>
      <footer class="quiet">
        <span>
          <kbd>1</kbd> to <kbd>{SECTIONS.length}</kbd> sections
        </span>
        <span>
          <kbd>/</kbd> filter
        </span>
        <span>
          Licences: <a href="preact-licence.txt">Preact</a>, <a href="uplot-licence.txt">uPlot</a>
        </span>
      </footer>
    </>
  );
}

addEventListener("keydown", onKey);
render(<Console />, document.getElementById("console"));
