// The frame of the page: sections, tabs, keys and theme around the view that the address names.
import { render } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { link, useAddress } from "./address.js";
import { Cluster, Configs } from "./cluster.jsx";
import { Group, Groups, Members } from "./groups.jsx";
import { Records } from "./records.jsx";
import { Partitions, Topics } from "./topics.jsx";
import "./console.css";

// A section lists things of one `subject`. A tab is `about` one of them, which the parameter of that name chooses.
const VIEWS = [
  { name: "cluster", title: "Cluster", View: Cluster, subject: "broker" },
  { name: "topics", title: "Topics", View: Topics, subject: "topic" },
  { name: "groups", title: "Consumer groups", View: Groups, subject: "group" },
  { name: "broker", title: "Configs", View: Configs, about: "broker" },
  { name: "partitions", title: "Partitions", View: Partitions, about: "topic" },
  { name: "records", title: "Records", View: Records, about: "topic" },
  { name: "configs", title: "Configs", View: Configs, about: "topic" },
  { name: "group", title: "Lag", View: Group, about: "group" },
  { name: "members", title: "Members", View: Members, about: "group" },
];
const SECTIONS = VIEWS.filter((view) => !view.about);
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

function Tabs({ label, views, current, params }) {
  return (
    <nav class="tabs" aria-label={label}>
      {views.map((view) => (
        <a href={link(view.name, params)} aria-current={view === current && "page"}>
          {view.title}
        </a>
      ))}
    </nav>
  );
}

function Console() {
  const { view: name, params } = useAddress();
  const view = VIEWS.find((each) => each.name === name) ?? NOT_FOUND;
  const { about, View } = view;
  const title = about ? (about === "broker" ? "Broker " : "") + (params[about] ?? "") : view.title;
  const heading = useRef();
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
        <Tabs label="Sections" views={SECTIONS} current={SECTIONS.find((each) => each.subject === about) ?? view} />
        <Theme />
      </header>
      <main>
        <h1 ref={heading} tabIndex={-1}>
          {title}
        </h1>
        {about && (
          <Tabs
            label="Views"
            views={VIEWS.filter((each) => each.about === about)}
            current={view}
            params={{ [about]: params[about] }}
          />
        )}
        <View key={`${name} ${title}`} {...params} />
      </main>
      <footer class="quiet">
        <span>
          <kbd>1</kbd> <kbd>2</kbd> <kbd>3</kbd> sections
        </span>
        <span>
          <kbd>/</kbd> filter
        </span>
        <a href="preact-licence.txt">Preact's licence</a>
      </footer>
    </>
  );
}

addEventListener("keydown", onKey);
render(<Console />, document.getElementById("console"));
