// The pieces that the views are made of.
import { useLayoutEffect, useState } from "preact/hooks";
import { change, link } from "./address.js";
import { useView } from "./api.js";
import { count } from "./format.js";

const TYPING_MS = 250;

// kind: good, warn, bad, or none.
export const Badge = ({ kind = "", children }) => <span class={`badge ${kind}`}>{children}</span>;

export const TopicLink = ({ topic }) => <a href={link("partitions", { topic })}>{topic}</a>;

export function Problem({ problem, writable }) {
  return problem ? <Badge kind={writable ? "warn" : "bad"}>{problem}</Badge> : <Badge kind="good">healthy</Badge>;
}

export function Notices({ error, notes = [] }) {
  return (
    <>
      {error && (
        <p class="notice bad" role="alert">
          {error}
        </p>
      )}
      {notes.length > 0 && (
        <p class="notice warn" role="status">
          {notes.join("\n")}
        </p>
      )}
    </>
  );
}

// Shows an answer of useView(); the child is a function of its data.
export function Answer({ of: { data, error, loading }, children }) {
  const stale = data && error;
  return (
    <>
      <Notices error={stale ? `${error.trim()}\nThe values below are out of date.` : error} notes={data?.notes} />
      {data && (
        <div class={stale ? "stale" : ""} aria-busy={loading}>
          {children(data)}
        </div>
      )}
      {!data && !error && <p class="empty">Loading…</p>}
    </>
  );
}

// facts: [title, value], ...
export function Facts({ facts }) {
  return (
    <dl class="facts">
      {facts.map(([title, value]) => (
        <div>
          <dt>{title}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

// columns: [title, function of a row, CSS class], ... With `keyOf` the focus stays on a row that moves.
export function Table({ label, columns, rows, keyOf, paging, empty }) {
  if (rows.length === 0) return <p class="empty">{empty}</p>;
  return (
    <>
      {paging && paging.total > paging.size && <Pager {...paging} />}
      <div class="table">
        <table aria-label={label}>
          <thead>
            <tr>
              {columns.map(([title, , kind]) => (
                <th scope="col" class={kind}>
                  {title}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((row) => (
              <tr key={keyOf?.(row)}>
                {columns.map(([, cell, kind]) => (
                  <td class={kind}>{cell(row)}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </>
  );
}

// A filter `by` something, more controls, and the table of the answer's member `rows`.
export function List({ view, params, by, rows = view, remark, children, ...table }) {
  return (
    <>
      <div class="bar">
        <Search label={`Filter by ${by}`} value={params.filter} />
        {children}
      </div>
      <Answer of={useView(view, params)}>
        {(data) => (
          <>
            {remark && <p class="quiet">{remark(data)}</p>}
            <Table rows={data[rows]} paging={data.paging} {...table} />
          </>
        )}
      </Answer>
    </>
  );
}

// A button with the attribute `disabled` would lose the keyboard's focus.
export function Button({ disabled, onClick, children }) {
  return (
    <button type="button" aria-disabled={Boolean(disabled)} onClick={() => disabled || onClick()}>
      {children}
    </button>
  );
}

function Pager({ page, size, total }) {
  const pages = Math.ceil(total / size);
  const span = (index) => `${count(index * size + 1)}–${count(Math.min(total, (index + 1) * size))}`;
  return (
    <nav class="bar pager" aria-label="Pages">
      <select aria-label="Rows" value={page} onChange={(event) => change({ page: event.target.value })}>
        {Array.from({ length: pages }, (_, index) => (
          <option value={index}>{span(index)}</option>
        ))}
      </select>
      <span class="quiet">of {count(total)}</span>
      <Button disabled={page === 0} onClick={() => change({ page: page - 1 })}>
        Previous
      </Button>
      <Button disabled={page === pages - 1} onClick={() => change({ page: page + 1 })}>
        Next
      </Button>
    </nav>
  );
}

// An input for the address's parameter `name`, which follows when the typing pauses.
export function Field({ name, value = "", ...attributes }) {
  const [typed, setTyped] = useState(value);
  const [sent, setSent] = useState(value);
  useLayoutEffect(() => {
    if (value === sent) return;
    setTyped(value);
    setSent(value);
  }, [value]);
  useLayoutEffect(() => {
    if (typed === sent) return;
    const timer = setTimeout(() => {
      setSent(typed);
      change({ [name]: typed });
    }, TYPING_MS);
    return () => clearTimeout(timer);
  }, [typed]);
  return (
    <input
      name={name}
      value={typed}
      autocomplete="off"
      onInput={(event) => setTyped(event.target.value)}
      {...attributes}
    />
  );
}

export function Search({ label, value }) {
  return <Field type="search" name="filter" value={value} aria-label={label} placeholder={label} maxLength={256} />;
}

export function Check({ name, value, children }) {
  const onChange = (event) => change({ [name]: event.target.checked ? 1 : "" });
  return (
    <label>
      <input type="checkbox" name={name} checked={Boolean(value)} onChange={onChange} />
      {children}
    </label>
  );
}

// A choice for the address's parameter `name`. titles: { value: title }.
export const Choice = ({ name, label, value = "", titles }) => (
  <select aria-label={label} value={value} onChange={(event) => change({ [name]: event.target.value })}>
    {Object.entries(titles).map(([each, title]) => (
      <option value={each}>{title}</option>
    ))}
  </select>
);
