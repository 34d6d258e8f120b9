// The dialog of a change (services/console/changes.h). It lives outside the views, whose rows come and go while it is open.
import { createContext } from "preact";
import { useContext, useLayoutEffect, useRef, useState } from "preact/hooks";
import { ask, refreshViews } from "./api.js";
import { Button, Notices } from "./parts.jsx";

const Frame = createContext();

// Around a view: the open dialog and the outcome of the last change, until the address is another.
export function Changes({ children }) {
  const [dialog, open] = useState(null);
  const [outcome, tell] = useState(null);
  useLayoutEffect(() => {
    addEventListener("hashchange", () => {
      open(null);
      tell((old) => (old?.at === location.hash ? old : null));
    });
  }, []);
  return (
    <Frame.Provider value={{ open, tell: (told) => tell({ ...told, at: location.hash }) }}>
      <div role="status" aria-label="Outcome">
        {outcome?.text && <p class="notice good">{outcome.text}</p>}
        <Notices error={outcome?.error} notes={outcome?.notes} />
      </div>
      {children}
      {dialog}
    </Frame.Provider>
  );
}

export function Opener({ dialog, label, children }) {
  const { open } = useContext(Frame);
  return (
    <button type="button" aria-haspopup="dialog" aria-label={label} onClick={() => open(dialog)}>
      {children}
    </button>
  );
}

// The broker's own advice has settings between backticks.
const withCode = (text) => text.split("`").map((part, index) => (index % 2 === 1 ? <code>{part}</code> : part));

// `send(fields)` gives the answer of ask(). `done(data, fields)` gives { text, next }: what to say, and at which
// address; or nothing, and the dialog stays open. With `buttonOnly`, Enter in a field sends nothing.
// `changes` is "cluster", "registry" or "nothing"; the visitor may be allowed only some of them.
export function Change({ title, action, changes = "cluster", destroys, buttonOnly, send, done, onInput, children }) {
  const { open, tell } = useContext(Frame);
  const dialog = useRef();
  const [visitor, setVisitor] = useState({});
  const [{ busy, error }, setState] = useState({});
  useLayoutEffect(() => {
    dialog.current.showModal();
    ask("visitor", {}).then(({ data }) => setVisitor(data ?? {}));
  }, []);
  const whyNot = { cluster: visitor.why_no_changes, registry: visitor.why_no_schema_changes }[changes];
  const disabled = Boolean(busy || whyNot);
  // In a tall dialog the error would appear out of sight.
  useLayoutEffect(() => {
    if (error) dialog.current.scrollTop = dialog.current.scrollHeight;
  }, [error]);
  async function onSubmit(event) {
    event.preventDefault();
    if (disabled) return;
    setState({ busy: true });
    const fields = Object.fromEntries(new FormData(event.target));
    const { data, error } = await send(fields);
    setState({ error });
    if (error && !dialog.current) tell({ error });
    const outcome = data && done(data, fields);
    if (!outcome) return;
    dialog.current?.close();
    if (outcome.next) location.assign(outcome.next);
    tell({ text: outcome.text, notes: data.notes });
    refreshViews();
  }
  // A double click, or an Enter that is held down, would confirm a preview that nobody has read.
  const onClick = (event) => event.detail > 1 && event.preventDefault();
  function onKeyDown(event) {
    const unmeant = event.repeat || (buttonOnly && !event.target.matches("button"));
    if (event.key === "Enter" && unmeant) event.preventDefault();
  }
  return (
    <dialog ref={dialog} class="change" onClose={() => open(null)} aria-labelledby="change-title">
      <h2 id="change-title">{title}</h2>
      <form onSubmit={onSubmit} onInput={onInput} onKeyDown={onKeyDown} autocomplete="off" spellcheck={false}>
        {children}
        <Notices error={whyNot ? withCode(whyNot) : error} />
        <div class="bar">
          <button class={destroys ? "primary bad" : "primary"} aria-disabled={disabled} onClick={onClick}>
            {action}
          </button>
          <Button onClick={() => dialog.current.close()}>{busy ? "Close" : "Cancel"}</Button>
          <span class="quiet">{visitor.principal && `as ${visitor.principal}`}</span>
        </div>
      </form>
    </dialog>
  );
}

// The button that asked for the preview now makes the change, so it must not keep the focus.
function PreviewSection({ children }) {
  const section = useRef();
  useLayoutEffect(() => section.current.focus(), []);
  return (
    <section ref={section} tabIndex={-1} aria-label="What will change">
      {children}
    </section>
  );
}

// A change in two steps. `preview(fields)` gives the answer of ask(), and `show(data)` renders it. `send` and `done`
// also get that data. A preview is void once a field has changed, also while its answer was on the way.
// It is void after a failure too if the answer is `outdated`.
export function PreviewedChange({ preview, show, action, destroys, send, done, children, ...change }) {
  const [edits, setEdits] = useState(0);
  const [previewed, setPreviewed] = useState({});
  const data = previewed.edits === edits && previewed.data;
  const onInput = (event) => event.target.name !== "confirm" && setEdits((old) => old + 1);
  async function sendPreviewed(fields) {
    const answer = await send(data, fields);
    if (answer.outdated) setPreviewed({});
    return answer;
  }
  const step = data
    ? { action, destroys, buttonOnly: true, send: sendPreviewed, done: (answer) => done(answer, data) }
    : { action: "Preview", send: preview, done: (answer) => void setPreviewed({ data: answer, edits }) };
  return (
    <Change {...change} onInput={onInput} {...step}>
      {children}
      {data && <PreviewSection>{show(data)}</PreviewSection>}
    </Change>
  );
}

// For a dialog whose work takes many requests: `current` is false once it is closed.
export function useIsOpen() {
  const isOpen = useRef(true);
  useLayoutEffect(() => () => void (isOpen.current = false), []);
  return isOpen;
}

export const Input = ({ label, as: Control = "input", ...attributes }) => (
  <label class="input">
    {label}
    <Control {...attributes} />
  </label>
);

export const Select = ({ of: choices, ...attributes }) => (
  <Input as="select" {...attributes}>
    {choices.map((choice) => (
      <option>{choice}</option>
    ))}
  </Input>
);

export const WholeNumber = (attributes) => (
  <Input inputMode="numeric" pattern="[0-9]+" title="A whole number" {...attributes} />
);

export const Warning = ({ children }) => <p class="notice warn">{children}</p>;

// The broker compares the name.
export const Confirm = ({ name, children }) => (
  <>
    <Warning>{children}</Warning>
    <Input label={`To confirm, type ${name}`} name="confirm" required={name !== ""} />
  </>
);
